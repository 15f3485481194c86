// What the steps of a sync round share: their local paths, and the state that both sides have in
// common after each step.

import { assumedChunkBytesOf } from "../../shared/blocks/file_layout.ts";
import { bare, foldersAbove, isFolder } from "../../shared/base/paths.ts";
import { type Content, isSameStamp } from "../../shared/sync/sides.ts";
import { commonOf } from "../../shared/sync/sync_plan.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import {
  changedMeanwhile,
  entryAt,
  infoAt,
  type LocalEntry,
} from "../transfer/local/local_entry.ts";
import type { Claims } from "../transfer/local/part_file.ts";
import type { Progress } from "../command/progress.ts";
import type { DownloadSources } from "./local_content.ts";
import { isReplaced } from "./local_folders.ts";
import type { Flushes } from "./sync_durability.ts";
import type { Pass } from "./sync_pass.ts";
import { requireSameRoot } from "./sync_root.ts";
import type { SyncState } from "./sync_state.ts";
import type { Survey } from "./sync_survey.ts";

/** What all steps of a round share. */
export interface Round extends Pass {
  readonly survey: Survey;
  readonly common: SyncState["common"];
  readonly progress: Progress;
  readonly sources: DownloadSources;
  /** The local folders that sync has created since it planned the current steps. */
  readonly created: Map<string, LocalEntry>;
  readonly claims: Claims;
  /** The ID that the pool records with each upload of this round. */
  readonly operation: string;
  readonly flushes: Flushes;
  /** The folders whose ignore patterns a step may change, by the name of the step. */
  readonly patternChanges: ReadonlyMap<string, readonly string[]>;
  /** The local path for a name without a slash at its end. */
  readonly pathOf: (name: string) => string;
}

/** Notes a name that needs no step. `stored` has the pool's content for each local name. */
export function noteSettled(
  name: string,
  { survey, common, stored = survey.there }: Pick<Round, "survey" | "common"> & {
    readonly stored?: ReadonlyMap<string, Content> | undefined;
  },
): void {
  const [local, file, old] = [survey.here.get(name), stored.get(name), common.get(name)];
  if (local === undefined || file === undefined) return void common.delete(name);
  // A file that was not read again is no better known than before.
  const isRecent = old !== undefined && isSameStamp(local, old) ? old.isRecent : local.isRecent;
  note({ survey, common }, { name, local: { ...local, isRecent: isRecent === true }, file });
}

/** Records that both sides have this version of a name. */
export function note(
  { survey, common }: Pick<Round, "survey" | "common">,
  { name, local, file, hash }: { name: string; local: LocalEntry; file: Content; hash?: string },
): void {
  const [old, chunkBytes] = [common.get(name), file.chunkBytes || assumedChunkBytesOf(file.size)];
  const isChecked = survey.cids.get(name)?.includes(file.cid) === true;
  const known = hash ?? (isChecked ? survey.hashes.get(name)?.get(chunkBytes) : undefined) ??
    (old?.cid === file.cid ? old.hash : undefined);
  // The stamp of a folder tells nothing, and would change the state with each file in it.
  const stamp = isFolder(name) ? { mtime: -1, mode: local.mode } : local;
  common.set(name, commonOf(stamp, { ...file, chunkBytes, hash: known }));
}

/** Notes a name after a change here. */
export function noteNow(round: Round, { name, file }: { name: string; file: KnownFile }): void {
  const local = entryAt(placeOf(round, name));
  if (local !== undefined) note(round, { name, local: { ...local, isRecent: true }, file });
}

/** A name's local path, as the scan found it, or as a new file would get it. */
export function placeOf({ survey, pathOf }: Round, name: string): string {
  return survey.here.get(name)?.path ?? pathOf(bare(name));
}

/** The entry that the plan expects on one side. @throws {Error} if it is missing */
export function sideOf<T>(side: ReadonlyMap<string, T>, name: string): T {
  const found = side.get(name);
  if (found === undefined) {
    throw new Error(`Cannot sync ${name}: the sync plan is inconsistent (internal error)`);
  }
  return found;
}

/** Whether no local parent folder of `name` was replaced since the sync steps were planned. */
export function hasSameFolders({ survey, created }: Round, name: string): boolean {
  return foldersAbove(name).every((above) => {
    const folder = created.get(above) ?? survey.here.get(above);
    try {
      return folder === undefined || !isReplaced(folder);
    } catch {
      return false; // The next scan reports why the folder is unreadable.
    }
  });
}

/** Throws if the synced folder, or a parent folder of `name`, was replaced. */
export function requireSameFolders(round: Round, name: string): void {
  requireSameRoot(round.root, round.seen);
  if (!hasSameFolders(round, name)) throw changedMeanwhile(name);
}

/**
 * Returns the local path for an incoming file. Throws if a parent path exists that sync has neither
 * scanned as a folder nor created, since it could be a symbolic link.
 */
export function newPlaceOf(round: Round, name: string): string {
  for (const folder of foldersAbove(`${name}.`)) {
    if (round.survey.here.has(folder) || round.created.has(folder)) continue;
    const path = placeOf(round, folder);
    if (infoAt(path) !== undefined) throw changedMeanwhile(path);
  }
  return placeOf(round, name);
}

/** Adds a file that sync has just stored to its cached listing of the pool. */
export function stored({ remote }: Round, file: KnownFile): KnownFile {
  remote.record({ name: file.name, file });
  return file;
}
