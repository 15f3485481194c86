// Hashes the leaves of a local file. A push of content that the pool has takes as long as this, so
// a large file is hashed by several threads.

import { MiB } from "../../../shared/base/limits.ts";
import { WorkerClient } from "../../platform/work/worker_client.ts";
import { type HashedLeaf, hashLeaves, type LeafRange } from "./leaf_worker.ts";
import { nextTurn } from "../../platform/work/clock.ts";

/** One thread hashes so much at a time, in about 10 ms. */
const partBytes = 8 * MiB;
/** Smaller files use one thread. Starting another takes as long as hashing 32 MiB. */
const threadedBytesMin = 64 * MiB;
/** More threads would wait for the disk. The limit counts for all files together. */
const workersMax = Math.min(4, navigator.hardwareConcurrency) - 1;
let workers = 0;

/** The leaves of a file in order; none if it is empty. @throws the system's error */
export async function* leavesOf(
  path: string,
  chunkBytes: number,
  bytesMax = Infinity,
): AsyncGenerator<HashedLeaf> {
  const isLarge = Deno.statSync(path).size >= threadedBytesMin;
  const helpers = Array.from({ length: isLarge ? workersMax - workers : 0 }, startHelper);
  workers += helpers.length;
  const count = Math.ceil(partBytes / chunkBytes);
  try {
    for (let first = 0;; first += count * (helpers.length + 1)) {
      const part = (at: number) => ({
        path,
        chunkBytes,
        bytesMax,
        first: first + at * count,
        count,
      });
      // The range of a failed thread is hashed here instead, which also gives the original error.
      const others = helpers.map((helper, at) => helper.request(part(at + 1)).catch(() => null));
      const parts = [hashLeaves(part(0)), ...await Promise.all(others)];
      for (const [at, hashed] of parts.entries()) {
        const leaves = hashed ?? hashLeaves(part(at));
        yield* leaves;
        if (leaves[count - 1]?.size !== chunkBytes) return;
      }
      await nextTurn(); // transfers of other files go on meanwhile
    }
  } finally {
    for (const helper of helpers) helper.stop();
    workers -= helpers.length;
  }
}

function startHelper(): WorkerClient<LeafRange, HashedLeaf[]> {
  return new WorkerClient(new URL("./leaf_worker.ts", import.meta.url));
}
