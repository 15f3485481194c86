// Counts the damaged blocks that this node has found on its disk since its start, and which of them
// repair has not replaced yet.

import type { Cid } from "../../../shared/base/ids.ts";
import { wantedBlocksMax } from "../../../shared/base/limits.ts";
import type { NodeReport } from "../../../shared/membership/node_report.ts";

export interface BadBlocksOptions {
  /** Whether this node should have a block and lacks it. */
  readonly isWanted: (cid: Cid) => boolean;
  readonly now: () => number;
  /** Blocks whose bytes were gone at the start. The survey of all slots finds out which. */
  readonly missingAtStart?: number | undefined;
}

/** The counts for this node's report. */
export class BadBlocks {
  readonly #options: BadBlocksOptions;
  readonly #unrepaired = new Set<Cid>();
  #found: number;
  #lastAt: number;

  constructor(options: BadBlocksOptions) {
    this.#options = options;
    this.#found = options.missingAtStart ?? 0;
    this.#lastAt = options.now();
  }

  /** Notes a block that went to quarantine. Two readers may tell the same one. */
  note(cid: Cid): void {
    if (this.#unrepaired.has(cid)) return;
    if (this.#unrepaired.size < wantedBlocksMax) this.#unrepaired.add(cid);
    this.#found++;
    this.#lastAt = this.#options.now();
  }

  /** undefined while no damaged block was found. */
  report(): NodeReport["badBlocks"] {
    if (this.#found === 0) return undefined;
    for (const cid of this.#unrepaired) {
      if (!this.#options.isWanted(cid)) this.#unrepaired.delete(cid);
    }
    const lastAt = Math.floor(this.#lastAt);
    return { found: this.#found, unrepaired: this.#unrepaired.size, lastAt };
  }
}
