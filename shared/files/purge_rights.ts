// Only a folder's owner and admins may permanently delete from it. An access key belongs to no
// user, and may purge whatever it may delete.

import { type Caller, controls, may } from "../access/people/rights.ts";
import { contentAuthorOf } from "./file_record.ts";
import type { HistoryItem } from "./kept_list.ts";

/** What stands in the way of purging a deleted file. */
export interface PurgeState {
  /** A hold keeps it, unless an admin purges it. */
  readonly isHeld?: boolean | undefined;
  /** The caller may not purge it. */
  readonly isForeign?: boolean | undefined;
}

/** Why some files stay in the trash. */
export const foreignWords =
  "the folder's owner keeps a copy, which only they or an admin can delete permanently";

/**
 * Returns the user name of a caller who is neither an admin nor the owner of the file's folder, and
 * whose purges are therefore restricted. Returns undefined for other callers.
 */
export function purgeLimitOf(caller: Caller, name: string): string | undefined {
  return controls(caller, name) ? undefined : caller.name;
}

/** Whether a caller may purge a deleted file, unless a hold keeps it. */
export function mayPurge(caller: Caller, name: string): boolean {
  return may(caller, "delete", name) && purgeLimitOf(caller, name) === undefined;
}

/**
 * Whether a user who is neither an admin nor the folder's owner may delete the S3 object version
 * `history[at]`. The user must have uploaded that version, and nobody else may have deleted the
 * file since. Removing an S3 delete marker is always allowed, because no content is lost.
 */
export function mayRemoveVersion(
  user: string,
  { history, at }: { readonly history: readonly HistoryItem[]; readonly at: number },
): boolean {
  const version = history[at];
  if (version?.kind !== "file") return true;
  const marker = history.slice(0, at).findLast((item) => item.kind === "marker");
  return contentAuthorOf(version) === user && (marker === undefined || marker.by === user);
}
