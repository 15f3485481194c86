import assert from "node:assert/strict";
import { LineQueue } from "../../../../../server/engine/blocks/line_queue.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { MiB } from "../../../../../shared/base/limits.ts";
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
