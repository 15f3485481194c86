// A lower limit evicts blocks only after a node has confirmed that the pool has them.

import assert from "node:assert/strict";
import { MiB } from "../../../../shared/base/limits.ts";
import { memoryValues } from "../../../../web/tab/key_values.ts";
import { openTab } from "../../../../web/tab/tab.ts";
import { createTabHash } from "../../../../web/tab/tab_hash.ts";
import { openTabStore } from "../../../../web/tab/tab_store.ts";
import { testBlock } from "../../../contract/block_fixture.ts";

Deno.test("a tab keeps its blocks and its limit while no node can confirm their copies", async () => {
  const [blocks, { whole: hash }] = [memoryValues(), await createTabHash(crypto.subtle)];
  const store = await openTabStore({ values: blocks, quotaBytes: 20 * MiB, hash });
  for (let seed = 0; seed < 18; seed++) {
    const { cid, bytes, kind } = testBlock(`block ${seed}`, MiB);
    await store.put(cid, bytes, kind);
  }
  let isReady = false;
  await using node = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () =>
      isReady
        ? Response.json({ cids: [], isComplete: true })
        : Response.json({ code: "not_ready", detail: "Starting" }, { status: 503 }),
  );
  const origin = new URL(`http://127.0.0.1:${node.addr.port}`);
  const options = { values: memoryValues(), blocks, origin, secure: true };
  const tab = await openTab({ ...options, tabs: () => 1, onChange() {} });
  try {
    const lower = () => tab.order({ t: "quota", bytes: 16 * MiB });
    await assert.rejects(lower, /no node has confirmed/);
    assert.equal(tab.state().blocks, 18);
    isReady = true;
    await lower();
    assert.equal(tab.state().blocks, 16);
  } finally {
    await tab.stop();
  }
});
