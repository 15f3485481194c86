// A deleted file stays in the trash when another file takes its name. It is then "displaced": its
// versions stay in the name's record, marked with its ID. They are not versions of the new file, so
// they do not move with it. A restore gives the file its ID and its versions back.

import { sha256Text, toHex } from "../base/hash.ts";
import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import { fileIdBytes, type Provenance } from "./file_ids.ts";
import type { ExpiringVersion } from "./file_record.ts";

/** The versions of the file that has a name, or that had it last. */
export function ownVersions<Version extends ExpiringVersion>(
  versions: readonly Version[],
): Version[] {
  return versions.filter(({ displacedId }) => displacedId === undefined);
}

/** The versions of each displaced file. Both lists begin with the last deleted one. */
export function displacedFiles<Version extends ExpiringVersion>(
  versions: readonly Version[],
): Version[][] {
  const marked = versions.filter(({ displacedId }) => displacedId !== undefined);
  return [...Map.groupBy(marked, ({ displacedId }) => displacedId).values()];
}

/** The contents of a record that belong to other files than the version `cid` does. */
export function contentsOfOthers({ expiring }: FileEntry, cid: Cid): Cid[] {
  const version = expiring.find((one) => one.cid === cid);
  return expiring.filter((one) => version === undefined || one.displacedId !== version.displacedId)
    .map((one) => one.cid);
}

/** Makes an ID for the copy that a move has left in the trash. The moved file keeps its own. */
export function idOfTrace(name: string, { cid, replacedAt }: ExpiringVersion): string {
  return toHex(sha256Text(`trace ${cid} ${replacedAt} ${name}`).subarray(0, fileIdBytes));
}

/**
 * Marks the versions of a deleted file whose name a change has given to another file, and removes
 * the marks of a file that it has brought back. `after.current` must have its ID.
 */
export function withDisplacedFiles(
  before: FileEntry,
  after: FileEntry,
  { name, provenance }: { readonly name: string; readonly provenance: Provenance },
): FileEntry {
  const { current } = after;
  if (current === undefined || before.expiring.length === 0) return after;
  const takesName = before.current === undefined && current.fileId !== before.gone?.fileId;
  const marked = takesName ? markedAsDisplaced(before, name) : before.expiring;
  // An upload of a file's last content brings it back too. All empty files have the same content.
  const [returned] =
    displacedFiles(marked).find((versions) =>
      provenance.kind === "restored"
        ? versions.some(({ cid }) => cid === current.cid)
        : versions[0]?.cid === current.cid && current.size > 0
    ) ?? [];
  const expiring = after.expiring.map((version) => {
    // A version that has just arrived is one of the new file, even if a deleted file had it too.
    const { displacedId } = version.fate !== "replaced" &&
        marked.find(({ cid }) => cid === version.cid) || {};
    if (displacedId === undefined) return version;
    return {
      ...version,
      displacedId: returned?.displacedId === displacedId ? undefined : displacedId,
    };
  });
  return { ...after, expiring };
}

/** The traces of an earlier folder have a scope, and are not versions of the last deleted file. */
function markedAsDisplaced({ gone, expiring }: FileEntry, name: string): ExpiringVersion[] {
  const own = ownVersions(expiring);
  return expiring.map((version) => {
    if (version.displacedId !== undefined) return version;
    const last = own.find(({ scope }) => scope === version.scope) ?? version;
    const fileId = version.scope === undefined ? gone?.fileId : undefined;
    return { ...version, displacedId: fileId ?? idOfTrace(name, last) };
  });
}
