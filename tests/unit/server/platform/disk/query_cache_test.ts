import assert from "node:assert/strict";
import { QueryCache } from "../../../../../server/platform/disk/query_cache.ts";

Deno.test("QueryCache rereads a polled query only for writes to its table, even failed ones", async () => {
  let reads = 0;
  const cache = new QueryCache(() => [++reads]);
  const poll = () => cache.poll("SELECT value FROM flag")[0];
  const beginWrite = (sql: string) => {
    const write = Promise.withResolvers<void>();
    cache.trackWrite([{ sql, params: [] }], write.promise);
    return write;
  };
  assert.equal(poll(), 1);
  await beginWrite("INSERT INTO other SELECT value FROM flag").resolve();
  assert.equal(poll(), 1);

  const [first, second] = [beginWrite("DELETE FROM flag"), beginWrite("UPDATE flag SET value = 1")];
  await first.resolve();
  assert.notEqual(poll(), poll(), "the second write may commit at any moment");
  const before = reads;
  await second.reject(new Error("disk failed"));
  assert.equal(reads, before + 1, "it is refreshed while its pages are cached");
  assert.equal(poll(), before + 1);
});
