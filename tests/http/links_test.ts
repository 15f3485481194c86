// Links with records: their list, their end, passwords, folders that change, and uploads.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { createFixture, now } from "./app_fixture.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";

const expires = now + 60_000;
/** What Chromium sends over plain HTTP to another machine. */
const browser = { accept: "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8" };

function helpersOf(fixture: RealFixture) {
  const { send, askAsStranger: ask } = fixture;
  return {
    send,
    ask,
    put: async (name: string, body = name) =>
      JSON.parse((await send(`PUT /api/files/${name}`, { body })).text),
    create: async (wish: object) => {
      const { status, text } = await send("POST /api/links", { body: { expires, ...wish } });
      assert.equal(status, 201, text);
      return JSON.parse(text) as { id: string; url: string };
    },
    listed: async () => JSON.parse((await send("GET /api/links")).text).items,
    read: async (url: string, headers = {}) => {
      const answer = await ask(url, { headers });
      return `${answer.status} ${await answer.text()}`;
    },
  };
}

/** A link as the release 0.1.0 signs it. */
function earlierLink(cid: string, name: string): string {
  const expiry = (expires / 1_000).toString(36);
  const mac = createHmac("sha256", new Uint8Array(32).fill(7))
    .update(`skyring share\n${cid}\n${expiry}\n${name}`).digest("base64url");
  return `/s/${cid}.${expiry}.${mac}/${name}`;
}

Deno.test("an ended link opens nothing, and neither do the files of its page", () =>
  withRealFixture(async (fixture) => {
    const { put, create, listed, read, send } = helpersOf(fixture);
    for (const name of ["d/a.txt", "d/e/b.txt"]) await put(name);
    const [one, twin] = [await create({ names: ["d/"] }), await create({ names: ["d/"] })];
    const [, inner = ""] = /href="([^"]+b\.txt)"/.exec(await read(one.url, browser)) ?? [];
    assert.equal(await read(inner), "200 d/e/b.txt");
    assert.equal((await listed()).length, 2);
    assert.equal((await send(`DELETE /api/links/${one.id}`)).status, 204);
    assert.match(await read(inner), /^403 .*"fault":"ended"/);
    assert.match(await read(one.url, browser), /^403 <!doctype.*This link was revoked/s);
    assert.match(await read(twin.url), /^200 PK/);
    assert.deepEqual((await listed()).map(({ id }: { id: string }) => id), [twin.id]);
    assert.match(await read(twin.url.slice(0, 40), browser), /^403 <!doctype.*not valid/s);
    assert.match(await read(`${twin.url}%`, browser), /^403 <!doctype.*not valid/s);
    const java = { accept: "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2" };
    assert.match(await read(twin.url, java), /^200 PK/);
    assert.equal((await send("DELETE /api/links/nothing")).status, 404);
  }));

Deno.test("a link outlives a change and a rename, and is paused in the trash", () =>
  withRealFixture(async (fixture) => {
    const { put, create, listed, read, send } = helpersOf(fixture);
    const { cid } = await put("d/a.txt", "first");
    const urls = [(await create({ names: ["d/a.txt"] })).url, earlierLink(cid, "a.txt")];
    const all = () => Promise.all(urls.map((url) => read(url)));
    const restore = () => send("POST /api/trash?prefix=e/");
    const assertDeleted = async () => {
      for (const answer of await all()) assert.match(answer, /^404 .*its file was deleted/);
    };
    for (
      const step of [
        () => put("d/a.txt", "second"),
        () => send("POST /api/moves", { body: { from: "d/a.txt", to: "e/b.txt" } }),
        () => send("DELETE /api/files/e/b.txt").then(assertDeleted).then(restore),
      ]
    ) {
      await step();
      assert.deepEqual(await all(), ["200 first", "200 first"]);
    }
    await send("DELETE /api/files/e/b.txt");
    await send("DELETE /api/trash");
    await assertDeleted();
    assert.deepEqual(await listed(), []);
  }));

Deno.test("an older copy keeps no link alive, and a list loses only its deleted files", () =>
  withRealFixture(async (fixture) => {
    const { put, create, read, send } = helpersOf(fixture);
    fixture.time -= 1;
    await put("d/c.txt");
    await put("older.txt", "same");
    fixture.time += 1;
    await put("d/a.txt", "same");
    await put("d/b.txt");
    const [one, list] = [await create({ names: ["d/a.txt"] }), await create({ names: ["d/"] })];
    fixture.time += 1;
    await send("DELETE /api/files/d/a.txt");
    await send("DELETE /api/trash");
    assert.match(await read(one.url), /^404/);
    const page = await read(list.url, browser);
    assert.deepEqual(page.match(/>d\/\w\.txt</g), [">d/b.txt<", ">d/c.txt<"]);
  }));

Deno.test("a link of 0.1.0 is ended by its address", () =>
  withRealFixture(async (fixture) => {
    const { put, read, send } = helpersOf(fixture);
    const url = earlierLink((await put("a")).cid, "a");
    assert.equal(await read(url), "200 a");
    assert.equal((await send(`DELETE /api/links/${url.split("/")[2]}`)).status, 204);
    assert.match(await read(url), /^403/);
  }));

Deno.test("a password guards the page, the bytes and every file of a link", () =>
  withRealFixture(async (fixture) => {
    const { put, create, read, ask } = helpersOf(fixture);
    for (const name of ["d/a.txt", "d/b.txt"]) await put(name);
    const { url } = await create({ names: ["d/"], password: "sesame ä" });
    const locked = await read(url, browser);
    assert.match(locked, /^401 .*needs a password/s);
    assert.ok(!locked.includes("a.txt"));
    const enter = (password: string) =>
      ask(url, { method: "POST", headers: browser, body: new URLSearchParams({ password }) });
    assert.equal((await enter("wrong")).status, 401);
    const cookie = (await enter("sesame ä")).headers.get("set-cookie")?.split(";")[0] ?? "";
    const [, inner = ""] = /href="([^"]+a\.txt)"/.exec(await read(url, { ...browser, cookie })) ??
      [];
    assert.equal(await read(inner, { cookie }), "200 d/a.txt");
    assert.match(await read(`${inner}?raw=1`), /^401/);
    const basic = (text: string) => ({
      authorization: `Basic ${new TextEncoder().encode(`:${text}`).toBase64()}`,
    });
    assert.equal(await read(inner, basic("sesame ä")), "200 d/a.txt");
    const other = await create({ names: ["d/a.txt"], password: "sesame ä" });
    assert.match(await read(other.url, { cookie }), /^401/);
    const guesses = await Promise.all(
      Array.from({ length: 6 }, (_, n) => read(url, basic(`${n}`))),
    );
    assert.equal(guesses.filter((answer) => answer.startsWith("429")).length, 2);
    assert.equal(await read(inner, { cookie }), "200 d/a.txt");
  }));

Deno.test("a link that follows a folder shows its changes, and nothing beside it", () =>
  withRealFixture(async (fixture) => {
    const { put, create, read, send, ask } = helpersOf(fixture);
    for (const name of ["top/d/a.txt", "top/d2/secret.txt", "top/secret.txt"]) await put(name);
    const { url } = await create({ kind: "folder", names: ["top/d/"] });
    await put("top/d/a.txt", "new");
    await put("top/d/e%20f/b.txt");
    assert.equal(await read(`${url}a.txt`), "200 new");
    assert.match(await read(url, browser), /<h1>d<.*1 folder, 1 file.*e%20f\/".*a\.txt/s);
    assert.match(await read(`${url}e%20f/`, browser), /e%20f\/b\.txt/);
    assert.match(await read(url), /^200 PK.*a\.txt.*e f\/b\.txt/s);
    await send("DELETE /api/files/top/d/a.txt");
    for (const path of ["a.txt", "..%2Fsecret.txt", "%2E%2E%2Fd2/secret.txt", "none/"]) {
      const answer = await read(url + path);
      assert.match(answer, /^40[34]/, path);
      assert.ok(!answer.includes("top/"), answer);
    }
    assert.equal((await ask(`${url}x`, { method: "PUT", body: "x" })).status, 403);
    assert.match(await read(url.replace("folder.", "upload.")), /^403/);
  }));

Deno.test("an upload link takes files up to its size, replaces none and shows none", () =>
  withRealFixture(async (fixture) => {
    const { put, create, read, send, ask, listed } = helpersOf(fixture);
    await put("in/a.txt", "mine");
    const { url } = await create({ kind: "upload", names: ["in/"], bytesMax: 20 });
    const upload = (name: string, body: BodyInit) => ask(url + name, { method: "PUT", body });
    assert.deepEqual(await (await upload("a.txt", "12345")).json(), { size: 5 });
    const form = new FormData();
    form.append("file", new File(["ü"], "C:\\x\\a.txt"));
    form.append("file", new File(["123"], ".bäshrc"));
    const page = await ask(url, { method: "POST", headers: browser, body: form });
    assert.match(await page.text(), /10 B<\/span> are left.*2 files uploaded/s);
    const race = await Promise.all([1, 2, 3].map(() => upload("r", new Blob(["1234"]).stream())));
    const taken = race.filter(({ status }) => status === 201).length;
    assert.ok(taken >= 1 && taken <= 2 && race.some(({ status }) => status === 413));
    const { items } = JSON.parse((await send("GET /api/files?prefix=in/")).text);
    const names = items.map(({ name }: { name: string }) => name);
    for (const name of ["a (2).txt", "a (3).txt", "_.bäshrc"]) {
      assert.ok(names.includes(`in/${name}`));
    }
    assert.equal((await send("GET /api/files/in/a.txt")).text, "mine");
    assert.equal((await listed())[0].bytes, 10 + 4 * taken);
    assert.match(await read(`${url}a.txt`), /^403/);
    assert.ok(!(await read(url, browser)).includes("a.txt"));
  }));

Deno.test("a repeated upload through a link is stored and counted once", () =>
  withRealFixture(async (fixture) => {
    const { put, create, send, ask, listed } = helpersOf(fixture);
    await put("in/a", "mine");
    const { url } = await create({ kind: "upload", names: ["in/"], bytesMax: 10 });
    const upload = async (key: string, body = "12345") =>
      (await ask(`${url}a`, { method: "PUT", body, headers: { "idempotency-key": key } })).status;
    for (const key of ["one", "one", "two", "two", "one"]) assert.equal(await upload(key), 201);
    assert.deepEqual([await upload("three"), await upload("one", "other")], [413, 429]);
    const { items } = JSON.parse((await send("GET /api/files?prefix=in/a")).text);
    assert.deepEqual(items.map(({ name }) => name), ["in/a", "in/a (2)", "in/a (3)"]);
    assert.equal((await send("GET /api/files/in/a%20(2)")).text, "12345");
    assert.equal((await listed())[0].bytes, 10);
  }));

Deno.test("an upload is not stored if its link ends meanwhile", () =>
  withRealFixture(async (fixture) => {
    const { create, send, ask } = helpersOf(fixture);
    const { url, id } = await create({ kind: "upload", names: ["in/"], bytesMax: 20 });
    async function* pieces() {
      for (let turn = 0; turn < 5; turn++) yield new Uint8Array(1);
      await send(`DELETE /api/links/${id}`);
    }
    const answer = await ask(`${url}a`, { method: "PUT", body: ReadableStream.from(pieces()) });
    assert.equal(answer.status, 403);
    assert.equal((await send("GET /api/files/in/a")).status, 404);
  }));

Deno.test("a member's links have their present rights, and end with them", () =>
  withRealFixture(async (fixture) => {
    const { put, create, read, send, ask } = helpersOf(fixture);
    const grant = (access: string) => ({ grants: [{ folder: "team", access }] });
    await send("POST /api/users", { body: { name: "ann", ...grant("write") } });
    const keyOf = async (wish: object) => {
      const { text } = await send("POST /api/users/ann/keys", { body: { label: "k", ...wish } });
      return { authorization: `Bearer ${JSON.parse(text).secret}` };
    };
    const [headers, reader] = [await keyOf({}), await keyOf({ access: "read" })];
    const post = (wish: object) => send("POST /api/links", { headers, body: { expires, ...wish } });
    for (const name of ["team/a", "ann/own", "boss/b"]) await put(name);
    const kinds = [{}, { kind: "folder" }, { kind: "upload", bytesMax: 9 }];
    for (const kind of kinds) {
      assert.ok([400, 403].includes((await post({ ...kind, names: ["boss/"] })).status));
    }
    const [file, folder, upload, own] = await Promise.all(
      [...kinds.map((kind) => ({ ...kind, names: ["team/"] })), { names: ["ann/own"] }]
        .map(async (wish) => JSON.parse((await post(wish)).text).url),
    );
    const statuses = () =>
      Promise.all([ask(file), ask(`${folder}a`), ask(`${upload}x`, { method: "PUT" }), ask(own)]
        .map(async (answer) => (await answer).status));
    const foreign = await create({ names: ["boss/b"] });
    const { items } = JSON.parse((await send("GET /api/links", { headers })).text);
    assert.deepEqual(
      items.map(({ createdBy }: { createdBy: string }) => createdBy),
      Array(4).fill("ann"),
    );
    assert.equal((await send(`DELETE /api/links/${foreign.id}`, { headers })).status, 404);
    assert.equal((await send("GET /api/links", { headers: reader })).status, 403);
    assert.deepEqual(await statuses(), [200, 200, 201, 200]);
    await send("PATCH /api/users/ann", { body: grant("read") });
    assert.deepEqual(await statuses(), [200, 200, 403, 200]);
    await send("PATCH /api/users/ann", { body: grant("none") });
    assert.deepEqual(await statuses(), [403, 403, 403, 200]);
    await send("DELETE /api/users/ann?folder=keep");
    await send("POST /api/users", { body: { name: "ann", takesFolder: true } });
    assert.match(await read(own), /^403 .*it was revoked/);
  }));

Deno.test("the token that only reads gets no list of links", async () => {
  const { askAsStranger } = createFixture({ readToken: "reader" });
  for (const path of ["/api/links", "/api/%6cinks"]) {
    const answer = await askAsStranger(path, { headers: { authorization: "Bearer reader" } });
    assert.equal(answer.status, 401);
  }
});

Deno.test("a link follows a folder of more files than a page or a fixed link holds", async () => {
  const { pool, ask, askAsStranger } = createFixture();
  for (let at = 1_000; at <= 2_001; at++) {
    await pool.push(ReadableStream.from([new Uint8Array(1)]), { name: `top/d/${at}` });
  }
  const body = JSON.stringify({ kind: "folder", names: ["top/d/"], expires });
  const headers = { "content-type": "application/json" };
  const { url } = await (await ask("/api/links", { method: "POST", headers, body })).json();
  const page = async (path: string) => (await askAsStranger(path, { headers: browser })).text();
  const shown: string[] = [];
  let pages = 0;
  for (let next: string | undefined = ""; next !== undefined; pages++) {
    const html: string = await page(url + next);
    shown.push(...html.match(/>\d{4}</g) ?? []);
    next = /rel="next" href="([^"]+)"/.exec(html)?.[1]?.replaceAll("&amp;", "&");
  }
  assert.deepEqual(shown, Array.from({ length: 1_002 }, (_, at) => `>${1_000 + at}<`));
  assert.ok(pages > 1);
  const archive = await (await askAsStranger(url)).bytes();
  assert.equal(new DataView(archive.buffer).getUint16(archive.length - 12, true), 1_002);
});
