// Interprets the browser's estimate of how much a site may store.

import { GiB } from "../../shared/base/limits.ts";

/** To prevent fingerprinting, Chromium reports at most this much free space, whatever it allows. */
const maskedFreeBytes = 10 * GiB;

/** Returns the quota in bytes, or null if the browser does not reveal it. */
export function knownQuota(
  { quota, usage = 0 }: { readonly quota?: number; readonly usage?: number },
): number | null {
  return quota === undefined || quota - usage === maskedFreeBytes ? null : quota;
}
