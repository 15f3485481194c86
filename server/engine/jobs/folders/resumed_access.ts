// Resumes the paused access to the folders that a restore brings back.
//
// Invariant: nothing resumes on a folder that has received other files since its deletion, even if
// they are in the trash by now. That is checked before the restore, which mixes old and new files.

import { overlaps } from "../../../../shared/base/paths.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import type { TrashSelection } from "../../../../shared/files/trash_level.ts";
import {
  deletedFolderOf,
  isRestoredSince,
  type PausedAttachment,
} from "../../../../shared/jobs/folders/access_pause.ts";
import type { Pause } from "../../../../shared/access/people/pause_records.ts";
import { isKnownTo } from "../../../../shared/jobs/folders/attachment.ts";
import { hasLaterTrash } from "../../access/people/pause_states.ts";
import { entryOf } from "../../files/file_records.ts";
import { filePages, requireWhole } from "../../files/pool_reads.ts";
import { isCounted } from "../bulk/work.ts";
import { type FolderPorts, pausedAttachments } from "./attachments.ts";
import type { CheckPorts } from "./operation_kind.ts";
import { resumable, resumeAccess } from "./paused_access.ts";

/** The names that a restore covers, and the deletion that it undoes, if any. */
export interface RestoreScope extends Pick<TrashSelection, "picks" | "operation"> {
  readonly prefix: string;
  /** For a restore to an earlier time: that time in ms, and whose changes it undoes. */
  readonly at?: number;
  readonly author?: string | undefined;
}

/** The items that one deletion has paused on one folder. */
interface Candidate {
  readonly folder: string;
  readonly pause: Pause;
  readonly items: readonly PausedAttachment[];
  /** Tells after the restore whether the folder is back. */
  readonly isRestored: () => Promise<boolean>;
}

/** Runs a restore, or one page of it, and resumes access to the folders that it brings back. */
export async function withResumedAccess(
  check: CheckPorts,
  scope: RestoreScope,
  restore: () => Promise<unknown>,
): Promise<void> {
  const { ports } = check;
  const paused = (await pausedInScope(ports, scope))
    // A time after the pause shows a later folder, whose files may have been moved away since.
    .filter(({ pause }) => (scope.at ?? 0) <= pause.at)
    .filter(({ folder, pause }) => !pause.hasForeignFiles && may(ports.caller, "write", folder));
  if (paused.length > 0) requireWhole(await ports.pool.find([]));
  const candidates: Candidate[] = [];
  for (const items of Map.groupBy(paused, ({ folder, pause }) => folder + pause.at).values()) {
    const candidate = await findCandidate(check, { items, operation: scope.operation });
    if (candidate !== undefined) candidates.push(candidate);
  }
  await restore();
  for (const candidate of candidates) {
    if (!await candidate.isRestored()) continue;
    // Undoing one author's changes can also bring back files that others stored after the pause.
    if (scope.author !== undefined && await isReused(check, candidate)) continue;
    const items = await resumable(ports, candidate.items);
    if (items.length > 0) await resumeAccess(ports, { ...candidate, items });
  }
}

/** The items that a restore has left paused on existing folders, if the caller may know them. */
export async function stillPaused(
  ports: FolderPorts,
  scope: RestoreScope,
): Promise<PausedAttachment[]> {
  const found: PausedAttachment[] = [];
  for (const item of await pausedInScope(ports, scope)) {
    if (isKnownTo(ports.caller, item) && await exists(ports, item.folder)) found.push(item);
  }
  return found;
}

async function pausedInScope(
  ports: FolderPorts,
  { prefix, picks = [prefix] }: RestoreScope,
): Promise<PausedAttachment[]> {
  const names = picks.map((name) => name.normalize("NFC"));
  return (await pausedAttachments(ports, prefix.normalize("NFC"))).filter(({ folder }) =>
    names.some((name) => overlaps(name, folder))
  );
}

async function findCandidate(
  check: CheckPorts,
  { items, operation }: Pick<Candidate, "items"> & Pick<RestoreScope, "operation">,
): Promise<Candidate | undefined> {
  const { ports } = check;
  const [first] = items;
  if (first === undefined) return undefined;
  const { folder, pause } = first;
  // An empty folder, such as that of an unused upload link, leaves nothing in the trash. It
  // returns with the deleted folder that contained it.
  const isEmpty = !await exists(ports, folder) &&
    await ports.own.facts.lastDeletedAt(folder) === undefined;
  const watched = isEmpty ? deletedFolderOf(first) : folder;
  if (!may(ports.caller, "write", watched)) return undefined;
  if (await isReused(check, { folder: watched, pause })) return undefined;
  const isUndone = operation !== undefined && operation === pause.operation;
  const existed = await exists(ports, watched);
  const isRestored = async (): Promise<boolean> =>
    isUndone || await (existed ? hasFiles(ports, watched) : exists(ports, watched));
  return { folder, pause, items, isRestored };
}

/** Whether a folder or its trash has a file that was stored after the pause. */
async function isReused(
  { ports, names }: CheckPorts,
  { folder, pause }: { readonly folder: string; readonly pause: Pause },
): Promise<boolean> {
  // Access applies to both Unicode forms of a name.
  for (const prefix of new Set([folder, folder.normalize("NFD")])) {
    if (await hasLaterTrash(ports.own, { folder: prefix, pause })) return true;
    for await (const page of filePages(ports.pool, { prefix })) {
      const timelines = page.filter(isCounted).map(({ name }) => timelineOf(entryOf(names, name)));
      if (!timelines.every((timeline) => isRestoredSince(timeline, pause))) return true;
    }
  }
  return false;
}

async function exists({ own }: FolderPorts, folder: string): Promise<boolean> {
  return (await own.facts.usageOf(folder)).exists;
}

async function hasFiles({ pool }: FolderPorts, prefix: string): Promise<boolean> {
  for await (const page of filePages(pool, { prefix })) if (page.some(isCounted)) return true;
  return false;
}
