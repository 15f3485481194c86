// The thread of sum_threads.ts. It adds the bytes of many bodies to their sums.

import { createSum, type Sum, type SumName } from "./checksums.ts";
import { threadMain, type ThreadScope } from "../../platform/work/thread.ts";

/** The next bytes of a body. Their buffer is transferred, and comes back with the answer. */
export interface SumOrder {
  readonly body: number;
  readonly kinds: readonly SumName[];
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly isLast: boolean;
}

/** Answers come in the order of their orders. The last one of a body has its digests. */
export interface SumAnswer {
  readonly buffer: ArrayBuffer;
  readonly digests: readonly Uint8Array[];
}

/** Answers the parent thread's messages. */
export function serve(scope: ThreadScope): void {
  const bodies = new Map<number, readonly Sum[]>();
  const add = async ({ body, kinds, bytes, isLast }: SumOrder) => {
    const sums = bodies.get(body) ?? await Promise.all(kinds.map(createSum));
    for (const sum of sums) sum.update(bytes);
    if (isLast) bodies.delete(body);
    else bodies.set(body, sums);
    const digests = isLast ? sums.map((sum) => new Uint8Array(sum.digest())) : [];
    scope.postMessage({ buffer: bytes.buffer, digests } satisfies SumAnswer, [bytes.buffer]);
  };
  let last = Promise.resolve();
  scope.onmessage = ({ data }: MessageEvent<SumOrder>) => last = last.then(() => add(data));
}
threadMain(serve);
