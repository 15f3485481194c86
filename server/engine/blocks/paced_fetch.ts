// Fetches blocks from one distant peer for repair, in small parts within a RepairWindow. A whole
// block would fill a home router's queue for seconds, however few blocks were requested at once.

import type { Cid } from "../../../shared/base/ids.ts";
import type { Answer } from "../../../shared/peer/block_asker.ts";
import type { BlockPart } from "../../../shared/peer/block_message.ts";
import { RepairWindow } from "../../../shared/upkeep/replication/repair_window.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { matches } from "./store/verified_store.ts";

/** Fetches blocks from one peer for repair, limiting the bytes in flight. */
export class PacedFetch {
  readonly #window = new RepairWindow();
  readonly #inFlight = new Semaphore(() => this.#window.bytes);
  /** Only one block at a time requests its parts, so that blocks complete in order. */
  readonly #requesting = new Semaphore(() => 1);

  /** Resolves with the verified block, or with the first failure. Never rejects. */
  async fetch(
    { cid, bytes: size }: { readonly cid: Cid; readonly bytes: number },
    ask: (part: BlockPart) => Promise<Answer>,
  ): Promise<Answer> {
    const endTurn = await this.#requesting.take();
    const bytes = new Uint8Array(size);
    const parts: Promise<void>[] = [];
    let failure: Answer | undefined;
    const fetchPart = async (part: BlockPart) => {
      const startedAt = performance.now();
      const answer = failure ?? await ask(part);
      if (answer.kind !== "block") return void (failure ??= answer);
      bytes.set(answer.bytes, part.from);
      this.#window.received({
        bytes: answer.bytes.length,
        startedAt,
        now: performance.now(),
        isWindowFull: this.#inFlight.waiting > 0,
      });
    };
    for (let from = 0; from < size && failure === undefined;) {
      const to = Math.min(size, from + this.#window.partBytes);
      const release = await this.#inFlight.take(to - from);
      parts.push(fetchPart({ cid, from, to }).finally(release));
      from = to;
    }
    endTurn();
    await Promise.all(parts);
    return failure ?? (matches(cid, bytes) ? { kind: "block", bytes } : { kind: "bad_block" });
  }
}
