// Earlier versions and the trash over a real catalog, with a register of one decider.

import assert from "node:assert/strict";
import { writtenAtOf } from "../../../../../server/engine/files/file_info.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { changeOnePage } from "../../../../../server/engine/jobs/bulk/trash_pages.ts";
import { pieces } from "../blocks/test_pool.ts";
import { plainPurger, withPoolPorts } from "./real_pool.ts";

Deno.test("a replaced and a deleted file come back, and an emptied trash stays empty", () => {
  let now = Date.now();
  return withPoolPorts(() => now, async (ports) => {
    const pool = createPool(ports);
    const push = async (name: string, size: number) => {
      now += 1_000;
      return (await pool.push(pieces(new Uint8Array(size).fill(size)), { name })).info.cid;
    };
    const sizes = async (name: string) => (await pool.versions(name)).items.map(({ size }) => size);
    const signal = new AbortController().signal;
    const all = { prefix: "", limit: 1, signal };

    const first = await push("a/one", 1);
    await push("a/one", 2);
    assert.deepEqual(await sizes("a/one"), [1]);
    await pool.restore("a/one", { cid: first }, { replicas: 1 });
    assert.deepEqual(await sizes("a/one"), [2], "the wrong version stays, too");
    await pool.setReplicas("a/one", 1);
    await pool.rename({ name: "a/one" }, { name: "b", keepsCopy: true });
    await pool.remove("a/one", { renamed: { to: undefined } });
    assert.deepEqual(await sizes("b"), [2], "versions follow a renamed file");
    assert.deepEqual(await pool.trashSize(""), { files: 0, bytes: 0 });
    await assert.rejects(pool.versions("a/one"), { code: "not_found" });

    await push("a/two", 5);
    for (const name of ["b", "a/two"]) {
      now += 1_000;
      await pool.remove(name);
    }
    assert.deepEqual(await pool.trashSize(""), { files: 2, bytes: 6 });
    assert.deepEqual((await pool.deleted({ limit: 9, prefix: "a/" })).items.length, 1);
    await push("b", 9);
    await pool.remove("b");
    const { next, ...one } = await changeOnePage(pool, { kind: "restore", ...all });
    assert.deepEqual(one, { files: 1, bytes: 9, taken: [] }, "the last deleted file");
    assert.deepEqual(await sizes("b"), [], "the first file of that name stays in the trash");
    assert.ok(next !== null);
    const two = await changeOnePage(pool, {
      kind: "purge",
      purger: plainPurger,
      ...all,
      after: next,
    });
    assert.deepEqual([two.files, two.bytes], [1, 5]);
    assert.deepEqual(await pool.trashSize(""), { files: 1, bytes: 1 });
    await assert.rejects(pool.versions("a/two"), { code: "not_found" });

    await pool.remove("b");
    now += 1_000_000;
    assert.deepEqual(await pool.trashSize(""), { files: 0, bytes: 0 }, "its time is over");
  });
});

Deno.test("a file comes back from the trash with its ETag and headers", () => {
  let now = Date.now();
  return withPoolPorts(() => now, async (ports) => {
    const pool = createPool(ports);
    const headers = { "content-type": "text/x-poem", "x-amz-meta-by": "ann" };
    const labels = () => ({ etag: "abc", headers: { ...headers, "skyring-locks": "[]" } });
    const { info } = await pool.push(pieces(new Uint8Array(3)), { name: "a", labels });
    now += 1_000;
    const changed = await pool.setHeaders("a", (all) => all);
    assert.deepEqual([writtenAtOf(changed), changed.modifiedAt], [info.modifiedAt, now]);
    await pool.remove("a");
    await changeOnePage(pool, {
      kind: "restore",
      prefix: "",
      limit: 9,
      signal: new AbortController().signal,
    });
    const back = await pool.stat("a");
    assert.deepEqual([back.etag, back.headers], ["abc", headers]);
  });
});
