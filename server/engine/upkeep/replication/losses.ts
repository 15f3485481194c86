// Finds what the pool may lose when dead nodes are given up. This can be blocks of which the live
// members have no copy or fewer than k shards, with their files, and slots without a majority of
// their deciders. A block that another member without an answer may have is not lost, but unknown.

import * as v from "valibot";
import type { Losses } from "../../../../shared/api/job_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { silenceMsMax, slotCount } from "../../../../shared/base/limits.ts";
import { copiesWorth, storedIdOf } from "../../../../shared/blocks/shard_id.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import { isUnlistedName } from "../../../../shared/names/own_names.ts";
import {
  type Content,
  contentKinds,
  contentsOf,
  pastContentsOf,
} from "../../../../shared/upkeep/replication/contents.ts";
import { allSlots, decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import { majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Catalog } from "../../names/catalog.ts";
import { type FoundHolders, type HoldersPorts, searchHolders } from "../../blocks/holders.ts";
import { batchesOf, blocksOf } from "../../blocks/dag_blocks.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";
import type { VersionRetention } from "../../../../shared/files/version_retention.ts";
import {
  findSafeContents,
  type SafeContentPorts,
  type SafeContents,
  safeStateSchema,
} from "./safe_contents.ts";
import type { Progress } from "../../../../shared/upkeep/admin/job.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { evidenceSchema, extendEvidence, isStillValid, type PassRun } from "./checkpoints.ts";

export interface LossesPorts extends HoldersPorts, SafeContentPorts {
  readonly alive: () => readonly NodeId[];
  readonly nameOf: (id: NodeId) => string;
  readonly catalog: Catalog;
  /** Fetches the records that this node lacks. Returns false if some may still be missing. */
  readonly syncCatalog: () => Promise<boolean>;
  readonly retention: VersionRetention;
  /** How many damaged or vanished blocks a node has reported on its disk, if that is known. */
  readonly badBlocksOf: (id: NodeId) => number | undefined;
}

/** The nodes whose loss is checked, and how the check is controlled. */
export interface LossQuery extends PassRun {
  /** The rosters whose registers may still be read. */
  readonly rosters: readonly Roster[];
  readonly gone: ReadonlySet<NodeId>;
  /** Receives the progress of the current pass. */
  readonly onProgress?: (progress: Progress, unit: "ring slot" | "name") => void;
}

/** One search over all records. */
interface Search extends LossQuery {
  /** False once a silent member has used up its waiting time, so that it delays only one batch. */
  isPatient: boolean;
  /** Unresponsive nodes that may hold the last copy of a block. */
  readonly awaited: Set<NodeId>;
}

/** A block that a record needs. `id` is undefined for an unreadable inner block and its subtree. */
interface NeededBlock {
  readonly key: RecordKey;
  readonly id: Cid | undefined;
  readonly isExpiring: boolean;
}

/** The records to check, and which of their contents need no lookups. */
interface Selection {
  readonly entries: AsyncIterable<CatalogEntry> | Iterable<CatalogEntry>;
  readonly isSafe: (content: Content, use: Pick<NeededBlock, "isExpiring">) => Promise<boolean>;
}

/** An `unknown` block is readable only if a silent member has it. */
type Verdict = "safe" | "unknown" | "lost";

const namesMax = 100;
/** A smaller block index is in memory, so the order of the lookups does not matter. */
const bySlotBlocksMin = 10_000;

const checkpointSchema = v.object({
  gone: v.string(),
  evidence: evidenceSchema,
  badBlocks: v.record(v.string(), v.optional(v.number())),
  state: safeStateSchema,
});

/**
 * Checks every block of every record, however long that takes.
 * @throws as the catalog; the signal's reason
 */
export async function lossesOf(ports: LossesPorts, query: LossQuery): Promise<Losses> {
  const search: Search = { ...query, isPatient: true, awaited: new Set() };
  const countIfSafe = await checkBySlot(ports, search);
  const found = { blocksChecked: 0, blocksLost: 0, complete: await ports.syncCatalog() };
  const lost = new Map<string, string>();
  const [unknown, histories] = [new Set<string>(), new Set<string>()];
  const isSafe: Selection["isSafe"] = async (content, { isExpiring }) => {
    const blocks = await countIfSafe?.(content);
    query.signal.throwIfAborted();
    if (!isExpiring) found.blocksChecked += blocks ?? 0;
    return blocks !== undefined;
  };
  const check = async (entries: Selection["entries"]): Promise<void> => {
    for await (const batch of batchesOf(neededBlocks(ports, { entries, isSafe }))) {
      const verdicts = await judgeBatch(ports, batch.map(({ id }) => id), search);
      for (const [index, { key, isExpiring }] of batch.entries()) {
        if (!isExpiring) found.blocksChecked++;
        if (verdicts[index] === "safe") continue;
        if (isExpiring) histories.add(key.name);
        else if (verdicts[index] === "unknown") unknown.add(registerKey(key));
        else {
          found.blocksLost++;
          lost.set(registerKey(key), key.name);
        }
      }
    }
  };
  // A file can be renamed to a name that the scan has already passed.
  const changed = new Map<string, CatalogEntry>();
  using _listener = ports.catalog.onChange((changes) => {
    for (const { entry } of changes) changed.set(registerKey(entry.key), entry);
  });
  const total = contentKinds.reduce((sum, kind) => sum + ports.catalog.count(kind), 0);
  const onRead = (done: number) =>
    query.onProgress?.({ done: Math.min(done, total), total }, "name");
  await check(entriesOf(ports, { signal: query.signal, onRead }));
  found.complete &&= await ports.syncCatalog();
  await check(
    [...changed.values()].filter(({ key }) => isReportable(key) && !lost.has(registerKey(key))),
  );
  const filesUnknown = unknown.difference(lost).size;
  return {
    ...found,
    ...lostRegisters(ports, query),
    files: lost.values().take(namesMax).toArray(),
    filesLost: lost.size,
    filesUnknown,
    historiesLost: histories.size,
    histories: histories.values().take(namesMax).toArray(),
    silent: filesUnknown === 0 ? [] : [...search.awaited].map(ports.nameOf).sort(),
    slots: slotCount,
  };
}

async function checkBySlot(ports: LossesPorts, search: Search): Promise<SafeContents | undefined> {
  if (ports.store.use().blocks < bySlotBlocksMin) return undefined;
  // Doubtful blocks are checked again by file, which decides who is waited for and reported.
  const trial: Search = { ...search, isPatient: false, awaited: new Set() };
  const gone = [...search.gone].sort().join();
  const saved = await loadCheckpoint(ports, search, gone);
  let evidence = extendEvidence(ports, saved?.evidence);
  const badBlocks = Object.fromEntries(
    ports.ring.placement().members.map(({ id }) => [id, ports.badBlocksOf(id)]),
  );
  const areSafe = async (ids: readonly Cid[]): Promise<boolean[]> => {
    if (ids[0]) search.onProgress?.({ done: slotOfCid(ids[0]), total: slotCount }, "ring slot");
    const verdicts = await judgeBatch(ports, ids, trial);
    evidence = extendEvidence(ports, evidence);
    return verdicts.map((verdict) => verdict === "safe");
  };
  return await findSafeContents(ports, areSafe, {
    saved: saved?.state,
    save: (stateOf) =>
      search.checkpoints?.save("losses", () => ({ gone, evidence, badBlocks, state: stateOf() })),
  });
}

/** Returns an interrupted check's state, unless a node may have lost a block that it confirmed. */
async function loadCheckpoint(
  ports: LossesPorts,
  run: PassRun,
  gone: string,
): Promise<v.InferOutput<typeof checkpointSchema> | undefined> {
  const saved = run.checkpoints?.load("losses", checkpointSchema);
  if (saved?.gone !== gone || !await isStillValid(ports, saved.evidence, run)) return undefined;
  const isIntact = (id: NodeId): boolean =>
    saved.badBlocks[id] !== undefined && ports.badBlocksOf(id) === saved.badBlocks[id];
  return [ports.ring.self, ...saved.evidence.nodes].every(isIntact) ? saved : undefined;
}

/** Files with lost blocks. */
export interface DamagedFiles {
  /** The first names of files, keys and sets. */
  readonly files: readonly string[];
  readonly filesLost: number;
  /** False when there may be more, because the search ran out of time. */
  readonly complete: boolean;
}

/** Finds the files that use these blocks, by default including the trash and earlier versions. */
export type FilesWith = (
  cids: ReadonlySet<Cid>,
  signal: AbortSignal,
  options?: { readonly isCurrentOnly: boolean },
) => Promise<DamagedFiles>;

/** Finds the files that have one of these blocks. @throws as the catalog; the signal's reason */
export async function filesWith(
  ports: Pick<LossesPorts, "loadInner"> & ScanPorts,
  { cids, withinMs, pastSince = Infinity, signal }: {
    readonly cids: ReadonlySet<Cid>;
    readonly withinMs: number;
    /** Also searches the trash and the versions that were replaced after this time. */
    readonly pastSince?: number;
    readonly signal?: AbortSignal;
  },
): Promise<DamagedFiles> {
  const { clock, loadInner } = ports;
  const until = clock.now() + withinMs;
  const files: string[] = [];
  let filesLost = 0;
  for await (const entry of cids.size === 0 ? [] : entriesOf(ports, { signal })) {
    if (clock.now() > until) return { files, filesLost, complete: false };
    const contents = [...contentsOf(entry), ...pastContentsOf(entry, pastSince)];
    if (!await hasAny(contents, { cids, loadInner })) continue;
    if (++filesLost <= namesMax) files.push(entry.key.name);
  }
  return { files, filesLost, complete: true };
}

async function hasAny(
  contents: readonly Content[],
  { cids, loadInner }: Pick<LossesPorts, "loadInner"> & { readonly cids: ReadonlySet<Cid> },
): Promise<boolean> {
  try {
    for (const { cid: root, size, need = 1 } of contents) {
      for await (const { cid } of blocksOf({ root, size }, loadInner)) {
        if (cids.has(storedIdOf(cid, need))) return true;
      }
    }
    return false;
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
    return true; // nobody gave one of its inner blocks
  }
}

/** All records that a report may name. `onRead` receives the number of live ones read so far. */
async function* entriesOf(
  ports: ScanPorts,
  { signal, onRead }: { signal?: AbortSignal | undefined; onRead?: (count: number) => void } = {},
): AsyncGenerator<CatalogEntry> {
  let count = 0;
  for await (const page of scanCatalog(ports, { signal })) {
    for (const entry of page) {
      if (isReportable(entry.key)) yield entry;
      if (!entry.value.deleted) onRead?.(++count);
    }
  }
}

/** Unlisted records have no content to lose, and no report may name them. */
function isReportable({ kind, name }: RecordKey): boolean {
  return kind !== "file" || !isUnlistedName(name);
}

function lostRegisters(
  { alive, nameOf, ring }: Pick<LossesPorts, "alive" | "nameOf" | "ring">,
  { rosters, gone }: { readonly rosters: readonly Roster[]; readonly gone: ReadonlySet<NodeId> },
): Pick<Losses, "slotsUndecided" | "waitsFor"> {
  const unawaited = new Set([...alive(), ...departedIn(rosters)]);
  const awaited = new Set<NodeId>();
  const undecided = allSlots().filter((slot) => {
    let isLost = false;
    for (const roster of rosters) {
      const deciders = decidersOf(roster, slot);
      const left = deciders.filter((id) => !gone.has(id));
      const dead = left.filter((id) => !unawaited.has(id) && !ring.isSilent?.(id));
      isLost ||= left.length < majority(deciders.length);
      // A handover reads a majority of the voters, or all remaining ones if the majority is lost.
      if (left.length - dead.length >= Math.min(left.length, majority(deciders.length))) continue;
      for (const id of dead) awaited.add(id);
    }
    return isLost;
  });
  return { slotsUndecided: undecided.length, waitsFor: [...awaited].map(nameOf).sort() };
}

/**
 * The former members that left by request, and so handed over their records. A restarted node does
 * not know which rosters were settled, so `rosters` may still include theirs.
 */
function departedIn(rosters: readonly Roster[]): NodeId[] {
  const lastSeen = new Map(rosters.flatMap(({ members }) => members).map((one) => [one.id, one]));
  for (const { id } of rosters.at(-1)?.members ?? []) lastSeen.delete(id);
  return [...lastSeen.values()].filter(({ leaving }) => leaving).map(({ id }) => id);
}

async function* neededBlocks(
  { loadInner, clock, retention }: LossesPorts,
  { entries, isSafe }: Selection,
): AsyncGenerator<NeededBlock> {
  for await (const entry of entries) {
    const expiring = pastContentsOf(entry, retention.cutoff(clock.now()));
    for (const content of [...contentsOf(entry), ...expiring]) {
      const { cid: root, size, need = 1 } = content;
      const owner = { key: entry.key, isExpiring: expiring.includes(content) };
      if (await isSafe(content, owner)) continue;
      try {
        for await (const { cid } of blocksOf({ root, size }, loadInner)) {
          yield { ...owner, id: storedIdOf(cid, need) };
        }
      } catch (error) {
        if (!(error instanceof SkyringError)) throw error;
        yield { ...owner, id: undefined };
      }
    }
  }
}

async function judgeBatch(
  ports: LossesPorts,
  ids: readonly (Cid | undefined)[],
  search: Search,
): Promise<Verdict[]> {
  const { gone, signal } = search;
  const asked = ids.filter((id) => id !== undefined);
  // A shard helps to decode its block even if it was assigned to another node.
  const query = { lease: false, anyPoint: true, signal };
  const unreadable = ({ holders }: FoundHolders, more: number): Set<Cid> =>
    new Set(asked.filter((id, index) => {
      const left = holders[index]?.filter((holder) => !gone.has(holder)).length ?? 0;
      return copiesWorth(id, left + more) === 0;
    }));
  const waitsUntil = ports.clock.now() + silenceMsMax;
  let found = await searchHolders(ports, asked, query);
  if (search.isPatient && found.silent.length > 0 && unreadable(found, 0).size > 0) {
    found = await searchHolders(ports, asked, { ...query, waitsUntil });
    search.isPatient = found.silent.length === 0;
  }
  signal.throwIfAborted();
  const silent = unheard(ports, { gone, silent: found.silent })
    .filter((id) => !found.holders.some((holders) => holders.includes(id)));
  const [unconfirmed, lost] = [unreadable(found, 0), unreadable(found, silent.length)];
  const verdicts = ids.map((id): Verdict => {
    if (id === undefined) return silent.length > 0 ? "unknown" : "lost";
    return lost.has(id) ? "lost" : unconfirmed.has(id) ? "unknown" : "safe";
  });
  if (verdicts.includes("unknown")) silent.forEach((id) => search.awaited.add(id));
  return verdicts;
}

/** Lists the remaining nodes that are offline or did not report which blocks they hold. */
function unheard(
  { ring }: LossesPorts,
  { gone, silent }: Pick<Search, "gone"> & Pick<FoundHolders, "silent">,
): NodeId[] {
  return ring.placement().members.map(({ id }) => id)
    .filter((id) => !gone.has(id) && (silent.includes(id) || !ring.isUsable(id)));
}
