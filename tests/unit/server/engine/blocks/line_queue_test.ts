import assert from "node:assert/strict";
import { LineQueue } from "../../../../../server/engine/blocks/line_queue.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../../shared/base/limits.ts";
import type { Answer } from "../../../../../shared/peer/block_asker.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";

Deno.test("LineQueue starts blocks in turn, however long they wait, unless they are withdrawn", async () => {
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
  assert.deepEqual(await aborted, { kind: "timeout" });
  await waitFor(5);
  assert.deepEqual(started, ["first"]);
  first.resolve({ kind: "closed" });
  assert.deepEqual([await running, await late, await last], [{ kind: "closed" }, stored, stored]);
  assert.deepEqual(started, ["first", "late", "last"]);
});

Deno.test("LineQueue serves uploads in order, in bounded turns, and lets small blocks overtake", async () => {
  const queue = new LineQueue();
  const started: string[] = [];
  const send = (name: string) => {
    const upload = {};
    return (bytes: number) =>
      queue.run({ peer: asNodeId("peer"), bytes, timeoutMs: 60_000, upload }, () => {
        started.push(name);
        return Promise.resolve({ kind: "stored", outcome: "ok" });
      });
  };
  const [a, b] = [send("a"), send("b")];
  const blocks = Array.from({ length: 10 }, () => [a(MiB), b(MiB)]).flat();
  await Promise.all([...blocks, send("K")(8 * KiB)]);
  assert.match(started.join(""), /^a{1,2}Ka{6,7}b{8}aabb$/);
});

Deno.test("LineQueue fails queued blocks when their peer stalls, but not when a caller cancels", async () => {
  for (const [signal, kind] of [[undefined, "timeout"], [AbortSignal.abort(), "absent"]] as const) {
    const queue = new LineQueue();
    const block = { peer: asNodeId("peer"), bytes: MiB, timeoutMs: 0 };
    void queue.run({ ...block, signal }, () => Promise.resolve({ kind: "timeout" }));
    assert.deepEqual(await queue.run(block, () => Promise.resolve({ kind: "absent" })), { kind });
  }
});
