// The last rename of each folder, by its old name. A rename that broke off reads there what its new
// name held before, `sync` reads where its folder went, and the past follows these records.

import * as v from "valibot";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { dayMs } from "../../../../shared/files/buckets/lifecycle.ts";
import { folderOf, foldersOf, movedName } from "../../../../shared/base/paths.ts";
import { type FolderMove, inTimeOrder, Lineage } from "../../../../shared/files/lineage.ts";
import { folderKey } from "../../../../shared/names/folder_key.ts";
import { renameFolder } from "../../../../shared/names/own_names.ts";
import { type Caller, may } from "../../../../shared/access/people/rights.ts";
import { isMoveUnfinished } from "../bulk/move_marks.ts";
import type { Pool } from "../../files/pool.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import {
  type OwnRecord,
  parseOwnRecord,
  type RecordIndex,
  sortedById,
} from "../../files/own/record_index.ts";
import type { PoolPorts, RenameRules } from "../../files/pool_ports.ts";
import {
  changesMax,
  isSelected,
  type RecentPage,
  type RecentQuery,
} from "../../../../shared/names/recent_changes.ts";
import {
  readablePart,
  storedField,
  unreadableError,
  type UnreadableRecord,
} from "../../../../shared/names/unreadable_record.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";
import {
  folderRenameFormat,
  type RenameRecord,
} from "../../../../shared/formats/records/folder_rename.ts";

export type { RenameRecord };

/** A rename as the change feed reports it. `movedAt` is null until it is committed. */
export interface RenameEvent {
  readonly from: string;
  readonly to: string;
  readonly movedAt: number | null;
  /**
   * When the previous rename of `from` ended, or 0. Together with the names, it identifies this
   * rename. `movedAt` cannot, because it is raised when the rename's job finishes.
   */
  readonly previousAt: number;
}

/** Prefixes of secondary index keys. The leading slash keeps them apart from folder names. */
const [targetKey, pendingKey, recentKey] = ["/to/", "/pending", "/recent/"];
/** Indexes a rename record by its latest time, under each ancestor of its old and new names. */
const latestKey = "/latest/";

/** Where the records are, and their shape. */
export const renameRecords = {
  folder: renameFolder,
  shape: folderRenameFormat,
  isUrgent: true,
  keysOf,
  safeValue({ stored }: UnreadableRecord) {
    const { schema } = folderRenameFormat;
    const { kept, isLost } = readablePart(schema, stored);
    const isPastLost = isLost("earlier") || isLost("forgottenUntil");
    const past = isPastLost && { earlier: [], forgottenUntil: kept.begunAt };
    const read = v.safeParse(schema, { ...kept, ...past });
    return read.success && !isLost("movedAt") ? read.output : undefined;
  },
} as const;

/** A computer that syncs a folder may be switched off for months. */
const keepMs = 366 * dayMs;
/** These limits keep a rename record within the maximum record size. */
const [earlierBytesMax, authorsMax, copiedMax] = [20_000, 20, 3_000];
/** Every write needs the renames. Those within this time share one object and its caches. */
const sharedMs = 1_000;
/** Where a forgotten rename leads. Otherwise the next folder of that name would get its past. */
const nowhere = `${renameRecords.folder}forgotten/`;

interface KnownRenamesPorts extends Pick<PoolPorts, "catalog" | "now" | "retention"> {
  /** A function, since the store of own records is made from a pool that has these ports. */
  readonly own: () => OwnRecords;
}

interface Known {
  readonly cleared: number;
  readonly lineage: Lineage;
  readonly pending: readonly FolderMove[];
}

/** The recent folder renames in this node's catalog. Their records are read on demand. */
export class KnownRenames implements RenameRules {
  readonly #ports: KnownRenamesPorts;
  #known: Known | undefined;
  #intact: Omit<Known, "pending"> & { readonly since: number } | undefined;
  #changes = 0;

  constructor(ports: KnownRenamesPorts) {
    this.#ports = ports;
    ports.catalog.onChange((changes) => {
      if (!changes.some(({ entry }) => entry.key.name.startsWith(renameRecords.folder))) return;
      this.#known = this.#intact = undefined;
      this.#changes++;
    });
  }

  async lineage(): Promise<Lineage> {
    return (await this.#read()).lineage;
  }

  intactLineage(): Lineage {
    const [{ catalog: { cleared }, own }, since] = [this.#ports, this.#horizon()];
    const last = this.#intact;
    if (last?.cleared === cleared && Math.abs(since - last.since) < sharedMs) return last.lineage;
    const lineage = lineageOf(own().localIndex(renameRecords), since, { omitsUnreadable: true });
    this.#intact = { cleared, lineage, since };
    return lineage;
  }

  async pending(): Promise<readonly FolderMove[]> {
    return (await this.#read()).pending;
  }

  /** The time before which renames can be ignored, since no version or tombstone is that old. */
  #horizon(): number {
    return this.#ports.now() - Math.max(this.#ports.retention.periodMs(), tombstoneAgeMs);
  }

  async noteTrashMoved({ from, movedAt }: FolderMove): Promise<void> {
    await this.#ports.own().changeIfThere(renameRecords, {
      id: idOf(from),
      edit: (last) => ({ ...last, trashMovedUntil: Math.max(movedAt, last.trashMovedUntil ?? 0) }),
    });
  }

  async #read(): Promise<Known> {
    const { catalog: { cleared }, own } = this.#ports;
    if (this.#known?.cleared === cleared) return this.#known;
    const [changes, since] = [this.#changes, this.#horizon()];
    const records = await own().index(renameRecords, { tolerate: true });
    const pending = [...records.at(pendingKey)].flatMap(({ value }) =>
      movesIn(value).filter(({ movedAt }) => movedAt > Math.max(since, value.trashMovedUntil ?? 0))
        .map((move) => ({ ...move, from: value.from }))
    );
    const known = { cleared, lineage: lineageOf(records, since), pending: inTimeOrder(pending) };
    if (changes === this.#changes) this.#known = known;
    return known;
  }
}

/** All recorded renames, including those older than the retention period of earlier versions. */
export async function allRenames(own: OwnRecords, { fresh = false } = {}): Promise<Lineage> {
  return lineageOf(await own.index(renameRecords, { fresh, tolerate: true }), 0);
}

/** Returns a page of the renames into a folder. */
export async function newestRenames(
  own: OwnRecords,
  { folder, ...query }: RecentQuery & { readonly folder: string },
): Promise<RecentPage<FolderMove & { readonly pageAt: number }>> {
  const index = await own.index(renameRecords, { tolerate: true });
  const key = recentKeyOf(query.by);
  const prefix = `${key}${folderKey(folder)}\0`;
  const start = query.before === undefined ? prefix : key + timeKey(folder, query.before - 1);
  const found = [...index.below(prefix, start).take(changesMax + 1)];
  const movesOf = (records: typeof found) =>
    sortedById(records)
      .flatMap(({ value }) =>
        movesIn(value).map((move) => ({ ...move, from: value.from, pageAt: move.movedAt }))
      )
      .filter(({ to, by, pageAt: at }) => to.startsWith(folder) && isSelected({ by, at }, query))
      .sort((one, other) => other.pageAt - one.pageAt);
  if (found.length <= changesMax) return { items: movesOf(found), next: undefined };
  const next = movesOf(found)[changesMax - 1]?.pageAt ?? 0;
  const withTies = movesOf([...found, ...index.at(key + timeKey(folder, next))]);
  return { items: withTies.filter(({ pageAt }) => pageAt >= next), next };
}

/** The prefix of the index keys for one author's renames, or for everyone's. */
function recentKeyOf(author: string | undefined): string {
  return author === undefined ? recentKey : `/by/${author}\0`;
}

function lineageOf(
  records: RecordIndex<RenameRecord>,
  since: number,
  { omitsUnreadable = false }: { readonly omitsUnreadable?: boolean } = {},
): Lineage {
  const loaded = new Map<string, readonly FolderMove[]>();
  const movesOf = (found: Iterable<OwnRecord<RenameRecord>>) =>
    [...new Set(found)].flatMap(({ value }) => {
      const { from, forgottenUntil = 0, trashMovedUntil = 0 } = value;
      const moves = loaded.get(from) ??
        inTimeOrder(
          [{ to: nowhere, movedAt: forgottenUntil }, ...movesIn(value)]
            .filter(({ movedAt }) => movedAt > Math.max(since, 0)).map((move) => ({
              ...move,
              from,
              isPending: move.movedAt > trashMovedUntil,
            })),
        );
      loaded.set(from, moves);
      return moves;
    });
  return new Lineage({
    from(folder) {
      const unreadable = records.unreadable();
      // Without its renames, the next folder of this name would get the past of the earlier one.
      const lost = !omitsUnreadable && unreadable.size > 0 && unreadable.get(idOf(folder));
      if (lost) throw unreadableError(lost.name);
      return loaded.get(folder) ??
        movesOf(records.at(folder).filter(({ value }) => value.from === folder));
    },
    to: (folder) =>
      inTimeOrder(movesOf(records.at(targetKey + folder)).filter(({ to }) => to === folder)),
    below(prefix, newerThan = 0) {
      const found = recordsBelow(records, { prefix, since: newerThan });
      return movesOf(found).filter(({ from, to }) =>
        from.startsWith(prefix) || to.startsWith(prefix)
      );
    },
  });
}

/** Finds the records of renames from or to a prefix. It may skip those older than `since`. */
function* recordsBelow(
  records: RecordIndex<RenameRecord>,
  { prefix, since }: { readonly prefix: string; readonly since: number },
): Generator<OwnRecord<RenameRecord>> {
  if (since <= 0) return yield* [...records.below(prefix), ...records.below(targetKey + prefix)];
  for (const record of records.below(`${latestKey}${folderKey(folderOf(prefix))}\0`)) {
    if (latestTimeOf(record.value) < since) return;
    yield record;
  }
}

function latestTimeOf(record: RenameRecord): number {
  return Math.ceil(
    Math.max(record.forgottenUntil ?? 0, ...movesIn(record).map(({ movedAt }) => movedAt)),
  );
}

/** Builds an index key with an inverted time, so that a folder's newest rename sorts first. */
function timeKey(folder: string, at: number): string {
  return `${folderKey(folder)}\0${Number.MAX_SAFE_INTEGER - at}`;
}

function keysOf(record: RenameRecord): string[] {
  const moves = movesIn(record);
  const isPending = moves.some(({ movedAt }) => movedAt > (record.trashMovedUntil ?? 0));
  const ancestors = ["", ...foldersOf(record.from), ...moves.flatMap(({ to }) => foldersOf(to))];
  const latest = latestTimeOf(record);
  return [
    record.from,
    record.to,
    ...ancestors.map((folder) => latestKey + timeKey(folder, latest)),
    ...moves.map(({ to }) => targetKey + to),
    ...moves.flatMap(({ to, movedAt, by = "" }) =>
      ["", ...foldersOf(to)].flatMap((folder) =>
        [undefined, by].map((author) => recentKeyOf(author) + timeKey(folder, movedAt))
      )
    ),
    ...isPending ? [pendingKey] : [],
  ];
}

/**
 * Returns a function that fingerprints the renames from or to the ancestor folders of `name`, using
 * only the local catalog. The fingerprint is "" if there are none, and changes whenever one starts
 * or commits.
 */
export async function renameFingerprinter(own: OwnRecords, name: string): Promise<() => string> {
  const index = own.localIndex(renameRecords);
  await index.preload();
  const keys = foldersOf(name).flatMap((folder) => [folder, targetKey + folder]);
  return () =>
    keys.flatMap((key) => [...index.at(key)])
      .map(({ id, value }) => [id, value.to, value.begunAt, value.movedAt === undefined]).join();
}

/** The last rename of a folder, including one that another node has just recorded. */
export async function lastRename(own: OwnRecords, from: string): Promise<RenameRecord | undefined> {
  const read = await own.refresh() ? "peek" : "get";
  return (await own[read](renameRecords, idOf(from)))?.value;
}

/** Stores a folder rename. With `isFinal`, it waits until every reachable node has the record. */
export async function noteRename(
  own: OwnRecords,
  rename: RenameRecord,
  { isFinal = false } = {},
): Promise<void> {
  const id = idOf(rename.from);
  const edit = (last: RenameRecord | undefined): RenameRecord => {
    const isSame = last?.to === rename.to && last.begunAt === rename.begunAt;
    const all = isSame ? last.earlier ?? [] : movesIn(last);
    let bytes = 0;
    const dropped = all.findLastIndex(({ to, movedAt, scoped }) =>
      (bytes += utf8Of(JSON.stringify({ to, movedAt, scoped })).length + 1) > earlierBytesMax
    );
    return {
      ...rename,
      ...isSame && (rename.movedAt ?? last.movedAt) === last.movedAt &&
        { movedAt: last.movedAt, isScoped: rename.isScoped || last.isScoped },
      copied: rename.copied?.slice(0, copiedMax),
      earlier: all.map((move, index) => ({
        ...move,
        by: index < all.length - authorsMax ? undefined : move.by,
      })).slice(dropped + 1),
      forgottenUntil: all[dropped]?.movedAt ?? last?.forgottenUntil,
      trashMovedUntil: Math.max(rename.trashMovedUntil ?? 0, last?.trashMovedUntil ?? 0),
    };
  };
  const isLikelyNew = await own.peek(renameRecords, id) === undefined;
  await own.change({ ...renameRecords, isUrgent: isFinal }, { id, edit, isLikelyNew });
}

/** Deletes some records that neither `sync` nor earlier versions still need. @returns how many */
export function removeOldRenames(
  own: OwnRecords,
  { now, retentionMs }: { readonly now: StrictTime; readonly retentionMs: number },
): Promise<number> {
  const cutoff = now - Math.max(keepMs, retentionMs);
  return own.removeSome(
    renameRecords,
    (record) => Math.max(record.begunAt, latestTimeOf(record)) < cutoff,
  );
}

/** The present name of the folder that had this name at a time, also after a rename above it. */
export async function presentName(
  own: OwnRecords,
  { folder, at }: { readonly folder: string; readonly at: number },
): Promise<string> {
  const path = (await allRenames(own, { fresh: true })).pathOf(folder, at);
  return path.some(({ to }) => to === nowhere) ? folder : path.reduce(movedName, folder);
}

/** The second name that a folder has while it, or a folder above it, is being renamed. */
export interface OtherName {
  readonly folder: string;
  /** Whether this is the name that the folder is getting, rather than the one it is losing. */
  readonly isNew: boolean;
  /** Whether all files have their new names, so that the old name is losing its permissions. */
  readonly hasAllFiles: boolean;
  /** The id of the job that ran the rename last. */
  readonly job: string | null;
}

/**
 * The other names of a folder in unfinished renames, which hold copies of its permissions. Merges
 * are left out, since they copy no permissions. @throws {SkyringError} no_quorum
 */
export async function otherNamesOf(
  { own, pool, caller }: { readonly own: OwnRecords; readonly pool: Pool; readonly caller: Caller },
  folder: string,
): Promise<OtherName[]> {
  const names: OtherName[] = [];
  const tolerate = ({ stored }: UnreadableRecord): boolean =>
    [storedField(stored, "from"), storedField(stored, "to")]
      .every((name) => typeof name === "string" && !folder.startsWith(name));
  const index = await own.index(renameRecords, { fresh: true, tolerate });
  for (const { value } of sortedById([...index.above(folder), ...index.at(folder)])) {
    const { from, to, targetHeld, movedAt, job } = value;
    const isNew = folder.startsWith(from);
    if (targetHeld === "files") continue;
    // The folder marks are exact, but a member may not be allowed to read both.
    const isUnfinished = may(caller, "read", from) && may(caller, "read", to)
      ? await isMoveUnfinished(pool, { from, to })
      : movedAt === undefined;
    if (!isUnfinished) continue;
    const other = movedName(folder, isNew ? { from, to } : { from: to, to: from });
    names.push({ folder: other, isNew, hasAllFiles: movedAt !== undefined, job });
  }
  return names;
}

/** The renames that started or finished between two versions of a record, oldest first. */
export function renamesBetween(
  { oldBody, newBody }: { readonly oldBody: Uint8Array | null; readonly newBody: Uint8Array },
): RenameEvent[] {
  const before = oldBody === null ? undefined : parseOwnRecord(renameRecords, oldBody);
  const after = parseOwnRecord(renameRecords, newBody);
  if (after === undefined) return [];
  const { to, begunAt, movedAt } = after;
  const [moves, last] = [movesIn(after), movesIn(before).at(-1)];
  // Find the old record's last rename in the new record; only the renames after it are new. Compare
  // with `>=`, because a rename's `movedAt` is increased when its job finishes.
  const reported = moves.findIndex((move) => move.to === last?.to && move.movedAt >= last.movedAt);
  const hasStarted = movedAt === undefined && (before?.begunAt !== begunAt || before.to !== to);
  return eventsIn(after).slice(reported + 1).filter((one) => one.movedAt !== null || hasStarted);
}

/**
 * The renames from or to a prefix that started or ended since a time, oldest first.
 * @returns undefined if some of them may no longer be recorded
 */
export function renamesSince(
  index: RecordIndex<RenameRecord>,
  { prefix, since, now }: { readonly prefix: string; readonly since: number; readonly now: number },
): RenameEvent[] | undefined {
  // The index by time omits the renames that are still running.
  const found = recordsBelow(index, { prefix, since: 0 });
  const records = [...new Map(found.map(({ id, value }) => [id, value])).values()];
  const isForgotten = records.some(({ forgottenUntil = 0 }) => forgottenUntil >= since) ||
    index.unreadable().values().some(({ modifiedAt }) => modifiedAt >= since);
  if (isForgotten || since < now - keepMs || since > now) return undefined;
  return records.flatMap((record) =>
    eventsIn(record).filter(({ movedAt }) => (movedAt ?? record.begunAt) >= since)
      // A job may end long after its commit, so its start is the better key where it is recorded.
      .map((event, place, { length }) => ({
        event,
        at: place === length - 1 ? Math.max(record.begunAt, event.previousAt) : event.movedAt ?? 0,
      }))
  ).sort((one, other) => one.at - other.at).map(({ event }) => event);
}

/** The committed renames that renamesSince() can return for this time, now or after they end. */
export function committedSince(
  index: RecordIndex<RenameRecord>,
  { prefix, since }: { readonly prefix: string; readonly since: number },
): RenameEvent[] {
  return [...recordsBelow(index, { prefix, since }), ...index.at(pendingKey)].flatMap(({ value }) =>
    eventsIn(value).filter(({ movedAt }) =>
      movedAt !== null && (movedAt >= since || movedAt > (value.trashMovedUntil ?? 0))
    )
  );
}

function eventsIn(record: RenameRecord): RenameEvent[] {
  const { from, forgottenUntil = 0 } = record;
  const running = record.movedAt === undefined ? [{ to: record.to, movedAt: null }] : [];
  return [...movesIn(record), ...running].map(({ to, movedAt }, place, all) => (
    { from, to, movedAt, previousAt: all[place - 1]?.movedAt ?? forgottenUntil }
  ));
}

function movesIn(record: RenameRecord | undefined): Omit<FolderMove, "from">[] {
  const { to = "", movedAt, isScoped, by, earlier = [] } = record ?? {};
  return movedAt === undefined
    ? earlier
    : [...earlier, { to, movedAt, by, scoped: isScoped || undefined }];
}

/** A folder may be as long as a name. */
function idOf(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 32);
}
