// Reads and hashes a part of a file: in a thread of local_leaves.ts, or called directly.

import { createHash } from "node:crypto";
import { threadMain, type ThreadScope } from "../../platform/work/thread.ts";

/** `count` leaves of a file, from the leaf with the number `first` on. */
export interface LeafRange {
  readonly path: string;
  readonly chunkBytes: number;
  readonly first: number;
  readonly count: number;
  /** The file counts as ending here. */
  readonly bytesMax?: number;
}

/** The SHA-256 of a leaf, and its size in bytes. */
export interface HashedLeaf {
  readonly digest: Uint8Array;
  readonly size: number;
}

/** Reads of this size stay in the processor's cache until they are hashed. */
const buffer = new Uint8Array(256 * 1024);

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  scope.onmessage = (event: MessageEvent<LeafRange>) => scope.postMessage(hashLeaves(event.data));
}
threadMain(serve);

/** The leaves of a range; fewer if the file ends in it. @throws the system's error */
export function hashLeaves(range: LeafRange): HashedLeaf[] {
  const { path, chunkBytes, first, count, bytesMax = Infinity } = range;
  using file = Deno.openSync(path);
  file.seekSync(first * chunkBytes, Deno.SeekMode.Start);
  const leaves: HashedLeaf[] = [];
  for (let size = chunkBytes; size === chunkBytes && leaves.length < count;) {
    const hash = createHash("sha256");
    const wanted = Math.min(chunkBytes, bytesMax - (first + leaves.length) * chunkBytes);
    for (size = 0; size < wanted;) {
      const read = file.readSync(buffer.subarray(0, wanted - size));
      if (read === null) break;
      hash.update(buffer.subarray(0, read));
      size += read;
    }
    if (size > 0) leaves.push({ digest: new Uint8Array(hash.digest()), size });
  }
  return leaves;
}
