// "Free up space": removes the local files of a deselected folder whose content the pool confirms.
//
// Invariant: before a file is removed, the saved state no longer takes its absence for a deletion.
// The flag for that is `isFreed`. If a full disk cannot store it, the saved state is emptied
// instead, and is rewritten from memory once there is space. After a crash in between, sync merges
// both sides, which deletes nothing.

import { undefinedIf } from "../../shared/base/errors.ts";
import { foldersAbove, isFolder, lastSegment } from "../../shared/base/paths.ts";
import { counted } from "../../shared/base/words.ts";
import { formatSize } from "../../shared/base/units.ts";
import type { Content } from "../../shared/sync/sides.ts";
import { changesAtOnce, isFailureOfPool } from "../command/command.ts";
import { someOf } from "../command/question.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { ignoreFileName } from "../transfer/local/ignore_rules.ts";
import { ChangedMeanwhile, changedMeanwhile, reasonOf } from "../transfer/local/local_entry.ts";
import { isPartName } from "../transfer/local/local_name.ts";
import { requireContent } from "../transfer/same_content.ts";
import { isEvicted } from "./evicted_files.ts";
import { discardPlan } from "./interrupted_steps.ts";
import { isReplaced, removeEmptyFolders } from "./local_folders.ts";
import { pathOfRow } from "./local_scanner.ts";
import {
  conditions,
  freedValue,
  rangeOf,
  type StateDatabase,
  StateFailure,
  within,
} from "./state_database.ts";
import type { ChoiceOutcome } from "./sync_controls.ts";
import { createSession, type Pass, type SyncedFolder } from "./sync_pass.ts";
import { lockRoot, requireSameRoot, seeRoot } from "./sync_root.ts";
import { commitState, loadState } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";

type Freeing = Pick<Pass, "context" | "root" | "folder" | "seen" | "state" | "scanner" | "store">;

/** Frees a scanned subfolder. If the state was only in memory, the caller must reopen it. */
export async function freeFolder(pass: Freeing, inner: string): Promise<ChoiceOutcome> {
  const { context, store, state, state: { database } } = pass;
  database.run(
    `UPDATE synced SET wasIgnored = coalesce(wasIgnored, ${freedValue}) WHERE name >= ? AND name < ?`,
    ...rangeOf(inner),
  );
  database.markAllDirty(inner);
  // Crash recovery would clear a file's mark as freed, and its absence could count as a deletion.
  await discardPlan(pass);
  commitState(state);
  const names = database.local.names(...within(inner));
  const [freed, kept] = [{ files: 0, bytes: 0 }, new Array<string>()];
  try {
    await forEachConcurrent(names.filter((one) => !isFolder(one)), changesAtOnce, async (name) => {
      try {
        const bytes = await freeFile(pass, name);
        if (bytes === undefined) return;
        freed.files++;
        freed.bytes += bytes;
      } catch (error) {
        context.signal.throwIfAborted();
        if (isFailureOfPool(error) || error instanceof StateFailure) throw error;
        const isUnsent = error instanceof ChangedMeanwhile;
        kept.push(`${name} (${isUnsent ? "unsent" : reasonOf(error)})`);
      }
    });
    removeEmptyFolders(pass, names.filter((name) => isFolder(name) && isInPlace(pass, name)));
  } finally {
    pass.scanner.invalidate();
    if (store.isUnsaved) store.open()[Symbol.dispose]();
  }
  const note = `freed ${formatSize(freed.bytes)} (${counted(freed.files, "file")}) in ` +
    `${pass.folder}/${inner}`;
  if (kept.length === 0) return { note };
  return { error: `${note}, but kept ${counted(kept.length, "file")}: ${someOf(kept.sort())}` };
}

/** Frees all or part of a folder that no engine is syncing, such as a deselected share. */
export async function freeStoppedFolder(
  context: SyncContext,
  { inner, ...synced }: SyncedFolder & { readonly inner: string },
): Promise<ChoiceOutcome> {
  const session = createSession(context, synced);
  using _lock = await lockRoot(session.root, context.signal);
  using _store = { [Symbol.dispose]: () => session.store.close() };
  const attempt = async (failure?: StateFailure) => {
    using opened = session.store.open(failure);
    const state = loadState(opened.database);
    session.scanner.update(state);
    state.needsSpaceCheck = true;
    return await freeFolder({ ...session, context, state, seen: seeRoot(session.root) }, inner);
  };
  return await attempt().catch((error) => {
    if (!(error instanceof StateFailure)) throw error;
    return attempt(error);
  });
}

/** @returns the size of the removed file, or undefined if it is not one that sync transfers */
async function freeFile(pass: Freeing, name: string): Promise<number | undefined> {
  const row = pass.state.database.local.get(name);
  // An ignore file stays, so that the ignored files beside it are never uploaded.
  if (row === undefined || lastSegment(name) === ignoreFileName) return undefined;
  const path = pathOfRow(pass.root, [name, row]);
  if (row.skipped === "unread") throw new Error(row.error);
  if (isPartName(lastSegment(name))) return void Deno.removeSync(path);
  if (row.skipped !== undefined || isEvicted(path)) return undefined;
  const content = await fetchConfirmedContent(pass, name);
  pass.store.emptyIfOutdated();
  await requireContent(pass.context, { path, content });
  // A synced folder with an identical file may have been moved to this path since the scan.
  if (!isInPlace(pass, name)) throw new Error("its folder was moved");
  Deno.removeSync(path);
  return content.size;
}

/**
 * Asks the pool for the last synced version of a file, or else for its current version.
 * @throws unless the pool has every block of the version that is returned
 */
async function fetchConfirmedContent(
  { context: { client: { files } }, folder, state: { database, direction } }: Freeing,
  name: string,
): Promise<Content> {
  const base = database.synced.get(name);
  const elsewhere = base && direction === "upload-only" && currentNameOf(database, name, base.cid);
  const pooled = `${folder}/${elsewhere || database.remote.get(name)?.spelling || name}`;
  const describe = (version?: string) =>
    undefinedIf("not_found", files.info(pooled, { version, stale: true }));
  const synced = base && await describe(base.cid);
  const file = synced ?? await describe();
  if (file === undefined) {
    throw base ? new Error("renamed or deleted in the pool") : changedMeanwhile(name);
  }
  if (file.stale || file.size > 0 && file.replicas.least === 0) {
    throw new Error("the pool cannot confirm a complete copy now");
  }
  return base?.cid === file.cid ? base : file;
}

/** The pool's spelling of a current file with this content, preferably that of `name` itself. */
export function currentNameOf(
  { remote }: StateDatabase,
  name: string,
  cid: string,
): string | undefined {
  const [found] = [
    ...remote.where("name = ? AND cid = ?", name, cid),
    ...remote.where(`cid = ? AND NOT ${conditions.isFolder} LIMIT 1`, cid),
  ];
  return found && (found[1].spelling || found[0]);
}

/** Whether each folder above a name is still the one that was scanned. */
export function isInPlace({ root, seen, state: { database } }: Freeing, name: string): boolean {
  requireSameRoot(root, seen);
  return foldersAbove(`${name}.`).every((folder) => {
    const row = database.local.get(folder);
    return row && !isReplaced({ ...row, path: pathOfRow(root, [folder, row]) });
  });
}
