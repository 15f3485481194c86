// Knows which of this node's blocks the files of the catalog reference. It lists owned blocks that
// are missing, and blocks that the node holds for others. Repair, trim and collector read it; the
// walk over the files writes it (reference_sweep.ts).
//
// Invariant: each verdict comes from judgeBlock(), with the present roster and references. The
// lists are only hints: callers judge each block again before they act.

import type { Cid } from "../../../shared/base/ids.ts";
import { surplusBlocksMax } from "../../../shared/base/limits.ts";
import type { BlockKind, BlockStore } from "../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { holdersWanted } from "../../../shared/blocks/shard_id.ts";
import { type BlockFacts, judgeBlock } from "../../../shared/replication/plan.ts";
import { ReferenceTable } from "../../../shared/replication/reference_table.ts";
import { slotOfCid } from "../../../shared/ring/slot.ts";
import type { DagBlock } from "../blocks/dag_blocks.ts";
import { type RingView, standsIn } from "../blocks/place.ts";
import { holdingOf } from "./stored_forms.ts";
import { type WantedBlock, WantedBlocks } from "./wanted.ts";

export interface ReferencesPorts {
  readonly store: BlockStore;
  readonly ring: RingView;
}

/** What matters of a file for its blocks. */
export interface FileUse {
  /** null for members of sets. */
  readonly name: string | null;
  readonly replicas: number;
}

/** The references on this node. Only the store can make a method throw. */
export class References {
  readonly wanted = new WantedBlocks();
  /** Blocks that full owners may lack. They are fetched only while there are too few copies. */
  readonly stoodFor = new WantedBlocks();
  readonly table = new ReferenceTable();
  readonly #ports: ReferencesPorts;
  readonly #surplus = new Set<Cid>();
  readonly #wakers: (() => void)[] = [];
  #surplusOver = 0;
  /** The number of the present walk, or of the last one. */
  #pass = 0;

  constructor(ports: ReferencesPorts) {
    this.#ports = ports;
  }

  /** How many held blocks belong to others, including those that do not fit the list. */
  get surplus(): number {
    return this.#surplus.size + this.#surplusOver;
  }

  /** Sets a function that is called whenever a block becomes wanted. */
  onWanted(wake: () => void): void {
    this.#wakers.push(wake);
  }

  /** The present facts of a block. `owned` depends on the copies that its files want. */
  factsOf(cid: Cid): BlockFacts {
    const replicas = this.table.replicasOf(cid);
    const { held, uncounted } = holdingOf(this.#ports, cid);
    const owned = replicas > 0 && this.#owns(cid, replicas);
    return { kind: kindOf(cid), held, uncounted, replicas, owned };
  }

  /** Notes that a file has this block. A leaf of a coded file comes under its shard id. */
  note(block: DagBlock, file: FileUse): void {
    const { cid, kind } = block;
    const { held, uncounted } = holdingOf(this.#ports, cid);
    if (held) this.table.note(cid, file.replicas);
    const replicas = held ? this.table.replicasOf(cid) : file.replicas;
    this.#enter({ kind, held, uncounted, replicas, owned: this.#owns(cid, replicas) }, {
      cid,
      replicas,
      file: file.name,
      // The tree gives the size of a leaf, but not the size of an inner block.
      bytes: kind === "leaf" ? block.size : 0,
    });
  }

  /** Judges a held block again: it may be surplus under another roster. */
  rejudge(cid: Cid): void {
    if (judgeBlock(this.factsOf(cid)) === "surplus") this.#addSurplus(cid);
    else this.#surplus.delete(cid);
  }

  /** Notes that a wanted block has arrived, by repair or by a push. */
  stored(cid: Cid, replicas: number): void {
    this.table.note(cid, replicas);
    this.wanted.delete(cid);
    this.stoodFor.delete(cid);
  }

  /** The list that asks for this block; undefined when it is not to be fetched. */
  soughtIn(cid: Cid): WantedBlocks | undefined {
    if (this.wanted.has(cid)) return this.wanted;
    return this.stoodFor.has(cid) ? this.stoodFor : undefined;
  }

  /**
   * Notes that a held block went to quarantine. It is wanted at once if this node should have it,
   * and until a later walk finds no file that has it.
   */
  lost(cid: Cid, bytes: number): void {
    const facts = this.factsOf(cid);
    this.#surplus.delete(cid);
    this.#enter(facts, { cid, bytes, replicas: facts.replicas, file: null });
  }

  /** Notes that a surplus block was dropped, or is not surplus after all. */
  notSurplus(cid: Cid): void {
    this.#surplus.delete(cid);
  }

  /** At most `limit` surplus blocks without those in `skip`, in the order they were found. */
  surplusBlocks(limit: number, skip: ReadonlySet<Cid>): Cid[] {
    const some: Cid[] = [];
    for (const cid of this.#surplus) {
      if (skip.has(cid)) continue;
      if (some.push(cid) === limit) break;
    }
    return some;
  }

  /** Removes blocks from the lists that this node no longer owns under the new roster. */
  rosterChanged(): void {
    this.wanted.retain(({ cid, kind, replicas }) => kind === "inner" || this.#owns(cid, replicas));
    this.stoodFor.retain(({ cid, replicas }) => standsIn(this.#ports.ring, cid, replicas));
  }

  /** Starts a walk of all files. */
  beginWalk(): void {
    this.#pass++;
    this.table.beginWalk();
    this.wanted.beginWalk();
    this.stoodFor.beginWalk();
  }

  /** Ends a walk that has seen every file. Held blocks are judged again after it. */
  endWalk(): void {
    this.table.endWalk();
    this.wanted.retain((_block, seen) => seen === this.#pass);
    this.stoodFor.retain((_block, seen) => seen === this.#pass);
    this.#surplus.clear();
    this.#surplusOver = 0;
  }

  #enter(facts: BlockFacts, block: Omit<WantedBlock, "kind">): void {
    switch (judgeBlock(facts)) {
      case "fetch": {
        this.#seek(this.wanted, { ...block, kind: facts.kind });
        break;
      }
      case "surplus":
        this.#addSurplus(block.cid);
        break;
      case "keep":
        this.#surplus.delete(block.cid);
        this.wanted.delete(block.cid);
        break;
      case "none":
        if (facts.replicas > 0 && standsIn(this.#ports.ring, block.cid, facts.replicas)) {
          this.#seek(this.stoodFor, { ...block, kind: facts.kind });
        }
        break;
      case "unreferenced":
        break;
    }
  }

  #seek(list: WantedBlocks, block: WantedBlock): void {
    const known = list.has(block.cid);
    list.add(block, this.#pass);
    if (!known) { for (const wake of this.#wakers) wake(); }
  }

  #addSurplus(cid: Cid): void {
    if (this.#surplus.has(cid)) return;
    if (this.#surplus.size < surplusBlocksMax) this.#surplus.add(cid);
    else this.#surplusOver++;
  }

  #owns(cid: Cid, replicas: number): boolean {
    const { ring } = this.#ports;
    const place = { slot: slotOfCid(cid), replicas: holdersWanted(cid, replicas) };
    return ring.placement().isOwner(ring.self, place);
  }
}

function kindOf(cid: Cid): BlockKind {
  return codecOf(cid) === "raw" ? "leaf" : "inner";
}
