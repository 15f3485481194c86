// The records of a whole pool, for a backup and its restore. They go out with the values of small
// keys, and come back with their times and versions. The pool's own records have another way.
//
// Invariants: a page is refused if it may lack a change. A restored record never replaces a later
// change, removes no kept version, and is written only when the pool has all its blocks. Its own
// kept versions come back also below a later change. A record names only the form in which its
// blocks were confirmed: a pool that is too small for a code gets copies. With `replaces`, a saved
// file is then written again like any other, so the later change stays as an earlier version.
// A saved data set comes back with its labels, and one that the pool has stays as it is.

import { equals } from "uint8arrays/equals";
import { isRefusal, messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { lacksContent } from "../../../../shared/names/key_record.ts";
import { needMax, spareMax } from "../../../../shared/base/code_limits.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import { erasureFeature } from "../../../../shared/base/version.ts";
import type { Outcome } from "../../../../shared/cluster/consensus/consensus_port.ts";
import { offeredAt, offeredOver } from "../../../../shared/cluster/consensus/offer.ts";
import {
  hasVersions,
  type RecordKey,
  type Value,
  type Written,
} from "../../../../shared/cluster/consensus/value.ts";
import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied } from "../../../../shared/files/file_labels.ts";
import { restoredOver, withHistoryOf } from "../../../../shared/files/history_join.ts";
import { retainedFrom } from "../../../../shared/files/linked_versions.ts";
import { assertLocksKept } from "../../../../shared/files/object_lock.ts";
import { keyFault } from "../../../../shared/names/key_record.ts";
import { pastUnlisted } from "../../../../shared/names/own_names.ts";
import { featuresOfRecord } from "../../../../shared/files/record_features.ts";
import { isPage } from "../../../../shared/files/sets/member_page.ts";
import {
  checkSetId,
  decodeSetRecord,
  isComplete,
  ownerOfPage,
} from "../../../../shared/files/sets/set_record.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { linkContent, type LinkPorts } from "../../blocks/link.ts";
import type { Activity } from "../../files/activity.ts";
import { infoOf } from "../../files/file_info.ts";
import { readPage, withPagesOf } from "../../files/history_changes.ts";
import type { ReadOptions } from "../../files/read_results.ts";
import type { Pool } from "../../files/pool.ts";
import type { Catalog } from "../../names/catalog.ts";
import { unlessDamaged } from "../../names/catalog_damage.ts";
import type { FreshCatalog } from "../../names/fresh_page.ts";
import type { Offers } from "../../names/offers.ts";
import type { Records } from "../../names/records.ts";
import {
  allContentsOf,
  hasSoundBody,
  isPoolRecord,
  type SavedRecord,
  tooFewNodesFor,
  withNeedUpTo,
  withoutMark,
  withVersions,
} from "./saved_record.ts";
import { withRenameTargets } from "./renamed_records.ts";
import type { VersionRetention } from "../../../../shared/files/version_retention.ts";
import { labelOf } from "../../../../shared/files/frozen.ts";
import { guardFrozen } from "../../../../shared/files/frozen_rules.ts";
import { frozenAbove } from "../../files/frozen_folders.ts";
import type { FeatureSwitch } from "../../files/pool_ports.ts";

export interface PoolRecordsPorts extends LinkPorts {
  readonly catalog: Pick<Catalog, "page" | "rebuilding" | "getAny" | "preload" | "clock">;
  readonly freshCatalog: FreshCatalog;
  readonly records: Pick<Records, "read" | "decided">;
  readonly offers: Pick<Offers, "operate">;
  readonly activity: Pick<Activity, "countPush" | "imports">;
  readonly pool: Pick<Pool, "copy">;
  readonly retention: VersionRetention;
  readonly frozen?: FeatureSwitch;
  readonly assertReadable: () => Promise<void>;
  readonly assertWritable: () => void;
  readonly useFeature: (name: string, signal: AbortSignal) => Promise<void>;
}

/** What a restore did with a record, or would do. `present`: the pool has it, or a later change. */
export interface Restored {
  readonly outcome: "restored" | "present" | "failed";
  readonly reason?: string;
  /** How the pool's present value compares, if it is not older than the saved one. */
  readonly state?: "equal" | "changed" | "deleted";
}

export interface RestoreOptions {
  readonly dryRun: boolean;
  /** Whether files and keys that were changed or deleted since get their saved state back. */
  readonly replaces?: boolean;
  readonly signal: AbortSignal;
}

interface Order extends RestoreOptions {
  readonly record: SavedRecord;
  /** True if the pool is known to have no record under its key. */
  readonly isAbsent?: boolean;
}

/** All records of a pool. */
export interface PoolRecords {
  /**
   * A page, which may be empty before the end. It includes the targets of renames since a time.
   * @throws {SkyringError} unavailable, no_quorum
   */
  page(
    query: {
      readonly after: RecordKey | null;
      readonly limit: number;
      readonly renamedSince: number;
      /** True lists what this node knows, even if other nodes may have later changes. */
      readonly stale?: boolean;
    },
  ): Promise<
    { readonly items: readonly SavedRecord[]; readonly next: RecordKey | null }
  >;
  /** The largest k of a code that the pool can store now; 1 for copies only. */
  needMax(): number;
  /** One outcome for each record. @throws {SkyringError} read_only, not_ready */
  restore(records: readonly SavedRecord[], options: RestoreOptions): Promise<readonly Restored[]>;
}

/** Records that wait at the same time share their messages and commits. */
const recordsAtOnce = 64;

/** The records of a node's pool. */
export function createPoolRecords(ports: PoolRecordsPorts): PoolRecords {
  return {
    async page({ after, limit, renamedSince, stale = false }) {
      const { catalog } = ports;
      await ports.assertReadable();
      // Behind a gateway, another node may have served the earlier pages.
      await requireFresh(ports, { stale });
      const page = catalog.page({ after: safeCursor(after), limit });
      const read = async (keys: readonly RecordKey[]) => {
        await requireFresh(ports, { stale });
        await catalog.preload(keys);
        return keys.flatMap((key) => catalog.getAny(key) ?? []);
      };
      const entries = await withRenameTargets(page, { startedAt: renamedSince, read });
      const since = ports.retention.cutoff(ports.clock.now());
      const items = entries.filter(({ key }) => !isPoolRecord(key))
        .map((entry) => withVersions(entry, (version) => retainedFrom(version) > since));
      const lacking = [...items.entries()].filter(([, item]) => item && lacksContent(item));
      await forEachConcurrent(lacking, recordsAtOnce, async ([at, item]) => {
        items[at] = item && await readValue(ports, item.key, { stale });
      });
      const next = safeCursor(page.at(-1)?.key ?? null);
      return { items: items.flatMap((item) => item ?? []), next };
    },
    needMax: () => needMaxOf(ports),
    async restore(records, options) {
      await ports.assertReadable();
      ports.assertWritable();
      const absent = options.dryRun ? await findAbsent(ports, records) : undefined;
      return await mapConcurrent(records, async (record) => {
        try {
          const work = () =>
            restore(ports, {
              record: withNeedUpTo(withoutMark(record), needMaxOf(ports)),
              isAbsent: absent?.has(record) === true,
              ...options,
            });
          const { activity } = ports;
          return await activity.imports.name(() => activity.countPush(work));
        } catch (error) {
          if (!(error instanceof SkyringError) || !isRefusal(error)) throw error;
          return { outcome: "failed", reason: messageOf(error) };
        }
      });
    },
  };
}

async function requireFresh(ports: PoolRecordsPorts, { stale }: ReadOptions): Promise<void> {
  if ((await ports.freshCatalog() || stale) && !ports.catalog.rebuilding) return;
  const text = "Cannot list all files for the backup: this node is still synchronizing; try again";
  throw new SkyringError("unavailable", text, { retriable: true });
}

/** The records whose keys the pool lacks. One refresh of the catalog replaces a read of each. */
async function findAbsent(
  { catalog, freshCatalog }: PoolRecordsPorts,
  records: readonly SavedRecord[],
): Promise<ReadonlySet<SavedRecord>> {
  const isUnknown = ({ key }: SavedRecord) => unlessDamaged(() => !catalog.getAny(key));
  await catalog.preload(records.map(({ key }) => key));
  const isComplete = records.some(isUnknown) && await freshCatalog() && !catalog.rebuilding;
  return new Set(isComplete ? records.filter(isUnknown) : []);
}

/** A push needs k+1 members with free space. They get their points with the first shard. */
function needMaxOf({ ring }: PoolRecordsPorts): number {
  const full = ring.fullMembers?.();
  const takers = ring.placement().members.filter(({ id }) => ring.isUsable(id) && !full?.has(id));
  return Math.max(1, Math.min(needMax, takers.length - 1));
}

function safeCursor(key: RecordKey | null): RecordKey | null {
  return key?.kind === "file" ? { kind: "file", name: pastUnlisted(key.name) } : key;
}

async function mapConcurrent<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  await forEachConcurrent([...items.entries()], recordsAtOnce, async ([index, item]) => {
    results[index] = await work(item);
  });
  return results;
}

/** A catalog has no values of small keys. */
async function readValue(
  { records }: PoolRecordsPorts,
  key: RecordKey,
  options: ReadOptions,
): Promise<SavedRecord | undefined> {
  const { value, stale } = await records.read(key);
  if (!stale || options.stale && value?.content !== undefined) return value && { key, value };
  const text = `Cannot read key ${key.name}: most of the nodes that store it are offline`;
  throw new SkyringError("no_quorum", text, { retriable: true });
}

async function restore(ports: PoolRecordsPorts, order: Order): Promise<Restored> {
  const { record, record: { key }, dryRun, replaces = false } = order;
  const value = offeredAt(record.value, ports.clock.now());
  const fault = faultOf(record);
  if (fault !== undefined) {
    throw new SkyringError("bad_request", `Cannot restore this item: ${fault}`);
  }
  if (!dryRun) await prepare(ports, order);
  if (!dryRun && !replaces) return { outcome: await offer(ports, order) };
  const last = order.isAbsent ? undefined : (await ports.records.read(key)).last;
  const isLater = offeredOver(value, last) !== undefined;
  const state = isLater || last === undefined ? undefined : compare(record, last);
  const isReplaced = replaces && isReplaceable(record, state);
  const lacksVersions = last !== undefined && key.kind === "file" && hasVersions(value.body) &&
    withHistoryOf(last, value) !== last;
  let outcome: Restored["outcome"] = isLater || lacksVersions ? "restored" : "present";
  // Replace the file before adding its kept versions. They could use up the quota that it needs,
  // and would remain after the refusal.
  if (!dryRun && isReplaced) await writeAgain(ports, order);
  if (!dryRun) outcome = await offer(ports, order);
  return { outcome: isReplaced ? "restored" : outcome, ...state && { state } };
}

/** Undefined for what nobody has stored: tombstones, pages of sets, and implied folders. */
function compare({ key, value }: SavedRecord, last: Written): Restored["state"] {
  const saved = key.kind === "file" ? decodeEntry(value).current : undefined;
  if (value.deleted || key.kind === "member" || isImplied(saved)) return undefined;
  if (last.deleted) return "deleted";
  const present = saved && decodeEntry(last).current;
  const none = new Uint8Array(0);
  const isEqual = saved === undefined
    ? equals(value.body, last.body) && equals(value.content ?? none, last.content ?? none)
    : saved.cid === present?.cid && saved.mode === present.mode;
  return isEqual ? "equal" : "changed";
}

/** A set that is in use keeps its members, since programs rely on its root. */
function isReplaceable({ key, value }: SavedRecord, state: Restored["state"]): boolean {
  if (key.kind !== "set") return state === "changed" || state === "deleted";
  const set = decodeSetRecord(value.body);
  return state === "deleted" && set !== undefined && isComplete(set);
}

/** Writes the saved value as the latest change. Its blocks are confirmed. */
async function writeAgain(ports: PoolRecordsPorts, { record, signal }: Order): Promise<void> {
  const { key, value } = record;
  const file = key.kind === "file" ? decodeEntry(value).current : undefined;
  if (file !== undefined) {
    const info = infoOf(key.name, { file, value, stale: false, copies: { least: 0, zones: 0 } });
    // The saved CID differs for the marker of a data set, which keeps its label like its files.
    const source = { ...info, cid: file.cid };
    return void await ports.pool.copy(source, { name: key.name, wholeFolder: "", signal });
  }
  const now = Math.floor(ports.clock.now());
  const edit = (before: Value | undefined): Written => (
    { ...value, stamp: [Math.max(now, (before?.stamp[0] ?? 0) + 1), 0] }
  );
  await announce(ports, { key, outcome: await ports.offers.operate(key, { kind: "edit", edit }) });
}

/** Confirms a record's blocks, and enables the pool features that it needs. */
async function prepare(ports: PoolRecordsPorts, { record, signal }: Order): Promise<void> {
  await linkAll(ports, { record, signal });
  for (const name of featuresOfRecord(record.key, record.value)) {
    await ports.useFeature(name, signal);
  }
}

/** Writes a record unless the pool has a later one, and joins the kept versions of both. */
async function offer(
  ports: PoolRecordsPorts,
  { record }: Order,
): Promise<"restored" | "present"> {
  const { key } = record;
  const value = offeredAt(record.value, ports.clock.now());
  const now = ports.catalog.clock.trusted();
  const hasDataSets = key.kind === "file" && ports.frozen?.isOn();
  const above = hasDataSets ? await frozenAbove(ports, key.name) : undefined;
  const outcome = await withPagesOf((page) => readPage(ports, page), async (open) => {
    const edit = (before: Value | undefined) => {
      const offered = offeredOver(value, before);
      if (key.kind !== "file") return offered;
      const isLater = offered !== undefined;
      if (isLater) {
        const [present, saved] = [decodeEntry(before), decodeEntry(offered)];
        const removes = saved.current === undefined || isImplied(saved.current);
        if (removes && labelOf(present.current) !== undefined) return undefined;
        guardFrozen(present, saved, { name: key.name, wholeFolder: "", above });
      }
      if (before === undefined) return offered;
      const after = restoredOver(offered ?? value, before, { isLater, open });
      assertLocksKept({ name: key.name, before, after, now, open });
      return after === before ? undefined : after;
    };
    const outcome = await ports.offers.operate(key, { kind: "edit", edit });
    if (outcome.kind === "failed" && "thrown" in outcome) throw outcome.thrown;
    return outcome;
  });
  if (outcome.kind === "failed") return "present";
  await announce(ports, { key, outcome });
  return "restored";
}

async function announce(
  ports: PoolRecordsPorts,
  { key, outcome }: { readonly key: RecordKey; readonly outcome: Outcome },
): Promise<void> {
  if (outcome.kind !== "ok" || outcome.value === undefined) {
    throw new SkyringError(
      "no_quorum",
      "Cannot restore this item: most of the nodes that store it are offline",
    );
  }
  await ports.records.decided(key, outcome.value);
}

/** Confirms all contents of a record in the forms that it names. */
async function linkAll(
  ports: PoolRecordsPorts,
  { record, signal }: { readonly record: SavedRecord; readonly signal: AbortSignal },
): Promise<void> {
  for (const content of allContentsOf(record)) {
    const { cid, size, replicas, need = 1 } = content;
    if (need > needMaxOf(ports)) {
      throw new SkyringError("conflict", `Cannot restore this item: ${tooFewNodesFor(content)}`);
    }
    if (need > 1) await ports.useFeature(erasureFeature, signal);
    const known = await localLeafSize(ports, cid);
    const found = await linkContent(ports, { cid, size: known, replicas, need, signal });
    if (found.size !== size) {
      throw new SkyringError(
        "bad_request",
        `Cannot restore this item: the size of ${cid} does not match the backup`,
      );
    }
    if (found.need !== need) {
      throw new SkyringError(
        "conflict",
        "Cannot restore this item: too few nodes can store its shards now",
      );
    }
  }
}

/** Saves reading a file of one block again. It was verified when the restore sent it. */
async function localLeafSize({ store }: PoolRecordsPorts, cid: Cid): Promise<number | undefined> {
  if (codecOf(cid) !== "raw") return undefined;
  await store.preload?.([cid], () => store.sizeOf(cid));
  return store.sizeOf(cid);
}

function faultOf(record: SavedRecord): string | undefined {
  const { key: { kind, name }, value } = record;
  if (isPoolRecord(record.key)) return "the name is reserved for the pool's internal records";
  if (!hasSoundBody(record)) return `it is not a ${kind} record`;
  // The ring has no owners for it, so every node would fail at its blocks.
  if (allContentsOf(record).some(({ need = 1, replicas }) => need > 1 && replicas > spareMax + 1)) {
    return `an erasure code can have at most ${spareMax} parity shards`;
  }
  if (kind === "key") return keyFault(name);
  if (kind === "member") {
    return ownerOfPage(name) && isPage(value.body)
      ? undefined
      : "it is not valid file set metadata";
  }
  const check = kind === "set" ? checkSetId(name) : checkOldName(name);
  return check.ok ? undefined : check.message;
}
