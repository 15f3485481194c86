// The pool's folder of a `sync` may be renamed. Its files then look deleted or lost, and `sync`
// would delete them here, or upload the old folder again. So it follows a rename within the same
// parent folder. After a move to another parent it stops, because other people may read there.

import { parentOf } from "../../../../shared/folders/attachment.ts";
import { type CommonFile, isFolder } from "../../../../shared/sync/sides.ts";
import { CliFailure, exitCodes } from "../base/cli_failure.ts";
import type { Command } from "../base/command.ts";
import { ifKnown } from "../verbs/folder_reports.ts";
import { type Binding, parseState, type SyncState } from "./sync_state.ts";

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
 * @param there the names that the pool has below it @throws {RootRenamed}
 */
export async function requireNotRenamed(
  command: Command,
  { root, folder, state, there }: {
    readonly root: string;
    readonly folder: string;
    readonly state: SyncState;
    readonly there: Pick<ReadonlySet<string>, "has">;
  },
): Promise<void> {
  const gone = [...state.common].filter(([name, file]) => !there.has(name) && !file.wasIgnored);
  const move = await moveSince(command, { folder, files: gone });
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

/** As parseState(). A state also counts for the name that its folder has got since. */
export async function stateAfterRename(
  command: Command,
  { text, ...place }: { readonly text: string; readonly root: string; readonly binding: Binding },
): Promise<ReturnType<typeof parseState>> {
  const read = parseState(text, place);
  const { otherFolder: folder } = read;
  if (folder === undefined) return read;
  const { state } = parseState(text, { ...place, binding: { ...place.binding, folder } });
  const move = await moveSince(command, { folder, files: [...state.common] });
  // With `isUnbound`, the next round deletes a local file only if the pool proves that it had it.
  return move?.to === `${place.binding.folder}/` ? { state: { ...state, isUnbound: true } } : read;
}

/** Asks about the folder in which the newest of these files was stored. */
export async function moveSince(
  { client }: Command,
  { folder, files }: {
    readonly folder: string;
    readonly files: readonly (readonly [string, CommonFile])[];
  },
): Promise<{ readonly isMoved: boolean; readonly to: string | null } | undefined> {
  const times = files.flatMap(([name, { modifiedAt = 0 }]) => isFolder(name) ? [] : [modifiedAt]);
  if (times.length === 0) return undefined;
  const at = times.reduce((last, time) => Math.max(last, time));
  return await ifKnown(client.folders.movedSince(folder, at));
}
