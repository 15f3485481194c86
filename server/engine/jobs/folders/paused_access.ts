// Pauses the access to a deleted folder, for every kind of deletion, and resumes, moves and revokes
// paused access. Each change can be repeated.

import type { Pause } from "../../../../shared/access/people/pause_records.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { deletionPausesFeature } from "../../../../shared/base/version.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import {
  followsRename,
  mayShareAgain,
  type PausedAttachment,
  pausedByDeletion,
} from "../../../../shared/jobs/folders/access_pause.ts";
import { movedName, parentOf, topOf } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  isAccessKey,
  isKey,
  isRight,
  mayEnd,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import { linkRecords } from "../../access/links/link_records.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import { timeOfNewAccess } from "../../access/people/user_changes.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import type { Pair } from "../bulk/work.ts";
import { auditWords, editGrants, releaseAccess } from "./attachment_changes.ts";
import { attachmentsOf, type FolderPorts, pausedAttachments } from "./attachments.ts";
import { editPauses } from "./pause_edits.ts";
import { findSplit } from "./split_folders.ts";
import { recordUsedKeys } from "./unrecorded_keys.ts";
import { hasItsDataSet } from "../../access/links/data_set_links.ts";

/** The deletion of one folder. */
export interface FolderDeletion {
  readonly folder: string;
  readonly operation?: string | undefined;
  /** True if there was no such folder. An access key for a future bucket is then left alone. */
  readonly wasMissing?: boolean | undefined;
  /** True if the caller is about to delete the files, so that the folder still exists. */
  readonly isEarly?: boolean | undefined;
  /** Whether the deletion revokes an item, which therefore needs no pause. */
  readonly revokes?: (item: Attachment) => boolean;
}

/** The access in a folder, and the part of it that the caller's deletion pauses. */
export async function findPausable(
  ports: FolderPorts,
  { folder, wasMissing, revokes }: FolderDeletion,
): Promise<{ readonly attached: Attachment[]; readonly pausable: Attachment[] }> {
  const { caller, accounts } = ports;
  if (!wasMissing && may(caller, "delete", folder)) await recordUsedKeys(ports, folder);
  const attached = attachedWithin(await attachmentsOf(ports, { folder, isSure: true }), folder);
  const user = (await accounts.directory()).users.get(caller.name ?? "")?.caller ?? caller;
  const isForFutureBucket = (item: Attachment) =>
    wasMissing && isAccessKey(item) && parentOf(folder) === "";
  const pausable = pausedByDeletion(attached, { caller, user })
    .filter((item) => !isForFutureBucket(item) && !revokes?.(item));
  return { attached, pausable };
}

/**
 * Pauses the access to a deleted folder, except on subfolders that still exist.
 * @returns the paused items
 */
export async function pauseAccess(
  ports: FolderPorts,
  deletion: FolderDeletion,
): Promise<Attachment[]> {
  const { attached, pausable } = await findPausable(ports, deletion);
  const absent = new Set<string>();
  for (const name of new Set(pausable.map((item) => item.folder))) {
    if (deletion.isEarly || await isAbsent(ports, name)) absent.add(name);
  }
  const items = pausable.filter((item) => absent.has(item.folder));
  await pauseItems(ports, items, deletion);
  const stillOpen = attached.filter((item) => opensFolder(item) && !pausable.includes(item));
  for (const name of absent.difference(new Set(stillOpen.map((item) => item.folder)))) {
    await removePlaceholder(ports, name);
  }
  return items;
}

/** Pauses items in a folder that is being deleted. */
export async function pauseItems(
  ports: FolderPorts,
  items: readonly Attachment[],
  { folder, operation, isEarly }: FolderDeletion,
): Promise<void> {
  if (items.length === 0) return;
  const { own } = ports;
  await own.useFeature(deletionPausesFeature);
  const at = Math.max(own.clock.cutoff(), await own.facts.lastDeletedAt(folder) ?? 0);
  const depthOf = (item: Attachment): number =>
    item.folder.slice(folder.length).split("/").length - 1;
  // A pause that only loses its exception still belongs to the folder that was deleted first.
  const pauseOf = (item: Attachment, old: Pause | undefined): Pause =>
    old?.keptFor === undefined
      ? { at, depth: depthOf(item), operation, ...isEarly && { isEarly } }
      : { ...old, keptFor: undefined };
  await withAudit(
    ports,
    { action: "folder.pause", subject: folder, detail: auditWords("paused", items) },
    () => editPauses(ports, items, pauseOf),
  );
}

/**
 * Pauses access to a folder that a client deletes file by file: before it begins with `isEarly`,
 * and otherwise only if the folder is absent. @throws {SkyringError} forbidden, no_quorum
 */
export async function pauseForClient(
  ports: FolderPorts,
  { folder, isEarly }: Pick<FolderDeletion, "folder" | "isEarly">,
): Promise<Attachment[]> {
  assertMay(ports.caller, "write", folder);
  requireWhole(await ports.pool.find([]));
  if (!await isAbsent(ports, folder)) {
    // A data set refuses such a deletion, so its links must stay open.
    const willGo = isEarly && !await ports.pool.hasFrozenFiles(folder);
    return willGo ? await pauseAccess(ports, { folder, isEarly }) : [];
  }
  const wasMissing = await ports.own.facts.lastDeletedAt(folder) === undefined;
  return await pauseAccess(ports, { folder, wasMissing });
}

/** Omits the links to a data set that their folder is not, or only in part. */
export async function resumable(
  { own, pool }: FolderPorts,
  items: readonly PausedAttachment[],
): Promise<PausedAttachment[]> {
  const found: PausedAttachment[] = [];
  for (const item of items) {
    const link = item.kind === "link" && await own.peek(linkRecords, item.id, { tolerate: true });
    if (!link || await hasItsDataSet(pool, link.value)) found.push(item);
  }
  return found;
}

/** Resumes paused items of one folder. It does not check the caller's permissions. */
export async function resumeAccess(
  ports: FolderPorts,
  { folder, items }: { readonly folder: string; readonly items: readonly PausedAttachment[] },
): Promise<void> {
  // A shared folder stays visible even if it is empty, so that nobody reuses its name unknowingly.
  await undefinedIf("forbidden", keepFolder(folder.slice(0, -1), ports.pool, { implied: true }));
  await withAudit(
    ports,
    { action: "folder.resume", subject: folder, detail: auditWords("resumed", items) },
    () => editPauses(ports, items, () => undefined),
  );
}

/**
 * Applies the paused access of a name to the folder that has this name now.
 * @returns the resumed items @throws {SkyringError} forbidden, not_found, no_quorum
 */
export async function shareAsBefore(ports: FolderPorts, folder: string): Promise<Attachment[]> {
  const { own, caller, accounts } = ports;
  const { membersShare } = await accounts.directory();
  const isAllowed = (item: Attachment): boolean => mayShareAgain(caller, { item, membersShare });
  const items = await resumable(
    ports,
    await requirePaused(ports, { folder, verb: "resume", isAllowed }),
  );
  if (items.length === 0) {
    const text = `Cannot resume the link to ${folder}: that folder is not its complete data set`;
    throw new SkyringError("conflict", text);
  }
  // Nobody saw the files that were deleted or replaced during the pause. A new start time keeps
  // them hidden, and makes their restore ask for a confirmation.
  const movedAt = await timeOfNewAccess(ports);
  for (const item of items.filter(isRight)) {
    await editGrants(
      ports,
      item,
      (grants) => grants.map((one) => one.folder === folder ? { ...one, givenAt: movedAt } : one),
    );
  }
  for (const { id } of items.filter(({ kind }) => kind === "link")) {
    await own.changeIfThere(linkRecords, { id, edit: (link) => ({ ...link, movedAt }) });
  }
  if (items.some(({ kind }) => kind === "setting")) {
    const change = { accessChangedAt: movedAt };
    await own.changeIf(bucketRecords, { id: topOf(folder), test: () => true, change });
  }
  await resumeAccess(ports, { folder, items });
  return items;
}

/** Revokes the paused access of a name. @throws as shareAsBefore() */
export async function revokePaused(ports: FolderPorts, folder: string): Promise<Attachment[]> {
  const isAllowed = (item: Attachment): boolean => mayEnd(ports.caller, item);
  const items = await requirePaused(ports, { folder, verb: "revoke", isAllowed });
  await withAudit(
    ports,
    { action: "folder.detach", subject: folder, detail: auditWords("ended", items) },
    () => releaseAccess(ports, { from: folder, items }),
  );
  return items;
}

/** Before a rename, marks the paused items at its destination that will receive other files. */
export async function markForeignFiles(ports: FolderPorts, { from, to }: Pair): Promise<void> {
  const { facts } = ports.own;
  for (const item of await pausedAttachments(ports, to)) {
    if (from.startsWith(item.folder) && to.startsWith(item.folder)) continue;
    const source = item.folder.startsWith(to) ? from + item.folder.slice(to.length) : from;
    const hasTrash = await facts.lastDeletedAt(source) !== undefined;
    if (!hasTrash && !(await facts.usageOf(source)).exists) continue;
    await editPauses(ports, [item], (_, pause) => pause && { ...pause, hasForeignFiles: true });
  }
}

/** Moves the paused items in a renamed folder to its new name, where their trash goes too. */
export async function movePaused(ports: FolderPorts, pair: Pair): Promise<void> {
  const items = attachedWithin(await pausedAttachments(ports, pair.from), pair.from)
    .filter((item) => followsRename(item, { ...pair, caller: ports.caller }));
  // The pause would also cover a grant that the same key already has on the new name.
  const active = items.some(isKey)
    ? await attachmentsOf(ports, { folder: pair.to, isSure: false })
    : [];
  const isTaken = ({ kind, id, folder }: Attachment) =>
    active.some((one) =>
      isKey(one) && one.kind === kind && one.id === id && one.folder === movedName(folder, pair)
    );
  await releaseAccess(ports, {
    ...pair,
    items: items.filter((item) => !isRight(item) && !isTaken(item)),
  });
  for (const item of items.filter(isRight)) {
    const folder = movedName(item.folder, pair);
    await editGrants(ports, item, (grants) => {
      if (grants.some((grant) => grant.folder === folder)) return grants;
      return grants.map((one) =>
        one.pause && one.folder === item.folder ? { ...one, folder } : one
      );
    });
  }
}

/** During a rename, a folder can have all its files under its other name. */
async function isAbsent({ own }: FolderPorts, folder: string): Promise<boolean> {
  return !(await own.facts.usageOf(folder)).exists && await findSplit(own, folder) === undefined;
}

async function removePlaceholder({ pool }: FolderPorts, folder: string): Promise<void> {
  if (!isImplied(await pool.peek(folder))) return;
  const condition = { kind: "judged", allows: isImplied } as const;
  const removal = pool.remove(folder, { condition, isMarker: true });
  await undefinedIf("not_found", undefinedIf("precondition_failed", removal));
}

async function requirePaused(
  ports: FolderPorts,
  { folder, verb, isAllowed }: {
    readonly folder: string;
    readonly verb: string;
    readonly isAllowed: (item: Attachment) => boolean;
  },
): Promise<PausedAttachment[]> {
  assertMay(ports.caller, "read", folder);
  requireWhole({ stale: !await ports.own.refresh() });
  const paused = (await pausedAttachments(ports, folder)).filter((item) => item.folder === folder);
  if (paused.some(isAllowed)) return paused.filter(isAllowed);
  const text = `Cannot ${verb} access to ${folder}`;
  throw paused.length === 0
    ? new SkyringError("not_found", `${text}: it has no paused access`)
    : new SkyringError("forbidden", `${text}: you are not allowed to change who can access it`);
}
