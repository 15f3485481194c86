// The sums of large bodies, on other threads. MD5 and the hash that a signature covers take as long
// as all else that the main thread does for an upload. A body's bytes are gathered in a few
// buffers, which go to one thread and come back. A thread ends when it has been idle for a while.

import { KiB, MiB } from "../../../shared/base/limits.ts";
import { createSum, type SumName } from "./checksums.ts";
import type { SumAnswer, SumOrder } from "./sum_worker.ts";

/** A smaller body is summed sooner than a thread starts. */
const asideBytesMin = 2 * MiB;
/** Large enough that the messages cost little beside the sums. */
const bufferBytes = 512 * KiB;
/** Buffers of one body at its thread. Then its client waits. */
const sentMax = 3;
/** Further bodies are summed on the main thread, so that the buffers take 32 MiB at most. */
const bodiesMax = 16;
/** Each takes some 15 MB. Two are faster than the main thread can bring bytes. */
const threadsMax = 2;
const idleMs = 10_000;

/** The running sums of one body. */
export interface BodySums {
  /** Adds bytes, which the caller may change once this has resolved. */
  update(bytes: Uint8Array): Promise<void>;
  /** The digests, in the order of the kinds. Call it once, also when the body has failed. */
  end(): Promise<readonly Uint8Array[]>;
}

/** Sums on the thread of their caller. */
export function sumsHere(kinds: readonly SumName[]): BodySums {
  const sums = Promise.all(kinds.map(createSum));
  return {
    async update(bytes) {
      for (const sum of await sums) sum.update(bytes);
    },
    end: async () => (await sums).map((sum) => sum.digest()),
  };
}

interface Thread {
  readonly worker: Worker;
  readonly waiting: PromiseWithResolvers<SumAnswer>[];
  bodies: number;
  failure?: Error;
  idle?: ReturnType<typeof setTimeout>;
}

/** The threads of one node. Sums fail only if their thread does. */
export class SumThreads {
  readonly #threads = new Set<Thread>();
  readonly #threadsMax = Math.max(1, Math.min(threadsMax, navigator.hardwareConcurrency - 1));
  #lastBody = 0;

  /** Begins the sums of a body, whose length may be unknown. */
  begin(kinds: readonly SumName[], length: number | undefined): BodySums {
    if (length !== undefined && length < asideBytesMin) return sumsHere(kinds);
    const threads = [...this.#threads].sort((one, other) => one.bodies - other.bodies);
    if (threads.reduce((sum, { bodies }) => sum + bodies, 0) >= bodiesMax) return sumsHere(kinds);
    const [idlest] = threads;
    const isEnough = idlest?.bodies === 0 || threads.length >= this.#threadsMax;
    return this.#sumsAt(idlest && isEnough ? idlest : this.#start(), kinds);
  }

  /** Ends the threads. Bodies that are under way fail. */
  stop(): void {
    for (const thread of this.#threads) this.#end(thread, "the node is stopping");
  }

  #sumsAt(thread: Thread, kinds: readonly SumName[]): BodySums {
    const body = ++this.#lastBody;
    const sent: Promise<SumAnswer>[] = [];
    let [room, filled] = [new Uint8Array(bufferBytes), 0];
    const send = (isLast: boolean) =>
      ask(thread, { body, kinds, bytes: room.subarray(0, filled), isLast });
    thread.bodies++;
    clearTimeout(thread.idle);
    return {
      async update(bytes) {
        for (let at = 0; at < bytes.length;) {
          const part = bytes.subarray(at, at + bufferBytes - filled);
          room.set(part, filled);
          [at, filled] = [at + part.length, filled + part.length];
          if (filled < bufferBytes) return;
          sent.push(send(false));
          const back = sent.length >= sentMax ? await sent.shift() : undefined;
          [room, filled] = [new Uint8Array(back?.buffer ?? new ArrayBuffer(bufferBytes)), 0];
        }
      },
      end: async () => {
        try {
          return (await send(true)).digests;
        } finally {
          this.#leave(thread);
        }
      },
    };
  }

  #start(): Thread {
    const worker = new Worker(new URL("./sum_worker.ts", import.meta.url), { type: "module" });
    const thread: Thread = { worker, waiting: [], bodies: 0 };
    worker.onmessage = ({ data }: MessageEvent<SumAnswer>) => thread.waiting.shift()?.resolve(data);
    worker.onerror = (event) => {
      event.preventDefault();
      this.#end(thread, event.message);
    };
    this.#threads.add(thread);
    return thread;
  }

  #leave(thread: Thread): void {
    if (--thread.bodies > 0 || thread.failure !== undefined) return;
    thread.idle = setTimeout(() => this.#end(thread, "it was idle"), idleMs);
  }

  #end(thread: Thread, why: string): void {
    thread.failure = new Error(`Cannot compute the checksum: its thread has stopped (${why})`);
    for (const waiting of thread.waiting.splice(0)) waiting.reject(thread.failure);
    clearTimeout(thread.idle);
    this.#threads.delete(thread);
    thread.worker.terminate();
  }
}

function ask(thread: Thread, order: SumOrder): Promise<SumAnswer> {
  const answer = Promise.withResolvers<SumAnswer>();
  // The caller awaits an answer only when it needs its buffer, and end() tells of the same failure.
  answer.promise.catch(() => undefined);
  if (thread.failure !== undefined) answer.reject(thread.failure);
  else {
    thread.waiting.push(answer);
    thread.worker.postMessage(order, [order.bytes.buffer]);
  }
  return answer.promise;
}
