// Counts the damaged blocks that this node has found on its disk, and which of them repair has not
// replaced yet. A restart keeps both, since it does not cure a failing disk.

import { asCid, type Cid } from "../../../../shared/base/ids.ts";
import { wantedBlocksMax } from "../../../../shared/base/limits.ts";
import { badBlocksMs } from "../../../../shared/upkeep/health/node_problems.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";

/** What is saved for the next start. */
export interface SavedBadBlocks {
  readonly found: number;
  readonly emptied?: number | undefined;
  readonly lastAt: number;
  readonly unrepaired: readonly string[];
}

export interface BadBlocksOptions {
  readonly memory?: {
    readonly saved: SavedBadBlocks | undefined;
    readonly save: (state: SavedBadBlocks) => void;
  } | undefined;
  /** Whether the node knows yet which blocks it should have. */
  readonly known: () => boolean;
  /** Whether this node should have a block and lacks it. */
  readonly isWanted: (cid: Cid) => boolean;
  readonly now: () => number;
  /** Blocks whose bytes were gone at the start. The survey of all slots finds out which. */
  readonly missingAtStart?: number | undefined;
  /** Whether no block was left at the start. That is a new disk, not a failing one. */
  readonly isEmpty?: boolean;
}

const savedCidsMax = 200;

/** The counts for this node's report. */
export class BadBlocks {
  readonly #options: BadBlocksOptions;
  readonly #unrepaired = new Set<Cid>();
  readonly #emptied: { readonly emptied?: number };
  #found: number;
  #lastAt: number;

  constructor(options: BadBlocksOptions) {
    this.#options = options;
    const { memory: { saved } = {}, missingAtStart = 0, isEmpty, now } = options;
    const isRecent = saved && (saved.unrepaired.length > 0 || now() - saved.lastAt < badBlocksMs);
    const earlier = isRecent ? saved : undefined;
    for (const cid of earlier?.unrepaired ?? []) this.#unrepaired.add(asCid(cid));
    this.#found = (earlier?.found ?? 0) + missingAtStart;
    const emptied = (earlier?.emptied ?? 0) + (isEmpty ? missingAtStart : 0);
    this.#emptied = emptied > 0 ? { emptied } : {};
    this.#lastAt = earlier && missingAtStart === 0 ? earlier.lastAt : now();
    if (missingAtStart > 0) this.#save();
  }

  /** Notes a block that went to quarantine. Two readers may tell the same one. */
  note(cid: Cid): void {
    if (this.#unrepaired.has(cid)) return;
    if (this.#unrepaired.size < wantedBlocksMax) this.#unrepaired.add(cid);
    this.#found++;
    this.#lastAt = this.#options.now();
    this.#save();
  }

  /** undefined while no damaged block was found. */
  report(): NodeReport["badBlocks"] {
    if (this.#found === 0) return undefined;
    const { size } = this.#unrepaired;
    for (const cid of this.#options.known() ? this.#unrepaired : []) {
      if (!this.#options.isWanted(cid)) this.#unrepaired.delete(cid);
    }
    if (this.#unrepaired.size < size) this.#save();
    const lastAt = Math.floor(this.#lastAt);
    return { found: this.#found, unrepaired: this.#unrepaired.size, lastAt, ...this.#emptied };
  }

  #save(): void {
    const unrepaired = this.#unrepaired.values().take(savedCidsMax).toArray();
    this.#options.memory?.save({
      found: this.#found,
      lastAt: this.#lastAt,
      unrepaired,
      ...this.#emptied,
    });
  }
}
