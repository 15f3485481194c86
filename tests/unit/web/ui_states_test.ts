// Pages in rare states: an unknown address, a node that has just started, an order before it runs.

import assert from "node:assert/strict";
import { FilesPart } from "../../../web/pages/files/files.tsx";
import type { FilesView } from "../../../web/pages/files/files_view.ts";
import { createFixture, type Fixture, node, now, status } from "../../http/app_fixture.ts";
import { createFakeActions } from "../../http/fake_actions.ts";

async function put(fixture: Fixture): Promise<void> {
  const answer = await fixture.ask("/api/files/a.txt", { method: "PUT", body: "x" });
  assert.equal(answer.status, 201);
  await answer.body?.cancel();
}

Deno.test("an unknown page is a page for people, and a problem for programs", async () => {
  const { ask } = createFixture();
  const html = { accept: "text/html,application/xhtml+xml,*/*;q=0.8" };
  const page = await ask("/ui/nope", { headers: html });
  assert.equal(page.status, 404);
  assert.match(page.headers.get("content-type") ?? "", /text\/html/);
  const text = await page.text();
  assert.match(text, /<nav.*This page does not exist/s);
  for (const path of ["/ui", "/ui/"]) {
    assert.equal((await ask(path, { headers: html })).headers.get("location"), "/");
  }
  for (const [path, headers] of [["/ui/nope", {}], ["/ui/part/nope", html]] as const) {
    const answer = await ask(path, { headers });
    assert.equal(answer.status, 404);
    assert.equal(answer.headers.get("content-type"), "application/problem+json", path);
    await answer.body?.cancel();
  }
});

Deno.test("copies are not known, not none, before this node has heard from the others", async () => {
  const fresh = {
    ...status,
    startedAt: now - 4_000,
    phase: { ...status.phase, phase: "picking blocks" as const },
  };
  const fixture = createFixture({}, { status: () => fresh });
  await put(fixture);
  const list = await (await fixture.ask("/ui/files")).text();
  assert.match(list, /not available yet, because this node has just started/);
  assert.ok(!/ of \d<\/span>/.test(list), "no count of copies");
  assert.match(await (await fixture.ask("/")).text(), /node-1<\/span> has just started\./);
  const nodes = await (await fixture.ask("/ui/nodes")).text();
  assert.match(nodes, /Not seen yet/);
  assert.ok(!/<b>Offline<\/b>/.test(nodes));
  const settled = createFixture();
  await put(settled);
  assert.ok(!(await (await settled.ask("/ui/files")).text()).includes(">not known yet<"));
  assert.match(await (await settled.ask("/ui/nodes")).text(), /<b>Offline<\/b>/);
});

Deno.test("the preview of a resize says what the node would own, by the real placement", async () => {
  const members = ["node-1", "b", "c", "d"].map((name) => ({
    ...node,
    id: name,
    name,
    zone: name,
    capacity: 10 * 2 ** 30,
    share: .25,
  }));
  const fixture = createFixture({}, { nodes: () => members });
  const sharesAt = async (size: string) => {
    const query = new URLSearchParams({ node: "node-1", order: "resize", size });
    const html = await (await fixture.ask(`/ui/node?${query}`)).text();
    return Number(/<b>After<\/b>.*?node-1 owns (\d+) %/s.exec(html)?.[1]);
  };
  const [less, same, more] = [
    await sharesAt("1GiB"),
    await sharesAt("11GiB"),
    await sharesAt("100GiB"),
  ];
  assert.ok(less < same && same < more, `${less}, ${same}, ${more}`);
  assert.ok(more <= 34, "three copies lie on three nodes: nobody owns more than a third");
});

Deno.test("the overview shows the ring of a past minute, and the present one without it", async () => {
  const { ask, services } = createFixture({}, { nodes: () => [node] });
  for (const at of [now - 120_000, now - 60_000, now]) {
    services.history.look({
      now: at,
      nodes: [{ id: node.id, name: node.name, state: "alive", isLeaving: false }],
      copies: null,
    });
  }
  const part = async (query: string) => await (await ask(`/ui/part/overview${query}`)).text();
  assert.match(await part("?minute=57"), /The ring 2 minutes ago.*<input[^>]*value="57"/s);
  assert.doesNotMatch(await part(""), /minutes? ago"/);
  assert.doesNotMatch(await part("?minute=3"), /The ring 56/, "before this node started");
  assert.equal((await ask("/ui/part/overview?minute=60")).status, 422);
});

Deno.test("the page of a node has what the node itself tells, and works for a silent one", async () => {
  const { ask } = createFixture();
  const page = async (name: string) => await (await ask(`/ui/nodes/${name}`)).text();
  const alive = await page("node-1");
  assert.match(alive, /node-1 still wants 2 of its 3 blocks\..*Next blocks to fetch.*a\.txt/s);
  assert.match(alive, /connected to node-2.*running: 1 wanted/s);
  assert.match(alive, /Resize….*Stop or remove…/s);
  const dead = await page("node-2");
  assert.match(dead, /node-2 is not responding\..*Stop or remove…/s);
  assert.doesNotMatch(dead, /Next blocks to fetch/);
  assert.match(dead, /href="\/ui\/node\/start\?node=[^>]*>Start…/);
  assert.doesNotMatch(alive, /Start…/);
  const none = await ask("/ui/nodes/node-3");
  assert.equal(none.status, 404);
  assert.match(await none.text(), /may have left the pool/);
});

Deno.test("one dialogue leads to stop, leave or forget, as the node's state allows", async () => {
  const { ask, services } = createFixture();
  const page = async (query: string) => await (await ask(`/ui/node?${query}`)).text();
  const offers: string[][] = [];
  for (const { id } of services.nodes()) {
    const question = await page(`node=${id}`);
    assert.doesNotMatch(question, /action="\/ui\/forms\/nodes/, "nothing is chosen yet");
    const kinds = question.match(/(?<=order=)\w+/g) ?? [];
    offers.push([...kinds]);
    for (const kind of kinds) {
      const chosen =
        `<h1>What happened.*=${kind}" aria-current="page".*action="/ui/forms/nodes/${kind}"`;
      assert.match(await page(`node=${id}&order=${kind}`), RegExp(chosen, "s"));
    }
  }
  assert.deepEqual(offers, [["stop", "leave"], ["forget"]]);
  assert.match(await page(`node=${node.id}&order=wipe`), /Cannot show that action/);
});

Deno.test("a node's page collapses IDs and workers, but shows a worker that failed", async () => {
  const workers = ["idle", "failed"].map((state) => ({
    name: `${state} worker`,
    state,
    progress: "",
    lastError: null,
  }));
  const look = () => Promise.resolve({ wanted: [], connections: [], workers });
  const nodes = () => [
    { ...node, zone: "3fa91c07be52" },
    { ...node, id: "b", name: "b", zone: "cellar" },
  ];
  const { ask } = createFixture({}, { nodes, nodeActions: { ...createFakeActions(), look } });
  const [list, html] = [
    await (await ask("/ui/nodes")).text(),
    await (await ask("/ui/nodes/node-1")).text(),
  ];
  assert.match(list, /zone cellar.*node-1&#39;s machine/s);
  assert.match(html, /3fa91c07be52.*idle worker/s);
  const shown = html.replace(/<details.*?<\/details>/gs, "");
  assert.match(shown, /node-1&#39;s machine.*failed worker/s);
  assert.doesNotMatch(list + shown, /3fa91c07be52|idle worker/);
});

Deno.test("a node that answers but is joining is not ready yet", async () => {
  const phase = { phase: "joining", since: now, because: "it asks to be a member" } as const;
  const joining = { ...node, phase, blocks: { held: 0, wanted: 0, surplus: 0 } };
  const { ask } = createFixture({}, { nodes: () => [joining] });
  assert.match(await (await ask("/ui/nodes/node-1")).text(), /<h1>node-1 is joining the pool\./);
});

Deno.test("a long list of nodes tells no time for those that were never heard", async () => {
  const others = Array.from({ length: 30 }, (_, index) => ({
    ...node,
    id: `n${index}`,
    name: `n${index}`,
    state: "dead" as const,
    lastSeenAt: 0,
  }));
  const { ask } = createFixture({}, { nodes: () => [node, ...others] });
  const html = await (await ask("/ui/part/nodes")).text();
  assert.match(html, /<td class="soft">Offline<\/td>/);
  assert.doesNotMatch(html, /\d days/);
});

Deno.test("a folder has at least the copies of the pool's weakest block", async () => {
  const folder = { prefix: "photos/", files: 2, bytes: 5, changedAt: now };
  const base: Omit<FilesView, "copies"> = {
    home: undefined,
    people: new Map(),
    may: { read: true, write: true },
    attached: null,
    look: "",
    isGrid: false,
    now,
    prefix: "",
    query: "",
    cursor: null,
    items: [],
    pieces: [],
    next: null,
    from: 0,
    order: "name",
    shares: new Map(),
    user: undefined,
    jobs: [],
    holds: [],
    nodes: 3,
    space: { bytes: 1 },
    copiesKnown: true,
    writable: true,
    folders: [folder],
    level: { rows: 1, files: 2, bytes: 5, isWhole: true },
  };
  const shown = async (copies: FilesView["copies"]) =>
    String(await FilesPart({ view: { ...base, copies, isDegraded: false } }));
  assert.match(await shown({ short: 0, least: 3 }), /Every block .* all its copies.*>all</s);
  assert.match(
    await shown({ short: 4, least: 2 }),
    /too few copies now.*>at least 2</s,
  );
  assert.match(await shown({ short: 4, least: 0 }), /overview<\/a> shows whether.*>see inside</s);
  assert.match(await shown(null), /The copies are being counted.*>counting…</s);
});

Deno.test("the legend of the ring has only the signs that are on it", async () => {
  const html = await (await createFixture().ask("/")).text();
  const legend = /How to read this.*?<\/details>/s.exec(html)?.[0] ?? "";
  assert.match(legend, /online/);
  assert.doesNotMatch(legend, /leaving|paused|browser tab/);
});

Deno.test("a node's dialogue opens by its name, unless two nodes have that name", async () => {
  assert.match(
    await (await createFixture().ask("/ui/node?order=forget&node=node-2")).text(),
    /Forget node-2\?.*name="node" value="12D3KooWB"/s,
  );
  const { ask } = createFixture({}, { nodes: () => [node, { ...node, id: "12D3KooWB" }] });
  assert.equal((await ask("/ui/node?order=forget&node=node-1")).status, 404);
});

Deno.test("a resize names its node, and leads with its effect or its refusal", async () => {
  const { ask } = createFixture({}, { nodes: () => [{ ...node, id: "node-1" }] });
  const planOf = async (size: string) => {
    const query = new URLSearchParams({ node: "node-1", order: "resize", size });
    const html = await (await ask(`/ui/node?${query}`)).text();
    return html.replace(/.*id="plan"[^>]*>/s, "").replace(/<[^>]*>/g, "");
  };
  assert.match(await planOf("100 GB"), /^node-1 grows to 100 GB, and /);
  assert.match(await planOf("50"), /^Cannot use size: the unit is missing.* Choose another size\./);
  assert.match(
    await planOf("50 B"),
    /^Cannot give node-1 only 50 B: a node needs at least 1.05 MB/,
  );
});

Deno.test("an open folder keeps its layout while pictures arrive", async () => {
  const fixture = createFixture();
  await put(fixture);
  const read = async (path: string) => await (await fixture.ask(path)).text();
  const page = await read("/ui/files");
  assert.doesNotMatch(page, /<th[^>]*>By</, "no file has an author");
  const [poll = ""] = /\/ui\/part\/files[^"]*/.exec(page) ?? [];
  for (const name of "bcd") {
    await fixture.ask(`/api/files/${name}.jpg`, { method: "PUT", body: "x" });
  }
  assert.match(await read(poll), /table-files.*d\.jpg/s);
  assert.match(await read("/ui/files"), /id="photos"/);
});

Deno.test("a file's page has its preview before its blocks, and a poll leaves it alone", async () => {
  const fixture = createFixture();
  await put(fixture);
  const read = async (path: string) => await (await fixture.ask(`${path}?name=a.txt`)).text();
  assert.match(await read("/ui/file"), /<h1>.*class="preview".*id="blocks"/s);
  const polled = await read("/ui/part/file");
  assert.match(polled, /<h1>.*id="blocks" hx-swap-oob/s);
  assert.doesNotMatch(polled, /class="preview"/);
});
