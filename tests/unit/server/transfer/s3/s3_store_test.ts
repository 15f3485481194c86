// The S3 client against stores that are busy, that move buckets, and whose line breaks.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { S3Store } from "../../../../../server/transfer/s3/s3_store.ts";
import { statusOf } from "../../../../../server/transfer/s3/store_errors.ts";

async function listen(answer: RequestListener) {
  const server = createServer(answer).listen(0, "127.0.0.1");
  await once(server, "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const login = { origin: `http://${host}`, id: "id", secret: "secret", region: "us-east-1" };
  const close = () => {
    server.closeAllConnections();
    return server[Symbol.asyncDispose]();
  };
  return {
    host,
    store: new S3Store(login, new AbortController().signal),
    [Symbol.asyncDispose]: close,
  };
}

Deno.test("S3Store asks again after a 503 or a dropped request, and not after a 403", async () => {
  const asked: unknown[] = [];
  await using old = await listen((request, response) => {
    asked.push(request.url);
    if (request.url === "/closed") response.writeHead(403).end();
    else if (asked.length === 1) request.socket.destroy();
    else if (asked.length === 2) response.writeHead(503).end();
    else response.end("here");
  });
  assert.equal(await old.store.text({ bucket: "box" }), "here");
  await assert.rejects(old.store.text({ bucket: "closed" }), (error) => statusOf(error) === 403);
  assert.deepEqual(asked, ["/box", "/box", "/box", "/closed"]);
});

for (const knowsRanges of [true, false]) {
  Deno.test(`S3Store.download() goes on after breaks; ranges: ${knowsRanges}`, async () => {
    const content = "0123456789";
    let end = 0;
    await using old = await listen(({ headers, socket }, response) => {
      const from = knowsRanges ? Number(/\d+/.exec(headers.range ?? "0")) : 0;
      if (end > 0 && headers["if-match"] !== '"tag"') return void response.writeHead(412).end();
      response.writeHead(from > 0 ? 206 : 200, { etag: '"tag"', "content-length": 10 - from });
      response.write(content.slice(from, end += 4), () => socket.end());
    });
    const { bytes, close } = await old.store.download({ bucket: "box", key: "a" });
    assert.equal(Buffer.concat(await Array.fromAsync(bytes)).toString(), content);
    close();
  });
}

Deno.test("S3Store follows a bucket to its region and host, and remembers them", async () => {
  await using far = await listen(({ headers, url }, response) => {
    if (headers.authorization?.includes("/eu-2/s3/")) response.end(`far ${url}`);
    else response.writeHead(400).end("<Error><Region>eu-2</Region></Error>");
  });
  let redirects = 0;
  await using near = await listen(({ url }, response) => {
    if (!url?.startsWith("/far")) return void response.end("near");
    redirects++;
    response.writeHead(301).end(`<Error><Endpoint>far.${far.host}</Endpoint></Error>`);
  });
  assert.equal(await near.store.text({ bucket: "far" }), "far /far");
  assert.equal(await near.store.text({ bucket: "far", key: "a" }), "far /far/a");
  assert.equal(await near.store.text({ bucket: "box" }), "near");
  assert.equal(redirects, 1);
});

Deno.test("S3Store goes through the proxy of the environment", async () => {
  await using proxy = await listen(({ url, headers }, response) => {
    response.end(`${url} at ${headers.host}`);
  });
  const login = { origin: "http://store.test:9000", id: "id", secret: "secret", region: "eu" };
  const environment = (name: string) => name === "http_proxy" ? proxy.host : undefined;
  const store = new S3Store(login, new AbortController().signal, environment);
  const answer = await store.text({ bucket: "box", key: "a b", query: { acl: "" } });
  assert.equal(answer, "http://store.test:9000/box/a%20b?acl= at store.test:9000");
});
