// The pool's folder of a `sync` may be renamed. Its files then look deleted or lost, and `sync`
// would delete them here, or upload the old folder again. So it follows a rename within the same
// parent folder. After a move to another parent it stops, because other people may read there.

import { parentOf } from "../../shared/base/paths.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { ifKnown } from "../command/folder_reports.ts";
import { conditions, freedValue } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { type Binding, mismatchOf, type SyncState } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";

/** The pool's folder has another name now. `next` is that name, if `sync` may follow it. */
export class RootRenamed extends CliFailure {
  readonly next: string | undefined;

  constructor(message: string, next: string | undefined) {
    super(exitCodes.failed, message);
    this.next = next;
  }
}

/**
 * Requires that files which the pool's folder lacks have not left with the whole folder.
 * @throws {RootRenamed}
 */
export async function requireNotRenamed(
  { context, root, folder, givenFolder, host: { namedAt }, state }: Pass,
  { isForbidden }: { readonly isForbidden: boolean },
): Promise<void> {
  const gone = `SELECT synced.* FROM dirty CROSS JOIN synced USING (name) WHERE NOT EXISTS (
    SELECT 1 FROM remote WHERE remote.name = dirty.name AND coalesce(remote.id = synced.id, 1))`;
  const hasFiles = () =>
    state.database.synced.names(`NOT ${conditions.isFolder} LIMIT 1`).length > 0;
  // The files of an upload-only sync may all have left the disk, or the pool's folder.
  const since = state.namedAt ?? (folder === givenFolder && !hasFiles() ? namedAt : undefined);
  const move = since !== undefined
    ? await ifKnown(context.client.folders.movedSince(folder, since))
    : await moveSince(context, { folder, state, files: isForbidden ? "synced" : gone });
  if (!move?.isMoved) return;
  const why = move.to === null
    ? "was moved to a folder that you cannot read"
    : `was renamed to ${move.to}; sync with that name to continue`;
  const message =
    `Cannot sync ${root}: ${folder}/ ${why}; --reset uploads the files under the old name again`;
  const next = move.to !== null && parentOf(move.to) === parentOf(`${folder}/`)
    ? move.to
    : undefined;
  throw new RootRenamed(message, next?.slice(0, -1));
}

/** Whether the pool folder recorded in the sync state has been renamed to `binding.folder`. */
export async function wasRenamedTo(
  context: SyncContext,
  { state, binding }: { readonly state: SyncState; readonly binding: Binding },
): Promise<boolean> {
  const folder = state.folder ?? binding.folder;
  if (folder === binding.folder || mismatchOf(state, { ...binding, folder })) return false;
  // Freed files count too. A new state would not recognize the folders in which they were.
  const freedAt = state.database.number(
    `SELECT max(modifiedAt) FROM synced WHERE wasIgnored = ${freedValue}`,
  );
  const seenAt = state.namedAt ??
    state.folderSamples.reduce((at, one) => Math.max(at, one.seenAt), freedAt);
  const move = await moveSince(context, { folder, state, files: "synced" }) ??
    (seenAt > 0 ? await ifKnown(context.client.folders.movedSince(folder, seenAt)) : undefined);
  return move?.to === `${binding.folder}/`;
}

/**
 * Asks the pool whether `folder` has been renamed since its newest known file was uploaded.
 * @param files the SQL table or query that lists the folder's known files
 */
async function moveSince(
  { client }: SyncContext,
  { folder, state, files }: { folder: string; state: SyncState; files: string },
): Promise<{ readonly isMoved: boolean; readonly to: string | null } | undefined> {
  const at = state.database.number(
    `SELECT coalesce(max(coalesce(modifiedAt, 0)), -1) FROM (${files}) AS synced
    WHERE ${conditions.isTracked} AND NOT ${conditions.isFolder}`,
  );
  return at < 0 ? undefined : await ifKnown(client.folders.movedSince(folder, at));
}
