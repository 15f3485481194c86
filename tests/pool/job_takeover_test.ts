// An undo on three real nodes, whose node stops in the middle of it, and a copy of that folder.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { Crash } from "./stories/crash.ts";
import { operate } from "./backup_fixture.ts";

const names = Array.from({ length: 320 }, (_, at) => `team/${String(at).padStart(3, "0")}`);

async function storeAll(node: LocalNode, text: string): Promise<void> {
  for (let at = 0; at < names.length; at += 64) {
    const files = names.slice(at, at + 64).map((name) => ({ name, size: text.length }));
    const body = `${JSON.stringify({ files })}\n${text.repeat(files.length)}`;
    const { items } = await node.json("/api/uploads", { method: "POST", body });
    assert.ok(items.every(({ status }: { status: number }) => status < 300));
  }
}

simulatedTest(
  "another node finishes the undo of a stopped node, and keeps a later edit",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const [first, second] = [pool.node(0), pool.node(1)];
    const textOf = async (name: string) => await (await second.fetch(`/api/files/${name}`)).text();
    await storeAll(first, "good");
    const at = Date.now();
    await until("the next millisecond", () => Date.now() > at, { everyMs: 1 });
    await storeAll(first, "junk");
    const { id } = await first.json("/api/undo", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ folder: "team/", at }),
    });
    await first.stop();
    assert.equal(await textOf("team/319"), "junk");
    await second.json("/api/files/team/319", { method: "PUT", body: "edited" });

    const stateAt = async (node: LocalNode) =>
      await (await node.fetch(`/api/jobs/${id}`)).json().catch(() => ({}));
    await until("the end of the job", async () => (await stateAt(second)).state === "failed", {
      detail: () => pool.logs(),
    });
    const job = await stateAt(second);
    assert.notEqual(job.name, first.name);
    assert.match(job.note, /team\/319: it was changed after the restore started/);
    assert.deepEqual([await textOf("team/318"), await textOf("team/319")], ["good", "edited"]);

    await second.json("/api/files/team/318", { method: "PUT", body: "edited" });
    await first.start();
    await until("the returning node to drop the job", async () => {
      return (await stateAt(first)).name === job.name;
    }, { detail: () => pool.logs() });
    assert.equal(await textOf("team/318"), "edited");

    const copied = await runVerb(["cp", "-r", "team", "copy"], {
      url: second.url,
      token: testToken,
      folder: pool.folder,
    });
    assert.match(copied.text, /copied 320 files from team\/ to copy\//);
    assert.equal(await textOf("copy/318"), "edited");
  },
);

simulatedTest("a resumed move counts the files that it moved before the crash", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const { send } = operate(pool);
  for (const name of names.slice(0, 10)) await send(`PUT /api/files/${name}`, name);
  {
    using crash = Crash.after(node, 32);
    // A power failure does not close the connection, so the client must abort.
    await assert.rejects(node.json("/api/moves", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ from: "team/", to: "new/" }),
      signal: crash.signal,
    }));
    assert.ok(crash.written.includes("new/000"));
  }
  await node.start();
  const job = await until(
    "the end of the job",
    async () => (await send("GET /api/jobs")).items.find(({ state }) => state === "done"),
  );
  assert.equal(job.note, "moved 10 of 10 files");
});
