// What an admin does on the pages Settings and Maintenance, in a pool of real nodes.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Edits, formsIn, postForm, sendForm, stamped, submit } from "../http/html_forms.ts";
import { type Ask, asking } from "../http/team.ts";
import { testSession, testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

const readToken = "a-token-that-only-reads";

simulatedTest(
  "an admin needs no terminal for settings, notifications, checks and a new token",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    await pool.add(["--capacity=2GiB", `--read-token=${readToken}`]);
    await pool.settled();
    for (
      const step of [
        settings,
        ringLookup,
        untouchedForms,
        notifications,
        savedSettings,
        maintenance,
        newToken,
      ]
    ) {
      await test.step(step.name, () => step(pool));
    }
  },
);

function at({ url }: LocalNode, token = testToken): Ask {
  return asking(url, { authorization: `Bearer ${token}` });
}

function post(ask: Ask, action: string, fields: Edits = {}): ReturnType<Ask> {
  return ask(`POST /ui/forms/${action}`, { body: stamped({ _page: "/ui/settings", ...fields }) });
}

async function settings(pool: LocalPool): Promise<void> {
  const { text } = await at(pool.node(0))("GET /ui/nodes/n1");
  const words = text.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
  assert.match(words, /capacity 2GiB the command line/);
  assert.match(words, /read-token secret, not shown the command line/);
  assert.match(words, /settings have the default.* keep Time until unused blocks/);
  for (const secret of [testToken, readToken]) assert.ok(!text.includes(secret));
}

/** Selecting a node keeps the lookup. A fragment would make the page scroll. */
async function ringLookup(pool: LocalPool): Promise<void> {
  const { text } = await at(pool.node(0))("GET /ui/ring?key=a.txt");
  assert.match(text, /href="\/ui\/ring\?key=a\.txt&#38;node=[^"#]+"/);
  const wordsFor = async (key: string) =>
    (await at(pool.node(0))(`GET /ui/ring?key=${key}`)).text.replace(/<[^>]*>/g, " ");
  assert.match(await wordsFor("a/../b"), /Cannot use name .*it has the segment/);
  const unknown = "bafkreibnoelefnzgwbcacyt4vh52ymxvzbjq7mmqhtcnwarfq4lzegsiqe";
  assert.match(await wordsFor(unknown), /no online node has it.*slot [\d,]+, which belongs to \D/);
}

async function untouchedForms(pool: LocalPool): Promise<void> {
  const admin = at(pool.node(0));
  const formsAt = async (path: string, action: string) =>
    formsIn((await admin(`GET ${path}`)).text).filter((one) => one.action === `/ui/forms/${action}`)
      .map(({ fields }) => fields);
  const [storage, own, ownPage] = ["settings/save", "nodes/save-setting", "/ui/node/settings"];
  const shown = (forms: URLSearchParams[]) =>
    forms.map((form) => `${form.get("value")} ${form.get("unit") ?? ""}`.trim());
  const defaults = ["30 days", "off", "3", "days", "7 days"];
  assert.deepEqual(shown(await formsAt("/ui/settings", storage)), [...defaults, "03:00 UTC"]);
  assert.deepEqual(
    shown(await formsAt(ownPage, own)).sort(),
    [...defaults.with(1, ""), "1 days", "", "false", "info"].sort(),
  );

  await admin("PUT /api/repair/limit", { body: { bytesPerSecond: 1_234_567 } });
  await admin("PUT /api/address", { body: { address: "https://pool.example" } });
  const state = async () => [
    ...await Promise.all(
      ["settings", "repair/limit", "audit"].map(async (path) =>
        (await admin(`GET /api/${path}`)).json
      ),
    ),
    (await admin(`GET ${ownPage}`)).text.includes("Reset<"),
  ];
  const before = await state();
  for (const action of [storage, "settings/repair", "settings/address", own]) {
    const forms = await formsAt(action === own ? ownPage : "/ui/settings", action);
    // The other forms of these sections are the buttons that remove a value.
    const filled = action === storage || action === own ? forms : [forms[0]];
    for (const body of filled) {
      const { text } = await postForm(admin, `/ui/forms/${action}`, Object.fromEntries(body));
      assert.match(text, /Nothing was changed/, String(body));
    }
  }
  assert.deepEqual(await state(), before);
  await admin("PUT /api/repair/limit", { body: { bytesPerSecond: null } });
  await admin("PUT /api/address", { body: { address: null } });

  const [retention] = await formsAt("/ui/settings", storage);
  const saved = async (action: string, edits: Edits, accepts = false) => {
    const fields = { ...Object.fromEntries(retention), _once: crypto.randomUUID(), ...edits };
    const { status } = await postForm(admin, `/ui/forms/settings/${action}`, fields, { accepts });
    const { value, source } = (await admin("GET /api/settings")).json.items[0];
    return `${status}: ${value} from ${source}`;
  };
  const reset = { _shown: undefined };
  assert.equal(await saved("save", { pin: "1" }), "200: 30d from pool");
  assert.equal(await saved("reset", reset), "200: 30d from node");
  assert.equal(await saved("save", { unit: "weeks" }), "200: 210d from pool");
  assert.equal(await saved("save", {}), "200: 210d from pool", "a stale page overwrites nothing");
  assert.equal(await saved("save", { value: 300 }), "409: 210d from pool", "the unit has changed");
  assert.equal(await saved("reset", reset), "409: 210d from pool", "a lower value needs consent");
  assert.equal(await saved("reset", reset, true), "200: 30d from node");
}

async function savedSettings(pool: LocalPool): Promise<void> {
  const [admin, other] = [at(pool.node(0)), pool.node(1)];
  const node = other.running.id;
  const save = async (flag: string, value: string) =>
    (await post(admin, "nodes/save-setting", { node, flag, value })).text;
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
      /about to lower .* from .*permanently deleted.*Do it anyway/s,
    );
    assert.doesNotMatch(await page("settings"), /to apply/);
    await postForm(admin, "/ui/forms/nodes/save-setting", { node, flag, value }, { accepts: true });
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
  assert.match((await post(admin, "nodes/restart", { node: "all" })).text, /--control self/);
  await Deno.writeTextFile(`${other.folder}/settings.json`, '{"away": "soon"}');
  await restart([]);
  assert.match(await page("log"), /saved_settings_ignored/);
}

async function maintenance(pool: LocalPool): Promise<void> {
  const admin = at(pool.node(0));
  const { text } = await admin("GET /ui/maintenance");
  assert.match(text, new RegExp(`Reach n1.*${pool.node(1).url} responds`));
  assert.equal((await post(admin, "maintenance/collect")).status, 303);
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
  assert.match((await post(first, "settings/test-notify")).text, /no address is set/);
  assert.equal((await post(first, "settings/notify", { url: "ntfy.sh/topic" })).status, 422);
  const saved = await post(first, "settings/notify", { url: `http://${host}/hidden-topic` });
  assert.equal(saved.status, 303, saved.text);
  // Wait until the second node shows the saved address. A busy node may learn of a new setting only
  // after the request that saved it has returned.
  await until("the address", async () => (await second("GET /ui/settings")).text.includes(host));
  const failed = await post(second, "settings/test-notify");
  assert.match(`${failed.status} ${failed.text}`, /^422 .*Cannot .*500/s);
  status = 204;
  assert.equal((await post(second, "settings/test-notify")).status, 303);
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
  await post(second, "settings/remove-notify");
  assert.match((await second("GET /ui/settings")).text, /Notifications are off/);
}

async function newToken(pool: LocalPool): Promise<void> {
  const node = pool.node(0);
  const form = { page: "/ui/settings", action: "/ui/forms/token/offer" };
  const { name, value } = testSession();
  const browser = asking(node.url, { cookie: `${name}=${value}`, origin: node.url });
  const offer = await sendForm(browser, form);
  const token = /name="token" value="(.+?)"/.exec(offer.text)?.[1] ?? assert.fail(offer.text);
  assert.equal((await at(node, token)("GET /api/files")).status, 401, "it is only offered");
  const { headers } = await submit(browser, offer.text, "/ui/forms/token/use");
  const cookie = [`${name}=${value}`, ...headers.getSetCookie()].map((one) => one.split(";")[0])
    .join("; ");
  const next = await asking(node.url, { cookie, origin: node.url })(
    `GET ${headers.get("location")}`,
  );
  assert.match(next.text, /The pool has the new token/);
  for (const each of pool.nodes) {
    assert.equal((await at(each, token)("GET /api/files")).status, 200);
    assert.equal((await at(each)("GET /api/files")).status, 401);
  }
}
