// Takes the attachments of a folder along when it is renamed (shared/jobs/folders/rename_plan.ts).
// folder_moves.ts says in which order. Each step reads both names again, because people may grant
// or revoke access while a large folder is moving.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { listed } from "../../../../shared/base/words.ts";
import { movedName, overlaps, parentOf, topOf } from "../../../../shared/base/paths.ts";
import {
  attachedWithin,
  type Attachment,
  attachmentLine,
  isKnownTo,
} from "../../../../shared/jobs/folders/attachment.ts";
import {
  attachmentHash,
  changesOfCopies,
  planRename,
  type RenameFacts,
  type RenamePlan,
  targetContents,
} from "../../../../shared/jobs/folders/rename_plan.ts";
import { knownSettings } from "../../files/buckets/settings.ts";
import { entriesAt, type Pair } from "../bulk/work.ts";
import { newAuditEntry, type PreparedEntry, storeAuditEntry } from "../../access/people/audit.ts";
import { assertMay, authorOf } from "../../access/people/guarded_pool.ts";
import {
  auditWords,
  copyAttachments,
  releaseAccess,
  releaseSettings,
} from "./attachment_changes.ts";
import { attachmentsOf, type FolderPorts } from "./attachments.ts";
import { dropMovedVersions } from "./old_versions.ts";
import type { FolderWork } from "./operation_kind.ts";
import { lastRename, noteRename, type RenameRecord } from "./rename_records.ts";
import { contentsAround } from "./upward_moves.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { departingVersions } from "../../../../shared/files/past/moved_trash.ts";
import { upgradeEntry } from "../../../../shared/formats/v0_7/timed_traces.ts";
import { markForeignFiles, movePaused } from "./paused_access.ts";
import type { TrashMove } from "../../files/version_queries.ts";

/** What the checks of a rename have found, and what its user has confirmed. Names are in NFC. */
export interface RenameCheck extends Pair, Pick<RenameFacts, "targetHeld"> {
  /** Whether the folder that has the new name is deleted first. */
  readonly replaces: boolean;
  readonly obstacles: readonly string[];
  /** Hashes of what was attached to the old name. */
  readonly planned: readonly string[];
  readonly hasAttachments: boolean;
  /** One line for each attachment that the caller may know, and for a trash with new readers. */
  readonly carried: readonly string[];
  readonly ended: readonly string[];
  readonly audit: PreparedEntry | undefined;
  /** When an earlier request began this rename, in ms since the epoch. */
  readonly resumesFrom: number | undefined;
}

/** A message names so many obstacles. Its data has all. */
const obstaclesShown = 5;

/**
 * Plans the rename of one folder. @returns undefined if only its Unicode form changes
 * @throws {SkyringError} forbidden, conflict
 */
export async function checkRename(
  ports: FolderPorts,
  { hasBegun, sharesTarget, replaces, ...given }: Pair & {
    readonly hasBegun: boolean;
    /** Whether the request moves another folder to the same name. */
    readonly sharesTarget: boolean;
    readonly replaces: boolean;
  },
): Promise<RenameCheck | undefined> {
  const { own, caller } = ports;
  // Attachments name their folders in NFC, and apply to both Unicode forms.
  const pair = { from: given.from.normalize("NFC"), to: given.to };
  const { from, to } = pair;
  if (from === to) return undefined;
  for (const name of [from, to]) assertMay(caller, "write", name);
  const begun = hasBegun ? await recordOf(own, pair) : undefined;
  const found = await factsOf(ports, { ...pair, hasBegun, begun, replaces });
  const facts: RenameFacts = sharesTarget ? { ...found, targetHeld: "files" } : found;
  const { moves, ends, obstacles } = planRename(facts);
  const hasAttachments = moves.length + ends.length > 0;
  const lines = (items: readonly Attachment[], move: (name: string) => string): string[] =>
    items.filter((item) => isKnownTo(caller, item))
      .map((item) => attachmentLine({ ...item, folder: move(item.folder) }));
  const detail = [`to ${to}`, auditWords("moved", moves), auditWords("ended", ends)];
  const deed = {
    action: "folder.rename",
    subject: from,
    detail: detail.filter(Boolean).join("; "),
  };
  return {
    ...pair,
    replaces,
    targetHeld: facts.targetHeld,
    obstacles,
    planned: attachedWithin(facts.source, from).map((item) => attachmentHash(item, from)),
    hasAttachments,
    carried: lines(moves, (name) => movedName(name, pair)),
    ended: lines(ends, (name) => name),
    audit: hasAttachments && !hasBegun ? newAuditEntry(ports, deed) : undefined,
    resumesFrom: begun?.begunAt,
  };
}

/** The steps of a rename that concern attachments. Each can be repeated. */
export class FolderRename {
  readonly #work: FolderWork;
  readonly #check: RenameCheck & { readonly begunAt: number };
  readonly #pair: Pair;
  #hadVersioning: boolean | undefined;

  constructor(work: FolderWork, check: RenameCheck & { readonly begunAt: number }) {
    this.#work = work;
    this.#check = check;
    this.#pair = { from: check.from, to: check.to };
  }

  /** Records the rename. @throws {SkyringError} conflict if it now needs another confirmation */
  async begin(): Promise<void> {
    const { ports, id: job } = this.#work;
    const { replaces, planned, begunAt, targetHeld: expected } = this.#check;
    const found = await factsOf(ports, { ...this.#pair, hasBegun: false, replaces });
    const targetHeld =
      targetContents.findLast((one) => [expected, found.targetHeld].includes(one)) ??
        expected;
    const { obstacles } = planRename({ ...found, targetHeld, planned });
    if (obstacles.length > this.#check.obstacles.length) {
      throw needsConfirmation([this.#pair], obstacles);
    }
    await ports.pool.followRenames(this.#pair.from);
    await markForeignFiles(ports, this.#pair);
    const details = { by: authorOf(ports.caller), hasOnlyTraces: found.hasOnlyTraces === true };
    const begun = { ...this.#pair, ...details, targetHeld, begunAt, job, isScoped: false };
    await noteRename(ports.own, begun);
  }

  /** Opens the new name to the same people as the old one. */
  async copyAttachments(): Promise<void> {
    await this.#updateCopies();
    const { audit } = this.#check;
    if (audit !== undefined) await storeAuditEntry(this.#work.ports.accounts, audit);
  }

  /** Revokes the copies of permissions that the old name has lost. */
  async revokeStaleCopies(): Promise<void> {
    const { moves, facts, record: { copied = [] } } = await this.#plan();
    const { stale } = changesOfCopies(facts, { moves, copied });
    await releaseAccess(this.#work.ports, { from: this.#pair.to, items: stale });
  }

  /** Records that all files have their new names, so that the new folder counts from now on. */
  async commit(): Promise<void> {
    const record = { ...await this.#updateCopies(), copied: undefined };
    const { own } = this.#work.ports;
    await noteRename(own, { ...record, movedAt: own.clock.cutoff(), isScoped: false });
  }

  /** Whether this or any other request has committed the rename. */
  async isCommitted(): Promise<boolean> {
    const last = await lastRename(this.#work.ports.own, this.#pair.from);
    const moves = [...last?.earlier ?? [], ...last === undefined ? [] : [last]];
    return moves.some(({ to, movedAt = 0 }) =>
      to === this.#pair.to && movedAt >= this.#check.begunAt
    );
  }

  /** Moves keys and links, and revokes all other access to the old name. */
  async releaseAccess(): Promise<void> {
    const { ports } = this.#work;
    const { moves, ends, record } = await this.#plan();
    await releaseAccess(ports, { from: this.#pair.from, items: ends });
    const isReusedName = record.targetHeld !== "nothing";
    await releaseAccess(ports, { ...this.#pair, items: moves, isReusedName });
    if (!isReusedName) await movePaused(ports, this.#pair);
  }

  /** Handles one page of the old names in a bucket that keeps versions. */
  async dropVersions(after: string | undefined): Promise<string | null> {
    this.#hadVersioning ??= (await this.#settings()).some(({ kind, id }) =>
      kind === "setting" && id === "versioning"
    );
    if (!this.#hadVersioning) return null;
    const { wholePool: pool, ports: { own: { clock } }, pageSize } = this.#work;
    return await dropMovedVersions({ pool, clock }, { ...this.#pair, after, pageSize });
  }

  /** Removes the settings and policies of the old name, once its files are gone. */
  async releaseSettings(): Promise<void> {
    const { ports } = this.#work;
    await releaseSettings(ports, { folder: this.#pair.from, items: await this.#settings() });
  }

  /**
   * Moves one page of the trash. `from` is the old name in its stored Unicode form. A full pool
   * must not keep the rename from finishing.
   */
  async moveTrash(from: string, after: string | undefined): Promise<string | null> {
    const { pool } = this.#work;
    requireWhole(await pool.find([]));
    const planned = new Set(this.#check.planned);
    const isCarried: TrashMove["isCarried"] = (permission) =>
      planned.has(attachmentHash(permission, this.#pair.to));
    const moving = pool.moveTrash({ ...this.#pair, from, isCarried }, after);
    return await undefinedIf("metadata_full", moving) ?? null;
  }

  /**
   * Records the end, so that past views count the files that moved late as the old folder's. If any
   * trash is left, the rename stays pending: that hides the trash until followRenames() moves it.
   */
  async recordEnd(): Promise<void> {
    const { own } = this.#work.ports;
    const record = await this.#record();
    const movedAt = own.clock.cutoff();
    const isScoped = !await this.#hasTrashLeft();
    const trash = isScoped && { trashMovedUntil: movedAt };
    await noteRename(own, { ...record, movedAt, isScoped, ...trash }, { isFinal: true });
  }

  /** Whether the old name still has trash, or an interrupted rename has yet to bring some there. */
  async #hasTrashLeft(): Promise<boolean> {
    const [{ names }, { from }] = [this.#work, this.#pair];
    const others = (await names.renames.pending()).filter((move) => move.from !== from);
    if (others.some(({ to }) => overlaps(to, from))) return true;
    const lineage = await names.renames.lineage();
    for await (const [name, stored] of entriesAt(names, from)) {
      const entry = upgradeEntry(stored, { name, lineage, isForWrite: true });
      if (departingVersions(entry, from).length > 0) return true;
    }
    return false;
  }

  async #settings(): Promise<Attachment[]> {
    const { moves, ends, leftovers } = await this.#plan();
    return [...moves, ...ends, ...leftovers];
  }

  async #updateCopies(): Promise<RenameRecord> {
    const { ports } = this.#work;
    const { moves, facts, record } = await this.#plan();
    const { stale, missing, copied } = changesOfCopies(facts, {
      moves,
      copied: record.copied ?? [],
    });
    await releaseAccess(ports, { from: this.#pair.to, items: stale });
    await copyAttachments(ports, { ...this.#pair, items: missing });
    if (missing.length > 0) await noteRename(ports.own, { ...record, copied });
    return record;
  }

  async #plan(): Promise<
    RenamePlan & { readonly facts: RenameFacts; readonly record: RenameRecord }
  > {
    const { replaces, planned } = this.#check;
    const begun = await this.#record();
    const found = await factsOf(this.#work.ports, {
      ...this.#pair,
      hasBegun: true,
      begun,
      replaces,
    });
    const facts = { ...found, planned };
    return { ...planRename(facts), facts, record: begun };
  }

  /** Without a record, a node of an earlier release has begun the rename, perhaps as a merge. */
  async #record(): Promise<RenameRecord> {
    const { ports: { own }, id: job } = this.#work;
    const assumed = { ...this.#pair, targetHeld: "files", begunAt: this.#check.begunAt } as const;
    const unknown = { hasOnlyTraces: false, by: undefined, isScoped: false };
    return { ...await recordOf(own, this.#pair) ?? { ...assumed, ...unknown }, job };
  }
}

async function recordOf(
  own: FolderPorts["own"],
  { from, to }: Pair,
): Promise<RenameRecord | undefined> {
  const last = await lastRename(own, from);
  return last?.to === to ? last : undefined;
}

async function factsOf(
  ports: FolderPorts,
  { hasBegun, begun, replaces, ...pair }: Pair & {
    readonly replaces: boolean;
    readonly hasBegun: boolean;
    readonly begun?: RenameRecord | undefined;
  },
): Promise<RenameFacts> {
  const { own, caller } = ports;
  const { from, to } = pair;
  const source = await attachmentsOf(ports, {
    folder: from,
    isSure: true,
    selectLinks: (links) => links.within(from, { renamedTo: to }),
  });
  const target = (await attachmentsOf(ports, { folder: to, isSure: false })).filter(({ folder }) =>
    !folder.startsWith(from)
  );
  const settings = {
    source: await knownSettings(own, topOf(from)),
    target: await knownSettings(own, topOf(to)),
  };
  const hasAllFiles = begun?.movedAt !== undefined;
  const common = { ...pair, caller, source, target, settings, hasAllFiles };
  if (hasBegun) {
    const targetHeld = begun?.targetHeld ?? "files";
    const hasOnlyTraces = begun?.hasOnlyTraces ?? false;
    return { ...common, targetHeld, hasOnlyTraces, start: undefined };
  }
  const { exists, hasFiles } = await own.facts.usageOf(to);
  const hasQuota = parentOf(from) === "" && settings.source.quota !== undefined;
  const start = {
    targetExists: exists && !replaces,
    usedBytes: hasQuota ? await own.facts.bytesIn(from) : 0,
    ...settings.source.versioning === undefined
      ? { lockedFile: undefined, fileWithVersions: undefined }
      : await own.facts.findKeptVersions(from, own.clock.trusted()),
  };
  if (from.startsWith(to)) {
    return { ...common, start, targetHeld: await contentsAround(ports.pool, common) };
  }
  if (hasFiles) return { ...common, start, targetHeld: "files" };
  if (!await hasForeignDeleted(ports, pair)) return { ...common, start, targetHeld: "nothing" };
  const hasOnlyTraces = !await own.facts.hasVisibleTrash(to) &&
    !await own.facts.hasVersions(to, { isSure: false });
  return { ...common, start, targetHeld: "deleted", hasOnlyTraces };
}

/** Whether the new name has deleted files, other than those that this folder has left there. */
async function hasForeignDeleted({ own }: FolderPorts, { from, to }: Pair): Promise<boolean> {
  const deletedAt = await own.facts.lastDeletedAt(to);
  if (deletedAt === undefined && !await own.facts.hasVersions(to, { isSure: false })) return false;
  const away = await lastRename(own, to);
  return away?.to !== from || (deletedAt ?? 0) > (away.movedAt ?? 0);
}

/** The error that asks for a confirmation. */
export function needsConfirmation(
  folders: readonly Pair[],
  obstacles: readonly string[],
): SkyringError {
  const names = listed(folders.map(({ from }) => from));
  const text = `Cannot rename ${names} without confirmation: ${someObstacles(obstacles)}. ` +
    "Confirm it in the dashboard, or with `mv --yes`";
  return new SkyringError("conflict", text, { data: { obstacles } });
}

/** The first obstacles, for a message. */
export function someObstacles(obstacles: readonly string[]): string {
  const more = obstacles.length - obstaclesShown;
  return [...obstacles.slice(0, obstaclesShown), ...more > 0 ? [`and ${more} more`] : []].join(
    "; ",
  );
}
