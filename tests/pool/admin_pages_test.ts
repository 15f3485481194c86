// What an admin does on the pages Settings and Maintenance, in a pool of real nodes.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

const readToken = "a-token-that-only-reads";

simulatedTest(
  "an admin needs no terminal for settings, notifications, checks and a new token",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    await pool.add(["--capacity=2GiB", `--read-token=${readToken}`]);
    await pool.settled();
    for (const step of [settings, notifications, savedSettings, maintenance, newToken]) {
      await test.step(step.name, () => step(pool));
    }
  },
);

function at({ url }: LocalNode, token = testToken): Ask {
  return asking(url, { authorization: `Bearer ${token}` });
}

function post(ask: Ask, path: string, fields: Record<string, string> = {}): ReturnType<Ask> {
  return ask(`POST ${path}`, { body: new URLSearchParams(fields) });
}

async function settings(pool: LocalPool): Promise<void> {
  const { text } = await at(pool.node(0))("GET /ui/nodes/n1");
  const words = text.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
  assert.match(words, /capacity 2GiB the command line/);
  assert.match(words, /read-token secret, not shown the command line/);
  assert.match(words, /settings have the default.* keep Time until unused blocks/);
  for (const secret of [testToken, readToken]) assert.ok(!text.includes(secret));
}

async function savedSettings(pool: LocalPool): Promise<void> {
  const [admin, other] = [at(pool.node(0)), pool.node(1)];
  const node = other.running.id;
  const save = async (flag: string, value: string) =>
    (await post(admin, "/ui/node/settings", { node, flag, value })).text;
  const page = async (name: string) =>
    (await admin(`GET /ui/node/${name}?node=${node}&level=debug`)).text;
  const restart = async (flags: readonly string[]) => {
    await other.stop();
    await other.start(flags);
    await pool.settled();
  };
  for (const flag of ["host", "token", "data", "backup-folder", "notify", "lock-max", "control"]) {
    assert.match(await save(flag, "1"), /Cannot change .* here/);
  }
  assert.match(await save("away", "soon"), /expected a duration/);
  for (const [flag, value] of Object.entries({ "keep-versions": "1d", "versions-share": "5" })) {
    assert.match(
      await save(flag, value),
      /about to lower .* from .*permanently deleted.*Lower it to/s,
    );
    assert.doesNotMatch(await page("settings"), /to apply/);
    await post(admin, "/ui/node/settings", { node, flag, value, confirmed: "1" });
    assert.match(await page("settings"), new RegExp(`to apply ${flag}`));
    assert.equal(await save(flag, ""), "");
  }
  assert.match(await page("log"), /Turn on debug lines/);
  for (const [flag, value] of Object.entries({ "log-level": "debug", away: "9d", keep: "2d" })) {
    assert.equal(await save(flag, value), "");
  }
  assert.doesNotMatch(await page("log"), /Turn on debug lines/);
  assert.match(await page("settings"), /Restart n1 to apply away and keep\./);
  await restart(["--away=8d", "--control=self"]);
  assert.match(await page("settings"), /2 days<\/b> is in effect, from the dashboard/);
  assert.match(await page("settings"), /8 days<\/b> is in effect, from the command line/);
  assert.match((await admin("GET /ui/settings")).text, /n1 uses 8d/);
  assert.match(await save("keep", ""), /--control self/);
  assert.match((await post(admin, "/ui/node/restart", { node: "all" })).text, /--control self/);
  await Deno.writeTextFile(`${other.folder}/settings.json`, '{"away": "soon"}');
  await restart([]);
  assert.match(await page("log"), /saved_settings_ignored/);
}

async function maintenance(pool: LocalPool): Promise<void> {
  const admin = at(pool.node(0));
  const { text } = await admin("GET /ui/maintenance");
  assert.match(text, new RegExp(`Reach n1.*${pool.node(1).url} responds`));
  assert.equal((await post(admin, "/ui/maintenance/collect")).headers.get("location"), "/ui/jobs");
  const { items } = (await admin("GET /api/jobs")).json;
  assert.deepEqual(items.map(({ kind }: { kind: string }) => kind), ["collect"]);
}

/** The address is set at one node and tested at the other, which then posts a real problem. */
async function notifications(pool: LocalPool): Promise<void> {
  const posts: { event: string; sender: string; code?: string }[] = [];
  let status = 500;
  await using receiver = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const body = await request.json();
      if (status === 204) posts.push(body);
      return new Response(null, { status });
    },
  );
  const [first, second] = [at(pool.node(0)), at(pool.node(1))];
  const host = `127.0.0.1:${receiver.addr.port}`;
  assert.match((await post(first, "/ui/settings/notify/test")).text, /no address is set/);
  assert.equal((await post(first, "/ui/settings/notify", { url: "ntfy.sh/topic" })).status, 422);
  const saved = await post(first, "/ui/settings/notify", { url: `http://${host}/hidden-topic` });
  assert.equal(saved.status, 303, saved.text);
  // Wait until the second node shows the saved address. A busy node may learn of a new setting only
  // after the request that saved it has returned.
  await until("the address", async () => (await second("GET /ui/settings")).text.includes(host));
  const failed = await post(second, "/ui/settings/notify/test");
  assert.match(`${failed.status} ${failed.text}`, /^422 .*Cannot .*500/s);
  status = 204;
  assert.equal((await post(second, "/ui/settings/notify/test")).status, 303);
  assert.equal(posts.find(({ event }) => event === "test")?.sender, "n1");
  assert.match((await second("GET /ui/settings")).text, new RegExp(`posted to ${host}\\.`));
  for (const path of ["/ui/settings", "/api/audit"]) {
    assert.doesNotMatch((await second(`GET ${path}`)).text, /hidden-topic/, path);
  }
  const records = await at(pool.node(1), readToken)("GET /api/records");
  assert.doesNotMatch(records.text, /hidden-topic/);
  await pool.node(0).stop();
  await until("a problem", () => posts.some(({ event }) => event === "problem"));
  await pool.node(0).start();
  await pool.settled({ membersOnly: true });
  await post(second, "/ui/settings/notify/remove");
  assert.match((await second("GET /ui/settings")).text, /Notifications are off/);
}

async function newToken(pool: LocalPool): Promise<void> {
  const node = pool.node(0);
  const offer = await post(at(node), "/ui/settings/token");
  const token = /name="token" value="(.+?)"/.exec(offer.text)?.[1] ?? assert.fail(offer.text);
  assert.equal((await at(node, token)("GET /api/files")).status, 401, "it is only offered");
  const changed = await post(at(node), "/ui/token", { token });
  assert.match(changed.text, /The pool has the new token/);
  const cookie = changed.headers.get("set-cookie")?.split(";")[0] ?? "";
  assert.equal((await asking(node.url, { cookie })("GET /ui/settings")).status, 200);
  for (const each of pool.nodes) {
    assert.equal((await at(each, token)("GET /api/files")).status, 200);
    assert.equal((await at(each)("GET /api/files")).status, 401);
  }
}
