// `kill` and `settings` on real nodes, including those that miss a change or bring their own pool.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { get, store } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { askBy, postForm, stamped } from "../http/html_forms.ts";

async function run({ url, folder }: LocalNode, line: string, refusal?: RegExp): Promise<string> {
  const { code, text } = await runVerb(line.split(" "), { url, folder, token: testToken });
  assert.equal(code !== 0, refusal !== undefined, `${line}: ${text}`);
  if (refusal) assert.match(text, refusal);
  return text;
}

/** The page that answers a setting's form in the dashboard. */
async function saveInPage(node: LocalNode, fields: Record<string, string>): Promise<string> {
  const ask = askBy((path, init) => node.fetch(path, init));
  const form = { _page: "/ui/settings", ...fields };
  return (await postForm(ask, "/ui/forms/settings/save", form)).text;
}

/** The content of each listed earlier version. */
async function readVersions(node: LocalNode, name: string): Promise<string[]> {
  const { items } = await node.json(`/api/files/${name}?view=versions`);
  return await Promise.all(
    items.map(async ({ cid }: { cid: string }) =>
      await (await node.fetch(`/api/files/${name}?version=${cid}`)).text()
    ),
  );
}

/** When pools merge, the files of one arrive some time after its nodes. */
async function untilServed(node: LocalNode, name: string): Promise<void> {
  await until(`${name} at ${node.name}`, async () => (await node.fetch(`/api/files/${name}`)).ok);
}

async function copiesOfNewFile(node: LocalNode, name: string): Promise<number> {
  await store(node, name, name);
  return (await node.json(`/api/files/${name}?view=info`)).replicas.wanted;
}

simulatedTest(
  "kill warns of an outage, and repair starts after the pool's grace period",
  async () => {
    await using pool = await LocalPool.start({ nodes: 4 });
    const [first, last] = [pool.node(0), pool.node(3)];
    await first.json("/api/files/a?replicas=1", { method: "PUT", body: "a" });
    const plans = await Promise.all(
      pool.nodes.map(({ name }) => run(first, `kill --dry-run ${name}`)),
    );
    assert.equal(
      plans.filter((text) => /1 block would have no readable copy/.test(text)).length,
      1,
    );
    await run(first, "copies a 3");
    await run(first, "settings set grace 2s --force");
    await pool.settled();
    const { exited } = last.running;
    await run(first, "kill n3 --for 2d", /between 1 second and 1 day/);
    await run(first, "kill n3 --for 1m", /nothing would restart it/);
    const needless = await first.request("/api/nodes/n3/start", { method: "POST" });
    assert.match(await needless.text(), /already running/);
    await run(first, "kill n3");
    assert.equal(await exited, "killed");
    last.kill();
    const killedAt = performance.now();
    await run(first, "kill n2", /writes would fail.*--force/);
    await until("the removal", () => first.look().nodes.length === 3);
    assert.ok(performance.now() - killedAt < 30_000, "the default grace period applied");
    assert.equal((await get(first, "a")).text, "a");
  },
);

simulatedTest("a longer retention revives nothing, and binds a node that missed it", async () => {
  await using pool = await LocalPool.start({
    nodes: 3,
    flags: ["--keep=1s", "--keep-versions=20s"],
  });
  const [first, absent] = [pool.node(0), pool.node(2)];
  await run(first, "settings set keep-versions 20s");
  for (const text of ["expired", "kept"]) await store(first, "a", text);
  await waitFor(21_000);
  await store(first, "b", "old");
  await store(first, "b", "new");
  await pool.settled();
  await absent.stop();
  await run(first, "settings set keep-versions 90d");
  await waitFor(21_000);
  await absent.start();
  await pool.settled({ membersOnly: true });
  await store(absent, "b", "newest");
  const held = async () => (await absent.json("/api/status")).blocks.held;
  await waitFor(70_000);
  await run(first, "collect");
  for (const node of pool.nodes) {
    assert.deepEqual(await readVersions(node, "a"), []);
    assert.deepEqual(await readVersions(node, "b"), ["new", "old"]);
  }
  await until("all blocks but the expired one, and the record's", async () => await held() === 5);
  await run(first, "settings set keep-versions 1s --force", /fixes it at 20s/);
  await run(first, "settings unset keep-versions", /permanently deleted.*--force/);
  await run(first, "settings unset keep-versions --force");
  assert.deepEqual(await readVersions(absent, "b"), []);
});

simulatedTest("writes during a merge purge no versions that the other pool keeps", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [older, newer] = [pool.node(0), pool.define()];
  await newer.start();
  await until("the second pool", () => newer.look().isReady);
  const names = Array.from({ length: 3 }, (_, index) => `f${index}`);
  for (const name of names) for (const text of ["1", "2"]) await store(newer, name, text);
  for (const change of ["replicas 1", "keep-versions 0s"]) {
    await run(older, `settings set ${change} --force`);
  }
  // Files are brought over on demand, but the settings wait for this worker.
  await newer.json("/api/workers/offers/pause", { method: "POST" });
  await older.stop();
  await older.start([`--join=${newer.url}`]);
  await untilServed(older, "f0");
  await pool.settled({ membersOnly: true });
  for (const name of names) await store(older, name, "3");
  const isMerged = async () => await copiesOfNewFile(older, crypto.randomUUID()) === 3;
  assert.ok(!await isMerged(), "the other pool's settings are still on their way");
  await newer.json("/api/workers/offers/resume", { method: "POST" });
  await until("the merged settings", isMerged);
  await pool.settled();
  for (const name of names) {
    assert.deepEqual(await readVersions(newer, name), ["2", "1"], name);
  }
});

for (const age of ["older", "newer"]) {
  simulatedTest(`a node that brings its ${age} pool lowers no setting`, async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const second = pool.define();
    await second.start();
    await until("the second pool", () => second.look().isReady);
    const [guest, host] = age === "older" ? [pool.node(0), second] : [second, pool.node(0)];
    for (const text of ["old", "new"]) await store(host, "a", text);
    for (const change of ["replicas 1", "keep-versions 0s"]) {
      await run(guest, `settings set ${change} --force`);
    }
    await guest.stop();
    await guest.start([`--join=${host.url}`]);
    await untilServed(guest, "a");
    await pool.settled();
    for (const node of pool.nodes) {
      assert.equal(await copiesOfNewFile(node, node.name), 3);
      assert.deepEqual(await readVersions(node, "a"), ["old"]);
    }
    await run(host, "settings set replicas 2", /fewer copies/);
    await run(host, "settings set replicas 2 --force");
    assert.equal(await copiesOfNewFile(guest, "later"), 2);
  });
}

simulatedTest("a node that brings its own files revives no collected version", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [host, guest] = [pool.node(0), pool.define()];
  await run(host, "settings set keep-versions 1s --force");
  for (const body of [new Uint8Array(1_100_000), "new"]) await store(host, "a", body);
  await waitFor(70_000);
  await run(host, "collect");
  await guest.start();
  await until("the second pool", () => guest.look().isReady);
  for (const text of ["old", "new"]) await store(guest, "b", text);
  await guest.stop();
  await guest.start([`--join=${host.url}`]);
  await untilServed(host, "b");
  await pool.settled();
  await run(host, "collect");
  assert.deepEqual(await readVersions(host, "a"), []);
  assert.deepEqual(await readVersions(host, "b"), ["old"]);
});

simulatedTest("settings are validated and audited, and defeat no hold or lock", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const node = pool.node(0);
  await run(node, "group add staff");
  await run(node, "settings set host x", /expected keep-versions/);
  await run(node, "settings set replicas 0", /1 to 9/);
  await run(node, "settings set replicas 9", /confirmation: the pool has only 1 node/);
  await run(node, "settings set grace 1s", /confirmation: a node that only restarts/);
  assert.match(await saveInPage(node, { flag: "replicas", value: "9" }), /to set “Copies” to 9/);
  assert.match(await saveInPage(node, { flag: "replicas", value: "0" }), /Cannot use “Copies”/);
  const { lineage } = (await node.json("/api/status")).roster;
  const headers = { "skyring-value": '{"replicas":{"value":1},"away":{"value":864000000}}' };
  const record = {
    name: `.skyring/records/pool-settings/${lineage}`,
    madeAt: 1,
    headers,
    content: "",
  };
  await node.json("/api/records", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(record),
  });
  assert.match(await run(node, "settings"), /replicas +3 .*away +10d .*backup/s);
  await run(node, "settings set keep-versions 9d --force");
  assert.match(await run(node, "audit"), /keep-versions.*9d/);
  const names = Array.from({ length: 101 }, (_, index) => `docs/${index}.txt`);
  for (const name of names) await store(node, name, name);
  node.machine.world.epochMs += 86_400_000;
  await pool.settled();
  for (const name of names) await node.json(`/api/files/${name}`, { method: "DELETE" });
  await run(node, "settings set keep-versions 1s --force", /during a hold: versions in docs/);
  assert.match(
    await saveInPage(node, { flag: "keep-versions", value: "1", unit: "d" }),
    /Cannot lower “Retention” during a hold.*<a href="\/ui\/space">Review the hold…/s,
  );
  await run(node, "settings set keep-versions 10d");
  assert.match(await run(node, "bucket docs --trash 90d"), /trash +10 days .*bucket's 90 days/);
  await run(node, "bucket docs --lock on");
  await run(node, "settings set replicas 1 --force", /object lock/);
  await run(node, "settings set grace 5d");
  for (
    const change of ["set grace 1s", "set grace 4d", "set grace 8d", "unset grace", "set away 4d"]
  ) {
    await run(node, `settings ${change}`, /object lock/);
  }
  await run(node, "kill n0 --force", /object lock/);
});

simulatedTest(
  "a shorter retention is spelled out with its loss, and forms are validated",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const node = pool.node(0);
    const submit = async (path: string, fields: Record<string, string>) => {
      const body = stamped({ ..."value" in fields && { flag: "keep-versions" }, ...fields });
      return await (await node.fetch(`/ui/forms/${path}`, { method: "POST", body })).text();
    };
    for (const content of ["one", "two", "three"]) await store(node, "edited", content);
    await store(node, "deleted", "four");
    await run(node, "rm deleted");
    node.machine.world.epochMs += 3_600_000;
    await pool.settled();
    await store(node, "edited", "five");
    const loss = /from 30 days to 6 minutes.* 2 earlier versions and 1 file in the trash \(10 B\)/;
    assert.match(await run(node, "settings set keep-versions 6m", loss), /for months, write 6mo/);
    await run(node, "settings set keep-versions 1d", /None are that old yet/);
    await run(node, "settings set versions-share 0", /from off to 0%.*about 15 B, and about 0 B/);
    await run(node, "settings set versions-share 12.5%", /a whole number/);
    const long = "1".repeat(3_000);
    for (const path of ["settings/save", "nodes/save-setting"]) {
      for (const fields of [{ value: "6m" }, { value: "6", unit: "minutes" }]) {
        const page = await submit(path, fields);
        assert.match(page, loss);
        assert.match(page, /Do it anyway/);
        assert.doesNotMatch(page, /Cannot lower/);
      }
      assert.match(await submit(path, { value: long }), /Enter a shorter value/);
    }
    await submit("settings/save", { value: "6", unit: "months" });
    assert.match(await run(node, "settings"), /keep-versions +180d \(180 days\).*at most 30 days/s);
    assert.deepEqual(await readVersions(node, "edited"), ["three", "two", "one"]);
    await run(node, "settings set grace 1h");
    assert.match(await run(node, "settings set grace automatic"), /grace +automatic/);
    assert.match(
      await submit("settings/address", { address: `https://a${long}` }),
      /shorter address/,
    );
    assert.match(
      await submit("settings/notify", { url: `http://127.0.0.1/${long}` }),
      /shorter address/,
    );
    await run(node, "user add anna");
    const body = stamped({ name: "anna", subject: long });
    const linked = await node.fetch("/ui/forms/users/sso", { method: "POST", body });
    assert.match(await linked.text(), /the limit is 255/);
    await run(node, "address https://a..example", /misplaced dot/);
    await run(node, "address https://a.example:0", /its port/);
    await node.stop();
    await node.start(["--keep-versions=6m"]);
    assert.match(await (await node.fetch("/ui/node/log")).text(), /6m means 6 minutes/);
  },
);
