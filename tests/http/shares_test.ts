// Share links: what they open, and what they must not open.

import assert from "node:assert/strict";
import { blankLink, linkRecords } from "../../server/engine/access/links/link_records.ts";
import { removeExpiredLinks } from "../../server/engine/access/links/new_links.ts";
import { inlineScript } from "../../server/api/app/tab_bundle.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { sharedFilesMax } from "../../shared/base/limits.ts";
import { createFixture, now } from "./app_fixture.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../server/engine/files/own/own_records.ts";
import { testSession } from "./token_fetch.ts";

async function share(fixture: ReturnType<typeof createFixture>, body: unknown): Promise<Response> {
  return await fixture.ask("/api/shares", {
    method: "POST",
    body: JSON.stringify(body),
    headers: { "content-type": "application/json" },
  });
}

Deno.test("a share link opens its version without a token, until it expires", async () => {
  let time = now;
  const fixture = createFixture({ loopback: false }, { now: () => time });
  const { pool } = fixture.services;
  const put = (text: string) => {
    const body = new Response(text).body ?? [];
    return pool.push(body as AsyncIterable<Uint8Array>, { name: "docs/ä b.html" });
  };
  await put("first");
  const made = await share(fixture, { name: "docs/ä b.html", expires: now + 60_000 });
  assert.equal(made.status, 201);
  const { url } = await made.json();
  await put("second");
  const { askAsStranger: ask } = createFixture({ loopback: false }, { pool, now: () => time });
  const got = await ask(url);
  assert.equal(await got.text(), "first");
  assert.match(got.headers.get("content-disposition") ?? "", /^attachment/);
  assert.match(got.headers.get("content-security-policy") ?? "", /^sandbox/);
  assert.equal((await ask(url, { headers: { range: "bytes=1-2" } })).status, 206);
  assert.equal((await ask(url, { headers: { "service-worker": "script" } })).status, 400);
  assert.equal((await ask(url, { method: "DELETE" })).status, 401);
  time = now + 60_000;
  assert.equal((await ask(url)).status, 403);
});

Deno.test("people who open a share link get a page, and its picture gets the bytes", async () => {
  const fixture = createFixture();
  const name = "trips/lake.png";
  await fixture.ask(`/api/files/${name}`, { method: "PUT", body: "picture" });
  const { url } = await (await share(fixture, { name, expires: now + 60_000 })).json();
  const visit = { headers: { "sec-fetch-dest": "document", "sec-fetch-mode": "navigate" } };
  const page = await fixture.askAsStranger(url, visit);
  const html = await page.text();
  assert.match(html, /<h1>lake\.png<\/h1>/);
  const scripts = [...html.matchAll(/<script>([^]*?)<\/script>/g)].map(([, code]) => code);
  assert.deepEqual(scripts, [inlineScript("link.js")].filter(Boolean));
  const markup = html.replace(/<script>[^]*?<\/script>/g, "");
  assert.ok(!markup.includes("/ui/"), "strangers would have to log in there");
  const session = testSession();
  const cookie = `${session.name}=${session.value}`;
  const known = await fixture.askAsStranger(url, { headers: { ...visit.headers, cookie } });
  assert.match(await known.text(), /href="\/ui\/tab\?keep=trips%2Flake\.png"/);
  const [, picture = ""] = /<img src="([^"]+)"/.exec(html) ?? [];
  assert.equal(await (await fixture.askAsStranger(picture, visit)).text(), "picture");
  const forged = url.replace(/\.png$/, ".jpg");
  assert.equal((await fixture.askAsStranger(forged, visit)).status, 403);
});

Deno.test("a share link that was changed in any part opens nothing", async () => {
  const fixture = createFixture();
  for (const name of ["a", "b"]) {
    await fixture.ask(`/api/files/${name}`, { method: "PUT", body: name });
  }
  const { url } = await (await share(fixture, { name: "a", expires: now + 60_000 })).json();
  const other = await (await share(fixture, { name: "b", expires: now + 90_000 })).json();
  assert.equal((await fixture.ask(url)).status, 200);
  const [, , grant = ""] = url.split("/");
  const [cid, expiry, mac] = grant.split(".");
  const [cidOfB, expiryOfB] = other.url.split("/")[2].split(".");
  const forged = [
    `/s/${cidOfB}.${expiry}.${mac}/a`,
    `/s/${cid}.${expiryOfB}.${mac}/a`,
    `/s/${cid}.${expiry}.${mac}x/a`,
    `/s/${cid}.${expiry}.${mac}.x/a`,
    `/s/${cid}.${expiry}./a`,
    `/s/${cid}.${expiry}/a`,
    // As many characters, and more bytes.
    `/s/${cid}.${expiry}.${"%C3%A9".repeat(mac?.length ?? 0)}/a`,
    `/s/${grant}/b`,
    `/s/${grant.toUpperCase()}/a`,
  ];
  for (const path of forged) assert.equal((await fixture.ask(path)).status, 403, path);
});

Deno.test("one link opens several files and folders, in the folder that has them all", async () => {
  const fixture = createFixture();
  for (const name of ["trips/a.txt", "trips/sea/b.txt", "trips/sea/c.txt", "other.txt"]) {
    await fixture.ask(`/api/files/${name}`, { method: "PUT", body: name });
  }
  const open = async (...names: string[]) => {
    const { url } = await (await share(fixture, { names, expires: now + 60_000 })).json();
    const page = await fixture.askAsStranger(url, { headers: { "sec-fetch-dest": "document" } });
    return await page.text();
  };
  const trip = await open("trips/sea/", "trips/a.txt");
  assert.match(trip, /<h1>trips<\/h1>.*a\.txt.*sea\/b\.txt.*sea\/c\.txt/s);
  assert.match(await open("trips/sea/"), /<h1>sea<\/h1>/);
  assert.match(await open("trips/a.txt", "other.txt"), /<h1>2 files<\/h1>/);
  const twice = await open("trips/", "trips/sea/", "trips/a.txt");
  assert.match(twice, /<h1>trips<.*\b3 files/s);
  assert.match(await open("other.txt"), /<h1>other\.txt<\/h1>/);
  const refused = [[["none", "other.txt"], 404], [["none/"], 400], [[], 422]] as const;
  for (const [names, status] of refused) {
    assert.equal((await share(fixture, { names, expires: now + 60_000 })).status, status);
  }
});

Deno.test("one link opens 1,000 files, whether they were named or lie in a folder", async () => {
  const fixture = createFixture();
  const { pool } = fixture.services;
  const put = (name: string) => pool.push(ReadableStream.from([new Uint8Array(1)]), { name });
  for (let at = 1; at < sharedFilesMax; at++) await put(`many/${at}`);
  for (const name of ["one", "two"]) await put(name);
  const status = async (...names: string[]) =>
    (await share(fixture, { names, expires: now + 60_000 })).status;
  assert.equal(await status("many/", "one"), 201);
  assert.equal(await status("many/", "one", "two"), 413);
});

Deno.test("POST /api/shares refuses unknown names and times that are no future", async () => {
  const fixture = createFixture();
  await fixture.ask("/api/files/a", { method: "PUT", body: "a" });
  const status = async (body: unknown) => (await share(fixture, body)).status;
  assert.equal(await status({ name: "none", expires: now + 1_000 }), 404);
  assert.equal(await status({ name: "../a", expires: now + 1_000 }), 422);
  for (const names of [{}, { name: "a", names: ["a"] }]) {
    assert.equal(await status({ ...names, expires: now + 1_000 }), 422);
  }
  for (const expires of [now, now - 1, now + 1e12, "never", null]) {
    assert.equal(await status({ name: "a", expires }), 422, String(expires));
  }
  assert.equal(await status({ name: "a", expires: new Date(now + 5_000).toISOString() }), 201);
});

Deno.test("expired links and their lists are removed, even if another node is faster", async () => {
  const { pool } = createFixture();
  const files = createPool({ ...pool.ports, isOwn: true });
  const id = `${(now / 1_000 - 1).toString(36)}-x`;
  const expired = [`.skyring/shares/${id}`, `.skyring/records/links/${id}`];
  await files.push(ReadableStream.from([new Uint8Array(1)]), { name: expired[0] });
  const edit = () => ({ ...blankLink, createdAt: 0 });
  await new OwnRecords(files, pool.ports).change(linkRecords, { id, edit });
  const seen = await files.entries({ prefix: ".skyring/", limit: 9 });
  assert.equal((await files.find(expired)).items.length, 2);
  const entries: typeof pool.entries = ({ prefix, after = "" }) => {
    const items = seen.items.filter((one) =>
      one.kind === "file" && one.info.name.startsWith(prefix) && one.info.name > after
    );
    return Promise.resolve({ ...seen, items });
  };
  const own = new OwnRecords({ ...files, entries }, pool.ports);
  for (let turn = 0; turn < 2; turn++) {
    await removeExpiredLinks({ own, now: () => now });
    assert.deepEqual((await files.find(expired)).items, []);
  }
});

Deno.test("a pool that is full still creates a plain link", async () => {
  const { pool } = createFixture();
  const files = createPool({ ...pool.ports, isOwn: true });
  await pool.push(ReadableStream.from([new Uint8Array(1)]), { name: "a" });
  const push = () => Promise.reject(new SkyringError("full", "Cannot store file"));
  const fixture = createFixture({}, { pool, own: new OwnRecords({ ...files, push }, pool.ports) });
  const { url } = await (await share(fixture, { name: "a", expires: now + 60_000 })).json();
  assert.equal((await fixture.askAsStranger(url)).status, 200);
});
