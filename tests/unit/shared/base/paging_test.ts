import assert from "node:assert/strict";
import { allPages } from "../../../../shared/base/paging.ts";

/** A list whose page after a cursor has the cursor that `nextOf` gives. */
function listOf(nextOf) {
  const asked = [];
  const read = (after) => {
    assert.ok(asked.push(after) < 1_000, "the list is endless");
    return Promise.resolve({ next: nextOf(after) });
  };
  return { asked, read };
}

Deno.test("allPages() reads from its cursor to the last page", async () => {
  const { asked, read } = listOf((after) => after < 40 ? after + 1 : null);
  assert.equal((await Array.fromAsync(allPages(read, { after: 0 }))).length, 41);
  assert.deepEqual(asked, Array.from({ length: 41 }, (_, at) => at));
});

Deno.test("allPages() fails when a cursor stands still or returns", async () => {
  for (const lead of [0, 1, 20]) {
    for (const cycle of [1, 2, 3, 17]) {
      const { read } = listOf(([at] = [-1]) => [at + 1 < lead + cycle ? at + 1 : lead]);
      await assert.rejects(Array.fromAsync(allPages(read)), { code: "bad_message" });
    }
  }
});

Deno.test("allPages() reads no further page after an abort", async () => {
  const left = new AbortController();
  const { asked, read } = listOf((after = 0) => after + 1);
  await assert.rejects(async () => {
    for await (const { next } of allPages(read, left)) if (next === 2) left.abort();
  }, { name: "AbortError" });
  assert.deepEqual(asked, [undefined, 1]);
});
