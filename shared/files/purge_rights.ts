// Who may permanently delete what. The owner of a folder and admins may purge everything in it.
// Other users may purge only what they deleted themselves. An access key belongs to no user, and
// may purge whatever it may delete.

import { type Caller, controls, may } from "../people/rights.ts";
import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { HistoryItem } from "./kept_list.ts";
import { noFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

/** What stands in the way of purging a deleted file. */
export interface PurgeState {
  /** A hold keeps it, unless an admin purges it. */
  readonly isHeld?: boolean | undefined;
  /** The caller may not purge it. */
  readonly isForeign?: boolean | undefined;
}

/** Why some files stay in the trash. */
export const foreignWords =
  "only the folder's owner or an admin can purge what someone else deleted";

/** The user, if a caller may purge only their own deletions at a name. */
export function purgeLimitOf(caller: Caller, name: string): string | undefined {
  return controls(caller, name) ? undefined : caller.name;
}

/** Whether a caller may purge a deleted file, unless a hold keeps it. */
export function mayPurge(
  caller: Caller,
  { name, deletedBy }: { readonly name: string; readonly deletedBy?: string | undefined },
): boolean {
  return may(caller, "delete", name) && [undefined, deletedBy].includes(purgeLimitOf(caller, name));
}

/**
 * The earlier versions that a limited user may not purge. They may purge a file that they deleted,
 * with its versions back to the previous deletion of that name by someone else.
 */
export function foreignVersions(entry: FileEntry, user: string): Cid[] {
  const othersAt = timelineOf(entry)
    .find(({ content, by }) => content === noFile && by !== user)?.from ?? -Infinity;
  let isOwn = false;
  return entry.expiring.filter(({ deletedBy, replacedAt }) => {
    isOwn = deletedBy === undefined ? isOwn && replacedAt > othersAt : deletedBy === user;
    return !isOwn;
  }).map(({ cid }) => cid);
}

/**
 * Whether a limited user may remove a version from a versioned bucket: one of a file that they
 * deleted, or their own version of a file that nobody deleted. Removing a marker loses nothing.
 */
export function mayRemoveVersion(
  user: string,
  { history, at }: { readonly history: readonly HistoryItem[]; readonly at: number },
): boolean {
  const version = history[at];
  if (version?.kind !== "file") return true;
  const marker = history.slice(0, at).findLast((item) => item.kind === "marker");
  return (marker ?? version).by === user;
}
