import assert from "node:assert/strict";
import { LineQueue } from "../../../../../server/engine/blocks/line_queue.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";
import type { Answer } from "../../../../../shared/peer/block_asker.ts";

Deno.test("LineQueue starts blocks in turn, and never one that was given up", async () => {
  const queue = new LineQueue();
  const block = { peer: asNodeId("peer"), bytes: MiB, timeoutMs: 60_000, signal: undefined };
  const stored: Answer = { kind: "stored", outcome: "ok" };
  const first = Promise.withResolvers<Answer>();
  const started: string[] = [];
  const move = (name: string, answer: Promise<Answer> = Promise.resolve(stored)) => () => {
    started.push(name);
    return answer;
  };
  const caller = new AbortController();
  const running = queue.run(block, move("first", first.promise));
  const aborted = queue.run({ ...block, signal: caller.signal }, move("aborted"));
  const late = queue.run({ ...block, timeoutMs: 1 }, move("late"));
  const last = queue.run(block, move("last"));
  caller.abort();
  assert.deepEqual([await aborted, await late], [{ kind: "timeout" }, { kind: "timeout" }]);
  assert.deepEqual(started, ["first"]);
  first.resolve({ kind: "closed" });
  assert.deepEqual([await running, await last], [{ kind: "closed" }, stored]);
  assert.deepEqual(started, ["first", "last"]);
});

Deno.test("LineQueue lets no sender wait for all blocks of another one", async () => {
  const queue = new LineQueue();
  const started: string[] = [];
  const send = (name: string, sizes: readonly number[]) => {
    const { signal } = new AbortController();
    return sizes.map((bytes, index) =>
      queue.run({ peer: asNodeId("peer"), bytes, timeoutMs: 60_000, signal }, () => {
        started.push(`${name}${index}`);
        return Promise.resolve({ kind: "stored", outcome: "ok" });
      })
    );
  };
  await Promise.all([
    ...send("a", [MiB, MiB, MiB, MiB, KiB]),
    ...send("b", [MiB, MiB]),
    ...send("key", [8 * KiB]),
  ]);
  assert.equal(started.join(" "), "a0 key0 a1 b0 a2 b1 a3 a4");
});
