// Renames files and folders for all APIs, and takes along what is attached to the folders
// (shared/folders/rename_plan.ts). The steps of one folder:
//
//   1. plan, and refuse or ask                     nothing has changed
//   2. mark both folders                           the new name is taken
//   3. copy settings, policies and rights          both names are open to the same people
//   4. give all files their new names
//   5. move keys and links, end the old rights     only the new name is open, and it has all files
//   6. delete the old names
//   7. end the old settings and policies
//   8. delete the old mark                         the old name is free, and nothing is on it
//
// Each step can be repeated, so the same order finishes a rename that broke off at any point.

import { SkyringError } from "../../../shared/base/errors.ts";
import {
  type Attachment,
  attachmentLine,
  isKnownTo,
  parentOf,
  renamed,
  topOf,
} from "../../../shared/folders/attachment.ts";
import {
  changesOfCopies,
  planRename,
  type RenameFacts,
} from "../../../shared/folders/rename_plan.ts";
import { knownSettings } from "../buckets/settings.ts";
import {
  type FolderMove,
  moveAll,
  type MoveStages,
  type Outcome,
  type Pair,
  type TransferOrder,
} from "../files/moves.ts";
import { audit } from "../people/audit.ts";
import { assertMay } from "../people/guarded_pool.ts";
import {
  auditWords,
  copyAttachments,
  releaseAccess,
  releaseSettings,
} from "./attachment_changes.ts";
import { attachmentsOf, type FolderPorts } from "./attachments.ts";
import { lastRename, noteRename, type RenameRecord } from "./rename_records.ts";

/** An order to rename. */
export interface RenameOrder extends TransferOrder {
  readonly pairs: readonly Pair[];
  /** Whether it goes on although something cannot move. That then ends or stays behind. */
  readonly isConfirmed?: boolean;
}

/** What became of it. Both lists have one line for each attachment that the caller may know. */
export interface RenameOutcome extends Outcome {
  readonly carried: readonly string[];
  readonly ended: readonly string[];
}

interface Report {
  readonly carried: string[];
  readonly ended: string[];
  readonly obstacles: string[];
}

/** A message names so many obstacles. Its data has all. */
const obstaclesShown = 5;

/**
 * Gives files and folders new names.
 * @throws {SkyringError} conflict, with `data.obstacles` if a confirmation would help; as moveAll()
 */
export async function renameAll(
  ports: FolderPorts,
  { isConfirmed = false, ...order }: RenameOrder,
): Promise<RenameOutcome> {
  const report: Report = { carried: [], ended: [], obstacles: [] };
  const replaces = order.onTaken === "remove";
  const outcome = await moveAll(ports.pool, {
    ...order,
    async prepare(folders) {
      const stages: (MoveStages | undefined)[] = [];
      for (const folder of folders) {
        const sharesTarget = folders.some((other) => other !== folder && other.to === folder.to);
        stages.push(await prepare(ports, { ...folder, sharesTarget, replaces, report }));
      }
      // One question names the obstacles of all folders, since one answer confirms them all.
      if (report.obstacles.length > 0 && !isConfirmed) throw needsConfirmation(folders, report);
      return stages;
    },
  });
  return { ...outcome, carried: report.carried, ended: report.ended };
}

async function prepare(
  ports: FolderPorts,
  { begunAt, sharesTarget, replaces, report, ...given }: FolderMove & {
    /** Whether the order moves another folder to the same name. */
    readonly sharesTarget: boolean;
    /** Whether it deletes the folder that has the new name. */
    readonly replaces: boolean;
    readonly report: Report;
  },
): Promise<MoveStages | undefined> {
  const { own, caller, now } = ports;
  // Attachments name their folders in NFC, and hold for both Unicode forms.
  const pair = { from: given.from.normalize("NFC"), to: given.to };
  const { from, to } = pair;
  if (from === to) return undefined;
  for (const name of [from, to]) assertMay(caller, "write", name);
  const hasBegun = begunAt !== undefined;
  const last = hasBegun ? await lastRename(own, from) : undefined;
  const begun = last?.to === to ? last : undefined;
  const found = await factsOf(ports, { ...pair, hasBegun, begun, replaces });
  const facts: RenameFacts = sharesTarget ? { ...found, targetHeld: "files" } : found;
  const { moves, ends, obstacles, leftovers } = planRename(facts);
  report.obstacles.push(...obstacles);
  const record = { ...pair, targetHeld: facts.targetHeld, begunAt: begun?.begunAt ?? now() };
  const all = [...moves, ...ends];
  return {
    needsAllFiles: all.length > 0,
    beforeMarks: () => noteRename(own, record),
    async beforeFiles() {
      const copies = changesOfCopies(facts, { moves, copied: begun?.copied ?? [] });
      await releaseAccess(ports, { from: to, items: copies.stale });
      await copyAttachments(ports, { ...pair, items: copies.missing });
      if (copies.missing.length > 0) await noteRename(own, { ...record, copied: copies.copied });
      if (hasBegun || all.length === 0) return;
      const detail = [`to ${to}`, auditWords("moved", moves), auditWords("ended", ends)];
      const deed = { action: "folder.rename", subject: from };
      await audit(ports, { ...deed, detail: detail.filter(Boolean).join("; ") });
    },
    async beforeRemoval() {
      await noteRename(own, { ...record, movedAt: now() });
      await releaseAccess(ports, { from, items: ends });
      await releaseAccess(ports, { ...pair, items: moves });
      const lines = (items: readonly Attachment[], move: (name: string) => string) =>
        items.filter((item) => isKnownTo(caller, item))
          .map((item) => attachmentLine({ ...item, folder: move(item.folder) }));
      report.carried.push(...lines(moves, (name) => renamed(name, pair)));
      report.ended.push(...lines(ends, (name) => name));
      // A file that somebody stored under the old name meanwhile would be out of their reach now.
      return moves.length > 0 && !facts.hasAllFiles;
    },
    async beforeEnd(goesOn) {
      const hadVersioning = [...all, ...leftovers].some(({ kind, id }) =>
        kind === "setting" && id === "versioning"
      );
      if (hadVersioning && !await ports.dropMovedVersions({ ...pair, goesOn })) return false;
      await releaseSettings(ports, { folder: from, items: [...all, ...leftovers] });
      await noteRename(own, { ...record, movedAt: now() });
      return true;
    },
  };
}

async function factsOf(
  ports: FolderPorts,
  { hasBegun, begun, replaces, ...pair }: Pair & {
    readonly replaces: boolean;
    readonly hasBegun: boolean;
    readonly begun: RenameRecord | undefined;
  },
): Promise<RenameFacts> {
  const { own, caller } = ports;
  const { from, to } = pair;
  const source = await attachmentsOf(ports, { folder: from, isSure: true });
  const target = await attachmentsOf(ports, { folder: to, isSure: false });
  const settings = {
    source: await knownSettings(own, topOf(from)),
    target: await knownSettings(own, topOf(to)),
  };
  const hasAllFiles = begun?.movedAt !== undefined;
  const common = { ...pair, caller, source, target, settings, hasAllFiles };
  // Without a record, a node of an earlier release has begun it, perhaps as a merge.
  if (hasBegun) return { ...common, targetHeld: begun?.targetHeld ?? "files", start: undefined };
  const { exists, hasFiles } = await own.facts.usageOf(to);
  const hasQuota = parentOf(from) === "" && settings.source.quota !== undefined;
  const start = {
    targetExists: exists && !replaces,
    usedBytes: hasQuota ? await own.facts.bytesIn(from) : 0,
    ...settings.source.versioning === undefined
      ? { lockedFile: undefined, fileWithVersions: undefined }
      : await own.facts.findKeptVersions(from, ports.now()),
  };
  const hasDeleted = !hasFiles && await hasForeignDeleted(ports, pair);
  return { ...common, start, targetHeld: hasFiles ? "files" : hasDeleted ? "deleted" : "nothing" };
}

/** Whether the new name has deleted files, other than those that this folder has left there. */
async function hasForeignDeleted({ own }: FolderPorts, { from, to }: Pair): Promise<boolean> {
  const deletedAt = await own.facts.lastDeletedAt(to);
  if (deletedAt === undefined && !await own.facts.hasVersions(to, { isSure: false })) return false;
  const away = await lastRename(own, to);
  return away?.to !== from || (deletedAt ?? 0) > (away.movedAt ?? 0);
}

function needsConfirmation(folders: readonly Pair[], { obstacles }: Report): SkyringError {
  const names = folders.map(({ from }) => from).join(", ");
  const more = obstacles.length - obstaclesShown;
  const named = [...obstacles.slice(0, obstaclesShown), ...more > 0 ? [`and ${more} more`] : []];
  const text = `Cannot rename ${names} without a confirmation: ${named.join("; ")}. ` +
    "Confirm it in the dashboard, or with `mv --yes` of release 0.5.0 or later";
  return new SkyringError("conflict", text, { data: { obstacles } });
}
