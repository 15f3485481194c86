// Runs the product's real worker modules as simulated threads, and orders the work that the runtime
// would do on its own thread pool.

import { Buffer } from "node:buffer";
import nodeCrypto from "node:crypto";
import { basename } from "node:path";
import { serve as sums } from "../../../server/api/s3/sum_worker.ts";
import { serve as backup } from "../../../server/backup/scheduled/backup_worker.ts";
import { serve as index } from "../../../server/engine/names/index/index_worker.ts";
import { serve as check } from "../../../server/platform/disk/check_worker.ts";
import { serve as database } from "../../../server/platform/disk/database_worker.ts";
import { serve as readAhead } from "../../../server/platform/disk/read_ahead_worker.ts";
import { serve as reader } from "../../../server/platform/disk/reader_worker.ts";
import { serve as sort } from "../../../server/platform/disk/sort_worker.ts";
import { serve as watch } from "../../../server/platform/disk/watch_worker.ts";
import type { ThreadScope } from "../../../server/platform/work/thread.ts";
import { serve as leaves } from "../../../server/transfer/local/leaf_worker.ts";
import type { Overrides } from "./overrides.ts";
import { currentProcess, Process } from "./world.ts";

/** Other workers fail to start: those for direct I/O, thumbnails and certificates. */
const workers: Record<string, (scope: ThreadScope) => void> = {
  "backup_worker.ts": backup,
  "check_worker.ts": check,
  "database_worker.ts": database,
  "index_worker.ts": index,
  "leaf_worker.ts": leaves,
  "read_ahead_worker.ts": readAhead,
  "reader_worker.ts": reader,
  "sort_worker.ts": sort,
  "sum_worker.ts": sums,
  "watch_worker.ts": watch,
};

/** The nodes of a pool derive the same keys at every start, which is slow at the real cost. */
const derivedKeys = new Map<string, Buffer>();

function derivedKey(...inputs: Parameters<typeof nodeCrypto.scryptSync>): Buffer {
  const id = JSON.stringify(inputs);
  if (!derivedKeys.has(id)) derivedKeys.set(id, nodeCrypto.scryptSync(...inputs));
  return Buffer.from(derivedKeys.get(id));
}

export function simulateThreads(overrides: Overrides): void {
  overrides.value(globalThis, "Worker", SimulatedWorker);
  simulateAtomics(overrides);
  overrides.methods(nodeCrypto, {
    // The lowest cost gives the same behavior, and saves about 100 ms per login.
    scrypt(process, password, salt, length, realCost, done) {
      const cost = process.world.usesRealScrypt ? realCost : { N: 2 };
      process.after(50, () => done(null, derivedKey(password, salt, length, cost)));
    },
  });
  const held = [
    [crypto.subtle, "digest sign verify importKey exportKey encrypt decrypt deriveBits deriveKey"],
    [Blob.prototype, "arrayBuffer bytes text"],
    [WebAssembly, "compile instantiate"],
  ] as const;
  for (const [target, names] of held) {
    for (const name of names.split(" ")) {
      const real = Reflect.get(target, name);
      overrides.methods(target, {
        [name]({ world }, ...args) {
          return world.hold(real.apply(this, args));
        },
      });
    }
  }
  overrides.methods(Blob.prototype, {
    stream(this: Blob) {
      return ReadableStream.from(this.size === 0 ? [] : [this.bytes()]);
    },
  });
}

class SimulatedWorker {
  onmessage: ThreadScope["onmessage"] = null;
  onerror: ((event: ErrorEvent) => void) | undefined;
  readonly postMessage: ThreadScope["postMessage"];
  readonly #thread: Process;

  constructor(url: URL) {
    const parent = currentProcess() as Process;
    const thread = this.#thread = new Process(parent.machine, parent);
    const scope = {
      onmessage: null,
      postMessage: messagePort(this, { from: thread, to: parent }),
      set fetch(own: typeof fetch) {
        thread.fetch = own;
      },
    };
    this.postMessage = messagePort(scope, { from: parent, to: thread });
    const serve = workers[basename(url.pathname)];
    const message = `${basename(url.pathname)} is not simulated`;
    if (serve !== undefined) thread.run(() => serve(scope));
    else parent.after(1, () => this.onerror?.(new ErrorEvent("error", { message })));
  }

  terminate(): void {
    this.#thread.kill();
  }
}

/** Returns a postMessage() that delivers copies to `target`, in order. */
function messagePort(
  target: Pick<ThreadScope, "onmessage">,
  { from, to }: { from: Process; to: Process },
): ThreadScope["postMessage"] {
  const queue: unknown[] = [];
  return (message, transfer = []) => {
    queue.push(structuredClone(message, { transfer }));
    const deliver = () => target.onmessage?.({ data: queue.shift() } as MessageEvent);
    to.after(handOverMs(from), () => from.isAlive && deliver());
  };
}

function handOverMs({ world, busyUntil }: Process): number {
  return Math.max(0, busyUntil - world.now) + world.prng.between(0.02, 0.3);
}

/**
 * A simulated thread cannot block, so wait() times out at once and waitAsync() does the waiting.
 */
function simulateAtomics(overrides: Overrides): void {
  const waiters = new Set<{ process: Process; hasChanged: () => boolean; wake: () => void }>();
  overrides.methods(Atomics, {
    wait: (_, words, at, value) => words[at] === value ? "timed-out" : "not-equal",
    waitAsync(process, words, at, value) {
      if (words[at] !== value) return { async: false, value: "not-equal" };
      const { promise, resolve } = Promise.withResolvers();
      waiters.add({ process, hasChanged: () => words[at] !== value, wake: () => resolve("ok") });
      return { async: true, value: promise };
    },
    notify(process) {
      for (const waiter of waiters) {
        if (!waiter.process.isAlive) waiters.delete(waiter);
        else if (waiter.hasChanged()) {
          waiters.delete(waiter);
          waiter.process.after(handOverMs(process), waiter.wake);
        }
      }
    },
  });
}
