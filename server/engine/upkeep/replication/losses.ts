// Finds what the pool may lose when dead nodes are given up. This can be blocks of which the live
// members have no copy or fewer than k shards, with their files, and slots without a majority of
// their deciders. A block that another member without an answer may have is not lost, but unknown.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax, silenceMsMax, slotCount } from "../../../../shared/base/limits.ts";
import { copiesWorth, storedIdOf } from "../../../../shared/blocks/shard_id.ts";
import type { CatalogEntry } from "../../../../shared/names/catalog_entry.ts";
import { expires } from "../../../../shared/cluster/consensus/value.ts";
import { isSecretName } from "../../../../shared/names/own_names.ts";
import { type Content, contentsOf } from "../../../../shared/upkeep/replication/contents.ts";
import { allSlots, decidersOf } from "../../../../shared/cluster/ring/placement.ts";
import { majority } from "../../../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Catalog } from "../../names/catalog.ts";
import { type FoundHolders, type HoldersPorts, searchHolders } from "../../blocks/holders.ts";
import { blocksOf } from "../../blocks/dag_blocks.ts";
import { scanCatalog, type ScanPorts } from "../../names/catalog_scan.ts";

/** What may be lost. The counts of blocks are exact when `complete` is true. */
export interface Losses {
  readonly blocksChecked: number;
  readonly blocksLost: number;
  /** The first names of files and sets with lost blocks. */
  readonly files: readonly string[];
  readonly filesLost: number;
  /** Further files that are whole only if the `silent` members have their blocks. */
  readonly filesUnknown: number;
  /** The names of those members. If the search ended early, also of all that held it up. */
  readonly silent: readonly string[];
  /**
   * How many slots lose the majority of their registers. Names there are then read from catalogs.
   * Changes that only the dead nodes knew are lost (CONSENSUS.md H5).
   */
  readonly slotsUndecided: number;
  readonly slots: number;
  /** Names of other dead nodes that the registers still need. Start them, or forget them too. */
  readonly waitsFor: readonly string[];
  /** False when the search stopped early, because of too many blocks or too little time. */
  readonly complete: boolean;
}

export interface LossesPorts extends HoldersPorts {
  readonly alive: () => readonly NodeId[];
  readonly nameOf: (id: NodeId) => string;
  readonly catalog: Catalog;
  readonly loadInner: (cid: Cid) => Promise<Uint8Array>;
}

/** One search over all records. */
interface Search {
  readonly gone: ReadonlySet<NodeId>;
  readonly signal: AbortSignal;
  /** Until this time it waits for silent members. */
  readonly waitsUntil: number;
  /** The members on whose blocks some file depends. */
  readonly awaited: Set<NodeId>;
  /** The members that run, and did not answer a question in time. */
  readonly late: Set<NodeId>;
}

const blocksCheckedMax = 200_000;
const namesMax = 100;

/**
 * Searches until the signal ends it. `rosters` are earlier ones whose registers may still be read;
 * `gone` are the nodes to give up. @throws as the catalog
 */
export async function lossesOf(
  ports: LossesPorts,
  { rosters, gone, signal }: {
    readonly rosters: readonly Roster[];
    readonly gone: ReadonlySet<NodeId>;
    readonly signal: AbortSignal;
  },
): Promise<Losses> {
  const found = { blocksChecked: 0, blocksLost: 0, filesLost: 0, filesUnknown: 0, complete: true };
  const files: string[] = [];
  const [awaited, late] = [new Set<NodeId>(), new Set<NodeId>()];
  const search = { gone, signal, awaited, late, waitsUntil: ports.clock.now() + silenceMsMax };
  for await (const entry of entriesOf(ports)) {
    const { checked, lost, unknown } = await judgeBlocks(ports, contentsOf(entry), search);
    // If we did not wait for a node's answer, we cannot assume that it holds nothing.
    found.complete = !signal.aborted;
    if (!found.complete) break;
    found.blocksChecked += checked;
    found.blocksLost += lost;
    if (lost > 0) {
      found.filesLost += 1;
      if (files.length < namesMax) files.push(entry.key.name);
    } else if (unknown > 0) found.filesUnknown += 1;
    found.complete = found.blocksChecked <= blocksCheckedMax;
    if (!found.complete) break;
  }
  const unheardOf = [...found.filesUnknown === 0 ? [] : awaited, ...found.complete ? [] : late];
  const silent = [...new Set(unheardOf)].map(ports.nameOf).sort();
  return { ...found, files, silent, ...lostRegisters(ports, { rosters, gone }), slots: slotCount };
}

/** Files with lost blocks. */
export interface DamagedFiles {
  /** The first names of files, keys and sets. */
  readonly files: readonly string[];
  readonly filesLost: number;
  /** False when there may be more, because the search ran out of time. */
  readonly complete: boolean;
}

/** Finds the files that have one of these blocks. @throws as the catalog */
export async function filesWith(
  ports: Pick<LossesPorts, "loadInner"> & ScanPorts,
  { cids, withinMs }: { readonly cids: ReadonlySet<Cid>; readonly withinMs: number },
): Promise<DamagedFiles> {
  const { clock, loadInner } = ports;
  const until = clock.now() + withinMs;
  const files: string[] = [];
  let filesLost = 0;
  for await (const entry of cids.size === 0 ? [] : entriesOf(ports)) {
    if (clock.now() > until) return { files, filesLost, complete: false };
    if (!await hasAny(contentsOf(entry), { cids, loadInner })) continue;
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

/** All records with content that stays. */
async function* entriesOf(ports: ScanPorts): AsyncGenerator<CatalogEntry> {
  for await (const page of scanCatalog(ports, {})) {
    // Records with secrets have no content to lose, and no report may name them.
    yield* page.filter(({ key, value }) =>
      !expires(value) && !(key.kind === "file" && isSecretName(key.name))
    );
  }
}

function lostRegisters(
  { alive, nameOf, ring }: Pick<LossesPorts, "alive" | "nameOf" | "ring">,
  { rosters, gone }: { readonly rosters: readonly Roster[]; readonly gone: ReadonlySet<NodeId> },
): Pick<Losses, "slotsUndecided" | "waitsFor"> {
  const living = new Set(alive());
  const awaited = new Set<NodeId>();
  const undecided = allSlots().filter((slot) => {
    let isLost = false;
    for (const roster of rosters) {
      const deciders = decidersOf(roster, slot);
      const left = deciders.filter((id) => !gone.has(id));
      const dead = left.filter((id) => !living.has(id) && !ring.isSilent?.(id));
      isLost ||= left.length < majority(deciders.length);
      // Normally a majority of deciders is read. If it is gone, all the others are read.
      if (left.length - dead.length >= Math.min(left.length, majority(deciders.length))) continue;
      for (const id of dead) awaited.add(id);
    }
    return isLost;
  });
  return { slotsUndecided: undecided.length, waitsFor: [...awaited].map(nameOf).sort() };
}

/** The blocks of one record. `unknown` ones are whole only if a silent member has them. */
interface Judged {
  checked: number;
  lost: number;
  unknown: number;
}

async function judgeBlocks(
  ports: LossesPorts,
  contents: readonly Content[],
  search: Search,
): Promise<Judged> {
  const judged = { checked: 0, lost: 0, unknown: 0 };
  let batch: Cid[] = [];
  const flush = async () => {
    const { lost, unknown } = await judgeBatch(ports, batch, search);
    judged.checked += batch.length;
    judged.lost += lost;
    judged.unknown += unknown;
    batch = [];
  };
  for (const { cid: root, size, need = 1 } of contents) {
    try {
      for await (const { cid } of blocksOf({ root, size }, ports.loadInner)) {
        batch.push(storedIdOf(cid, need));
        if (batch.length === haveCidsMax) await flush();
      }
    } catch (error) {
      // If nobody has an inner block, everything below it is lost too. It counts as one block.
      if (!(error instanceof SkyringError)) throw error;
      const silent = unheard(ports, { gone: search.gone, silent: [] });
      for (const id of silent) search.awaited.add(id);
      judged[silent.length > 0 ? "unknown" : "lost"] += 1;
    }
  }
  await flush();
  return judged;
}

async function judgeBatch(
  ports: LossesPorts,
  ids: readonly Cid[],
  { gone, signal, waitsUntil, awaited, late }: Search,
): Promise<Pick<Judged, "lost" | "unknown">> {
  // A shard at a foreign point gives the leaf as well as any other.
  const query = { lease: false, anyPoint: true, signal };
  const shortOf = ({ holders }: FoundHolders, more: number) =>
    ids.filter((id, index) => {
      const left = holders[index]?.filter((holder) => !gone.has(holder)).length ?? 0;
      return copiesWorth(id, left + more) === 0;
    }).length;
  let found = await searchHolders(ports, ids, query);
  for (const id of signal.aborted ? [] : found.silent) if (!gone.has(id)) late.add(id);
  if (found.silent.length > 0 && shortOf(found, 0) > 0) {
    found = await searchHolders(ports, ids, { ...query, waitsUntil });
  }
  const silent = unheard(ports, { gone, silent: found.silent })
    .filter((id) => !found.holders.some((holders) => holders.includes(id)));
  const lost = shortOf(found, silent.length);
  const unknown = shortOf(found, 0) - lost;
  if (unknown > 0) { for (const id of silent) awaited.add(id); }
  return { lost, unknown };
}

/** The members that stay, and whose blocks nobody knows: they are silent, stopped or dead. */
function unheard(
  { ring }: LossesPorts,
  { gone, silent }: Pick<Search, "gone"> & Pick<FoundHolders, "silent">,
): NodeId[] {
  return ring.placement().members.map(({ id }) => id)
    .filter((id) => !gone.has(id) && (silent.includes(id) || !ring.isUsable(id)));
}
