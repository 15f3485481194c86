// Tests a real node's file index: how the node recovers from losing it, and how `doctor` checks it.

import assert from "node:assert/strict";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { testToken as token } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

simulatedTest(
  "a node without its file index enforces quotas, and doctor checks and rebuilds the index",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const upload = { method: "PUT", body: new Uint8Array(600_000) };
    await node.json("/api/files/office/Verträge/a.pdf", upload);
    await node.json("/api/buckets/office", {
      method: "PATCH",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ quota: 2 ** 20 }),
    });
    await node.stop();
    assert.equal(Number(Deno.statSync(`${node.folder}/index.db`).mode) & 0o077, 0);
    await Deno.remove(`${node.folder}/index.db`);
    await node.start();
    await pool.settled({ membersOnly: true });
    assert.match(await (await node.fetch("/api/files/office/b", upload)).text(), /folder's quota/);
    for (const [action, result] of [["check", "matches the catalog"], ["rebuild", "rebuilt"]]) {
      const words = ["doctor", `--${action}-index`];
      const { text } = await runVerb(words, { url: node.url, token, folder: "." });
      assert.match(text, new RegExp(`good +file index +${result}`));
      const { files, bytes, isWhole } = await node.json("/api/folders?name=office/");
      assert.deepEqual([files, bytes, isWhole], [1, 600_000, true]);
      const found = await (await node.fetch("/ui/part/find?q=vertrage")).text();
      assert.match(found, />office\/Verträge\/<.*>office\/Verträge\/a\.pdf</s);
    }
  },
);
