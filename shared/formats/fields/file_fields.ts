// The fields that the records of files lack, or had only, in earlier releases. Fates and scopes
// depend on the pool's folder renames, so upgradeEntry() in v0_7/timed_traces.ts adds those.

import { sha256Text, toHex } from "../../base/hash.ts";

/** When a rename moved a version to its current name. Only 0.6.0 wrote this header. */
export const arrivalHeader = "skyring-arrived";

const derivedIdBytes = 12;

/** The ID of a file from before 0.7.0, which stores none: a hash of its CID, date and path. */
export function derivedFileId(
  name: string,
  file: {
    readonly cid: string;
    readonly mtime?: number | undefined;
    readonly writtenAt?: number | undefined;
  },
  changedAt: number,
): string {
  const date = file.mtime ?? file.writtenAt ?? changedAt;
  return toHex(sha256Text(`${file.cid} ${date} ${name}`).subarray(0, derivedIdBytes));
}
