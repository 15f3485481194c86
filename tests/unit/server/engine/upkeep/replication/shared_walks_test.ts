// Concurrent collections, with walks that end when the test says so.

import assert from "node:assert/strict";
import { SharedWalks } from "../../../../../../server/engine/upkeep/replication/shared_walks.ts";
import { nextTurn } from "../../../../../../server/platform/work/clock.ts";

Deno.test("SharedWalks shares the next walk, and stops it with its last caller", async () => {
  const started = [];
  const walks = new SharedWalks((signal) =>
    new Promise((finish, fail) => {
      signal.onabort = () => fail(signal.reason);
      started.push({ signal, finish });
    })
  );
  const join = () => {
    const caller = new AbortController();
    const result = walks.join(caller.signal, () => undefined).catch(() => "left");
    return { result, leave: () => caller.abort() };
  };
  const first = join();
  await nextTurn();
  const later = [join(), join(), join()];
  started[0].finish("first");
  assert.equal(await first.result, "first");
  await nextTurn();
  later[0].leave();
  await nextTurn();
  started[1].finish("second");
  assert.deepEqual(await Promise.all(later.map(({ result }) => result)), [
    "left",
    "second",
    "second",
  ]);
  const last = join();
  await nextTurn();
  last.leave();
  await last.result;
  assert.deepEqual([started.length, started[2].signal.aborted], [3, true]);
});
