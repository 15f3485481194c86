// Advice and figures fit the page and the state of the pool in which they appear.

import assert from "node:assert/strict";
import { gatewayHeader, sealWord } from "../../server/api/app/gateway_word.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { createFixture, type Fixture, node, now, status } from "./app_fixture.ts";
import { createFakeActions, plan } from "./fake_actions.ts";
import { createFakePolicies } from "./fake_policies.ts";
import { askBy, fieldsOfForm, postForm, sendForm } from "./html_forms.ts";
import { withOffice } from "./office.ts";
import { spaceFigures } from "./space_figures.ts";
import { testToken } from "./token_fetch.ts";

const textOf = (html: string) => html.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");

async function textAt({ ask }: Fixture, path: string): Promise<string> {
  return textOf(await (await ask(path)).text());
}

Deno.test("a refused resize or retirement names an outage, and only then", async () => {
  for (const writable of [true, false]) {
    const refuse = () => Promise.reject(new SkyringError("conflict", "Cannot plan that"));
    const fixture = createFixture(
      {},
      {
        status: () => ({ ...status, writable }),
        nodeActions: { ...createFakeActions(), resize: refuse, leave: refuse },
      },
    );
    for (const [query, usual] of [["resize&size=1GB", /another size/], ["leave", /Add a node/]]) {
      const text = await textAt(fixture, `/ui/node?node=node-1&order=${query}`);
      const hasOutageAdvice = text.includes("Start the nodes that are offline");
      assert.deepEqual([usual.test(text), hasOutageAdvice], [writable, !writable], text);
    }
  }
});

Deno.test("a node that was just killed is not up to date, and needs no command", async () => {
  const killed = { ...node, id: "b", name: "b" };
  const { services } = createFixture();
  const fixtureAfter = (ms: number) => {
    const lost = { ...killed, state: "offline", killedBy: "admin", since: now - ms };
    const outage = () => ({ ...services.health.outage(), nodes: [lost] });
    const nodes = () => [node, { ...killed, state: ms > 0 ? "dead" : "alive" }];
    return createFixture({}, { nodes, health: { ...services.health, outage } });
  };
  assert.match(await textAt(fixtureAfter(0), "/ui/part/nodes"), /^ ?1 of 2 nodes is online/);
  const start = "/ui/node/start?node=b";
  for (const ms of [0, 2_000]) {
    assert.match(await textAt(fixtureAfter(ms), start), /Checking whether this page can start b/);
  }
  assert.match(await textAt(fixtureAfter(60_000), start), /Start b on its machine/);
});

Deno.test("a plan names the held bytes that neither move nor stay", async () => {
  const leave = () => Promise.resolve({ kind: "plan", plan: { ...plan, heldBytes: 28 } });
  const fixture = createFixture({}, { nodeActions: { ...createFakeActions(), leave } });
  assert.match(await textAt(fixture, "/ui/node?node=node-1&order=leave"), /Need not move 8 B/);
});

Deno.test("the overview names the held blocks that no file uses", async () => {
  const blocks = { held: 53, wanted: 0, surplus: 0, unused: 2 };
  const fixture = createFixture({}, { nodes: () => [{ ...node, blocks }] });
  assert.match(await textAt(fixture, "/ui/part/overview"), /53 held \(2 unused\)/);
});

Deno.test("Space names a running conversion as the cause of bytes that no file has", async () => {
  const policies = createFakePolicies();
  const items = [{ conversion: { isStopped: false } }];
  const { ask } = createFixture(
    {},
    {
      nodes: () => [{ ...node, used: 38 }],
      policies: { ...policies, known: () => ({ ...policies.known(), items }) },
    },
  );
  const figures = spaceFigures(await (await ask("/ui/space")).text());
  assert.deepEqual([figures["Running conversion and other"], figures["Total"]], [[38], [0, 38]]);
});

Deno.test("a key-value entry is edited as far as it can be created, and is no file", async () => {
  const fixture = createFixture();
  const ask = askBy(fixture.ask);
  const create = (key: string, bytes: number) =>
    sendForm(ask, {
      page: "/ui/keys",
      action: "/ui/forms/entries/create",
      edits: { key, value: "x".repeat(bytes) },
    });
  assert.match((await create("huge", 65_537)).text, /Enter plain text of up to 64/);
  await create("long", 65_536);
  const { text: page } = await ask("GET /ui/key?key=long");
  assert.ok(page.includes(`${"x".repeat(65_536)}</textarea>`));
  assert.match(await textAt(fixture, "/ui/ring?key=long"), /as a key-value entry/);
  assert.match(await textAt(fixture, "/ui/ring?key=huge"), /no file has this name/);

  await ask("DELETE /api/kv/long");
  const action = "/ui/forms/entries/save";
  const body = fieldsOfForm(page, action);
  body.set("value", "late");
  const headers = { referer: "http://127.0.0.1/ui/key", accept: "text/html" };
  const late = await ask(`POST ${action}`, { body, headers });
  assert.match(late.text, /The entry may have been deleted/);
});

Deno.test("the API reference explains link fields, and has a cluster's operations", async () => {
  const ask = askBy(createFixture().ask);
  const cluster = { processes: [], refusal: null };
  const word = sealWord({ origin: "http://127.0.0.1:1", client: "127.0.0.1", cluster }, testToken);
  const { text: plain } = await ask("GET /api/docs");
  const { text } = await ask("GET /api/docs", { headers: { [gatewayHeader]: word } });
  assert.deepEqual([plain, text].map((page) => page.includes("/api/cluster/nodes")), [false, true]);
  assert.match(plain, /When the link stops working.*pass the files.*current version of one file/s);
});

Deno.test("a suspended user's password link says so, instead of a welcome", () =>
  withOffice(async ({ order, stranger }) => {
    const { url } = await order("POST /api/users/anna/invitation", {});
    assert.match((await stranger(`GET ${url}`)).text, /Welcome, anna/);
    await order("PATCH /api/users/anna", { suspended: true });
    const { text } = await stranger(`GET ${url}`);
    assert.match(text, /the account is suspended/);
    assert.doesNotMatch(text, /Welcome|type="password"/);
  }));

Deno.test("a quota's refusal leads to Space, whose heading separates the files from the rest", () =>
  withOffice(async ({ order, anna }) => {
    await order("PUT /api/buckets/anna", { quota: 1_000 });
    for (const letter of "ab") await anna("PUT /api/files/anna/a", { body: letter.repeat(600) });
    const { text } = await sendForm(anna, {
      page: "/ui/file?name=anna/a",
      action: "/ui/forms/file/copy",
      edits: { as: "b" },
    });
    assert.match(text, /quota.*<a href="\/ui\/space">Free up space…/s);
    assert.match(textOf((await anna("GET /ui/space")).text), /600 B of files, 1.20 kB in all/);
  }));

Deno.test("a bucket without versioning promises nothing about versions", () =>
  withOffice(async ({ order, admin }) => {
    await order("PUT /api/buckets/team?force=1", { expireVersionDays: 5 });
    assert.doesNotMatch((await admin("GET /ui/buckets?name=team")).text, /5 days/);
    const edits = { name: "team/offers/a.txt", id: "null" };
    const { text } = await postForm(admin, "/ui/forms/file/delete-kept", edits);
    assert.match(text, /no versioning, so the file goes to the trash/);
  }));

Deno.test("the photo viewer may download what a possibly outdated list shows", async () => {
  const offline = ["b", "c"].map((id) => ({ ...node, id, name: id, state: "dead" }));
  const ask = askBy(createFixture({}, { nodes: () => [node, ...offline] }).ask);
  for (const name of "abcd") await ask(`PUT /api/files/${name}.jpg`, { body: "x" });
  assert.match((await ask("GET /ui/files")).text, /data-photo="\/api\/files\/a\.jpg\?stale=1"/);
});
