// Tells an S3 client which pool has answered, so that a backup can refuse its own pool as a target
// under any address, proxy or gateway.

import { sha256Text, toHex } from "../base/hash.ts";

/** The header of responses to signed S3 requests for a bucket. */
export const poolMarkHeader = "skyring-pool";

/** The header's value. It is a hash, because keys of earlier releases follow from the lineage. */
export function poolMarkOf(lineage: string): string {
  return toHex(sha256Text(`pool mark ${lineage}`)).slice(0, 32);
}
