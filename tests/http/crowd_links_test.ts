// Crowd links: who gets the list of leaves, and who is introduced to whom.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { canSeed } from "../../server/api/app/tab_bundle.ts";
import { MiB } from "../../shared/base/limits.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { now } from "./app_fixture.ts";
import { stamped } from "./html_forms.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";

const expires = now + 60_000;
const large = ["a", "b", "c", "d"].map((letter) => letter.repeat(MiB)).join("") + "end";

async function helpersOf(fixture: RealFixture) {
  const { send, askAsStranger: ask, app } = fixture;
  const { cid } = JSON.parse((await send("PUT /api/files/d/large.bin", { body: large })).text);
  await send("PUT /api/files/d/small.bin", { body: "small" });
  let visitors = 0;
  const report = async (url: string, { from = "192.0.2.1", headers = {}, ...fields } = {}) => {
    const counts = { serial: 0, have: 0, received: 0, fromNode: 0, fromNeighbours: 0 };
    const visitor = String(visitors++).padStart(16, "0");
    const request = new Request(`http://127.0.0.1${url}?view=crowd`, {
      method: "POST",
      headers: { "content-type": "application/json", ...headers },
      body: JSON.stringify({ visitor, cid, ...counts, parent: null, children: [], ...fields }),
    });
    const answer = await app.fetch(request, { remoteAddress: from, encrypted: false });
    return { status: answer.status, ...await answer.json() };
  };
  return {
    cid,
    report: report as (url: string, fields?: object) => ReturnType<typeof report>,
    create: async (wish: object = {}): Promise<{ id: string; url: string; crowd: boolean }> => {
      const body = { expires, names: ["d/large.bin"], crowd: true, ...wish };
      return JSON.parse((await send("POST /api/links", { body })).text);
    },
    page: async (url: string) =>
      await (await ask(url, { headers: { accept: "text/html" } })).text(),
    /** The statuses of both requests of a crowd's page. */
    async statuses(url: string, headers = {}) {
      const list = await ask(`${url}?view=leaves`, { headers });
      await list.text();
      return [list.status, (await report(url, { headers })).status];
    },
  };
}

Deno.test("a crowd link lists the leaves of its large files, and changes nothing else", () =>
  withRealFixture(async (fixture) => {
    const { cid, create, page, statuses } = await helpersOf(fixture);
    const [link, plain] = [await create(), await create({ crowd: false })];
    assert.deepEqual([link.crowd, plain.crowd], [true, false]);
    const leaves = [0, 1, 2, 3, 4].map((index) => large.slice(index * MiB, (index + 1) * MiB))
      .map((text) => ({
        cid: cidOfDigest(createHash("sha256").update(text).digest(), "raw"),
        size: text.length,
      }));
    const ask = fixture.askAsStranger;
    assert.deepEqual(await (await ask(`${link.url}?view=leaves`)).json(), { cid, leaves });
    assert.ok(await (await ask(link.url)).text() === large);
    assert.doesNotMatch(await page(plain.url), /id="crowd-box"/);
    assert.deepEqual(await statuses(plain.url), [400, 400]);
    const folder = (await create({ kind: "folder", names: ["d/"] })).url;
    const list = (await create({ names: ["d/"] })).url;
    const inList = /href="([^"]+large\.bin)"/.exec(await page(list))?.[1] ?? "";
    const upload = await create({ kind: "upload", names: ["d/"], bytesMax: 9, crowd: false });
    for (const url of [`${folder}large.bin`, inList]) {
      assert.deepEqual(await statuses(url), [200, 200]);
    }
    for (const url of [`${folder}small.bin`, folder, list, upload.url, `${upload.url}large.bin`]) {
      assert.deepEqual(await statuses(url), [400, 400], url);
    }
    const refused = await create({ kind: "upload", names: ["d/"], bytesMax: 9 });
    assert.match(JSON.stringify(refused), /applies only to downloads/);
  }));

Deno.test("a crowd introduces only visitors of the same link, file and network", () =>
  withRealFixture(async (fixture) => {
    const { create, report } = await helpersOf(fixture);
    const [{ url }, other] = [await create(), await create({ kind: "folder", names: ["d/"] })];
    const visitor = "the-first-visitor";
    assert.deepEqual(await report(url, { visitor }), { status: 200, parent: null, offers: [] });
    assert.equal((await report(`${other.url}large.bin`)).parent, null);
    assert.equal((await report(url, { from: "192.0.2.2" })).parent, null);
    const waiting = report(url, { visitor });
    const child = { visitor: "the-second-visitor" };
    const { parent: { pair } } = await report(url, child);
    const offer = "v=0\r\na=candidate:1 1 udp 1 203.0.113.5 9 typ host\r\n";
    const answered = report(url, { ...child, serial: 2, parent: { pair, offer } });
    assert.deepEqual((await waiting).offers, [{ pair, offer: "v=0\r\n" }]);
    const overtaken = { ...child, serial: 1, parent: { pair, failure: "lost" } };
    assert.deepEqual((await report(url, overtaken)).parent, { pair });
    const replaced = report(url, { visitor, children: [{ pair, answer: "v=1" }] });
    assert.deepEqual((await answered).parent, { pair, answer: "v=1\r\n" });
    await Promise.all([replaced, report(url, { visitor, isLeaving: true })]);
    await fixture.send("PUT /api/files/d/large.bin", { body: `${large}!` });
    assert.equal((await report(`${other.url}large.bin`)).status, 412);
  }));

Deno.test("a crowd needs the link's password, and ends with the link", async () => {
  let time = now;
  await withRealFixture(async (fixture) => {
    const { create, page, statuses } = await helpersOf(fixture);
    const [locked, revoked] = [await create({ password: "sesame" }), await create()];
    const authorization = `Basic ${btoa(":sesame")}`;
    assert.deepEqual(await statuses(locked.url), [401, 401]);
    assert.deepEqual(await statuses(locked.url, { authorization }), [200, 200]);
    await fixture.send(`DELETE /api/links/${revoked.id}`);
    assert.deepEqual(await statuses(revoked.url), [403, 403]);
    time = expires;
    assert.deepEqual(await statuses(locked.url, { authorization }), [403, 403]);
    for (const { url } of [locked, revoked]) {
      // The script deletes temporary copies. Without a bundle, no page has it.
      assert.equal(/<script>.*skyring-crowd/s.test(await page(url)), canSeed());
    }
  }, { now: () => time });
});

Deno.test("a crowd limits its visitors, and the size and rate of their reports", () =>
  withRealFixture(async (fixture) => {
    const { create, report } = await helpersOf(fixture);
    const { url } = await create();
    const pair = "p".repeat(16);
    for (
      const wrong of [
        { have: -1 },
        { visitor: "" },
        { parent: { pair, offer: large.slice(0, 5_000) } },
      ]
    ) {
      assert.equal((await report(url, wrong)).status, 422);
    }
    const accepted = async (count: number, fields: object) => {
      const answers = await Promise.all(Array.from({ length: count }, () => report(url, fields)));
      assert.ok(answers.some(({ status }) => status === 429));
      return answers.filter(({ status }) => status === 200).length;
    };
    // Its orders never match this report, so the node answers each one at once.
    const eager = { visitor: pair, from: "192.0.2.9", parent: { pair, failure: "lost" } };
    assert.ok(await accepted(130, eager) >= 60);
    await report(url, { ...eager, isLeaving: true });
    assert.equal(await accepted(101, { from: "192.0.2.1" }), 100);
    assert.equal(await accepted(101, { from: "192.0.2.2" }), 100);
    assert.equal(await accepted(101, { from: "192.0.2.3" }), 56);
  }));

Deno.test("the dashboard creates a crowd link, and shows its counts only to its owner", () =>
  withRealFixture(async (fixture) => {
    const { report } = await helpersOf(fixture);
    const { send } = fixture;
    const body = stamped({
      _page: "/ui/links",
      name: "d/large.bin",
      kind: "files",
      days: 1,
      crowd: true,
    });
    const place = (await send("POST /ui/forms/links/create", { body })).headers.get("location") ??
      "";
    const [{ id, url, crowd }] = JSON.parse((await send("GET /api/links")).text).items;
    assert.equal(crowd, true);
    assert.match((await send(`GET ${place}`)).text, /hx-get="\/ui\/part\/crowd\?id=/);
    const visitor = "the-first-visitor";
    await report(url, { visitor });
    await report(url, { visitor, have: 5, fromNeighbours: 3e6, fromNode: 1e6, isLeaving: true });
    const part = `GET /ui/part/crowd?id=${id}`;
    assert.match(
      (await send(part)).text,
      /downloads<\/dt><dd>1<.*saved<\/dt><dd>3(\.0+)? MB \(75 %\)/,
    );
    assert.match(
      (await send("GET /metrics")).text,
      /crowd_bytes_total\{source="neighbour"\} 3000000/,
    );
    await send("POST /api/users", { body: { name: "ann" } });
    const key = JSON.parse((await send("POST /api/users/ann/keys", { body: { label: "k" } })).text);
    const headers = { authorization: `Bearer ${key.secret}` };
    assert.equal((await send(part, { headers })).status, 404);
  }));
