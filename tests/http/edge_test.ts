// The edge handler without the admin token, in front of the real routes of a node.

import assert from "node:assert/strict";
import { gunzipSync, gzipSync } from "node:zlib";
import { PutBucketPolicyCommand, PutObjectCommand } from "../packages/aws_s3.ts";
import { FrequentBlocks } from "../../server/apps/edge/frequent_blocks.ts";
import { memoryRuntime } from "../../server/apps/edge/memory_cache.ts";
import { MiB } from "../../shared/base/limits.ts";
import { readEdgeSettings } from "../../web/edge/edge_settings.ts";
import { createPublicEdge, failureResponse } from "../../web/edge/public_edge.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { post, shareFile } from "../edge/shared_file.ts";
import { startUplink } from "../edge/uplink.ts";
import { withTeam } from "./team.ts";
import { tokenHeader } from "./token_fetch.ts";
import script from "../../web/edge/edge.ts";
import { limitWarnings } from "../../web/edge/warnings.ts";

const size = 6 * MiB + 123;
const content = bytesOf(1, size);
const withPassword = (password: string) => ({ authorization: `Basic ${btoa(`:${password}`)}` });

/** One node has two uplinks, so that it appears as two nodes. Each `start()` has an empty cache. */
function edgeTest(name: string, use) {
  Deno.test(name, () =>
    withTeam(async (team) => {
      await using first = await startUplink(team.endpoint);
      await using second = await startUplink(team.endpoint);
      const background = [];
      const warnings = [];
      const warn = limitWarnings((line) => warnings.push(line));
      const start = (variables = {}, overrides = {}) => {
        const all = { SKYRING_JOIN: `${first.url},${second.url}`, ...variables };
        const serve = createPublicEdge(readEdgeSettings((name) => all[name]), warn);
        const runtime = memoryRuntime(new FrequentBlocks(16 * MiB));
        const cache = { ...runtime.cache, sliceBytes: 4 * MiB };
        return (path: string, { address = "192.0.2.1", ...init } = {}) => {
          const request = new Request(new URL(path, "https://edge.test"), init);
          const waitUntil = (work) => background.push(work);
          const own = { cache, address, waitUntil, freesSentChunks: false };
          return serve(request, { ...runtime, ...own, ...overrides })
            .catch((error) => failureResponse(error, request));
        };
      };
      const share = (options = {}) => shareFile(team.endpoint, { size, ...options });
      const copies = () => (first.sentBytes + second.sentBytes) / size;
      await use({ ...team, first, second, start, share, copies, warnings });
      await Promise.all(background);
    }));
}

async function statusOf(pending: Promise<Response>): Promise<number> {
  const response = await pending;
  await response.bytes();
  return response.status;
}

async function assertContent(pending: Promise<Response>): Promise<void> {
  assertSameBytes(await (await pending).bytes(), content);
}

edgeTest("an edge node fetches a link once, and a node decides on each request", async (scene) => {
  const { url, id, cid } = await scene.share();
  const edge = scene.start();
  for (const status of ["fwd=miss", "hit"]) {
    const { headers, body } = await edge(url);
    assert.equal(headers.get("cache-status"), `skyring; ${status}`);
    await body.cancel();
  }
  await Promise.all([1, 2, 3].map(() => assertContent(edge(url))));
  const tail = await edge(url, { headers: { range: "bytes=-200" } });
  assert.equal(tail.headers.get("content-range"), `bytes ${size - 200}-${size - 1}/${size}`);
  assertSameBytes(await tail.bytes(), content.subarray(-200));
  await assertContent(edge(url, { headers: { range: "bytes=0-1", "if-range": '"other"' } }));
  assert.ok(scene.copies() < 1.01, `${scene.copies()} copies`);
  assert.equal(await statusOf(edge(url, { headers: { "if-none-match": `"${cid}"` } })), 304);
  assert.equal(await statusOf(edge(url, { headers: { range: `bytes=${size}-` } })), 416);
  assert.equal((await edge(url, { method: "HEAD" })).headers.get("content-length"), `${size}`);
  assert.equal(await statusOf(edge(`${url}?view=block-hashes&page=x`)), 422);
  await scene.api(`DELETE /api/links/${id}`);
  const { status } = await scene.raw(url);
  assert.ok(status >= 400);
  assert.equal(await statusOf(edge(url)), status);
  assert.equal(await statusOf(edge(`${url}?view=block-hashes`)), status);
});

edgeTest("an edge node continues at another node after a failure or damage", async (scene) => {
  const { url } = await scene.share();
  const damage = (chunk) => void (chunk.length > 9_000 && chunk[9_000]++);
  for (const fault of [damage, () => assert.ok(scene.first.sentBytes < 1.5 * MiB)]) {
    Object.assign(scene.first, { sentBytes: 0, onChunk: fault });
    await assertContent(scene.start()(url));
  }
  const locked = await scene.share({ seed: 2, size: 1, password: "right" });
  const form = { method: "POST", body: new URLSearchParams({ password: "right" }) };
  assert.equal(await statusOf(scene.start()(locked.url, form)), 303, "a write avoids a dead node");

  const edge = scene.start();
  scene.first.onChunk = scene.second.onChunk = damage;
  assert.equal((await (await edge(url)).json()).code, "corrupt");
  scene.first.onChunk = scene.second.onChunk = () => assert.fail("offline");
  assert.equal(await statusOf(edge(url)), 503);
  assert.ok(scene.warnings.at(-1).startsWith(`Cannot reach ${scene.second.url}: `));
  assert.doesNotMatch(scene.warnings.join(), /\/s\//);
  scene.first.onChunk = undefined;
  await assertContent(edge(url));
});

edgeTest("an edge node never mixes two versions of a file", async ({ share, start }) => {
  const { url } = await share({ follow: true });
  const edge = start();
  const running = await edge(url);
  await share({ seed: 2, name: "media/1.bin" });
  await assert.rejects(running.bytes(), /the file has changed/);
  assertSameBytes(await (await edge(url)).bytes(), bytesOf(2, size));
});

edgeTest("a download from the HTTP API survives an overwrite", async ({ share, start }) => {
  await share();
  const edge = start({ SKYRING_EDGE_API: "true" });
  const running = await edge("/api/files/media/1.bin", { headers: tokenHeader });
  await share({ seed: 2, size: 10, name: "media/1.bin" });
  assertSameBytes(await running.bytes(), content);
});

edgeTest("an edge node asks another node for a list or range that one refuses", async (scene) => {
  const { url } = await scene.share();
  await using refusing = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ method }) =>
      method === "HEAD"
        ? fetch(scene.endpoint + url, { method })
        : new Response("", { status: 403 }),
  );
  const nodes = `http://127.0.0.1:${refusing.addr.port},${scene.first.url}`;
  const edge = scene.start({ SKYRING_JOIN: nodes });
  await assertContent(edge(url));
  await assertContent(edge(url));
  assert.ok(scene.copies() < 1.01, `${scene.copies()} copies`);
});

edgeTest("an edge node stays within a platform's limit on calls", async (scene) => {
  const { url } = await scene.share({ size: 24 * MiB });
  const { cache } = memoryRuntime(new FrequentBlocks(MiB));
  let cacheCalls = 0;
  for (const name of ["read", "has", "put"]) {
    const original = cache[name];
    cache[name] = (...args) => {
      cacheCalls++;
      return original(...args);
    };
  }
  const calls = { left: 50 };
  const response = await scene.start({}, { cache, calls })(url);
  assertSameBytes(await response.bytes(), bytesOf(1, 24 * MiB));
  assert.equal(cacheCalls + scene.first.requests.length, 50 - calls.left);
  assert.ok(calls.left >= 0);
});

edgeTest("a visitor of an edge node is not local, and gets no token proof", async (scene) => {
  const headers = { "skyring-challenge": "0".repeat(32) };
  await statusOf(scene.start()("http://edge.test/ready", { headers }));
  assert.match(scene.first.requests.join(), /x-forwarded-proto: http\r/);
  assert.doesNotMatch(scene.first.requests.join(), /challenge/);
});

edgeTest("an edge key separates visitors until it is revoked, and opens nothing", async (scene) => {
  const { url } = await scene.share({ size: 10, password: "right" });
  const { id, key } = await post(`${scene.endpoint}/api/edge-keys`, { name: "test" });
  const edge = scene.start({ SKYRING_EDGE_KEY: key });
  const clients = [];
  scene.accounts.passwords.check = (_password, { client }) => {
    clients.push(client);
    return Promise.resolve(false);
  };
  const headers = {
    ...withPassword("wrong"),
    "skyring-visitor": "192.0.2.8",
    "x-forwarded-for": "192.0.2.9",
  };
  assert.equal(await statusOf(edge(url, { headers })), 401);
  await statusOf(edge(url, { headers, address: "192.0.2.2" }));
  assert.deepEqual(clients.splice(0), ["192.0.2.1", "192.0.2.2"], "each guess counts once");
  for (const path of [url, `${url}?view=block-hashes`, "/api/files/media/1.bin"]) {
    const headers = { authorization: `Bearer ${key}`, "skyring-edge-key": key };
    assert.equal((await scene.raw(path, { headers })).status, 401);
  }
  await statusOf(scene.start()(url, { headers }));
  await statusOf(
    scene.start({ SKYRING_EDGE_KEY: `edge-${id}-${"0".repeat(48)}` })(url, { headers }),
  );
  assert.equal((await scene.api(`DELETE /api/edge-keys/${id}`)).status, 204);
  await statusOf(edge(url, { headers }));
  assert.deepEqual(clients, Array(3).fill("127.0.0.1"));
  assert.equal((await scene.api(`DELETE /api/edge-keys/${id}`)).status, 404);
  assert.equal((await scene.api("POST /api/edge-keys", { name: "" })).status, 422);
});

edgeTest(
  "an edge node forwards forms, uploads and archives",
  async ({ share, start, endpoint }) => {
    const edge = start();
    const { url } = await share({ size: 10, password: "right" });
    const submit = (origin) =>
      edge(url, {
        method: "POST",
        headers: { origin },
        body: new URLSearchParams("password=right"),
      });
    assert.equal(await statusOf(submit("https://other.test")), 403);
    const cookie = (await submit("https://edge.test")).headers.get("set-cookie");
    assert.match(cookie, /Lax; Secure$/);
    assert.equal(await statusOf(edge(url, { headers: { cookie: cookie.split(";")[0] } })), 200);
    assert.equal(await statusOf(edge(url)), 401, "the cached file still needs its password");
    const linkOf = async (kind) =>
      (await post(`${endpoint}/api/links`, {
        kind,
        ...kind === "upload" && { bytesMax: MiB },
        names: ["media/"],
        expires: Date.now() + 3_600_000,
      })).url;
    const folder = await linkOf("folder");
    assert.doesNotMatch(await (await edge(folder)).text(), /new text/);
    const upload = edge(`${await linkOf("upload")}new.txt`, { method: "PUT", body: "new text" });
    assert.equal(await statusOf(upload), 201);
    assert.match(await (await edge(folder)).text(), /^PK.*new text/s);
  },
);

edgeTest("an edge node serves only links and public files by default", async (scene) => {
  const { cid } = await scene.share();
  const edge = scene.start();
  const asAdmin = { headers: { ...tokenHeader, cookie: "session=secret" } };
  for (const path of ["/", "/login", "/ui/files", "/api/files/media/1.bin", "/dav/", "/metrics"]) {
    assert.equal(await statusOf(edge(path, asAdmin)), 403, path);
  }
  assert.deepEqual(scene.first.requests, []);
  assert.equal(await statusOf(edge(`/ipfs/${cid}`, asAdmin)), 401);
  assert.equal(await statusOf(edge("/media/1.bin", asAdmin)), 403);
  assert.equal(await statusOf(edge("/media/1.bin?view=block-hashes")), 403);
  assert.doesNotMatch(scene.first.requests.join(), /authorization|cookie/);

  const Statement = [{
    Effect: "Allow",
    Principal: "*",
    Action: "s3:GetObject",
    Resource: "arn:aws:s3:::media/*",
  }];
  const Policy = JSON.stringify({ Version: "2012-10-17", Statement });
  await scene.s3.send(new PutBucketPolicyCommand({ Bucket: "media", Policy }));
  scene.services.config.isPublic = true;
  for (const path of ["/media/1.bin", `/ipfs/${cid}`]) {
    const fresh = scene.start();
    await assertContent(fresh(path));
    await assertContent(fresh(path));
  }
  assert.ok(scene.copies() < 2.01, `${scene.copies()} copies`);
  const packed = { Bucket: "media", Key: "a.txt", Body: gzipSync("text"), ContentEncoding: "gzip" };
  await scene.s3.send(new PutObjectCommand(packed));
  const response = await edge("/media/a.txt");
  assert.equal(response.headers.get("content-encoding"), "gzip");
  assert.equal(String(gunzipSync(await response.bytes())), "text");

  using _ = decompressEveryFetch();
  for (const [range, end] of [[undefined, undefined], ["bytes=0-9", 10]]) {
    const got = await edge("/media/a.txt?v=1", { headers: range ? { range } : {} });
    assert.equal(got.headers.get("content-encoding"), "gzip");
    assert.ok(!got.headers.has("skyring-content-encoding"));
    assertSameBytes(await got.bytes(), packed.Body.subarray(0, end));
  }

  const lasting = { Bucket: "media", Key: "b.txt", Body: "b", CacheControl: "max-age=3600" };
  await scene.s3.send(new PutObjectCommand(lasting));
  for (const method of ["GET", "HEAD"]) {
    const got = await edge("/media/b.txt", { method });
    await got.bytes();
    assert.match(got.headers.get("cache-control"), /max-age=3600/);
    assert.equal(got.headers.get("deno-cdn-cache-control"), "no-store");
  }
});

/** Makes fetch() ignore `Accept-Encoding: identity`, as it does in Deno 2.5. */
function decompressEveryFetch(): Disposable {
  const realFetch = globalThis.fetch;
  globalThis.fetch = async (url, init) => {
    const response = await realFetch(url, init);
    if (response.headers.get("content-encoding") !== "gzip") return response;
    const headers = [...response.headers].filter(([name]) => !/^content-(enc|len)/.test(name));
    const body = response.body?.pipeThrough(new DecompressionStream("gzip"));
    return new Response(body, { status: response.status, headers });
  };
  return { [Symbol.dispose]: () => void (globalThis.fetch = realFetch) };
}

edgeTest("an edge node does not forward what a CDN says about the visitor", async (scene) => {
  const { url } = await scene.share({ size: 1 });
  const headers = { "cf-connecting-ip": "192.0.2.7", "cf-ray": "1", "cdn-loop": "cloudflare" };
  assert.equal(await statusOf(scene.start()(url, { headers })), 200);
  assert.deepEqual(
    new Set(scene.first.requests.join().match(/^(cf|cdn)-[\w-]+/gim)),
    new Set(["cdn-loop"]),
  );
});

edgeTest("with SKYRING_EDGE_API, each user's own permissions apply to the cache", async (scene) => {
  await scene.share();
  const edge = scene.start({ SKYRING_EDGE_API: "true" });
  const path = "/api/files/media/1.bin";
  const as = async (name, grants) => ({
    headers: { authorization: `Bearer ${(await scene.add(name, { grants })).key.secret}` },
  });
  const reader = await as("anna", [{ folder: "media/", access: "read" }]);
  await assertContent(edge(path, reader));
  await assertContent(edge(path, reader));
  assert.ok(scene.copies() < 1.01, `${scene.copies()} copies`);
  const other = await as("ben", []);
  assert.equal(await statusOf(edge(path, other)), 403);
  assert.equal(await statusOf(edge(`${path}?view=block-hashes`, other)), 403);
  assert.equal(await statusOf(edge(path)), 401);
});

Deno.test("an edge node names a wrong setting, but not its value", () => {
  for (const name of ["SKYRING_JOIN", "SKYRING_EDGE_KEY", "SKYRING_EDGE_API"]) {
    const variables = { SKYRING_JOIN: "http://127.0.0.1", [name]: "s3cret" };
    const expected = new RegExp(`Cannot use ${name}: (?!.*s3cret)`);
    assert.throws(() => readEdgeSettings((one) => variables[one]), expected);
  }
});

Deno.test("a misconfigured edge script responds with 503, and logs that once", async () => {
  using stubs = new DisposableStack();
  stubs.adopt(console.warn, (warn) => console.warn = warn);
  const lines = [];
  console.warn = (line) => lines.push(line);
  const ask = () => statusOf(script.fetch(new Request("http://edge.test/"), { SKYRING_JOIN: "" }));
  assert.deepEqual(await Promise.all([ask(), ask()]), [503, 503]);
  assert.match(lines.join("\n"), /^.*SKYRING_JOIN.*$/);
});
