// Combines the short `have` queries that begin in the same turn of the event loop. Renaming or
// restoring a folder checks the blocks of many small files at once, and one message and one lease
// write per file would cost more than changing its name.

import type { Cid } from "../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../shared/base/limits.ts";
import { nextTurn } from "../../platform/work/clock.ts";

/** For each block, whether the peer has it; undefined if the peer did not answer. */
export type Held = readonly boolean[] | undefined;

interface Batch {
  readonly cids: Cid[];
  readonly answer: Promise<Held>;
}

/** The queries of one node that have not been sent yet. */
export class HaveBatches {
  readonly #open = new Map<string, Batch>();

  /**
   * Adds blocks to a batch. Queries with the same `key` must have the same peer and options, since
   * only the `send` of the first one is called. @throws as `send`
   */
  async ask(
    key: string,
    { cids, send }: {
      readonly cids: readonly Cid[];
      readonly send: (cids: readonly Cid[]) => Promise<Held>;
    },
  ): Promise<Held> {
    let batch = this.#open.get(key);
    if (batch === undefined || batch.cids.length + cids.length > haveCidsMax) {
      const all: Cid[] = [];
      const answer = nextTurn().then(() => {
        if (this.#open.get(key)?.cids === all) this.#open.delete(key);
        return send(all);
      });
      this.#open.set(key, batch = { cids: all, answer });
    }
    const end = batch.cids.push(...cids);
    return (await batch.answer)?.slice(end - cids.length, end);
  }
}
