// One table of cases gives the same answers at a node, a gateway and an edge node.

import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { readWord } from "../../../../../server/api/app/gateway_word.ts";
import { addressesHeader } from "../../../../../shared/api/pool_addresses.ts";
import { trustedRoutes } from "../../../../../server/apps/edge/edge.ts";
import { createEdgeServer } from "../../../../../server/apps/edge/edge_server.ts";
import { FrequentBlocks } from "../../../../../server/apps/edge/frequent_blocks.ts";
import { memoryRuntime } from "../../../../../server/apps/edge/memory_cache.ts";
import { NodeSet } from "../../../../../server/apps/gateway/node_set.ts";
import { createFixture, now } from "../../../../http/app_fixture.ts";
import { rawSocket } from "../../../../http/socket.ts";
import { unreadLog } from "../../../../http/test_logs.ts";
import { testToken, tokenHeader } from "../../../../http/token_fetch.ts";
import { store, withGateway } from "./gateway_bench.ts";
import type { FakeOptions } from "./fake_node.ts";

type Check = (base: string, cid: string, uploads: EventEmitter) => Promise<void>;

/** Runs `check` at each of the three, which serve one stored file. */
function atEachEntrance(isPublic: boolean, check: Check): Promise<void> {
  const services = { holders: () => Promise.resolve([["12D3KooWA"]]) };
  const uploads = new EventEmitter();
  const change: FakeOptions["change"] = (pool) => ({
    push(body, options) {
      uploads.emit("began");
      return pool.push(body, options).finally(() => uploads.emit("ended"));
    },
  });
  const signed: FakeOptions["signed"] = async ({ body }) => {
    uploads.emit("began");
    const status = await new Response(body).arrayBuffer().then(() => 200, () => 400);
    uploads.emit("ended");
    return new Response(null, { status });
  };
  return withGateway(
    [{ config: { isPublic }, services, change, signed }],
    async ({ base, nodes }) => {
      await store(nodes, "a", new Uint8Array([1, 2, 3]));
      const cid = nodes[0]?.pool.files().get("a")?.cid ?? "";
      const given = nodes.map((node) => node.base);
      const known = new NodeSet({
        self: "edge",
        given,
        trustGiven: true,
        token: testToken,
        log: unreadLog,
      });
      await known.start();
      const edge = createEdgeServer(
        trustedRoutes({
          domains: {},
          desk: createFixture({ isPublic }).services,
          nodes: known,
          blocks: {
            sourceOf: () => ({
              list: () => assert.fail("one block needs no list"),
              read: ({ start, end }) => [new Uint8Array([1, 2, 3]).subarray(start, end)],
            }),
          },
          runtime: memoryRuntime(new FrequentBlocks(1_000)),
          log: unreadLog,
        }),
        { host: "127.0.0.1", port: 0, log: unreadLog },
      );
      try {
        for (const each of [...given, base, `http://127.0.0.1:${await edge.start()}`]) {
          await check(each, cid, uploads);
        }
      } finally {
        await edge.stop();
        await known.stop();
      }
    },
    { isPublic },
  );
}

async function headOf(url: string, init: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, init);
  await response.arrayBuffer();
  return response;
}

const origin = "https://app.example";
const withCookie = { origin, cookie: "a=b" };

Deno.test("with --public, any page may read /ipfs and /routing, also their errors", () =>
  atEachEntrance(true, async (base, cid) => {
    const cases = [
      ["GET", `/ipfs/${cid}`, 200],
      ["HEAD", `/ipfs/${cid}?format=raw`, 200],
      ["OPTIONS", `/ipfs/${cid}`, 204],
      ["GET", "/ipfs/nonsense", 400],
      ["GET", `/ipfs/${cid}/none`, 404],
      ["GET", "/ipns/name", 501],
      ["GET", `/routing/v1/providers/${cid}`, 200],
      ["OPTIONS", `/routing/v1/providers/${cid}`, 204],
      ["GET", "/routing/v1/providers/nonsense", 400],
    ] as const;
    for (const [method, path, expected] of cases) {
      const { status, headers } = await headOf(base + path, { method, headers: { origin } });
      const what = `${method} ${base}${path}`;
      assert.equal(status, expected, what);
      assert.equal(headers.get("access-control-allow-origin"), "*", what);
      assert.equal(headers.get("access-control-allow-methods"), "GET, HEAD, OPTIONS", what);
      assert.match(headers.get("access-control-allow-headers") ?? "", /\bRange\b/, what);
      assert.match(headers.get("access-control-expose-headers") ?? "", /X-Ipfs-Roots/, what);
      assert.equal(headers.get("cross-origin-resource-policy"), "cross-origin", what);
    }
    const { headers } = await headOf(`${base}/api/files`, {
      headers: { ...withCookie, ...tokenHeader },
    });
    assert.equal(headers.get("access-control-allow-origin"), null);
  }));

Deno.test("without --public, a page that sends a cookie can read no answer or refusal", () =>
  atEachEntrance(false, async (base, cid) => {
    const cases = [
      ["GET", `/ipfs/${cid}`, tokenHeader, 200],
      ["GET", `/routing/v1/providers/${cid}`, tokenHeader, 200],
      ["OPTIONS", `/ipfs/${cid}`, {}, 401],
      ["GET", "/api/status", {}, 401],
      ["GET", "/", { accept: "text/html" }, 401],
      ["POST", "/api/logins", tokenHeader, 403],
      ["GET", "/health", {}, 200],
      ["GET", "/ready", {}, 200],
    ] as const;
    for (const [method, path, more, expected] of cases) {
      const { status, headers } = await headOf(base + path, {
        method,
        headers: { ...more, ...withCookie },
      });
      const what = `${method} ${base}${path}`;
      assert.equal(status, expected, what);
      assert.equal(headers.get("access-control-allow-origin"), null, what);
      assert.equal(headers.get("cross-origin-resource-policy"), "same-origin", what);
      assert.ok(headers.has("skyring-version"), what);
    }
  }));

/** The whole answer to a request whose target and Host are sent as they are. */
async function askRaw(base: string, lines: readonly string[]): Promise<string> {
  const socket = await rawSocket(Number(new URL(base).port));
  const common = [`Authorization: Bearer ${testToken}`, "Connection: close"];
  socket.write(`${[...lines, ...common].join("\r\n")}\r\n\r\n`);
  return await socket.closed();
}

Deno.test("answers name the address that the visitor used, also behind an HTTPS proxy", () =>
  atEachEntrance(false, async (base, cid) => {
    const get = `GET /routing/v1/providers/${cid} HTTP/1.1`;
    const proxied = ["Host: pool.localhost", "X-Forwarded-Proto: https"];
    assert.match(
      await askRaw(base, [get, ...proxied]),
      /"\/dns\/pool.localhost\/tcp\/443\/tls\/http"/,
    );
    const { host, port } = new URL(base);
    assert.ok(
      (await askRaw(base, [get, `Host: ${host}`])).includes(`/127.0.0.1/tcp/${port}/http"`),
    );
    const docs = await askRaw(base, ["GET /api/docs HTTP/1.1", ...proxied]);
    assert.match(docs, /https:\/\/pool\.localhost\//);
  }));

Deno.test("a path with dot segments is refused, and not read as another name", () =>
  atEachEntrance(false, async (base) => {
    const lines = ["DELETE /api/files/x/../a HTTP/1.1", `Host: ${new URL(base).host}`];
    assert.match(await askRaw(base, lines), /^HTTP\/1.1 422.*"bad_name"/s);
  }));

Deno.test("a client that breaks off its upload does not make the node count as failed", () =>
  atEachEntrance(false, async (base, _, uploads) => {
    const { host, port } = new URL(base);
    for (const claim of [`Bearer ${testToken}`, "AWS4-HMAC-SHA256 Credential=a"]) {
      const client = await rawSocket(Number(port));
      const [began, ended] = [once(uploads, "began"), once(uploads, "ended")];
      const lines = ["PUT /api/files/cut HTTP/1.1", `Host: ${host}`, "Content-Length: 9000000"];
      client.write(`${lines.join("\r\n")}\r\nAuthorization: ${claim}\r\n\r\nsome bytes`);
      await began;
      client.socket.end();
      await ended;
      client.socket.destroy();
      assert.equal((await headOf(`${base}/ready`)).status, 200, base);
    }
  }));

Deno.test("a person who opens a link gets its page", () =>
  atEachEntrance(false, async (base) => {
    const made = await fetch(`${base}/api/shares`, {
      method: "POST",
      headers: { ...tokenHeader, "content-type": "application/json" },
      body: JSON.stringify({ name: "a", expires: now + 60_000 }),
    });
    const { url } = await made.json();
    const { status, headers } = await headOf(base + url, { headers: { accept: "text/html" } });
    assert.deepEqual(
      [status, headers.get("content-type")],
      [200, "text/html; charset=utf-8"],
      base,
    );
  }));

Deno.test("a gateway identifies the visitor when a file request asks for addresses", () =>
  withGateway([{}], async ({ base, nodes }) => {
    for (const asks of [{}, { [addressesHeader]: "none" }]) {
      await headOf(`${base}/api/files/a`, { headers: { ...tokenHeader, ...asks } });
    }
    const clients = nodes[0]?.asked.filter(({ path }) => path === "/api/files/a")
      .map(({ headers }) => readWord(headers, { token: testToken })?.client);
    assert.deepEqual(clients, [undefined, "127.0.0.1"]);
  }));
