// Tests the dashboard's messages after a node failure, an interrupted backup or an attack.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { noise } from "../unit/shared/jobs/undo/damaged_files.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { stamped } from "../http/html_forms.ts";

const pageOf = async (node: LocalNode, path: string) => await (await node.fetch(path)).text();
const put = (node: LocalNode, name: string, body: string) =>
  node.json(`/api/files/${name}`, { method: "PUT", body });
const post = (node: LocalNode, path: string, json: unknown) =>
  node.json(path, {
    method: "POST",
    body: JSON.stringify(json),
    headers: { "content-type": "application/json" },
  });

simulatedTest("the pages list the files that wait for a dead node", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const node = pool.node(0);
  for (const name of ["a", "b"]) await put(node, `docs/${name}.txt`, name.repeat(9_000));
  pool.node(2).kill();
  const settledAt = Date.now() + 15_000;
  await until("the node to trust its counts", () => Date.now() > settledAt);
  await until("the recount", () => node.look().health.blocksShort === 2);
  assert.match(
    await pageOf(node, "/ui/part/overview"),
    /2 nodes cannot.*n2 is offline\. All .* readable and writable\..*href="\/ui\/wanted"/s,
  );
  assert.match(
    await pageOf(node, "/ui/wanted"),
    /docs\/a\.txt.*>1 block, wanted by n2<.*waiting for n2 to return/s,
  );
  const second = await pageOf(node, `/ui/node?order=kill&node=${pool.node(1).running.id}`);
  assert.match(second, /Cannot kill n1 safely.*1 online node, 1 of 3 copies/s);
  assert.match(second, /cannot restart by itself/);
  assert.doesNotMatch(second, /By itself, after/, "the node would refuse these choices");
  const isRemoved = () => node.look().health.problems.some(({ code }) => code === "node_expelled");
  await until("the node's removal", isRemoved, { withinMs: 900_000 });
  assert.match(await pageOf(node, "/ui/part/overview"), /href="\/ui\/wanted"/);
});

simulatedTest("the node dialogues use the pool's number of copies", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const node = pool.node(0);
  const response = await node.fetch("/api/settings/replicas?force=1", {
    method: "PUT",
    body: JSON.stringify({ value: "4" }),
    headers: { "content-type": "application/json" },
  });
  assert.equal(response.status, 200, await response.text());
  for (const kind of ["kill", "stop", "leave"]) {
    const path = `/ui/node?order=${kind}&node=${pool.node(1).running.id}`;
    assert.match(await pageOf(node, path), /1 node, 1 of 4 copies/);
  }
});

simulatedTest("a resumed backup has not failed, unless it is interrupted again", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const report = async (id: string, state: string, error?: string) => {
    await post(pool.node(0), "/api/backups", { target: "usb", run: { id, state, error } });
    return await pageOf(pool.node(0), "/ui/part/backup");
  };
  await report("a", "running");
  const resumed = await report("b", "running");
  assert.match(resumed, /A backup is running.* interrupted</s);
  assert.doesNotMatch(resumed, /failed<|0 ms/);
  assert.match(await report("c", "running"), /A backup has failed/);
  assert.match(await report("c", "done", "Cannot prune"), /completed, but a later step failed/);
});

simulatedTest("the suggested recovery keeps the work from just before an attack", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  const names = Array.from({ length: 110 }, (_, index) => `docs/${index}.txt`);
  for (const name of [...names, "docs/old.txt", "docs/gone.txt"]) await put(node, name, name);
  await post(node, "/api/moves", { from: "docs/old.txt", to: "docs/new.txt" });
  await put(node, "docs/0.txt", "an ordinary edit");
  await node.json("/api/files/docs/gone.txt", { method: "DELETE" });
  const attackAt = Date.now() + 40_000;
  await until("the attack", () => Date.now() > attackAt);
  for (const name of [...names, "docs/new.txt"]) {
    await put(node, name, Buffer.from(noise(name)).toString("base64"));
  }
  const alarm = () => node.look().health.problems.find(({ code }) => code === "mass_change");
  await until("the alarm", () => alarm()?.severity === "warning");
  const page = await pageOf(node, "/ui/undo?folder=docs/");
  assert.match(page, /3 files<\/b>: changed in the hour before.*Restore 111 files/s);
  assert.doesNotMatch(page, /apparently damaged/);
  const [, at = ""] = /name="at" value="(\d+)"/.exec(page) ?? [];
  const body = stamped({ by: "admin token", at, in: "docs/" });
  await (await node.fetch("/ui/forms/undo/recover", { method: "POST", body })).text();
  await until("the alarm to be resolved", () => alarm()?.severity === "info");
  assert.equal(await pageOf(node, "/api/files/docs/0.txt"), "an ordinary edit");
  assert.equal(await pageOf(node, "/api/files/docs/new.txt"), "docs/old.txt");
  assert.match(await pageOf(node, "/api/files/docs/gone.txt"), /not_found/);
});

simulatedTest(
  "the suggested recovery keeps earlier work in a folder that was renamed",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const names = Array.from({ length: 110 }, (_, index) => `docs/${index}.txt`);
    const drafts = ["offer", "gone", "hit"].map((name) => `docs/drafts/${name}.txt`);
    for (const name of [...names, ...drafts]) await put(node, name, name);
    for (const text of ["an edit", "the last edit"]) await put(node, drafts[0], text);
    await put(node, drafts[2], "an edit before the attack");
    await node.json(`/api/files/${drafts[1]}`, { method: "DELETE" });
    await post(node, "/api/moves", { from: "docs/drafts/", to: "docs/review/" });
    await post(node, "/api/moves", { from: "docs/review/", to: "docs/final/" });
    const attackAt = Date.now() + 40_000;
    await until("the attack", () => Date.now() > attackAt);
    for (const name of [...names, "docs/final/hit.txt"]) {
      await put(node, name, Buffer.from(noise(name)).toString("base64"));
    }
    const alarm = () => node.look().health.problems.find(({ code }) => code === "mass_change");
    await until("the alarm", () => alarm()?.severity === "warning");
    const page = await pageOf(node, "/ui/undo?folder=docs/");
    assert.doesNotMatch(page, /apparently damaged/);
    const [, at = ""] = /name="at" value="(\d+)"/.exec(page) ?? [];
    const body = stamped({ by: "admin token", at, in: "docs/" });
    await (await node.fetch("/ui/forms/undo/recover", { method: "POST", body })).text();
    await until("the alarm to be resolved", () => alarm()?.severity === "info");
    assert.equal(await pageOf(node, "/api/files/docs/0.txt"), "docs/0.txt");
    assert.equal(await pageOf(node, "/api/files/docs/final/offer.txt"), "the last edit");
    assert.equal(await pageOf(node, "/api/files/docs/final/hit.txt"), "an edit before the attack");
    assert.match(await pageOf(node, "/api/files/docs/final/gone.txt"), /not_found/);
  },
);
