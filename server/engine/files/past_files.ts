// Files as they were: earlier versions of a name, and the trash, which has all deleted files. Their
// blocks stay for the retention period. Pool.restore() gives one its name again.

import { tombstoneAgeMs } from "../../../shared/base/limits.ts";
import { isHeld } from "../../../shared/files/held_versions.ts";
import { retainedFrom } from "../../../shared/files/linked_versions.ts";
import { endTimeOf } from "../../../shared/files/version_fates.ts";
import type { FilePorts } from "./history_changes.ts";
import { expireVersions, notFound } from "../../../shared/files/entry_changes.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { ExpiringVersion, FileRecord } from "../../../shared/files/file_record.ts";
import { labelsOfContent } from "../../../shared/files/file_labels.ts";
import { movableVersions, visibleVersions } from "../../../shared/files/scopes.ts";
import { hiddenFrom } from "../../../shared/names/own_names.ts";
import type { Viewer } from "./read_results.ts";
import type { DeletedFile, EarlierVersion, PastVersions, TrashPage } from "./version_queries.ts";
import type { Pool } from "./pool.ts";
import { requireCurrent } from "./pool_reads.ts";
import { deletedVersionOf } from "../../../shared/files/file_versions.ts";
import type { Cutoffs } from "../names/index/index_writer.ts";
import type { FoundRecord } from "../names/index/trash_queries.ts";
import type { DeletedPage } from "../names/catalog_lists.ts";
import { assumedChunkBytesOf } from "../../../shared/blocks/file_layout.ts";
import { upgradeEntry } from "../../../shared/formats/v0_7/timed_traces.ts";
import type { PoolPorts } from "./pool_ports.ts";
import type { TrashMoves } from "./trash_moves.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { timelineOf } from "../../../shared/files/timeline_changes.ts";
import { uploadFatesOf } from "../../../shared/files/upload_fates.ts";
import { shortCid } from "../../../shared/files/renames.ts";
import {
  contentsOfOthers,
  displacedFiles,
  ownVersions,
} from "../../../shared/files/displaced_files.ts";
import { isDeletion } from "../../../shared/files/timeline.ts";
import { displacedRow } from "../names/index/record_facts.ts";
import { entryOf } from "./file_records.ts";

/** A name's record, and who looks at it. */
interface ViewedRecord extends Viewer {
  readonly name: string;
  readonly entry: FileEntry;
}

const pageFiles = 500;

/** The part of the pool that has replaced and deleted files. */
export function createPastFiles(
  ports: FilePorts,
  trashMoves: TrashMoves,
): Pick<Pool, "versions" | "deleted" | "followRenames" | "giveUp"> {
  const { now } = ports;
  return {
    async versions(name, reader = {}): Promise<PastVersions> {
      const { mayRead, isOwnUpload: isOwn = () => true } = reader;
      await ports.assertReadable();
      await trashMoves.tryToFollow(name);
      const { value, last, stale } = await ports.histories.renames.read(name);
      requireCurrent({ name, stale }, reader);
      const entry = decodeEntry(last);
      const { current: file } = entry;
      const { items, deleted } = await listVersions(ports, { name, entry, mayRead });
      const kept = entry.expiring.filter((one) =>
        keptUntil(ports, one, value === undefined) > now()
      );
      const fates = uploadFatesOf(timelineOf(entry), {
        kept: file ? [file, ...kept] : kept,
        isOwn,
      });
      const withheld = mayRead?.(name, { replacedAt: Infinity }) === false && { isWithheld: true };
      if (value === undefined && items.length === 0) {
        throw notFound(name, { ...fates, ...withheld });
      }
      const writtenAt = file?.writtenAt ?? value?.stamp[0] ?? null;
      const operations = operationsOf(entry, [...file ? [file] : [], ...items, ...deleted]);
      const cid = file?.cid ?? null;
      const more = { ...deleted.length > 0 && { deleted }, ...operations && { operations } };
      return { cid, writtenAt, items, stale, ...more, ...fates, ...withheld };
    },

    async deleted(query): Promise<TrashPage> {
      await ports.assertReadable();
      if (query.fresh && query.after === undefined) {
        const stale = !await ports.freshCatalog();
        await trashMoves.tryToFollow(query.prefix ?? "");
        if (stale) return { ...await listTrash(ports, query), stale };
      }
      return await listTrash(ports, query);
    },

    followRenames: (folder) => trashMoves.follow(folder),

    async giveUp(name, replacedUntil, spared = [], { overridesHold, file } = {}) {
      const heldSince = await ports.holds.check(name);
      let result: "held" | "overridden" | undefined;
      const edit = (entry: FileEntry) => {
        const others = file === undefined ? [] : contentsOfOthers(entry, file);
        const due = entry.expiring
          .filter(({ cid, replacedAt }) => replacedAt <= replacedUntil && !others.includes(cid));
        const held = due.filter((version) => isHeld(version, heldSince)).length;
        result = held === 0 ? undefined : overridesHold ? "overridden" : "held";
        const isKept = held === due.length && !overridesHold;
        return isKept ? undefined : expireVersions(entry, replacedUntil, [...spared, ...others]);
      };
      await ports.histories.change(name, { edit, overridesHold });
      return result;
    },
  };
}

/** The versions of the file that a name has, or had last, and those of other deleted files. */
async function listVersions(
  ports: PoolPorts,
  record: ViewedRecord,
): Promise<Record<"items" | "deleted", EarlierVersion[]>> {
  const { name, entry: { current } } = record;
  const all = await unexpiredVersions(ports, record);
  const own = ownVersions(all);
  const items = current || own.length > 0 ? own : displacedFiles(all)[0] ?? [];
  const list = (versions: readonly EarlierVersion[]) =>
    Promise.all(versions.map((version) => listed(ports, name, version)));
  return {
    items: await list(items),
    deleted: await list(all.filter((one) => !items.includes(one))),
  };
}

async function unexpiredVersions(
  ports: PoolPorts,
  record: ViewedRecord,
): Promise<EarlierVersion[]> {
  const isDeleted = record.entry.current === undefined;
  return (await versionsFor(ports, record))
    .map((version) => ({ ...version, keptUntil: keptUntil(ports, version, isDeleted) }))
    .filter((version) => version.keptUntil > ports.now());
}

/** A version as lists show it. Its bucket may end it sooner than the pool would. */
async function listed(
  { buckets, holds, now }: PoolPorts,
  name: string,
  version: EarlierVersion,
): Promise<EarlierVersion> {
  const limitMs = isHeld(version, holds.since(name)) ? Infinity : await buckets.trashMsOf(name);
  const until = Math.max(now(), version.replacedAt + limitMs);
  return { ...shown(version), keptUntil: Math.min(version.keptUntil, until) };
}

/** Maps each operation to the last of these versions that it stored, if there is any. */
function operationsOf(
  { timeline = [] }: FileEntry,
  versions: readonly { readonly cid: Cid }[],
): PastVersions["operations"] {
  const pairs = timeline.toReversed().flatMap(({ operation, content }) => {
    const version = operation && versions.find(({ cid }) => shortCid(cid) === content);
    return operation && version ? [[operation, version.cid] as const] : [];
  });
  return pairs.length === 0 ? undefined : Object.fromEntries(pairs);
}

/** Finds the current or earlier version of a name by its CID. @throws {SkyringError} not_found */
export async function readByContent(
  ports: FilePorts,
  { name, cid }: { readonly name: string; readonly cid: Cid },
): Promise<{ file: FileRecord; value: Pick<Value, "stamp"> | undefined; stale: boolean }> {
  await ports.assertReadable();
  const { value, last, stale } = await ports.histories.renames.read(name);
  const { current, expiring } = decodeEntry(last);
  if (current?.cid === cid) return { file: current, value, stale };
  const version = expiring.find((one) => one.cid === cid);
  if (version === undefined) {
    // Only a quorum can say that a version does not exist.
    requireCurrent({ name, stale });
    throw notFound(name);
  }
  // An earlier version records neither its writer nor its inner blocks.
  const blocks = Math.ceil(
    version.size / (version.chunkBytes || assumedChunkBytesOf(version.size)),
  );
  const file = { ...shown(version), blocks, writer: "" };
  return { file, value: { stamp: [version.writtenAt, 0] }, stale };
}

/** The earlier versions of a name that a caller sees. Without `mayRead`, they see all. */
export async function versionsFor(
  { renames }: Pick<PoolPorts, "renames">,
  { name, entry, mayRead }: ViewedRecord,
): Promise<readonly ExpiringVersion[]> {
  if (mayRead === undefined || entry.expiring.length === 0) return entry.expiring;
  const lineage = await renames.lineage();
  return visibleVersions(upgradeEntry(entry, { name, lineage }), { name, mayRead });
}

/** The earlier versions that a file takes along when it is renamed. */
export async function versionsToMove(
  ports: Pick<PoolPorts, "renames">,
  record: Omit<ViewedRecord, "mayRead">,
): Promise<readonly ExpiringVersion[]> {
  // A viewer is needed for the scopes that old records lack.
  return movableVersions(await versionsFor(ports, { ...record, mayRead: () => true }));
}

/** A fresh page ends at one of its files, since clients get its cursor, which contains a name. */
export async function listTrash(
  ports: PoolPorts,
  { prefix = "", after, limit, fresh = false, mayRead }: Parameters<Pool["deleted"]>[0],
): Promise<TrashPage> {
  const items: DeletedFile[] = [];
  const since = mayRead?.earliestBelow?.(prefix) ?? 0;
  for (let scanned = limit;; scanned = pageFiles) {
    const entries = await readTombstones(ports, { prefix, after, since, limit: scanned });
    for (const record of entries) {
      after = [record.stamp, record.name];
      const file = await deletedFileOf(ports, { ...record, mayRead });
      if (file !== undefined && items.push(file) === limit) return { items, next: after };
    }
    if (entries.length < scanned || after === undefined) return { items, next: null };
    if (!fresh) return { items, next: after };
    await ports.clock.sleep(0);
  }
}

/**
 * Reads a page of deletion records from the file index. It falls back to the catalog if the index
 * is not ready, because restores and purges need complete pages. Only the index finds displaced
 * files.
 */
async function readTombstones(
  ports: PoolPorts,
  page: Pick<DeletedPage, "prefix" | "after" | "limit"> & { readonly since: number },
): Promise<readonly FoundRecord[]> {
  const [{ catalog }, cutoffs] = [ports, cutoffsOf(ports)];
  const indexed = await catalog.index.tryRead(
    page.prefix,
    (call) => Promise.all([call("expire", cutoffs), call("readTombstones", page)]),
  );
  if (indexed !== undefined) return indexed[1];
  const afterMs = Math.max(cutoffs.live, page.since - 1);
  const range = { ...page, afterMs, hidden: hiddenFrom(page.prefix) };
  return catalog.deleted("file", range)
    .map(({ key: { name }, value: { stamp: [stamp], body } }) => ({
      name,
      stamp,
      body,
      deleted: 1,
    }));
}

/** The retention cutoffs: versions replaced or deleted before these times have expired. */
export function cutoffsOf(
  { now, retention }: Pick<PoolPorts, "now" | "retention">,
): Cutoffs {
  const live = retention.cutoff(now());
  return { live, trash: Math.max(live, now() - tombstoneAgeMs) };
}

/** A row of the trash; undefined if its file is hidden, was moved or purged, or has expired. */
export async function deletedFileOf(
  ports: PoolPorts,
  { name, stamp, body, deleted, mayRead }: Viewer & FoundRecord,
): Promise<DeletedFile | undefined> {
  const indexed = decodeEntry({ body, deleted: true, stamp: [stamp, 0] });
  const displacedId = deleted === displacedRow ? indexed.expiring[0]?.displacedId : undefined;
  const entry = displacedId ? await ports.catalog.whenCached(() => entryOf(ports, name)) : indexed;
  const all = await unexpiredVersions(ports, { name, entry, mayRead });
  const [own, others] = [entry.current ? [] : ownVersions(all), displacedFiles(all)];
  const versions = displacedId ? all.filter((one) => one.displacedId === displacedId) : own;
  const found = deletedVersionOf(entry, versions);
  if (found === undefined) return undefined;
  const { file, deletedAt } = found;
  const states = entry.timeline ?? [];
  const end = states.findIndex(({ content }) => content === shortCid(file.cid)) - 1;
  const lastEnd = file.cid === entry.gone?.cid ? states[0] : undefined;
  const { operation } = (displacedId ? states[end] : lastEnd) ?? {};
  const isNext = !entry.current && own.length === 0 && others[0]?.includes(file) === true;
  const hasLater = file.fate === "moved" || states.slice(0, Math.max(0, end)).some(isDeletion);
  const isSuperseded = displacedId !== undefined && !isNext && (hasLater || !entry.current);
  return {
    ...await listed(ports, name, file),
    ...operation && { operation },
    ...others.length + Math.sign(own.length) > 1 && { sharesName: true },
    ...isSuperseded && { isSuperseded },
    name,
    deletedAt,
  };
}

/** A version without the headers that only the pool reads. */
function shown(
  {
    fate: _fate,
    scope: _scope,
    linkedUntil: _linkedUntil,
    audience: _audience,
    endedAt: _endedAt,
    displacedId: _displacedId,
    ...version
  }: ExpiringVersion,
): ExpiringVersion {
  return version.headers === undefined ? version : { ...version, ...labelsOfContent(version) };
}

function keptUntil(
  { retention }: PoolPorts,
  version: ExpiringVersion,
  isDeleted: boolean,
): number {
  const until = retention.keptUntil(retainedFrom(version));
  const deletedAt = version.linkedUntil && endTimeOf(version) || version.replacedAt;
  return isDeleted ? Math.min(until, deletedAt + tombstoneAgeMs) : until;
}
