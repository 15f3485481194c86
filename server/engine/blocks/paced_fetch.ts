// Fetches blocks from one peer for repair, within a RepairWindow. A large block is fetched in
// parts, because it would fill a home router's queue for seconds. Small blocks share the window, so
// that their batches cannot build a queue on the connection or at the peer's disk.

import type { Cid } from "../../../shared/base/ids.ts";
import type { Answer } from "../../../shared/peer/block_asker.ts";
import type { BlockPart } from "../../../shared/peer/block_message.ts";
import {
  RepairWindow,
  smallBlockBytesMax,
} from "../../../shared/upkeep/replication/repair_window.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { matches } from "./store/verified_store.ts";

/** A smaller block still costs its source the read of a page. */
const pageBytes = 4_096;

/** Fetches blocks from one peer for repair, limiting the bytes in flight. */
export class PacedFetch {
  readonly #window = new RepairWindow();
  readonly #inFlight = new Semaphore(() => this.#window.bytes);
  /** Only one block at a time requests its parts, so that blocks complete in order. */
  readonly #requesting = new Semaphore(() => 1);
  #timeouts = 0;

  /** Resolves with the verified block, or with the first failure. Never rejects. */
  async fetch(
    { cid, bytes: size, signal }: {
      readonly cid: Cid;
      readonly bytes: number;
      readonly signal?: AbortSignal | undefined;
    },
    ask: (part?: BlockPart) => Promise<Answer>,
  ): Promise<Answer> {
    if (size <= smallBlockBytesMax) {
      const [cost, timeouts] = [Math.max(size, pageBytes), this.#timeouts];
      return await this.#inFlight.run<Answer>(async () => {
        // Behind a stalled disk, the queued blocks would otherwise time out one window at a time.
        if (this.#timeouts > timeouts) return { kind: "timeout" };
        const answer = await this.#measure(cost, ask);
        if (answer.kind === "timeout" && !signal?.aborted) this.#timeouts++;
        return answer;
      }, cost);
    }
    const endTurn = await this.#requesting.take();
    const bytes = new Uint8Array(size);
    const parts: Promise<void>[] = [];
    let failure: Answer | undefined;
    const fetchPart = async (part: BlockPart) => {
      const answer = failure ?? await this.#measure(part.to - part.from, () => ask(part));
      if (answer.kind !== "block") return void (failure ??= answer);
      bytes.set(answer.bytes, part.from);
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

  /** Sends a request, and adapts the window to its response time. */
  async #measure(bytes: number, ask: () => Promise<Answer>): Promise<Answer> {
    const startedAt = performance.now();
    const answer = await ask();
    if (answer.kind !== "block") return answer;
    const isWindowFull = this.#inFlight.waiting > 0;
    this.#window.received({ bytes, startedAt, now: performance.now(), isWindowFull });
    return answer;
  }
}
