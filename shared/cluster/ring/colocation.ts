// Measures the share of blocks that have more copies in one zone, by default a machine, than an
// even spread needs, and finds capacities that avoid it. Placement follows capacity rather than use
// (spread.ts), so a machine with several large disks gets such copies even in an empty pool.
//
// Hashes spread blocks evenly over the slots, so the share of slots is the share of blocks.

import { MiB, ownersMax, placementSlack, slotCount } from "../../base/limits.ts";
import { asNodeId } from "../../base/ids.ts";
import { RecentMap } from "../../base/recent_map.ts";
import { newestRule } from "./placement.ts";
import { createSpread, deepen, fairCopies } from "./spread.ts";
import { createTokenTable } from "./token_table.ts";

/** The fields of a node that decide placement. */
export interface SizedNode {
  readonly id: string;
  readonly zone: string;
  readonly capacity: number;
}

/** A capacity for some nodes with which no block has too many copies in one zone. */
export interface Remedy {
  readonly nodes: readonly string[];
  readonly bytes: number;
}

export interface Colocation {
  /** The share of blocks with more than zoneCopiesMax() copies in one zone, from 0 to 1. */
  readonly share: number;
  /** The zones that have such copies. */
  readonly zones: readonly string[];
  /** Smaller nodes in those zones, if that is enough. */
  readonly shrink?: Remedy | undefined;
  /** Larger nodes in the other zones, if that is enough. */
  readonly grow?: Remedy | undefined;
}

interface Question {
  readonly replicas: number;
  /** The node that the admin is about to add or resize, which is the first choice to shrink. */
  readonly changed?: string;
}

/** The ranks of the candidates to try. Each trial places all slots, in tens of milliseconds. */
const trialRanks = [0, 2, 5, 12];
/** In a larger pool, the trials would block the node for too long. */
const remedyNodesMax = 32;
/** Round sizes, about a tenth apart, from 1 MB to 900 TB. */
// deno-fmt-ignore
const mantissas = [
  10, 11, 12, 13, 14, 15, 16, 18, 20, 22, 25, 27, 30, 35, 40, 45, 50, 55, 60, 70, 80, 90,
];
const exponents = [5, 6, 7, 8, 9, 10, 11, 12, 13];
/** Health asks the same question for every report. */
const recent = new RecentMap<string, Colocation>(8);

/** Measures the placement of `replicas` copies on these nodes, and suggests remedies. */
export function colocationOf(nodes: readonly SizedNode[], question: Question): Colocation {
  const zones = [...new Set(nodes.map(({ zone }) => zone))];
  if (zones.length === nodes.length || question.replicas < 2) return { share: 0, zones: [] };
  if (zones.length === 1) return { share: 1, zones };
  const key = JSON.stringify([
    question,
    nodes.map(({ id, zone, capacity }) => [id, zone, capacity]),
  ]);
  const colocation = recent.get(key) ?? analyze(nodes, question);
  recent.set(key, colocation);
  return colocation;
}

/** The most copies of a block that one zone has in an even spread. A single zone counts as 1. */
export function zoneCopiesMax(nodes: readonly SizedNode[], replicas: number): number {
  const zones = new Set(nodes.map(({ zone }) => zone)).size;
  return zones === 1 ? 1 : Math.ceil(Math.min(replicas, nodes.length) / zones);
}

/** The nodes, with the capacities of a remedy. */
export function withRemedy(nodes: readonly SizedNode[], remedy: Remedy): SizedNode[] {
  return nodes.map((node) =>
    remedy.nodes.includes(node.id) ? { ...node, capacity: remedy.bytes } : node
  );
}

function analyze(nodes: readonly SizedNode[], { replicas, changed }: Question): Colocation {
  const measured = measure(nodes, replicas);
  if (measured.share === 0 || nodes.length > remedyNodesMax) return measured;
  const crowded = nodes.filter(({ zone }) => measured.zones.includes(zone))
    .sort((one, other) =>
      Number(other.id === changed) - Number(one.id === changed) || other.capacity - one.capacity
    );
  const others = nodes.filter((node) => !crowded.includes(node));
  const sizes = exponents.flatMap((exponent) => mantissas.map((digits) => digits * 10 ** exponent))
    .filter((bytes) => bytes >= MiB);
  const shrinking = (chosen: readonly SizedNode[]): Remedy[] =>
    sizes.toReversed().map((bytes) => ({
      bytes,
      nodes: chosen.filter(({ capacity }) => capacity > bytes).map(({ id }) => id),
    }));
  const growing = sizes.map((bytes) => ({
    bytes,
    nodes: others.filter(({ capacity }) => capacity < bytes).map(({ id }) => id),
  }));
  const pool = { nodes, replicas };
  return {
    ...measured,
    shrink: firstThatWorks(shrinking(crowded.slice(0, 1)), pool) ??
      firstThatWorks(shrinking(crowded), pool),
    grow: firstThatWorks(growing, pool),
  };
}

/** Rules most candidates out by arithmetic, and verifies the result with the real placement. */
function firstThatWorks(
  candidates: readonly Remedy[],
  { nodes, replicas }: { readonly nodes: readonly SizedNode[]; readonly replicas: number },
): Remedy | undefined {
  return candidates
    .filter((remedy) => remedy.nodes.length > 0 && canSeparate(withRemedy(nodes, remedy), replicas))
    .filter((_, index) => trialRanks.includes(index))
    .find((remedy) => measure(withRemedy(nodes, remedy), replicas).share === 0);
}

/** Whether the nodes' load limits allow all copies while no zone takes too many of a slot. */
function canSeparate(nodes: readonly SizedNode[], replicas: number): boolean {
  const fair = fairCopies(nodes.map(({ capacity }) => capacity), replicas);
  const copiesMax = zoneCopiesMax(nodes, replicas);
  const limits = new Map<string, number>();
  for (const [index, { zone }] of nodes.entries()) {
    const limit = (limits.get(zone) ?? 0) + Math.min(1, (fair[index] ?? 0) * (1 + placementSlack));
    limits.set(zone, Math.min(copiesMax, limit));
  }
  return [...limits.values()].reduce((sum, limit) => sum + limit, 0) >=
    Math.min(replicas, nodes.length);
}

/** Bypasses placement(), because trials would evict the pool's rosters from its cache. */
function measure(nodes: readonly SizedNode[], replicas: number): Colocation {
  const table = createTokenTable(
    nodes.map(({ id, zone, capacity }) => ({ id: asNodeId(id), zone, capacity, since: 0 })),
  );
  const spread = createSpread(table, newestRule);
  deepen(spread, replicas);
  const copiesMax = zoneCopiesMax(nodes, replicas);
  const copiesInZone = new Uint8Array(table.zones.length);
  const crowded = new Set<number>();
  let slots = 0;
  for (let slot = 0; slot < slotCount; slot++) {
    let isColocated = false;
    copiesInZone.fill(0);
    for (let copy = 0; copy < spread.depth; copy++) {
      const zone = table.zoneOf[spread.chosen[slot * ownersMax + copy] as number] as number;
      const copies = copiesInZone[zone] = (copiesInZone[zone] as number) + 1;
      if (copies > copiesMax) {
        crowded.add(zone);
        isColocated = true;
      }
    }
    if (isColocated) slots++;
  }
  const zones = table.members.filter((_, index) => crowded.has(table.zoneOf[index] as number));
  return { share: slots / slotCount, zones: [...new Set(zones.map(({ zone }) => zone))] };
}
