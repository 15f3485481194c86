// The settings for nginx in docs/network.md, as they stand there: a real nginx in front of a real
// node passes files of any size and WebSockets on, over TLS. Its port is not 443, so every program
// that names the port in `Host` shows whether the port gets through.

import assert from "node:assert/strict";
import { GetObjectCommand, PutObjectCommand, S3Client } from "../packages/aws_s3.ts";
import { Agent, request } from "node:https";
import { join } from "node:path";
import { WebSocket } from "ws";
import { needing } from "../gate/needs.ts";
import { testTls } from "../http/test_certificate.ts";
import { testToken, tokenHeader } from "../http/token_fetch.ts";
import { freePort } from "./free_port.ts";
import { withNginx } from "./nginx.ts";
import { checkout } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";

const name = "files.example.org";

async function settingsFor(folder: string, ports: { proxy: number; node: number }) {
  const page = await Deno.readTextFile(join(checkout, "docs/network.md"));
  const [, server = ""] = /```text\n(server \{.*?)```/s.exec(page) ?? [];
  return server.replace("listen 443", `listen 127.0.0.1:${ports.proxy}`)
    .replace("/etc/ssl/files.pem", join(folder, "cert.pem"))
    .replace("/etc/ssl/files.key", join(folder, "key.pem"))
    .replace("127.0.0.1:8080", `127.0.0.1:${ports.node}`);
}

interface Answer {
  readonly status: number | undefined;
  readonly body: Uint8Array;
}

function ask(
  port: number,
  method: string,
  { body, path = "/api/files/large", headers }: {
    body?: Uint8Array;
    path?: string;
    headers?: Record<string, string>;
  } = {},
): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const asked = request({
      host: "127.0.0.1",
      port,
      method,
      path,
      rejectUnauthorized: false,
      headers: { host: `${name}:${port}`, ...tokenHeader, ...headers },
    }, async (answer) => {
      const pieces: Uint8Array[] = [];
      for await (const piece of answer) pieces.push(piece);
      resolve({
        status: answer.statusCode,
        body: new Uint8Array(await new Blob(pieces as BlobPart[]).arrayBuffer()),
      });
    });
    asked.on("error", reject);
    asked.end(body);
  });
}

async function speaksLibp2p(port: number): Promise<void> {
  const greeting = "\x13/multistream/1.0.0\n";
  const socket = new WebSocket(`wss://127.0.0.1:${port}/`, {
    rejectUnauthorized: false,
    headers: { host: name, ...tokenHeader },
  });
  const answer = await new Promise<string>((resolve, reject) => {
    socket.on("open", () => socket.send(new TextEncoder().encode(greeting)));
    socket.on("message", (data) => resolve(String(data)));
    socket.on("error", reject);
  });
  assert.equal(answer.slice(0, greeting.length), greeting);
  const closed = new Promise((resolve) => socket.on("close", resolve));
  socket.close();
  await closed;
}

async function keepsOrigin(port: number): Promise<void> {
  const origin = `https://${name}:${port}`;
  const move = { path: "/dav/large", headers: { destination: `${origin}/dav/moved` } };
  assert.equal((await ask(port, "MOVE", move)).status, 201);
  const body = new TextEncoder().encode(`token=${testToken}`);
  const login = { path: "/login", body, headers: { origin, "sec-fetch-site": "same-origin" } };
  assert.equal((await ask(port, "POST", login)).status, 303);
}

async function speaksS3(port: number): Promise<void> {
  const utf8 = (text: string) => new TextEncoder().encode(text);
  const wish = { body: utf8("{}"), headers: { "content-type": "application/json" } };
  const made = await ask(port, "POST", { path: "/api/access", ...wish });
  const { id, secret } = JSON.parse(new TextDecoder().decode(made.body));
  await ask(port, "PUT", { path: "/api/files/photos/first", body: utf8("makes the bucket") });
  const s3 = new S3Client({
    endpoint: `https://127.0.0.1:${port}`,
    region: "any",
    forcePathStyle: true,
    credentials: { accessKeyId: id, secretAccessKey: secret },
    requestHandler: { httpsAgent: new Agent({ rejectUnauthorized: false }) },
  });
  try {
    const place = { Bucket: "photos", Key: "a b.jpg" };
    const Metadata = { taken_at: "noon", "lens.mm": "35" };
    await s3.send(new PutObjectCommand({ ...place, Body: "picture", Metadata }));
    const got = await s3.send(new GetObjectCommand(place));
    assert.equal(await got.Body?.transformToString(), "picture");
    assert.deepEqual(got.Metadata, Metadata);
  } finally {
    s3.destroy();
  }
}

Deno.test({
  ...needing(["nginx"], "nginx passes files and WebSockets on, as docs/network.md says"),
  fn: async () => {
    const flags = [`--allow-host=${name}`, `--advertise=https://${name}`];
    await NodePool.with({ nodes: 1, flags }, async (pool) => {
      const ports = { proxy: freePort(), node: pool.node(0).options.port };
      const folder = join(pool.folder, "nginx");
      await Deno.mkdir(folder);
      await Deno.writeTextFile(join(folder, "cert.pem"), testTls.cert);
      await Deno.writeTextFile(join(folder, "key.pem"), testTls.key);
      const server = await settingsFor(folder, ports);
      await withNginx({ folder, server, port: ports.proxy }, async () => {
        const bytes = crypto.getRandomValues(new Uint8Array(60_000));
        const large = new Uint8Array(3_000_000).map((_, index) => bytes[index % 60_000] ?? 0);
        assert.equal((await ask(ports.proxy, "PUT", { body: large })).status, 201);
        const { status, body } = await ask(ports.proxy, "GET");
        assert.equal(status, 200);
        assert.deepEqual(body, large);
        await speaksLibp2p(ports.proxy);
        await keepsOrigin(ports.proxy);
        await speaksS3(ports.proxy);
      });
    });
  },
});
