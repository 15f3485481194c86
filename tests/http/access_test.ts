// Who may do what: hosts, origins, tokens, proxies. Hostile paths use raw sockets, because a fetch
// client would clean them.

import assert from "node:assert/strict";
import hostile from "../golden/hostile_http.json" with { type: "json" };
import { createHttpServer } from "../../server/api/http/server.ts";
import { createFixture, type Fixture, fixturePort, now } from "./app_fixture.ts";
import { rawSocket } from "./socket.ts";
import { testToken, tokenHeader, tokenLine } from "./token_fetch.ts";
import { unreadLog } from "./test_logs.ts";

const beyond = { loopback: false };
/** The headers that browsers send from one of our pages. */
const ownPage = { "sec-fetch-site": "same-origin" };

async function withPort(fixture: Fixture, use: (port: number) => Promise<void>): Promise<void> {
  const server = createHttpServer(
    async (request, connection) => await fixture.app.fetch(request, connection),
    { host: "127.0.0.1", port: 0, log: unreadLog },
  );
  const port = await server.start();
  try {
    await use(port);
  } finally {
    await server.stop();
  }
}

async function rawRequest(port: number, head: string): Promise<string> {
  const client = await rawSocket(port);
  client.write(`${head}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
  return await client.closed();
}

async function sessionAt({ askAsStranger }: Fixture): Promise<string> {
  const body = new URLSearchParams({ token: testToken });
  const { headers } = await askAsStranger("/login", { method: "POST", body });
  return headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
}

Deno.test("createApp() answers the host and origin matrix as expected", async () => {
  const fixture = createFixture();
  const cookie = await sessionAt(fixture);
  await withPort(fixture, async (port) => {
    for (const row of hostile.host_origin) {
      const fill = (text: string) =>
        text.replaceAll("OTHERPORT", String(port + 1)).replaceAll("PORT", String(port));
      const path = row.method === "GET" ? "/api/status" : "/api/invites";
      const origin = row.origin === null ? "" : `\r\nOrigin: ${fill(row.origin)}`;
      const head = `${row.method} ${path} HTTP/1.1\r\nHost: ${fill(row.host)}${origin}` +
        `\r\n${origin ? `Cookie: ${cookie}` : tokenLine.trimEnd()}`;
      const status = Number((await rawRequest(port, head)).slice(9, 12));
      const where = JSON.stringify(row);
      if (typeof row.expect === "number") assert.equal(status, row.expect, where);
      // A request without Origin comes from a script, not from a page.
      else assert.equal(status, 201, where);
    }
  });
});

Deno.test("createApp() never shows foreign content or a stack for hostile paths", async () => {
  const fixture = createFixture();
  await withPort(fixture, async (port) => {
    for (const path of hostile.paths_never_200_with_foreign_content) {
      const encoded = path.replace(/[^\x21-\x7e]/g, encodeURIComponent);
      const head = `GET ${encoded} HTTP/1.1\r\nHost: 127.0.0.1:${port}` +
        `\r\n${tokenLine.trimEnd()}`;
      const got = await rawRequest(port, head);
      assert.match(got, /^HTTP\/1\.1 4\d\d /, `${path.slice(0, 80)}: ${got.slice(0, 200)}`);
      assert.match(got, /application\/problem\+json/);
      assert.doesNotMatch(got, /\n\s+at |root:x:|Set-Cookie/i);
    }
  });
  assert.deepEqual(fixture.logged, []);
});

Deno.test("checkAccess() refuses changes from other sites that carry a cookie", async () => {
  for (const site of ["cross-site", "same-site"]) {
    const fixture = createFixture(beyond);
    const headers = { "sec-fetch-site": site, cookie: await sessionAt(fixture) };
    const answer = await fixture.ask("/api/files/x", { method: "PUT", body: "x", headers });
    assert.equal(answer.status, 403, site);
    assert.equal(fixture.pool.files().size, 0);
  }
});

Deno.test("the token for reading reads, changes nothing, and opens no page", async () => {
  const readToken = "only-for-monitoring";
  const { askAsStranger: ask, pool } = createFixture({ ...beyond, readToken });
  const headers = { authorization: `Bearer ${readToken}` };
  for (const path of ["/metrics", "/api/status", "/api/files"]) {
    assert.equal((await ask(path, { headers })).status, 200, path);
  }
  assert.equal((await ask("/api/files/x", { method: "PUT", body: "x", headers })).status, 403);
  assert.equal((await ask("/api/invites", { method: "POST", headers })).status, 403);
  assert.equal((await ask("/ui/nodes", { headers })).status, 401);
  assert.equal(pool.files().size, 0);
});

for (const loopback of [true, false]) {
  const where = loopback ? "on loopback" : "beyond loopback";
  Deno.test(`checkAccess() lets nobody in without the token ${where}`, async () => {
    const { askAsStranger } = createFixture({ loopback });
    const status = async (headers: Record<string, string>, path = "/api/status") =>
      (await askAsStranger(path, { headers })).status;
    assert.equal(await status({}), 401);
    assert.equal(await status({ authorization: `Bearer ${testToken}x` }), 401);
    assert.equal(await status({ authorization: `Basic ${testToken}` }), 401);
    assert.equal(await status(tokenHeader), 200);
    assert.equal(await status({ authorization: `bearer ${testToken}` }), 200);
    assert.equal(await status({ cookie: `skyring-${fixturePort}=${testToken}` }), 401);
    // With the shortest configuration, a proxy's requests look like requests of this machine.
    assert.equal(await status({ "x-forwarded-for": "127.0.0.1" }), 401);
    for (const path of ["/health", "/ready", "/login"]) assert.equal(await status({}, path), 200);
    for (
      const path of ["/metrics", "/ipfs/x", "/routing/v1/providers/x", "/api/events", "/nothing"]
    ) {
      assert.equal(await status({}, path), 401, path);
    }
    for (const path of ["/api/invites", "/api/logins", "/api/nodes/x/forget", "/api/links"]) {
      assert.equal((await askAsStranger(path, { method: "POST" })).status, 401, path);
    }
    const denied = await askAsStranger("/api/status");
    assert.match(denied.headers.get("www-authenticate") ?? "", /^Bearer/);
  });
}

Deno.test("POST /login and /?token= set a cookie that works, for a week", async () => {
  let time = now;
  const { askAsStranger: ask } = createFixture(beyond, { now: () => time });
  const form = new URLSearchParams({ token: testToken });
  const answers = [
    await ask("/login", { method: "POST", body: form }),
    await ask("/login", {
      method: "POST",
      body: JSON.stringify({ token: testToken }),
      headers: { "content-type": "application/json" },
    }),
    await ask(`/?token=${testToken}`),
  ];
  for (const answer of answers) {
    time = now;
    assert.equal(answer.status, 303);
    assert.equal(answer.headers.get("location"), "/");
    assert.equal(answer.headers.get("cache-control"), "no-store");
    assert.equal(answer.headers.get("referrer-policy"), "no-referrer");
    const cookie = answer.headers.get("set-cookie") ?? "";
    assert.match(cookie, new RegExp(`^skyring-${fixturePort}=\\S+; Max-Age=604800; Path=/; Htt`));
    assert.match(cookie, /; HttpOnly; SameSite=Strict$/);
    assert.ok(!cookie.includes(testToken));
    const pair = cookie.split(";")[0] ?? "";
    const status = async (given: string) =>
      (await ask("/api/status", { headers: { cookie: given, ...ownPage } })).status;
    assert.equal(await status(pair), 200);
    assert.equal(await status(`x=y; ${pair.replace(String(fixturePort), "8000")}`), 200);
    assert.equal(await status(pair.replace(/=(.)/, "=z")), 401, "its end cannot be moved");
    time = now + 8 * 24 * 3_600_000;
    assert.equal(await status(pair), 401, "it has ended");
  }
  const secure = await ask(`/?token=${testToken}`, { headers: { "x-forwarded-proto": "https" } });
  assert.match(secure.headers.get("set-cookie") ?? "", /; Secure$/);
});

Deno.test("a login leads back to the page that asked for it, and never to another host", async () => {
  const { askAsStranger: ask } = createFixture(beyond);
  const asked = await ask("/ui/files?prefix=a%2Fb%2F", { headers: { accept: "text/html" } });
  const [, next = ""] = /name="next" value="([^"]+)"/.exec(await asked.text()) ?? [];
  const locationOf = async (place: string) => {
    const body = new URLSearchParams({ token: testToken, next: place });
    return (await ask("/login", { method: "POST", body })).headers.get("location");
  };
  assert.equal(await locationOf(next), "/ui/files?prefix=a%2Fb%2F");
  const hostile = [
    "//evil",
    "/\\evil",
    "https://evil/",
    "javascript:x",
    "/\nx: y",
    "/?token=x",
    "",
  ];
  for (const place of hostile) assert.equal(await locationOf(place), "/", place);
});

Deno.test("a wrong token gives nothing but the form", async () => {
  const { askAsStranger: ask } = createFixture(beyond);
  assert.equal((await ask("/?token=wrong")).status, 401);
  assert.equal((await ask("/login", { method: "POST", body: "token=wrong" })).status, 401);
  const page = await ask("/", { headers: { accept: "text/html" } });
  assert.equal(page.status, 401);
  assert.match(await page.text(), /<form method="post" action="\/login">/);
  // The page contains its style, allowed by its hash, because a stranger gets nothing else.
  assert.match(page.headers.get("content-security-policy") ?? "", /style-src 'sha256-[\w+/=]+';/);
  const wrong = await ask("/login", {
    method: "POST",
    body: "token=wrong",
    headers: { "content-type": "application/x-www-form-urlencoded", accept: "text/html" },
  });
  assert.equal(wrong.status, 401);
  assert.match(await wrong.text(), /This token is wrong/);
});

Deno.test("addresses for people have the name that --advertise gives", async () => {
  const { ask, pool } = createFixture({ publicUrl: "https://files.example.org" });
  await pool.push(new Blob(["a"]).stream(), { name: "a.txt" });
  const body = JSON.stringify({ name: "a.txt", expires: now + 1_000 });
  const headers = { "content-type": "application/json" };
  for (const path of ["/api/logins", "/api/shares"]) {
    const { url, address } = await (await ask(path, { method: "POST", body, headers })).json();
    assert.equal(address, `https://files.example.org${url}`);
  }
});

Deno.test("an address of the dashboard logs in once, and its browser may open it again", async () => {
  const { ask, askAsStranger } = createFixture();
  const made = await ask("/api/logins", { method: "POST" });
  assert.equal(made.status, 201);
  const { url } = await made.json();
  const login = await askAsStranger(url);
  assert.equal(login.status, 303);
  const cookie = (login.headers.get("set-cookie") ?? "").split(";")[0] ?? "";
  assert.equal((await askAsStranger("/", { headers: { cookie } })).status, 200);
  const again = await askAsStranger(url, { headers: { cookie } });
  assert.deepEqual([again.status, again.headers.get("set-cookie")], [303, null]);
  const late = await askAsStranger(url, { headers: { accept: "text/html" } });
  assert.equal(late.status, 401);
  assert.match(await late.text(), /This address is no longer valid.*deno task cli dashboard/s);
});

Deno.test("an address of the dashboard ends with the token that made it", async () => {
  const { ask, askAsStranger, services } = createFixture();
  const { url } = await (await ask("/api/logins", { method: "POST" })).json();
  Object.assign(services.config, { token: "the-token-after-a-change" });
  assert.equal((await askAsStranger(url)).status, 401);
  assert.equal((await askAsStranger(`/?token=${services.config.token}`)).status, 303);
});

Deno.test("POST /logout ends the sessions of the browser on this host", async () => {
  const { askAsStranger: ask } = createFixture();
  const headers = { cookie: "skyring-7000=a; skyring-theme=dark; skyring-8000=b" };
  const answer = await ask("/logout", { method: "POST", headers });
  assert.equal(answer.status, 303);
  assert.deepEqual(
    answer.headers.getSetCookie().map((cookie) => cookie.split("; Path")[0]),
    ["skyring-7000=; Max-Age=0", "skyring-8000=; Max-Age=0"],
  );
});

Deno.test("a page of another port of this host learns nothing by its visitor's session", async () => {
  const { ask, askAsStranger } = createFixture();
  await ask("/api/files/there", { method: "PUT", body: "x" });
  const login = await askAsStranger(`/?token=${testToken}`);
  const cookie = (login.headers.get("set-cookie") ?? "").split(";")[0] ?? "";
  const seen = async (path: string, fetched: Record<string, string>) => {
    const answer = await askAsStranger(path, { headers: { cookie, ...fetched } });
    return [answer.status, await answer.text(), [...answer.headers]];
  };
  const kinds: Record<string, string>[] = [
    // Over plain HTTP from another machine, browsers do not tell whose page it is.
    {},
    { referer: "http://127.0.0.1:9999/" },
    { origin: "null", referer: `http://127.0.0.1:${fixturePort}/` },
    { "sec-fetch-site": "same-site", "sec-fetch-mode": "no-cors", "sec-fetch-dest": "image" },
    { "sec-fetch-site": "same-site", "sec-fetch-mode": "cors", "sec-fetch-dest": "empty" },
    { "sec-fetch-site": "same-site", "sec-fetch-mode": "navigate", "sec-fetch-dest": "iframe" },
    { "sec-fetch-site": "same-site", "sec-fetch-mode": "navigate", "sec-fetch-dest": "document" },
  ];
  for (const kind of kinds) {
    for (const path of ["/api/files/", "/ui/preview/", "/ui/file?name="]) {
      const there = await seen(`${path}there`, kind);
      assert.equal(there[0], 401, path + JSON.stringify(kind));
      assert.deepEqual(await seen(`${path}none`, kind), there);
    }
  }
  const own = { referer: `http://127.0.0.1:${fixturePort}/ui/files` };
  assert.equal((await seen("/api/files/there", own))[0], 200);
  // A visitor who followed a link from another site still has a session.
  const led = await seen("//evil.example/?a=1", { accept: "text/html" });
  assert.match(String(led[1]), /<h1[^>]*>Open this page\?.*href="\/evil\.example\/\?a=1"/);
  // The bookmark of a folder opens at once, but no search, and no link on another port's page.
  const folder = "/ui/files?prefix=anna%2F&order=size";
  assert.equal((await seen(folder, {}))[0], 200);
  for (const kind of kinds.slice(1)) assert.equal((await seen(folder, kind))[0], 401);
  for (
    const path of ["/ui/files?prefix=the", `${folder}&q=there`, "/ui/files?prefix=a/&prefix=b"]
  ) {
    assert.equal((await seen(path, {}))[0], 401, path);
  }
  // The browser keeps every answer from such a page, too.
  for (const path of ["/api/files/there", "/api/files/none", "/ui/file?name=there", "/nothing"]) {
    const answer = await ask(path);
    assert.equal(answer.headers.get("cross-origin-resource-policy"), "same-origin", path);
  }
  const link = { "sec-fetch-site": "same-site", "sec-fetch-dest": "document" };
  assert.equal((await seen("/ui/nodes", link))[0], 200, "another node's page may lead here");
});

Deno.test("a loopback listener answers to its own names and those of --allow-host", async () => {
  const named = createFixture({ allowHosts: ["pool.example"] });
  const url = "http://pool.example:7000/api/status";
  assert.equal((await named.ask(url, { headers: { host: "pool.example:7000" } })).status, 200);
  const evil = "http://evil.example:7000/api/status";
  assert.equal((await named.ask(evil, { headers: { host: "evil.example" } })).status, 403);
});

Deno.test("--public opens reading of /ipfs and /routing, and nothing else", async () => {
  const { askAsStranger: ask, pool } = createFixture({ ...beyond, isPublic: true });
  const cid = "bafkreihhpc5y2pqvl5rbe5uuyhqjouybfs3rvlmisccgzue2kkt5zq6upq";
  assert.equal((await ask(`/routing/v1/providers/${cid}`)).status, 200);
  assert.equal((await ask(`/ipfs/${cid}`)).status, 404);
  assert.equal((await ask(`/ipfs/${cid}`, { method: "POST" })).status, 401);
  assert.equal((await ask(`/api/blocks/${cid}`)).status, 401);
  assert.equal(pool.files().size, 0);
});

Deno.test("a person without a token gets the form on every page, a program the problem", async () => {
  const { askAsStranger: ask } = createFixture(beyond);
  for (const path of ["/", "/ui/files", "/api/files/f"]) {
    const page = await ask(path, { headers: { accept: "text/html,*/*" } });
    assert.equal(page.status, 401);
    assert.match(await page.text(), /<form method="post" action="\/login">/);
    assert.match((await ask(path)).headers.get("content-type") ?? "", /problem\+json/);
  }
});

/** A proxy may cache what strangers may read, and nothing else. */
function assertKept(answer: Response, isOpen: boolean): void {
  const [by] = (answer.headers.get("cache-control") ?? "").split(", ");
  assert.equal(by, isOpen ? "public" : "private", answer.url);
  const vary = answer.headers.get("vary") ?? "";
  assert.equal(/Authorization, Cookie$/.test(vary), !isOpen, vary);
}

Deno.test("no proxy may keep what needs the token", async () => {
  for (const isPublic of [false, true]) {
    const { ask } = createFixture({ isPublic });
    const { cid } = await (await ask("/api/files/f", { method: "PUT", body: "f" })).json();
    assertKept(await ask(`/ipfs/${cid}`), isPublic);
    assertKept(await ask(`/ipfs/${cid}?format=raw`), isPublic);
    assertKept(await ask(`/routing/v1/providers/${cid}`), isPublic);
    assertKept(await ask(`/api/blocks/${cid}`), false);
    const named = (await ask("/api/files/f")).headers.get("cache-control");
    assert.equal(named, "private, no-cache");
  }
});

Deno.test("only a public node opens /ipfs to pages that send a cookie", async () => {
  for (const isPublic of [false, true]) {
    const { ask } = createFixture({ isPublic });
    const { cid } = await (await ask("/api/files/f", { method: "PUT", body: "f" })).json();
    const answer = await ask(`/ipfs/${cid}`, {
      headers: { origin: "http://other.example", cookie: "a=b" },
    });
    assert.equal(await answer.text(), "f");
    assert.equal(answer.headers.get("access-control-allow-origin"), isPublic ? "*" : null);
  }
});

Deno.test("every answer has Skyring-Version, errors and unknown paths too", async () => {
  const { ask } = createFixture();
  for (const path of ["/health", "/nothing", "/api/files/none", "/api/files?limit=x", "/"]) {
    const answer = await ask(path);
    assert.equal(answer.headers.get("skyring-version"), "1.2.3", path);
    assert.equal(answer.headers.get("x-content-type-options"), "nosniff", path);
    await answer.body?.cancel();
  }
  const app = createFixture().app;
  const server = createHttpServer(
    (request, connection) => Promise.resolve(app.fetch(request, connection)),
    { host: "127.0.0.1", port: 0, log: unreadLog, version: "1.2.3" },
  );
  const port = await server.start();
  try {
    // The server refuses these before the app sees them: a dot segment, and an invalid request.
    for (const head of [`GET /a/../b HTTP/1.1\r\nHost: 127.0.0.1:${port}`, "GET / HTTP/9.9"]) {
      assert.match(await rawRequest(port, head), /^HTTP\/1\.1 4.*skyring-version: 1\.2\.3\r\n/si);
    }
  } finally {
    await server.stop();
  }
});

Deno.test("a bug is answered as internal, logged, and shows nothing of itself", async () => {
  const fixture = createFixture(
    {},
    {
      status: () => {
        throw new TypeError("inner secret");
      },
    },
  );
  const answer = await fixture.ask("/api/status");
  assert.equal(answer.status, 500);
  assert.doesNotMatch(await answer.text(), /secret|TypeError|\.ts/);
  assert.match(fixture.logged.join(), /http_failed .*inner secret/);
});

Deno.test("createApp() keeps the places of connections that have shown a valid token", async () => {
  const { app } = createFixture();
  let trusted = 0;
  const ask = async (path: string, headers: Record<string, string>) => {
    const connection = {
      remoteAddress: "127.0.0.1",
      encrypted: false,
      trust: () => void trusted++,
    };
    await app.fetch(new Request(`http://127.0.0.1:${fixturePort}${path}`, { headers }), connection);
    return trusted;
  };
  assert.equal(await ask("/health", tokenHeader), 0, "where none is needed it is not looked at");
  assert.equal(await ask("/api/status", { authorization: "Bearer wrong" }), 0);
  assert.equal(await ask("/api/status", {}), 0);
  assert.equal(await ask("/api/status", tokenHeader), 1);
});
