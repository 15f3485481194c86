// The holds of a pool as one node knows them, and the watch that raises them. Each node counts the
// changes of its catalog by author. That count is only an upper bound: when it is high enough, a
// scan of the folder applies the rules (change_finder.ts). The member on duty does that every few
// seconds. The counts are not stored: after a start, they are rebuilt from the catalog.
//
// Invariant: whoever purges versions calls check() first. So a hold begins in time even if the pool
// fills faster than the watch looks, after a restart, and on a node that is not on duty.

import { GiB, MiB } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import { decodeEntry, lastAuthor } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { topFolderOf } from "../../../../shared/base/paths.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import {
  culpritOf,
  heldSinceOf,
  type Hold,
  holdId,
  type HoldRecord,
  holdRecords,
  holdsOf,
  isAlarm,
  openChange,
  withChange,
  withFields,
  withoutChange,
  withUndo,
  withWithheld,
} from "../../../../shared/jobs/undo/hold.ts";
import {
  type Amount,
  type Author,
  isMassChange,
  isNoLoss,
  largeFilesLeast,
  massFilesLeast,
  massWindowMs,
  noAmount,
  sumOf,
} from "../../../../shared/jobs/undo/mass_change.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { unlessDamaged } from "../../names/catalog_damage.ts";
import type { Catalog, CatalogChange } from "../../names/catalog.ts";
import { type ChangedScanPorts, scanChanged } from "../../names/changed_scan.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { findChanges, type FinderPorts, type Found } from "./change_finder.ts";
import { copiesApartMs, Grader, type GradingPorts } from "./change_grading.ts";
import { RecentCopies } from "./recent_copies.ts";
import { parseOwnRecord } from "../../files/own/record_index.ts";
import type { HoldRules } from "../../files/pool_ports.ts";
import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";

export interface HoldsPorts extends FinderPorts, GradingPorts {
  readonly catalog:
    & ChangedScanPorts["catalog"]
    & Pick<Catalog, "get" | "names" | "onChange" | "clock">;
  /** A function, since the store of own records is made from a pool that obeys holds. */
  readonly own: () => OwnRecords;
  /** The bytes of files that the pool has room for. */
  readonly capacity: () => number;
  /** In ms since the epoch. */
  readonly now: () => number;
}

/** Suspicious files in a synced folder. Repeated reports of the same files share an `id`. */
export interface WithheldReport {
  readonly id: string;
  readonly folder: string;
  readonly files: number;
}

/** What this node knows of the changes in one top folder. */
interface Watched {
  /** By author: files replaced or deleted since the last scan began, whether they count or not. */
  unseen: Map<string | null, Amount>;
  /** When any file in the watched folder was last replaced or deleted. */
  changedAt?: number;
  /** Whether a file was written since the last scan. Only writes can reveal encryption. */
  hasWrites?: boolean;
  /** Whether files were moved since the last scan, whose folder sizes may now be too high. */
  mayHaveShrunk?: boolean;
  last?: Found & { readonly at: number; readonly tookMs: number };
  scan?: Promise<void> | undefined;
}

interface KnownRecords {
  readonly cleared: number;
  /** By folder. */
  readonly all: ReadonlyMap<string, HoldRecord>;
  /** The IDs of unreadable records. Each holds all versions in its folder until it is reset. */
  readonly unreadable: ReadonlySet<string>;
}

/** The longest delay before a mass change is noticed. */
const everyMs = 2_000;
/** The watch rests so many times as long as its last scan of a folder took. */
const restTimes = 10;
/** It rests no longer than this, so that an alarm is in time. */
const restMsMax = 30_000;
/** Scans are this many times rarer while they can only update the count of a reported deletion. */
const countingRestTimes = 4;
/** Below the threshold, since the last scan may have seen the first few files of an attack. */
const regradedFiles = massFilesLeast / 2;
const reportsMax = 32;
/** Few files are a mass change only if their bytes matter to the pool or to their quota. */
const [poolShareLeast, quotaShareLeast] = [0.01, 0.1];

/** Methods throw as those of Pool. */
export class Holds implements HoldRules {
  readonly #ports: HoldsPorts;
  readonly grader: Grader;
  readonly #watched = new Map<string, Watched>();
  readonly #copies = new RecentCopies();
  /** The alarms that have already triggered a scan of the other folders that their user changed. */
  #spread = new Set<string>();
  #records: KnownRecords | undefined;
  #isRecounted = false;

  constructor(ports: HoldsPorts) {
    this.#ports = ports;
    this.grader = new Grader(ports);
    ports.catalog.onChange((changes) => changes.forEach((change) => this.#note(change)));
  }

  /** All held changes, by the name of their folder, and there as holdsOf() orders them. */
  all(): readonly Hold[] {
    const now = this.#trustedNow();
    return [...this.#known().all.keys()].sort()
      .flatMap((folder) => holdsOf(this.#recordOf(folder), now));
  }

  isAny(): boolean {
    return this.all().length > 0 || this.#known().unreadable.size > 0;
  }

  since(name: string): number | undefined {
    const folder = watchedFolderOf(name);
    if (folder === undefined) return undefined;
    return this.#isUnreadable(folder) ? 0 : heldSinceOf(this.#recordOf(folder), this.#trustedNow());
  }

  async check(name: string): Promise<number | undefined> {
    const folder = watchedFolderOf(name);
    if (folder === undefined || this.#isExempt(folder)) return undefined;
    if (this.#isUnreadable(folder)) return 0;
    const watched = this.#watch(folder);
    // A scan that is under way may have passed the last changes.
    if (this.since(name) === undefined) await watched.scan;
    this.#spreadAlarms();
    const isDue = watched.last === undefined || this.#mayBeMass(folder, watched);
    if (isDue && this.since(name) === undefined) await this.#scan(folder);
    else if (this.since(name) === undefined) await watched.scan;
    return this.since(name);
  }

  /** The changes of a top folder, including those that the watch has not seen yet. */
  async current(folder: string): Promise<readonly Hold[]> {
    if (watchedFolderOf(folder) !== folder || this.#isExempt(folder)) return [];
    await this.#watched.get(folder)?.scan;
    await this.#scan(folder);
    return holdsOf(this.#recordOf(folder), this.#trustedNow());
  }

  /** One step of the watch. */
  async look(signal: AbortSignal): Promise<StepReport> {
    if (!this.#isRecounted) await this.#recount("", signal);
    this.#isRecounted = true;
    do {
      for (const [folder, watched] of this.#watched) {
        const times = this.#isOnlyCounting(folder, watched) ? countingRestTimes : 1;
        if (!isRested(watched.last, this.#ports.now(), times) || this.#isExempt(folder)) continue;
        if (this.#isUnreadable(folder)) continue;
        if (this.#mayBeMass(folder, watched)) await this.#scan(folder, signal);
      }
    } while (this.#spreadAlarms());
    const folders = new Set(this.all().map(({ folder }) => folder));
    return { more: false, progress: `${counted(folders.size, "folder")} held` };
  }

  /** The worker with which one member looks for mass changes. */
  worker(): WorkerOptions {
    return { name: "holds", needs: ["isOnDuty"], everyMs, step: (signal) => this.look(signal) };
  }

  /** Accepts one change of a top folder, or all changes until now. They raise no further hold. */
  async accept(folder: string, id?: string): Promise<void> {
    const now = this.#ports.now();
    const edit = (record?: HoldRecord): HoldRecord =>
      record && id !== undefined
        ? withoutChange(record, { id, now })
        : { ...record, folder, acceptedAt: now, accepted: [], changes: [] };
    await this.#ports.own().change(holdRecords, { id: holdId(folder), edit });
  }

  /** Notes that a folder is as it was at a time. Its hold stays. */
  async noteUndo(folder: string, undo: Parameters<typeof withUndo>[1]): Promise<void> {
    if (watchedFolderOf(folder) !== folder || await this.check(folder) === undefined) return;
    const edit = (record: HoldRecord) => withUndo(record, undo);
    await this.#ports.own().changeIfThere(holdRecords, { id: holdId(folder), edit });
  }

  /** Updates the record of a mass change, unless a user has already accepted that change. */
  async update(
    { folder, id }: Hold,
    edit: Parameters<typeof withFields>[1]["edit"],
  ): Promise<void> {
    await this.#ports.own().changeIfThere(holdRecords, {
      id: holdId(folder),
      edit: (record) => withFields(record, { id, edit }),
    });
  }

  /** Raises an alarm for suspicious files that `sync` has not uploaded, once for each `id`. */
  async reportWithheld(author: Author, { id, ...withheld }: WithheldReport): Promise<void> {
    const folder = watchedFolderOf(withheld.folder);
    const report = holdId(`${culpritOf(author)} ${id}`).slice(0, 12);
    if (!folder || this.#isExempt(folder) || this.#recordOf(folder)?.reports?.includes(report)) {
      return;
    }
    await this.current(folder);
    const now = this.#ports.now();
    const edit = (known: HoldRecord = { folder, acceptedAt: 0, changes: [] }) => {
      const { reports = [] } = known;
      if (reports.includes(report)) return known;
      return {
        ...withWithheld(known, { ...author, withheld, now, trusted: this.#trustedNow() }),
        reports: [...reports, report].slice(-reportsMax),
      };
    };
    await this.#ports.own().change(holdRecords, { id: holdId(folder), edit });
  }

  /**
   * Returns the unresolved ransomware alarms that are attributed to a user. It omits alarms that
   * were raised only because the same key or session caused an alarm in another folder.
   */
  #alarms(): Hold[] {
    return this.all().filter(({ grade, undoneAt, isRelated, by }) =>
      grade === "encrypted" && undoneAt === null && !isRelated && by !== null
    );
  }

  /**
   * For each new ransomware alarm, schedules a scan of the other folders that the same user
   * changed.
   * @returns whether there was a new alarm
   */
  #spreadAlarms(): boolean {
    const [alarms, now] = [this.#alarms(), this.#ports.now()];
    const fresh = alarms.filter(({ folder, id }) => !this.#spread.has(folder + id));
    this.#spread = new Set(alarms.map(({ folder, id }) => folder + id));
    for (const { by } of fresh) {
      for (const [folder, watched] of this.#watched) {
        const open = openChange(this.#recordOf(folder), { by, now });
        if (open ? !isAlarm(open) : watched.last?.others.has(by)) addUnseen(watched, by, noAmount);
      }
    }
    return fresh.length > 0;
  }

  #filesElsewhere(folder: string, by: string | null): number {
    const from = this.#ports.now() - massWindowMs;
    let files = 0;
    for (const [other, { unseen, last, changedAt = 0 }] of this.#watched) {
      if (other === folder || changedAt < from) continue;
      files += (unseen.get(by)?.files ?? 0) + (last?.others.get(by)?.lost.files ?? 0);
    }
    return files;
  }

  /** Counts the recent changes below a prefix again, which a restart has forgotten. */
  async #recount(prefix: string, signal?: AbortSignal): Promise<void> {
    const since = this.#ports.now() - massWindowMs;
    for await (const page of scanChanged(this.#ports, { prefix, since, signal })) {
      for (const entry of page) {
        this.#note({ entry, before: undefined });
      }
    }
  }

  #note(
    { entry: { key: { kind, name }, value }, before }: Pick<CatalogChange, "entry" | "before">,
  ): void {
    if (kind !== "file") return;
    if (name.startsWith(holdRecords.folder)) this.#records = undefined;
    const folder = watchedFolderOf(name);
    if (folder === undefined) return;
    const entry = decodeEntry(value);
    const { current, expiring, gone, timeline: [state, earlier] = [] } = entry;
    this.#copies.note({ name, entry }, { isNew: before === undefined });
    // Moves and restores destroy nothing, so they need no scan. But if this node has missed an
    // intermediate version of the record, that version may have replaced or deleted a file.
    const isOnlyChange = before !== undefined && value.n === before.value.n + 1;
    const known = this.#watched.get(folder);
    if (isOnlyChange && state !== undefined && isNoLoss(name, state)) {
      if (known !== undefined) known.mayHaveShrunk ||= current === undefined;
      return;
    }
    if (known !== undefined) known.hasWrites ||= current !== undefined;
    const by = state?.by ?? lastAuthor(entry) ?? null;
    const old = before?.value.deleted === false
      ? decodeEntry(before.value).current
      : expiring[0] ?? gone ?? (earlier && { cid: undefined, size: 0 });
    const isLoss = old !== undefined && old.cid !== current?.cid;
    if (!isLoss && !this.#awaitsCopies(folder, by)) return;
    addUnseen(this.#watch(folder), by, { files: 1, bytes: old?.size ?? 0 });
    this.#watch(folder).changedAt = entry.changedAt;
  }

  /** Whether a new file by this author may turn their recent deletions into an alarm. */
  #awaitsCopies(folder: string, by: string | null): boolean {
    const record = this.#known().all.get(folder);
    if (record === undefined) return false;
    const now = this.#ports.now();
    const open = openChange(record, { by, now });
    return open !== undefined && !isAlarm(open) && open.deleted > 0 &&
      now - open.lastAt < copiesApartMs;
  }

  #watch(folder: string): Watched {
    const watched = this.#watched.get(folder) ?? { unseen: new Map() };
    this.#watched.set(folder, watched);
    return watched;
  }

  /** Whether the unseen changes are all deletions by authors whose change is already reported. */
  #isOnlyCounting(folder: string, { unseen, hasWrites, last }: Watched): boolean {
    if (hasWrites || last?.ungraded.length) return false;
    const [now, record] = [this.#ports.now(), this.#recordOf(folder)];
    return unseen.keys().every((by) => openChange(record, { by, now }) !== undefined);
  }

  /** Whether a scan could find anything new. */
  #mayBeMass(folder: string, { unseen, last, mayHaveShrunk }: Watched): boolean {
    if (unseen.size === 0) return false;
    const [now, record] = [this.#ports.now(), this.#recordOf(folder)];
    const known = last !== undefined && now - last.at < massWindowMs ? last : undefined;
    const bytesLeast = this.#bytesLeast(folder);
    const isMassOf = (lost: Amount, size: Amount = noAmount) =>
      isMassChange(lost, { folder: mayHaveShrunk ? noAmount : size, bytesLeast });
    const isAffordable = isRested(last, now);
    if (isAffordable && known?.ungraded.length) return true;
    for (const [by, amount] of unseen) {
      const { lost = noAmount, reach } = known?.others.get(by) ?? {};
      const all = sumOf(lost, amount);
      // Encrypted files count in a folder of any size. Until a rest ends, doubling keeps scans few.
      const step = isAffordable ? regradedFiles : lost.files;
      const gradedAt = lost.files < massFilesLeast ? massFilesLeast : lost.files + step;
      if (all.files >= gradedAt || isMassOf(all, reach)) return true;
      if (openChange(record, { by, now }) !== undefined) return true;
      if (this.#spread.size > 0 && this.#alarms().some((alarm) => alarm.by === by)) return true;
      const isSpread = isAffordable && amount.files >= largeFilesLeast &&
        all.files < massFilesLeast;
      if (isSpread && all.files + this.#filesElsewhere(folder, by) >= massFilesLeast) return true;
    }
    const losses = [...unseen.values(), ...known?.others.values().map(({ lost }) => lost) ?? []];
    return isMassOf(losses.reduce(sumOf), known?.folder);
  }

  #scan(folder: string, signal?: AbortSignal): Promise<void> {
    const watched = this.#watch(folder);
    const { unseen } = watched;
    if (watched.scan === undefined) {
      Object.assign(watched, { unseen: new Map(), hasWrites: false, mayHaveShrunk: false });
    }
    return watched.scan ??= this.#judge(folder, signal).then((last) => {
      watched.last = last;
      for (const by of last.ungraded) addUnseen(watched, by, noAmount);
    }, (error) => {
      for (const [by, amount] of unseen) addUnseen(watched, by, amount);
      Object.assign(watched, { hasWrites: true, mayHaveShrunk: true });
      throw error;
    }).finally(() => watched.scan = undefined);
  }

  async #judge(folder: string, signal?: AbortSignal): Promise<NonNullable<Watched["last"]>> {
    const ports = this.#ports;
    // Without the earlier copies, a folder that a client has moved would count as deleted.
    if (!this.#isRecounted && this.#watch(folder).last === undefined) {
      await this.#recount(folder, signal);
      this.#watch(folder).unseen.clear();
    }
    const [at, record] = [ports.now(), this.#recordOf(folder)];
    const rules = {
      bytesLeast: this.#bytesLeast(folder),
      grader: this.grader,
      wasCopied: this.#copies.matcher(),
      alarms: this.#alarms().filter((alarm) => alarm.folder !== folder),
      filesElsewhere: (by: string | null) => this.#filesElsewhere(folder, by),
    };
    const found = await findChanges(ports, { folder, record, now: at, signal, ...rules });
    const tookMs = ports.now() - at;
    const add = (known: HoldRecord, change: Found["changes"][number]) =>
      withChange(known, { change, now: ports.now(), trusted: this.#trustedNow() });
    const edit = (known: HoldRecord = { folder, acceptedAt: 0, changes: [] }) =>
      found.changes.reduce(add, known);
    if (found.changes.length > 0 && edit(record) !== record) {
      await ports.own().change(holdRecords, { id: holdId(folder), edit });
    }
    return { ...found, at, tookMs };
  }

  #trustedNow(): TrustedTime {
    return this.#ports.catalog.clock.trusted();
  }

  #bytesLeast(folder: string): number {
    const { quota = Infinity } = this.#settingsOf(folder);
    const share = Math.min(poolShareLeast * this.#ports.capacity(), quotaShareLeast * quota);
    return Math.max(MiB, Math.min(GiB, share));
  }

  /** A bucket without a trash wants no earlier versions either. */
  #isExempt(folder: string): boolean {
    const { isNeverHeld, trashDays } = this.#settingsOf(folder);
    return isNeverHeld === true || trashDays === 0;
  }

  #settingsOf(folder: string): BucketSettings {
    const key = fileKey(bucketRecords.folder + folder.slice(0, -1));
    const record = unlessDamaged(() => this.#ports.catalog.get(key));
    return (record && parseOwnRecord(bucketRecords, record.value.body)) ?? {};
  }

  #recordOf(folder: string): HoldRecord | undefined {
    const record = this.#known().all.get(folder);
    return record?.changes.length && this.#isExempt(folder) ? undefined : record;
  }

  #isUnreadable(folder: string): boolean {
    const { unreadable } = this.#known();
    return unreadable.size > 0 && unreadable.has(holdId(folder)) && !this.#isExempt(folder);
  }

  /** From the catalog and at once, since the edit of a record cannot wait. */
  #known(): KnownRecords {
    const { catalog } = this.#ports;
    if (this.#records?.cleared === catalog.cleared) return this.#records;
    const [all, unreadable] = [new Map<string, HoldRecord>(), new Set<string>()];
    const range = { prefix: holdRecords.folder, after: undefined, limit: Number.MAX_SAFE_INTEGER };
    for (const { key, value } of catalog.names("file", range)) {
      const record = parseOwnRecord(holdRecords, value.body);
      if (record !== undefined) all.set(record.folder, record);
      else unreadable.add(key.name.slice(holdRecords.folder.length));
    }
    return this.#records = { cleared: catalog.cleared, all, unreadable };
  }
}

/** The top folder of a name, with its slash; undefined for names that no hold concerns. */
function watchedFolderOf(name: string): string | undefined {
  const folder = isOwnName(name) ? undefined : topFolderOf(name);
  return folder === undefined ? undefined : `${folder}/`;
}

function isRested(last: Watched["last"], now: number, times: number = 1): boolean {
  if (last === undefined) return true;
  return now - last.at >= times * Math.min(restMsMax, restTimes * last.tookMs);
}

function addUnseen({ unseen }: Watched, by: string | null, amount: Amount): void {
  unseen.set(by, sumOf(unseen.get(by) ?? noAmount, amount));
}
