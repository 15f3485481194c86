// The retention of earlier versions, for tests that never change it.

import { type VersionRetention, versionRetention } from "../shared/files/version_retention.ts";

/** A retention of `value` milliseconds. */
export function fixedRetention(value: number): VersionRetention {
  return versionRetention(() => [{ value }], Date);
}
