// The sums of large bodies, on other threads. MD5 and the hash that a signature covers take as long
// as all else that the main thread does for an upload. A body's bytes are gathered in a few
// buffers, which go to one thread and come back. A thread ends when it has been idle for a while.

import { MiB } from "../../../shared/base/limits.ts";
import { WorkerClient } from "../../platform/work/worker_client.ts";
import { createSum, type SumName } from "./checksums.ts";
import type { SumAnswer, SumOrder } from "./sum_worker.ts";

/** A smaller body is summed sooner than a thread starts. */
const asideBytesMin = 2 * MiB;
/** Large enough that the messages cost little beside the sums. */
const bufferBytes = MiB;
/** Buffers of one body at its thread. Then its client waits. */
const sentMax = 2;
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
  readonly worker: WorkerClient<SumOrder, SumAnswer>;
  bodies: number;
  idle?: ReturnType<typeof setTimeout>;
}

/** The threads of one node. Sums fail only if their thread does. */
export class SumThreads {
  #threads: Thread[] = [];
  readonly #threadsMax = Math.max(1, Math.min(threadsMax, navigator.hardwareConcurrency - 1));
  #lastBody = 0;

  /** Begins the sums of a body, whose length may be unknown. */
  begin(kinds: readonly SumName[], length: number | undefined): BodySums {
    if (length !== undefined && length < asideBytesMin) return sumsHere(kinds);
    this.#threads = this.#threads.filter(({ worker }) => !worker.isStopped);
    const threads = this.#threads.toSorted((one, other) => one.bodies - other.bodies);
    if (threads.reduce((sum, { bodies }) => sum + bodies, 0) >= bodiesMax) return sumsHere(kinds);
    const [idlest] = threads;
    const isEnough = idlest?.bodies === 0 || threads.length >= this.#threadsMax;
    return this.#sumsAt(idlest && isEnough ? idlest : this.#start(), kinds);
  }

  /** Ends the threads. Bodies that are under way fail. */
  stop(): void {
    for (const { worker, idle } of this.#threads) {
      clearTimeout(idle);
      worker.stop("Cannot compute the checksum: the node is stopping");
    }
  }

  #sumsAt(thread: Thread, kinds: readonly SumName[]): BodySums {
    const body = ++this.#lastBody;
    const sent: Promise<SumAnswer>[] = [];
    let [room, filled] = [new Uint8Array(bufferBytes), 0];
    const send = (isLast: boolean) =>
      thread.worker.request({ body, kinds, bytes: room.subarray(0, filled), isLast }, [
        room.buffer,
      ]);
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
          // The buffer is detached now, and end() needs a valid one even if the thread fails.
          [room, filled] = [new Uint8Array(0), 0];
          const back = sent.length >= sentMax ? await sent.shift() : undefined;
          room = new Uint8Array(back?.buffer ?? new ArrayBuffer(bufferBytes));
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
    const module = new URL("./sum_worker.ts", import.meta.url);
    const thread: Thread = { worker: new WorkerClient(module), bodies: 0 };
    this.#threads.push(thread);
    return thread;
  }

  #leave(thread: Thread): void {
    if (--thread.bodies > 0 || thread.worker.isStopped) return;
    thread.idle = setTimeout(() => thread.worker.stop(), idleMs);
  }
}
