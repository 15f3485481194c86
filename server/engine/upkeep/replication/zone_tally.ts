// Adds up the blocks that the loss of one zone would destroy, although their owners span several.
// Either repair has yet to deliver them (the zone backlog), or it cannot, because the owners in the
// other zones are full. Stand-ins give such a block all its copies, so no other count shows it.

import type { NodeId } from "../../../../shared/base/ids.ts";
import { chunkBytesDefault } from "../../../../shared/base/limits.ts";
import type { Member } from "../../../../shared/cluster/ring/roster.ts";
import type { ConfinedCount } from "../../../../shared/upkeep/replication/copy_count.ts";
import { zonesToLose } from "../../blocks/holders.ts";
import type { Use } from "./references/reference_rows.ts";

/** A block, and all members that hold it. */
export interface LocatedBlock {
  readonly use: Use;
  readonly need: number;
  readonly owners: readonly NodeId[];
  readonly holders: readonly NodeId[];
}

/** Bounds the memory of a count. The number of files is a lower bound anyway. */
const rootsMax = 100_000;

/** The tally of one count. No method throws. */
export class ZoneTally {
  readonly #zoneOf: ReadonlyMap<NodeId, string>;
  readonly #full: ReadonlySet<NodeId>;
  readonly #roots = new Set<number>();
  #blocks = 0;
  #lastLeaves = 0;
  #backlogBytes = 0;

  constructor(members: readonly Member[], full: ReadonlySet<NodeId>) {
    this.#zoneOf = new Map(members.map(({ id, zone }) => [id, zone]));
    this.#full = full;
  }

  add({ use, need, owners, holders }: LocatedBlock): void {
    const zonesOf = (ids: readonly NodeId[]): number =>
      zonesToLose(ids.map((id) => this.#zoneOf.get(id)), need);
    if (zonesOf(holders) !== 1 || zonesOf(owners) === 1) return;
    const takers = owners.filter((id) => !this.#full.has(id));
    if (need > 1 || zonesOf([...holders, ...takers]) > 1) {
      this.#backlogBytes += use.bytes * need;
      return;
    }
    this.#blocks += 1;
    // Every leaf except a file's last one is a multiple of the smallest leaf size.
    if (use.bytes % chunkBytesDefault !== 0) this.#lastLeaves += 1;
    if (this.#roots.size < rootsMax) this.#roots.add(use.root);
  }

  get backlogBytes(): number {
    return this.#backlogBytes;
  }

  get confined(): ConfinedCount | undefined {
    if (this.#blocks === 0) return undefined;
    return { blocks: this.#blocks, lastLeaves: this.#lastLeaves, files: this.#roots.size };
  }
}
