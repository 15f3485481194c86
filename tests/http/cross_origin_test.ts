// What a page of another origin can do at a node, a gateway and both kinds of edge node.

import assert from "node:assert/strict";
import { get } from "node:http";
import { trustedRoutes } from "../../server/apps/edge/edge.ts";
import { createEdgeServer } from "../../server/apps/edge/edge_server.ts";
import { FrequentBlocks } from "../../server/apps/edge/frequent_blocks.ts";
import { memoryRuntime } from "../../server/apps/edge/memory_cache.ts";
import { startGateway } from "../../server/apps/gateway/gateway.ts";
import { NodeSet } from "../../server/apps/gateway/node_set.ts";
import { readEdgeSettings } from "../../web/edge/edge_settings.ts";
import { createPublicEdge, failureResponse } from "../../web/edge/public_edge.ts";
import { freePort } from "../e2e/free_port.ts";
import { ignoreStalls } from "../stalls.ts";
import { asking, withTeam } from "./team.ts";
import { unreadLog as log } from "./test_logs.ts";
import { testToken as token, tokenHeader } from "./token_fetch.ts";

/** Browsers send Sec-Fetch-Site only over HTTPS and to loopback. */
const page = { origin: "http://127.0.0.1:5173" };
const pages = [page, { ...page, "sec-fetch-site": "same-site" }];
const password = { authorization: `Basic ${btoa(":a password")}` };

const gatewayOf = (nodes) =>
  startGateway({
    host: "127.0.0.1",
    port: freePort(),
    lineHost: "127.0.0.1",
    linePort: freePort(),
    lineAuth: false,
    allowHosts: [],
    isPublic: false,
    trustNodes: true,
    nodes,
    token,
    log,
  });

/** Runs `check` once for each way into one node. */
function atEachEntrance(check) {
  return withTeam(async (team) => {
    using _stalls = ignoreStalls();
    const given = [team.endpoint];
    const gateway = await gatewayOf(given);
    const nodes = new NodeSet({ self: "edge", given, trustGiven: true, token, log });
    await nodes.start();
    const runtime = memoryRuntime(new FrequentBlocks(1_000));
    const settings = { SKYRING_JOIN: team.endpoint, SKYRING_EDGE_API: "1" };
    const serve = createPublicEdge(readEdgeSettings((name) => settings[name]), assert.fail);
    const edges = [
      trustedRoutes({ domains: {}, desk: team.services, nodes, blocks: {}, runtime, log }),
      {
        handler: (request) =>
          serve(request, runtime).catch((error) => failureResponse(error, request)),
      },
    ].map((routes) => createEdgeServer(routes, { host: "127.0.0.1", port: 0, log }));
    try {
      const ports = await Promise.all(edges.map((edge) => edge.start()));
      const atEdges = ports.map((port) => `http://127.0.0.1:${port}`);
      for (const base of [team.endpoint, gateway.http, ...atEdges]) await check(base, team);
    } finally {
      await Promise.all([...edges.map((edge) => edge.stop()), nodes.stop(), gateway.stop()]);
    }
  });
}

const isReadable = ({ headers }) => headers.get("access-control-allow-origin") === "*";

function preflight(base, request, names) {
  const [method, path] = request.split(" ");
  return asking(base, pages[1])(`OPTIONS ${path}`, {
    headers: { "access-control-request-method": method, "access-control-request-headers": names },
  });
}

/** Sends a request as fetch() does, and fails where a browser would. */
async function fromPage(base, request, { headers = {}, body } = {}) {
  const what = `${request} at ${base}`;
  const names = Object.keys(headers).join(", ");
  const leave = await preflight(base, request, names);
  assert.ok(leave.status === 204 && isReadable(leave), what);
  assert.ok(leave.headers.get("access-control-allow-methods").includes(request.split(" ")[0]));
  assert.equal(leave.headers.get("access-control-allow-headers"), names, what);
  const response = await asking(base, pages[1])(request, { headers, body });
  assert.ok(isReadable(response), what);
  assert.equal(response.headers.get("access-control-expose-headers"), "*", what);
  for (const one of [leave, response]) {
    assert.equal(one.headers.get("access-control-allow-credentials"), null, what);
  }
  return response;
}

async function linkOf({ admin }, body) {
  const made = await admin("POST /api/links", { body: { expires: Date.now() + 60_000, ...body } });
  assert.equal(made.status, 201, made.text);
  return made.json.url;
}

Deno.test("a page of any origin uses the API with a token, and reads its errors", () =>
  atEachEntrance(async (base) => {
    const send = (request, headers, body) =>
      fromPage(base, request, { headers: { ...tokenHeader, ...headers }, body });
    const { json: { cid } } = await send("PUT /api/files/a.txt", {}, "hello");
    const part = await send("GET /api/files/a.txt", { range: "bytes=1-2" });
    assert.deepEqual([part.status, part.text], [206, "el"]);
    const same = await send("GET /api/files/a.txt", { "if-none-match": part.headers.get("etag") });
    assert.equal(same.status, 304);
    assert.equal((await send(`GET /ipfs/${cid}?format=raw`)).text, "hello");
    assert.equal((await send("GET /api/events", { "last-event-id": "0" })).status, 200);
    assert.equal((await send("GET /api/files/none")).json.code, "not_found");
    assert.equal((await send("GET /api/files/%ff")).status, 400);
    assert.equal((await send("GET /api/files", { authorization: "Bearer wrong" })).status, 401);
    assert.equal((await fromPage(base, "GET /health")).status, 200);
    assert.equal((await send("DELETE /api/files/a.txt")).status < 300, true);
  }));

Deno.test("a page of any origin uses WebDAV with a key, but cannot embed a file", () =>
  atEachEntrance(async (base) => {
    const login = { authorization: `Basic ${btoa(`:${token}`)}` };
    const send = (request, headers, body) =>
      fromPage(base, request, { headers: { ...login, ...headers }, body });
    assert.equal((await send("PUT /dav/a.txt", {}, "hello")).status, 201, base);
    assert.match((await send("PROPFIND /dav/", { depth: "1" })).text, /a\.txt/);
    const read = await send("GET /dav/a.txt");
    assert.equal(read.text, "hello");
    assert.match(read.headers.get("cache-control"), /^no-store/);
    assert.equal((await send("GET /dav/a.txt", password)).status, 401);
    // fetch() would claim that a script asks.
    const embedding = { ...login, "sec-fetch-site": "same-site", "sec-fetch-mode": "no-cors" };
    const embedded = await new Promise((got) =>
      get(`${base}/dav/a.txt`, { headers: embedding, agent: false }, got)
    );
    assert.equal(embedded.resume().statusCode, 401, base);
    assert.equal((await send("DELETE /dav/a.txt")).status, 204);
    const closed = await preflight(base, "GET /metrics", "authorization");
    assert.deepEqual([closed.status, /bucket/.test(closed.text)], [403, false], base);
  }));

Deno.test("a page of any origin uses links, and embeds only those without a password", () =>
  atEachEntrance(async (base, team) => {
    await team.admin("PUT /api/files/a.html", { body: "<script>1</script>" });
    const policyOf = ({ headers }) => headers.get("cross-origin-resource-policy");
    const open = await fromPage(base, `GET ${await linkOf(team, { name: "a.html" })}`);
    assert.deepEqual([open.text, policyOf(open)], ["<script>1</script>", "cross-origin"]);
    assert.match(open.headers.get("content-security-policy"), /^sandbox;/);
    await team.admin("PUT /api/files/a.png?type=text/html", { body: "<script>2</script>" });
    const typed = await fromPage(base, `GET ${await linkOf(team, { name: "a.png" })}`);
    assert.equal(typed.headers.get("content-type"), "text/html; charset=utf-8");
    assert.match(typed.headers.get("content-security-policy"), /^sandbox;/);
    const locked = await linkOf(team, { name: "a.html", password: "a password" });
    assert.equal((await fromPage(base, `GET ${locked}`)).status, 401);
    const unlocked = await fromPage(base, `GET ${locked}`, { headers: password });
    assert.deepEqual([unlocked.status, policyOf(unlocked)], [200, "same-origin"]);

    const wish = { kind: "upload", name: "inbox/", bytesMax: 1_000, password: "a password" };
    const inbox = await linkOf(team, wish);
    const sent = await fromPage(base, `PUT ${inbox}b`, { headers: password, body: "b" });
    assert.equal(sent.status, 201, sent.text);
    const form = { body: new URLSearchParams({ password: "a password" }) };
    const cookie = (await team.stranger(`POST ${inbox}`, form)).headers.get("set-cookie")
      .split(";")[0];
    for (const from of pages) {
      const ask = asking(base, from);
      const upload = { ...password, "content-type": "multipart/form-data; boundary=a" };
      assert.equal((await ask(`POST ${inbox}`, { headers: upload, body: "c" })).status, 403);
      assert.equal((await ask(`POST ${inbox}`, form)).status, 403);
      assert.equal((await ask(`PUT ${inbox}c`, { headers: { cookie }, body: "c" })).status, 403);
      assert.ok(!isReadable(await ask(`GET ${inbox}`, { headers: { cookie } })));
    }
  }));

Deno.test("a page reads the 429 after its wrong passwords, which do not lock its visitor out", () =>
  atEachEntrance(async (base, team) => {
    await team.admin("PUT /api/files/a", { body: "a" });
    const request = `GET ${await linkOf(team, { name: "a", password: "a password" })}`;
    const wrong = { headers: { authorization: `Basic ${btoa(":wrong")}` } };
    const { log } = team.services;
    const { warn } = log;
    const warned = [];
    log.warn = (event) => warned.push(event);
    try {
      for (let guess = 0; guess < 5; guess++) {
        assert.equal((await asking(base, pages[guess % 2])(request, wrong)).status, 401);
      }
      const slowed = await fromPage(base, request, wrong);
      assert.deepEqual([slowed.status, slowed.headers.has("retry-after")], [429, true]);
      assert.deepEqual(warned, [], base);
      assert.equal((await asking(base)(request, { headers: password })).status, 200, base);
      assert.equal((await asking(base)(request, wrong)).status, 401);
      assert.deepEqual(warned, ["login_failed"], base);
    } finally {
      log.warn = warn;
    }
  }));

Deno.test("a page reads the 503 of a gateway that has no node", async () => {
  using _stalls = ignoreStalls();
  const gateway = await gatewayOf([`http://127.0.0.1:${freePort()}`]);
  try {
    const response = await fromPage(gateway.http, "GET /api/files", { headers: tokenHeader });
    assert.deepEqual([response.status, response.headers.has("retry-after")], [503, true]);
  } finally {
    await gateway.stop();
  }
});

Deno.test("no operation gives another origin what a cookie, a cached login or an address allows", () =>
  atEachEntrance(async (base, { app, stranger }) => {
    const login = await stranger("POST /login", { body: new URLSearchParams({ token }) });
    const cookie = login.headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
    const own = { cookie, "sec-fetch-site": "same-origin" };
    // Another page of this site could find the response in the browser's cache.
    const listed = await stranger("GET /api/files", { headers: own });
    assert.deepEqual([listed.status, isReadable(listed)], [200, false]);
    const cached = { authorization: `Basic ${btoa(`:${token}`)}`, ...pages[1] };
    assert.ok(app.operations.length > 150);
    const others = ["POST /dav/a", "GET /ui/file", "POST /ui/forms/links/new"];
    for (const { at, access } of [...app.operations, ...others.map((at) => ({ at }))]) {
      // These are meant for every page. The client library is the same in every pool.
      if (/ \/s\//.test(at) || ["GET /health", "GET /api/client/:name"].includes(at)) continue;
      const request = at.replace(/:\w+(\{.*\})?|\*/g, "a");
      const what = `${request} at ${base}`;
      for (const headers of [{ cookie, ...page }, { cookie, ...pages[1] }, cached]) {
        const response = await asking(base, headers)(request);
        const isRefused = [401, 403].includes(response.status);
        // Anyone may ask for these, and the dashboard's pages may be opened from a link.
        const mayOpen = access === "public" || /^GET \/(ui\/\w+)?$/.test(at);
        assert.ok(isRefused || mayOpen && at.startsWith("GET"), `${what}: ${response.status}`);
        assert.ok(!isReadable(response) || isRefused, what);
      }
      if (access !== "public") continue;
      // These ignore a token, so one that is made up must not open them.
      const response = await asking(base, { ...page, authorization: "Bearer any" })(request);
      assert.ok(!isReadable(response) && (at.startsWith("GET") || response.status === 403), what);
    }
    assert.ok(isReadable(await asking(base, page)("GET /api/client/skyring.js")));
    const names = "range, x-forwarded-for, forwarded, cf-connecting-ip, skyring-address-proof";
    const { headers } = await preflight(base, "GET /health", names);
    assert.equal(headers.get("access-control-allow-headers"), "range");
  }));
