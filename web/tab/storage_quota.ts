// Interprets the browser's estimate of how much a site may store.

import { GiB } from "../../shared/base/limits.ts";

/**
 * The most free space that Chromium reports to a site, even if the real quota is larger. Chromium
 * caps the value to prevent fingerprinting.
 */
const maskedFreeBytes = 10 * GiB;

/** Returns the quota in bytes, or null if the browser does not reveal it. */
export function knownQuota(
  { quota, usage = 0 }: { readonly quota?: number; readonly usage?: number },
): number | null {
  return quota === undefined || quota - usage === maskedFreeBytes ? null : quota;
}
