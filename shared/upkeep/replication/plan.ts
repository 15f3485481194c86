// Decides what a node does about one block. It depends on who owns the block, who holds it, and
// whether a file references it. Repair, trim and collector all use this table, so they cannot
// disagree. Each node fetches what it lacks, and no node plans for others. So two nodes never race
// for one block.
//
//                       owned            not owned
//   referenced, held    keep             surplus (drop when every owner has a copy: trim_rule.ts)
//   referenced, absent  fetch            none
//   unreferenced, held  unreferenced (drop when no lease protects it)
//
// An owner whose shard does not count (shard_rule.ts) fetches it, as if it were absent.

import type { BlockKind } from "../../blocks/block_store.ts";
import { copiesOf } from "./shard_rule.ts";

/** What this node knows about one block. */
export interface BlockFacts {
  readonly kind: BlockKind;
  readonly held: boolean;
  /** Whether it is a held shard that does not count, such as one at a foreign point. */
  readonly uncounted?: boolean;
  /** The most copies that any file with this block wants; 0 when no file references it. */
  readonly replicas: number;
  /** Whether this node is among the owners that so many copies, or k+m shards, need. */
  readonly owned: boolean;
}

/** What to do about it. */
export type BlockVerdict = "keep" | "fetch" | "surplus" | "unreferenced" | "none";

/** The verdict on one block. Inner blocks belong to every node. @throws never */
export function judgeBlock(facts: BlockFacts): BlockVerdict {
  const { kind, held, uncounted = false, replicas, owned } = facts;
  if (replicas === 0) return held ? "unreferenced" : "none";
  const mine = owned || kind === "inner";
  if (held && mine && uncounted) return "fetch";
  if (held) return mine ? "keep" : "surplus";
  return mine ? "fetch" : "none";
}

/** A block to fetch, with the peers that have it. */
export interface Sourced<Block, Peer> {
  readonly block: Block;
  readonly holders: readonly Peer[];
  /** How many of them it takes: k for shards. Without it, one. */
  readonly need?: number;
}

/** Groups blocks by their number of copies, the fewest first. @throws never */
export function rarestFirst<Block, Peer>(
  blocks: readonly Sourced<Block, Peer>[],
): Sourced<Block, Peer>[][] {
  const copies = ({ holders, need = 1 }: Sourced<Block, Peer>) =>
    copiesOf({ need }, holders.length);
  return [...Map.groupBy(blocks, copies)].filter(([count]) => count > 0)
    .sort(([one], [other]) => one - other).map(([, group]) => group);
}

/** The speed of a source in smoothed bytes a second (0 unknown), and its open requests. */
export interface SourceState {
  readonly bytesPerSecond: number;
  readonly inFlight: number;
}

/** The assumed speed of a source without measurements. */
const unknownBytesPerSecond = 32 * 1024 * 1024;

/**
 * The source that would deliver first, among those below their limit; undefined when all are busy.
 * @throws never
 */
export function fastestSource<Peer>(
  holders: readonly Peer[],
  { stateOf, perPeerMax }: {
    readonly stateOf: (peer: Peer) => SourceState;
    readonly perPeerMax: number;
  },
): Peer | undefined {
  let chosen: { readonly peer: Peer; readonly wait: number } | undefined;
  for (const peer of holders) {
    const { inFlight, bytesPerSecond } = stateOf(peer);
    if (inFlight >= perPeerMax) continue;
    const wait = (inFlight + 1) / (bytesPerSecond > 0 ? bytesPerSecond : unknownBytesPerSecond);
    if (chosen === undefined || wait < chosen.wait) chosen = { peer, wait };
  }
  return chosen?.peer;
}
