// Deletes folders, and deals with what is attached to their names. A deletion can be undone from
// the trash, so access is paused rather than removed, unless the request says otherwise.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { moveHeader } from "../../../../shared/files/file_labels.ts";
import {
  attachedWithin,
  type Attachment,
  isKnownTo,
  mayEnd,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { deletePasses, type Deletion } from "../bulk/delete_passes.ts";
import { assertNotOwn } from "../bulk/file_transfer.ts";
import { type Pass, step } from "../bulk/runner.ts";
import { countFilesAt, hasFolder } from "../bulk/work.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import type { Pool } from "../../files/pool.ts";
import { filePages } from "../../files/pool_reads.ts";
import { keepEmptiedFolders } from "../../access/links/shared_folders.ts";
import { newAuditEntry, type PreparedEntry, storeAuditEntry } from "../../access/people/audit.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { beginCommand, discardCommand } from "../../access/people/pending_commands.ts";
import { auditWords, releaseAccess, releaseSettings } from "./attachment_changes.ts";
import { type FolderPorts, pausedAttachments, revocableAttachments } from "./attachments.ts";
import { type FolderWork, type OperationKind, type Plan, shownNames } from "./operation_kind.ts";
import { otherNamesOf } from "./rename_records.ts";
import { findPausable, pauseAccess } from "./paused_access.ts";
import { isActive } from "../../../../shared/jobs/folders/access_pause.ts";
import { assertNoFrozenChange } from "./frozen_checks.ts";

/** What to put into the trash. */
export interface DeleteRequest extends Deletion {
  readonly kind: "delete";
  /** Which attachments of the folders to remove. "settings" leaves all that grants access. */
  readonly detaches?: "settings" | "all" | undefined;
  /** Pauses nothing, so that the folders can be refilled for the same people and programs. */
  readonly keepsAccess?: boolean | undefined;
  /** When the command began that this deletion finishes, in ms. Newer files are kept. */
  readonly startedAt?: number | undefined;
  /** Only removes the attachments. The folders must have no files. */
  readonly keepsNames?: boolean;
  /** Whether a folder that has neither files nor attachments to remove is an error. */
  readonly mustExist?: boolean;
}

/** The attachments to remove from one folder. Those that somebody adds later stay. */
interface Detachment {
  readonly folder: string;
  readonly items: readonly Attachment[];
  readonly audit: PreparedEntry;
  readonly wasMissing?: boolean;
}

/** The plan for executing a delete request that has passed validation. */
export interface DeletePlan extends Plan, Deletion {
  readonly folders: readonly Detachment[];
  readonly pausesAccess?: boolean | undefined;
}

/** Chooses the attachments to remove, of those that the caller may remove. */
type Choice = (item: Attachment, all: readonly Attachment[]) => boolean;

const choices: Record<NonNullable<DeleteRequest["detaches"]>, Choice> = {
  // The pool can only remove all settings of a bucket at once, so a public bucket keeps them all.
  settings: (item, all) =>
    !opensFolder(item) && !all.some((one) => one.kind === item.kind && opensFolder(one)),
  all: () => true,
};

/** The checks and passes of a deletion. */
export const deleteKind: OperationKind<DeleteRequest, DeletePlan> = {
  verb: "deleted",

  async plan({ ports, names: known }, { names: given, seenUntil, detaches, ...request }) {
    given.forEach(assertNotOwn);
    const pausesAccess = !request.keepsAccess && !request.keepsNames;
    const folders: Detachment[] = [];
    for (const name of given.filter(isFolder)) {
      await assertNotMoving(ports, name);
      if (request.keepsNames) await assertEmpty(ports, name);
      const wasMissing = !await hasFolder(ports.pool, name);
      const folder = name.normalize("NFC");
      const ends = detaches && choices[detaches];
      const chosen = { ...await planDetachment(ports, { folder, ends }), wasMissing };
      const paused = pausesAccess ? await planPause(ports, chosen) : [];
      if (request.mustExist && wasMissing && chosen.items.length + paused.length === 0) {
        const text = `Cannot find folder ${name}: it has no files`;
        throw new SkyringError("not_found", text, { data: { name } });
      }
      folders.push(chosen);
    }
    await ports.pool.find([]); // This brings the catalog up to date.
    const names = request.keepsNames ? [] : given;
    await assertNoFrozenChange({ ports, names: known }, { removed: names });
    const begunAt = known.catalog.clock.cutoff();
    const total = await countFilesAt(known, names, (name) => may(ports.caller, "list", name));
    const what = `${request.keepsNames ? "detach" : "delete"} ${shownNames(given)}`;
    return {
      total,
      begunAt: request.startedAt ?? begunAt,
      what,
      names,
      // The timeline does not show an upload of the same content, but the record's stamp does.
      seenUntil: seenUntil ?? begunAt,
      folders,
      pausesAccess,
    };
  },

  claim: ({ names }) => ({ folders: names.filter(isFolder), goal: "delete" }),

  async recheck(ports, { names, folders }) {
    for (const [index, name] of names.filter(isFolder).entries()) {
      await assertNotMoving(ports, name);
      if (folders[index]?.wasMissing !== false || await hasFolder(ports.pool, name)) continue;
      const text = `Cannot delete ${name}: it has just been renamed or deleted`;
      throw new SkyringError("not_found", text, { data: { name } });
    }
  },

  passes: (work, plan) => [
    ...deletePasses(work, plan),
    ...plan.folders.map((chosen) =>
      // The caller's own key may be among the attachments.
      step(async () => {
        const isComplete = work.tally.failed === 0;
        if (plan.pausesAccess) {
          const revokes = (item: Attachment) => isComplete && isAmong(chosen.items, item);
          await pauseAccess(work.ports, { ...chosen, operation: work.operation, revokes });
        }
        if (!isComplete) return;
        const { stay } = await detach(work.ports, chosen);
        if (plan.names.length > 0) await keepOpenFolders(work.pool, stay.filter(isActive));
      }, { mustFinish: true })
    ),
    step(async () => {
      const parents = new Set(plan.names.map((name) => parentOf(name)));
      for (const parent of parents) await keepEmptiedFolders(work.ports, parent);
    }, { mustFinish: true }),
  ],

  async remarks(ports, { plan, failed }) {
    const [detached, left] = [new Array<Attachment>(), new Array<Attachment>()];
    for (const { folder, items } of failed === 0 ? plan.folders : []) {
      const stay = await lastingAttachments(ports, folder);
      detached.push(...items.filter((item) => !isAmong(stay, item)));
      left.push(...stay.filter(isActive));
    }
    const attached = left.filter((item) => isKnownTo(ports.caller, item));
    const paused: Attachment[] = [];
    for (const { folder } of plan.pausesAccess ? plan.folders : []) {
      const items = attachedWithin(await pausedAttachments(ports, folder), folder);
      paused.push(
        ...items.filter((item) => item.pause.at >= plan.begunAt && isKnownTo(ports.caller, item)),
      );
    }
    return { detached, attached, paused, hasHidden: attached.length < left.length };
  },
};

/** Removes the chosen attachments of a folder, as far as the caller may. */
export async function endChosen(
  ports: FolderPorts,
  choice: { readonly folder: string; readonly ends: Choice },
): Promise<{ readonly stay: Attachment[] }> {
  const { folder, items, audit } = await planDetachment(ports, choice);
  if (items.length === 0) return await detach(ports, { folder, items, audit });
  // No job stores this plan, so a crash would otherwise leave no trace in the audit log.
  const deed = { ...audit.entry, detail: auditWords("ended", items) };
  const pending = await beginCommand(ports, { key: [deed.action, folder, deed.detail], deed });
  const result = await detach(ports, { folder, items, audit: pending });
  await discardCommand(ports, pending.key);
  return result;
}

/** After a copy has replaced a folder, recreates the subfolders that are still shared. */
export function keepOpenPasses(work: FolderWork, replaced: string | undefined): Pass[] {
  if (replaced === undefined || !isFolder(replaced)) return [];
  const keep = async (): Promise<void> => {
    const attached = await lastingAttachments(work.ports, replaced.normalize("NFC"));
    const emptied: Attachment[] = [];
    for (const item of attached.filter(isActive).filter(opensFolder)) {
      if (!await hasFolder(work.pool, item.folder)) emptied.push(item);
    }
    await keepOpenFolders(work.pool, emptied);
  };
  // The job's own key may have lost its access by now.
  return [step(() => undefinedIf("forbidden", keep()), { mustFinish: true })];
}

/** A shared folder stays visible, so that its users can write there and nobody reuses it. */
async function keepOpenFolders(pool: Pool, attached: readonly Attachment[]): Promise<void> {
  for (const folder of new Set(attached.filter(opensFolder).map((item) => item.folder))) {
    await keepFolder(folder.slice(0, -1), pool, { implied: true });
  }
}

/** The files and permissions of such a folder would live on under its other name. */
async function assertNotMoving(ports: FolderPorts, folder: string): Promise<void> {
  if ((await ports.pool.peek(folder))?.headers?.[moveHeader] === undefined) return;
  const other = (await otherNamesOf(ports, folder.normalize("NFC")))
    .find(({ isNew, hasAllFiles }) => isNew || !hasAllFiles);
  if (other === undefined) return;
  const direction = other.isNew ? "to" : "from";
  const where = may(ports.caller, "read", other.folder) ? ` ${direction} ${other.folder}` : "";
  const text = `Cannot delete ${folder}: its rename${where} is unfinished. Wait for the rename ` +
    "to finish or run it again, then delete the renamed folder";
  throw new SkyringError("conflict", text, { data: { name: folder } });
}

async function assertEmpty({ caller, pool }: FolderPorts, folder: string): Promise<void> {
  assertMay(caller, "write", folder);
  for await (const page of filePages(pool, { prefix: folder, fresh: true })) {
    if (page.every(({ name }) => isFolder(name))) continue;
    const text = `Cannot detach ${folder}: it still has files`;
    throw new SkyringError("conflict", text, { data: { name: folder } });
  }
}

/** The access that the deletion will pause. */
async function planPause(ports: FolderPorts, chosen: Detachment): Promise<Attachment[]> {
  const revokes = (item: Attachment) => isAmong(chosen.items, item);
  return (await findPausable(ports, { ...chosen, revokes })).pausable;
}

async function planDetachment(
  ports: FolderPorts,
  { folder, ends }: { readonly folder: string; readonly ends: Choice | undefined },
): Promise<Detachment> {
  const all = ends === undefined ? [] : await lastingAttachments(ports, folder);
  // A user's quota is a setting of their folder, and lasts as long as they do.
  const isOwn = all.some(({ kind }) => kind === "own-folder");
  const items = all.filter((item) =>
    mayEnd(ports.caller, item) && ends?.(item, all) && !(isOwn && item.kind === "setting")
  );
  const audit = newAuditEntry(ports, { action: "folder.detach", subject: folder });
  return { folder, items, audit };
}

/** It can be repeated, and then replaces its own audit entry. */
async function detach(
  ports: FolderPorts,
  { folder, items: chosen, audit }: Detachment,
): Promise<{ readonly stay: Attachment[] }> {
  const before = await lastingAttachments(ports, folder);
  if (chosen.length === 0) return { stay: before };
  const items = before.filter((item) => isAmong(chosen, item));
  await releaseAccess(ports, { from: folder, items });
  await releaseSettings(ports, { folder, items });
  const stay = await lastingAttachments(ports, folder);
  const detail = auditWords("ended", chosen.filter((item) => !isAmong(stay, item)));
  const entry = { ...audit.entry, detail };
  if (detail !== "") await storeAuditEntry(ports.accounts, { ...audit, entry });
  return { stay };
}

/** A link to fixed files opens nothing that takes the name next, and is meant to stay. */
async function lastingAttachments(ports: FolderPorts, folder: string): Promise<Attachment[]> {
  return (await revocableAttachments(ports, folder)).filter(({ kind }) => kind !== "file-link");
}

/**
 * A stored plan may be from a release with other texts. They are compared only for settings, whose
 * text contains their value.
 */
function isAmong(items: readonly Attachment[], other: Attachment): boolean {
  return items.some(({ kind, folder, id, access, text }) =>
    kind === other.kind && folder === other.folder && id === other.id && access === other.access &&
    (kind !== "setting" || text === other.text)
  );
}
