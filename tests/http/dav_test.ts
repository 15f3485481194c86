// The network drive over a pool in memory. What programs send is in tests/e2e/dav_steps.ts.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { SkyringError } from "../../shared/base/errors.ts";
import { answerInTime, type Outcome } from "../../server/api/dav/dav_answers.ts";
import type { Log } from "../../server/platform/work/log.ts";
import { createFixture, type Fixture, now } from "./app_fixture.ts";
import { createFixturePool } from "./fixture_pool.ts";
import { testToken } from "./token_fetch.ts";
import { unreadLog } from "./test_logs.ts";

type Headers = Readonly<Record<string, string>>;

const host = "http://127.0.0.1:7000";

/** Asks and answers with the status. */
async function statusOf(
  { ask }: Fixture,
  method: string,
  path: string,
  { headers = {}, body }: { readonly headers?: Headers; readonly body?: string } = {},
): Promise<number> {
  const init = body === undefined ? { method, headers } : { method, headers, body };
  const response = await ask(path, init);
  await response.body?.cancel();
  return response.status;
}

async function propertiesOf(
  { ask }: Fixture,
  path: string,
  { depth = "1", body = "" }: { readonly depth?: string; readonly body?: string } = {},
): Promise<string> {
  const init = { method: "PROPFIND", headers: { depth }, ...(body === "" ? {} : { body }) };
  const response = await ask(path, init);
  const text = await response.text();
  assert.equal(response.status, 207, text);
  return text;
}

const hrefsIn = (text: string) =>
  [...text.matchAll(/<D:href>([^<]*)</g)].map(([, href = ""]) => decodeURIComponent(href));

Deno.test("a drive needs the token, also as the password of any user", async () => {
  const fixture = createFixture({ readToken: "read-token-read-token" });
  const login = async (password: string, method = "PROPFIND", more: Headers = {}) => {
    const authorization = `Basic ${Buffer.from(`me:${password}`).toString("base64")}`;
    const headers = { authorization, depth: "0", ...more };
    const response = await fixture.askAsStranger("/dav/", { method, headers });
    await response.body?.cancel();
    return response;
  };
  assert.equal((await login(testToken)).status, 207);
  const refused = await login("wrong");
  assert.equal(refused.status, 401);
  assert.equal(refused.headers.get("www-authenticate"), 'Basic realm="skyring"');
  // Browsers send a known password with the requests of any page.
  assert.equal((await login(testToken, "GET", { "sec-fetch-site": "cross-site" })).status, 401);
  assert.equal((await login("read-token-read-token")).status, 207);
  assert.equal((await login("read-token-read-token", "MKCOL")).status, 403);
  const authorization = `Basic ${Buffer.from(`me:${testToken}`).toString("base64")}`;
  const api = await fixture.askAsStranger("/api/status", { headers: { authorization } });
  assert.equal(api.status, 401, "a password opens the drive alone");
  const root = await fixture.askAsStranger("/", { method: "OPTIONS" });
  assert.deepEqual([root.status, root.headers.get("dav")], [200, "1, 2"]);
});

Deno.test("a drive shows what others stored, one level at a time", async () => {
  const fixture = createFixture();
  for (const name of ["top.txt", "photos/2024/a.jpg", "photos/b%20%26%20%25%23.jpg", "photo"]) {
    assert.equal(await statusOf(fixture, "PUT", `/api/files/${name}`, { body: "12345" }), 201);
  }
  const mode = { method: "PUT", body: "" };
  await fixture.ask("/api/files/empty?mode=40755", mode);
  assert.deepEqual(hrefsIn(await propertiesOf(fixture, "/dav")), [
    ...["/dav/", "/dav/empty/", "/dav/photo", "/dav/photos/", "/dav/top.txt"],
  ]);
  const text = await propertiesOf(fixture, "/dav/photos");
  assert.deepEqual(hrefsIn(text), [
    "/dav/photos/",
    "/dav/photos/2024/",
    "/dav/photos/b & %#.jpg",
  ]);
  assert.match(text, /<D:displayname>b &#38; %#.jpg</);
  assert.match(text, /<D:getcontentlength>5</);
  assert.match(text, new RegExp(`<D:getlastmodified>${new Date(now).toUTCString()}<`));
  assert.deepEqual(hrefsIn(await propertiesOf(fixture, "/dav/photo", { depth: "0" })), [
    "/dav/photo",
  ]);
  const room = '<propfind xmlns="DAV:"><prop><quota-available-bytes/></prop></propfind>';
  const free = await propertiesOf(fixture, "/dav/", { depth: "0", body: room });
  assert.match(free, /<D:quota-available-bytes>890</, "a tenth of 1,000 bytes stays free");
  assert.equal(await statusOf(fixture, "PROPFIND", "/dav/"), 403, "all levels at once");
  const depth = { headers: { depth: "0" } };
  assert.equal(await statusOf(fixture, "PROPFIND", "/dav/none", depth), 404);
  assert.equal(await statusOf(fixture, "PROPFIND", "/dav/.skyring/uploads", depth), 403);
});

Deno.test("a file on a drive is stored, read in parts, and replaced under conditions", async () => {
  const fixture = createFixture();
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", { body: "abc" }), 409, "no folder yet");
  assert.equal(await statusOf(fixture, "MKCOL", "/dav/a"), 201);
  assert.equal(await statusOf(fixture, "MKCOL", "/dav/a/"), 405);
  const once = { headers: { "if-none-match": "*" }, body: "abcdef" };
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", once), 201);
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", once), 412);
  const part = await fixture.ask("/dav/a/b", { headers: { range: "bytes=2-3" } });
  assert.deepEqual([part.status, await part.text()], [206, "cd"]);
  const tag = part.headers.get("etag") ?? "";
  const known = { headers: { "if-match": tag }, body: "new" };
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", known), 204);
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", known), 412);
  assert.equal(await statusOf(fixture, "PUT", "/dav/a", { body: "abc" }), 405);
  assert.equal(await statusOf(fixture, "DELETE", "/dav/a/b"), 204);
  assert.equal(await statusOf(fixture, "DELETE", "/dav/a/b"), 404);
  assert.deepEqual(hrefsIn(await propertiesOf(fixture, "/dav/a/")), ["/dav/a/"]);
  assert.equal(await statusOf(fixture, "DELETE", "/dav/a"), 204);
  assert.deepEqual([...fixture.pool.files().keys()], []);
});

Deno.test("properties of clients stay with a file that is replaced, copied and moved", async () => {
  const fixture = createFixture();
  await statusOf(fixture, "PUT", "/dav/a", { body: "abc" });
  const patch = (inner: string) =>
    fixture.ask("/dav/a", {
      method: "PROPPATCH",
      body: `<propertyupdate xmlns="DAV:" xmlns:n="urn:n">${inner}</propertyupdate>`,
    }).then((response) => response.text());
  const colour = '<n:colour n:tone="&quot;">red &amp; <b xmlns="urn:b">bold</b></n:colour>';
  assert.match(await patch(`<set><prop>${colour}</prop></set>`), / 200 OK/);
  const mixed =
    "<remove><prop><n:colour/></prop></remove><set><prop><getetag>1</getetag></prop></set>";
  assert.match(await patch(mixed), / 403 Forbidden.* 424 Failed/s);
  await statusOf(fixture, "PUT", "/dav/a", { body: "other" });
  const to = (destination: string, more: Headers = {}) => ({ headers: { destination, ...more } });
  assert.equal(await statusOf(fixture, "COPY", "/dav/a", to(`${host}/dav/b`)), 201);
  assert.equal(await statusOf(fixture, "MOVE", "/dav/b", to("/dav/c")), 201);
  const body =
    '<propfind xmlns="DAV:"><prop><colour xmlns="urn:n"/><x xmlns=""/></prop></propfind>';
  for (const path of ["/dav/a", "/dav/c"]) {
    const text = await propertiesOf(fixture, path, { depth: "0", body });
    assert.match(text, /<colour xmlns="urn:n"[^>]*="&#34;">red &#38; <b xmlns="urn:b">bold<\/b></);
    assert.match(text, /<x xmlns=""><\/x><\/D:prop><D:status>HTTP\/1.1 404/);
  }
  assert.match(await patch("<remove><prop><n:colour/></prop></remove>"), / 200 OK/);
  assert.doesNotMatch(await propertiesOf(fixture, "/dav/a", { depth: "0" }), /colour/);
});

Deno.test("folders of a drive are copied and moved, but never out of it or into themselves", async () => {
  const fixture = createFixture();
  for (const path of ["a", "a/sub"]) await statusOf(fixture, "MKCOL", `/dav/${path}`);
  for (const path of ["a/1", "a/sub/2"]) {
    await statusOf(fixture, "PUT", `/dav/${path}`, { body: path });
  }
  const to = (destination: string, more: Headers = {}) => ({ headers: { destination, ...more } });
  const refused: readonly (readonly [string, number, Headers?])[] = [
    ["/dav/a", 403],
    ["/dav/a/sub/in", 403],
    ["/dav/none/b", 409],
    ["http://other/dav/b", 400],
    ["/api/files/b", 502],
    ["/dav/../api/files/b", 400],
    ["/dav/.skyring/b", 403],
    ["", 400],
  ];
  for (const [destination, status] of refused) {
    assert.equal(await statusOf(fixture, "COPY", "/dav/a", to(destination)), status, destination);
  }
  assert.equal(await statusOf(fixture, "COPY", "/dav/a", to("/dav/b")), 201);
  assert.equal(await statusOf(fixture, "COPY", "/dav/a", to("/dav/b", { overwrite: "F" })), 412);
  await statusOf(fixture, "PUT", "/dav/b/old", { body: "old" });
  assert.equal(await statusOf(fixture, "MOVE", "/dav/a/", to("/dav/b/")), 204);
  assert.deepEqual([...fixture.pool.files().keys()].sort(), ["b/", "b/1", "b/sub/", "b/sub/2"]);
  assert.equal(await statusOf(fixture, "COPY", "/dav/b", to("/dav/c", { depth: "0" })), 201);
  assert.deepEqual(hrefsIn(await propertiesOf(fixture, "/dav/c")), ["/dav/c/"]);
  assert.equal(await statusOf(fixture, "MKCOL", "/dav/b+c"), 201);
  const page = await fixture.ask("/dav/b+c?x");
  assert.equal(page.headers.get("location"), "/dav/b+c/?x", "gateways take no other address");
  const read = await fixture.ask("/dav/b/sub/2");
  assert.equal(await read.text(), "a/sub/2");
});

Deno.test("a move that broke off goes on, and what was moved stays as it is now", async () => {
  let [time, isBroken] = [now, true];
  const pool = createFixturePool(() => time++);
  const fixture = createFixture(
    {},
    {
      pool: {
        ...pool,
        async rename(source, options) {
          if (isBroken && source.name === "a/2") {
            throw new SkyringError("no_quorum", "Cannot rename");
          }
          return await pool.rename(source, options);
        },
      },
    },
  );
  await statusOf(fixture, "MKCOL", "/dav/a");
  for (const name of ["1", "2", "3"]) {
    await statusOf(fixture, "PUT", `/dav/a/${name}`, { body: name });
  }
  const move = { headers: { destination: "/dav/b", overwrite: "F" } };
  assert.equal(await statusOf(fixture, "MOVE", "/dav/a", move), 207);
  assert.equal([...pool.files().keys()].sort().join(" "), "a/ a/2 a/3 b/ b/1");
  isBroken = false;
  await statusOf(fixture, "PUT", "/dav/b/1", { body: "changed" });
  await statusOf(fixture, "PUT", "/dav/a/4", { body: "4" });
  assert.equal(await statusOf(fixture, "MOVE", "/dav/a", move), 204);
  assert.deepEqual([...pool.files().keys()].sort(), ["b/", "b/1", "b/2", "b/3", "b/4"]);
  assert.equal(await (await fixture.ask("/dav/b/1")).text(), "changed");
  assert.deepEqual((await pool.deleted({ limit: 10 })).items, []);
  await statusOf(fixture, "MKCOL", "/dav/a");
  assert.equal(await statusOf(fixture, "MOVE", "/dav/a", move), 412, "the old move has ended");
});

Deno.test("a change that takes long says so until its outcome is known", async () => {
  const wait = { href: "/dav/a&b", log: unreadLog, beatMs: 1 };
  const outcomes: readonly (readonly [Outcome | Error, RegExp])[] = [
    [{ status: 201, failures: [] }, /a&#38;b<.* 201 Created</],
    [{ status: 204, failures: ["<failed/>"] }, /^<failed\/><\/D:multistatus>$/],
    [new SkyringError("no_quorum", "too few"), /a&#38;b<.* 503 .*too few</],
  ];
  for (const [outcome, expected] of outcomes) {
    const { promise, resolve, reject } = Promise.withResolvers<Outcome>();
    const response = await answerInTime(promise, wait);
    assert.equal(response.status, 207);
    const pieces = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    assert.match((await pieces?.read())?.value ?? "", /<D:multistatus [^>]*>$/);
    assert.equal((await pieces?.read())?.value, "\n");
    if (outcome instanceof Error) reject(outcome);
    else resolve(outcome);
    let rest = "";
    for (let next = await pieces?.read(); next?.value; next = await pieces?.read()) {
      rest += next.value;
    }
    assert.match(rest.trimStart(), expected);
  }
});

Deno.test("a long change that fails by a bug is logged, also when its client has left", async () => {
  const { promise, reject } = Promise.withResolvers<Outcome>();
  const logged = Promise.withResolvers<unknown>();
  const log: Log = { ...unreadLog, error: (_, fields) => logged.resolve(fields?.["error"]) };
  const response = await answerInTime(promise, { href: "/dav/a", log, beatMs: 1 });
  await response.body?.cancel();
  const bug = new TypeError("not a function");
  reject(bug);
  assert.equal(await logged.promise, bug);
});

Deno.test("XML that is malformed, too long or has a DTD is refused", async () => {
  const fixture = createFixture();
  const find = (inner: string) => `<propfind xmlns="DAV:">${inner}</propfind>`;
  const entity = '<!DOCTYPE x [<!ENTITY e SYSTEM "file:///etc/passwd">]>';
  const bodies: readonly (readonly [string, number])[] = [
    [find("<allprop/>"), 207],
    [find("<prop><a:b/></prop>"), 400],
    [find('<prop><a:b xmlns:a=""/></prop>'), 400],
    [find("<prop><a></b></prop>"), 400],
    [find("<prop>&e;</prop>"), 400],
    [entity + find("<prop>&e;</prop>"), 400],
    [find("<prop>") + "<a>".repeat(500), 400],
    [find(`<prop>${"<a/>".repeat(20_000)}</prop>`), 413],
    [find(`<prop>${"<a/>".repeat(101)}</prop>`), 413],
    [find(`<prop xmlns:a="${"a".repeat(300)}"><a:b/></prop>`), 400],
    [find(`<prop ${Array.from({ length: 101 }, (_, at) => `a${at}=""`).join(" ")}/>`), 400],
    ["<other/>", 400],
  ];
  for (const [body, status] of bodies) {
    const asked = { headers: { depth: "0" }, body };
    assert.equal(await statusOf(fixture, "PROPFIND", "/dav/", asked), status, body.slice(0, 80));
  }
});

const lockXml = (scope: string) =>
  `<D:lockinfo xmlns:D="DAV:"><D:lockscope><D:${scope}/></D:lockscope>` +
  "<D:locktype><D:write/></D:locktype><D:owner>me &amp; you</D:owner></D:lockinfo>";

/** Locks a path. @returns the status, and the token with its brackets */
async function lock(
  { ask }: Fixture,
  path: string,
  { scope = "exclusive", headers = {} }: { readonly scope?: string; readonly headers?: Headers } =
    {},
): Promise<{ readonly status: number; readonly token: string }> {
  const response = await ask(path, { method: "LOCK", headers, body: lockXml(scope) });
  await response.body?.cancel();
  return { status: response.status, token: response.headers.get("lock-token") ?? "" };
}

Deno.test("a lock keeps all others from a file until it is given back or has expired", async () => {
  let time = now;
  const fixture = createFixture({}, { now: () => time });
  await statusOf(fixture, "MKCOL", "/dav/a");
  const { status, token } = await lock(fixture, "/dav/a/b", { headers: { timeout: "Second-60" } });
  assert.equal(status, 201, "a lock on a free name makes a file");
  assert.equal((await lock(fixture, "/dav/a/b")).status, 423);
  assert.equal((await lock(fixture, "/dav/a")).status, 423, "a folder with a locked file");
  const mine = { if: `(${token})` };
  const to = { destination: "/dav/a/c" };
  const changes: readonly (readonly [string, Headers])[] = [
    ...[["PUT", {}], ["PROPPATCH", {}], ["MOVE", to], ["DELETE", {}]] as const,
  ];
  for (const [method, headers] of changes) {
    const body = method === "PUT" ? "new" : undefined;
    const patch =
      '<propertyupdate xmlns="DAV:"><set><prop><x xmlns="n"/></prop></set></propertyupdate>';
    const asked = { headers, body: method === "PROPPATCH" ? patch : body ?? "" };
    assert.equal(await statusOf(fixture, method, "/dav/a/b", asked), 423, method);
  }
  assert.equal(await statusOf(fixture, "DELETE", "/dav/a"), 207);
  assert.ok(fixture.pool.files().has("a/b"));
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", { headers: mine, body: "1" }), 204);
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/c", { headers: mine, body: "1" }), 412);
  assert.match(await propertiesOf(fixture, "/dav/a"), /<owner.*me &#38; you.*Second-60</);
  time += 50_000;
  assert.equal(await statusOf(fixture, "LOCK", "/dav/a/b", { headers: mine }), 200, "renewed");
  time += 50_000;
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", { body: "2" }), 423);
  assert.equal(
    await statusOf(fixture, "UNLOCK", "/dav/a", { headers: { "lock-token": token } }),
    409,
  );
  time += 3_600_000;
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b", { body: "2" }), 204);
  assert.doesNotMatch(await propertiesOf(fixture, "/dav/a"), /activelock/);
});

Deno.test("a lock of a folder covers what is below, and shared locks let each other in", async () => {
  const fixture = createFixture();
  for (const path of ["a", "a/b", "c"]) await statusOf(fixture, "MKCOL", `/dav/${path}`);
  const { token } = await lock(fixture, "/dav/a");
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b/new", { body: "1" }), 423);
  assert.equal((await lock(fixture, "/dav/a/b/new")).status, 423);
  assert.ok(!fixture.pool.files().has("a/b/new"));
  const tagged = { headers: { if: `<http://other:1/dav/a> (${token})` }, body: "1" };
  assert.equal(await statusOf(fixture, "PUT", "/dav/a/b/new", tagged), 201);
  const unlock = { headers: { "lock-token": token } };
  assert.equal(await statusOf(fixture, "UNLOCK", "/dav/a/b", unlock), 204, "by any path below");
  const flat = await lock(fixture, "/dav/c", { headers: { depth: "0" } });
  assert.equal(await statusOf(fixture, "PUT", "/dav/c/new", { body: "1" }), 423, "its members");
  assert.equal(
    await statusOf(fixture, "UNLOCK", "/dav/c", { headers: { "lock-token": flat.token } }),
    204,
  );
  const shared = { scope: "shared" };
  const [one, two] = [await lock(fixture, "/dav/c", shared), await lock(fixture, "/dav/c", shared)];
  assert.deepEqual([one.status, two.status], [200, 200]);
  assert.equal((await lock(fixture, "/dav/c")).status, 423);
  assert.equal(await statusOf(fixture, "PUT", "/dav/c/new", { body: "1" }), 423);
  const either = { headers: { if: `(${two.token})` }, body: "1" };
  assert.equal(await statusOf(fixture, "PUT", "/dav/c/new", either), 201);
});

Deno.test("conditions of If are judged by version and lock", async () => {
  const fixture = createFixture();
  await statusOf(fixture, "PUT", "/dav/a", { body: "abc" });
  const tag = (await fixture.ask("/dav/a")).headers.get("etag") ?? "";
  const { token } = await lock(fixture, "/dav/a");
  const cases: readonly (readonly [string, number])[] = [
    [`(${token} [${tag}])`, 204],
    [`(${token} ["other"])`, 412],
    [`(${token} ["other"]) (Not <DAV:no-lock> ${token})`, 204],
    ["(Not <DAV:no-lock>)", 423],
    ["(<DAV:no-lock>)", 412],
    [`</dav/none> (${token})`, 412],
    ...["(", "()", "(Not)", "x", `${token}`, `(${token}) x`, `<http://> (${token})`]
      .map((text) => [text, 400] as const),
  ];
  for (const [text, status] of cases) {
    const asked = { headers: { if: text }, body: "abc" };
    assert.equal(await statusOf(fixture, "PUT", "/dav/a", asked), status, text);
  }
});

Deno.test("PROPFIND sends small pieces, however much a short request asks for", async () => {
  const fixture = createFixture();
  for (let at = 0; at < 20; at++) await statusOf(fixture, "PUT", `/dav/${at}`, { body: "" });
  const prop = (space: string) =>
    `<prop xmlns:x="${space}">${
      Array.from({ length: 100 }, (_, at) => `<x:p${at}/>`).join("")
    }</prop>`;
  const asking = (space: string) => ({
    headers: { depth: "1" },
    body: `<propfind xmlns="DAV:">${prop(space)}</propfind>`,
  });
  const response = await fixture.ask("/dav/", { method: "PROPFIND", ...asking("n".repeat(256)) });
  const lengths = await Array.fromAsync(response.body ?? [], ({ length }) => length);
  assert.ok(lengths.reduce((sum, length) => sum + length) > 500_000);
  assert.ok(Math.max(...lengths) < 128 * 1024, `${lengths}`);
  const escaped = "&amp;".repeat(256);
  assert.equal(await statusOf(fixture, "PROPFIND", "/dav/", asking(escaped)), 413);
  const body = `<propertyupdate xmlns="DAV:"><remove>${prop(escaped)}</remove></propertyupdate>`;
  assert.equal(await statusOf(fixture, "PROPPATCH", "/dav/0", { body }), 413);
});
