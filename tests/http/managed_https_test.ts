// Tests a real server on loopback that serves both plain HTTP and TLS on one port.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { join } from "node:path";
import { createHttpServer } from "../../server/api/http/server.ts";
import { isProxied } from "../../server/platform/net/addresses/loopback.ts";
import { visitorAddress } from "../../server/api/app/gateway_word.ts";
import { ManagedCertificate } from "../../server/engine/access/https/managed_certificate.ts";
import { createCa, signLeaf } from "../../server/engine/access/https/pool_ca.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { createFixture } from "./app_fixture.ts";
import { fetchWithToken, testToken } from "./token_fetch.ts";
import { freePort } from "../e2e/free_port.ts";

const ca = await createCa();
const navigation = { accept: "text/html", "upgrade-insecure-requests": "1" };

async function startServer(names: readonly string[], limits = {}) {
  const folder = await Deno.makeTempDir();
  const { app, services: { log } } = createFixture();
  const options = { names: () => names, cachePath: join(folder, "https.json"), log };
  const first = new ManagedCertificate(options);
  first.start(async () => ({ pair: await signLeaf(ca, names), askAgainMs: 3_600_000 }));
  await until("the cached certificate", () => Deno.stat(options.cachePath).catch(() => undefined));
  first.stop();
  assert.equal(Deno.statSync(options.cachePath).mode, 0o100600);
  // Simulate a restart without a quorum: the pool provides no certificate, so this new instance
  // must load the one cached on disk.
  const certificate = new ManagedCertificate(options);
  const publicPort = freePort();
  const https = {
    certificate,
    publicUrl: undefined,
    publicPorts: [publicPort],
    publicHost: "127.0.0.1",
  };
  const clients: string[] = [];
  const server = createHttpServer(
    async (request, connection) => {
      clients.push(visitorAddress(request, { peer: connection.remoteAddress, config: {} }));
      return await app.fetch(request, connection);
    },
    { host: "127.0.0.1", port: 0, log, https, limits },
  );
  const [port, client] = [await server.start(), Deno.createHttpClient({ caCerts: [ca.cert] })];
  return {
    port,
    publicPort,
    clients,
    http: server,
    plain: `http://127.0.0.1:${port}`,
    secure: `https://127.0.0.1:${port}`,
    init: { client, redirect: "manual" } as const,
    async [Symbol.asyncDispose]() {
      await server.stop();
      client.close();
      await Deno.remove(folder, { recursive: true });
    },
  };
}

async function headersOf(url: string, init: RequestInit): Promise<Headers> {
  const response = await fetch(url, init);
  await response.bytes();
  return response.headers;
}

Deno.test("one port serves both schemes, and redirects only browsers that trust the CA", async () => {
  await using server = await startServer(["127.0.0.1", "nas.local", "fd00::1"]);
  const { plain, secure, init } = server;
  for (const [from, to] of [[plain, secure], [secure, plain]]) {
    const body = randomBytes(3_000_000);
    await (await fetchWithToken(`${from}/api/files/a`, { ...init, method: "PUT", body })).bytes();
    assert.ok(body.equals(await (await fetchWithToken(`${to}/api/files/a`, init)).bytes()));
    const session = (await headersOf(`${from}/?token=${testToken}`, init)).get("set-cookie");
    assert.equal(session?.includes("; Secure"), from === secure);
  }
  const visit = await headersOf(`${secure}/login`, { ...init, headers: navigation });
  assert.equal(visit.get("strict-transport-security"), null);
  const cookie = visit.get("set-cookie")?.split(";")[0] ?? "";
  const locationFor = async (headers: HeadersInit) =>
    (await headersOf(`${plain}/login?a=b`, { ...init, headers })).get("location");
  assert.equal(await locationFor({ ...navigation, cookie }), `${secure}/login?a=b`);
  assert.equal(await locationFor(navigation), null);
  assert.equal(await locationFor({ cookie }), null);
});

Deno.test("a connection that never completes a handshake or a request is closed", async () => {
  await using server = await startServer(["127.0.0.1"], { headersMs: 200 });
  await Promise.all(["", "\x16\x03", "\x16 is not TLS at all", "GET / HT"].map((start) => {
    const socket = connect(server.port, "127.0.0.1").resume();
    socket.write(start);
    // If the timeout fires before a busy server has read these bytes, its close is a TCP reset.
    return once(socket, "close").catch((error) => assert.equal(error.code, "ECONNRESET"));
  }));
});

Deno.test(
  needing(["openssl"], "clients reject the pool CA's signature for a public site"),
  async () => {
    for (const name of ["bank.example", "11.0.0.1", "2001:db8::1", "nas.local"]) {
      const env = { CA: ca.cert, LEAF: (await signLeaf(ca, [name])).cert };
      const script =
        'openssl verify -x509_strict -purpose sslserver -CAfile <(echo "$CA") <<< "$LEAF" 2>&1';
      const { stdout } = await new Deno.Command("bash", { args: ["-c", script], env }).output();
      assert.match(
        new TextDecoder().decode(stdout),
        name === "nas.local" ? /OK/ : /subtree violation/,
      );
    }
    await using server = await startServer(["127.0.0.1", "bank.example"]);
    await assert.rejects(
      fetch(server.secure, server.init),
      (error) => /NameConstraint/.test(Deno.inspect(error)),
    );
  },
);

Deno.test("a public port upgrades only over TLS, and a stop closes its connections", async () => {
  await using server = await startServer(["127.0.0.1"]);
  server.http.node.on("upgrade", (_request, socket) => socket.end("HTTP/1.1 101 OK\r\n\r\n"));
  const target = { host: "127.0.0.1", port: server.publicPort, ca: ca.cert };
  const statusOf = async (socket: Socket, headers: string) => {
    socket.write(`GET /health HTTP/1.1\r\nHost: 127.0.0.1\r\n${headers}\r\n`);
    return String(await once(socket, "data")).split(" ")[1];
  };
  const sockets = [
    connect(target),
    connectTls(target),
    connectTls(target),
    connect(target),
  ] as const;
  const closed = sockets.map((socket) => once(socket.resume(), "close"));
  const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
  assert.equal(await statusOf(sockets[0], upgrade), "308");
  assert.equal(await statusOf(sockets[1], upgrade), "101");
  assert.equal(await statusOf(sockets[2], ""), "200");
  await server.http.stop();
  await Promise.all(closed);
});

Deno.test("a client of a public port is not trusted as local, even through a tunnel", async () => {
  await using server = await startServer(["127.0.0.1"]);
  const host = "127.0.0.1";
  const areLocal: boolean[] = [];
  server.http.node.on("upgrade", ({ headers }, socket) => {
    areLocal.push(!isProxied(Object.keys(headers)));
    socket.end("HTTP/1.1 101 OK\r\n\r\n");
  });
  for (const port of [server.port, server.publicPort]) {
    const headers = { "x-forwarded-for": "192.0.2.1" };
    await headersOf(`https://${host}:${port}/health`, { ...server.init, headers });
    const socket = connectTls({ host, port, ca: ca.cert }).resume();
    socket.write(
      `GET / HTTP/1.1\r\nHost: ${host}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n`,
    );
    await once(socket, "close");
  }
  assert.deepEqual(server.clients, ["192.0.2.1", host]);
  assert.deepEqual(areLocal, [true, false]);
});

Deno.test("a renewal logs only the names that were certified", async () => {
  const [folder, ready] = [await Deno.makeTempDir(), Promise.withResolvers()];
  const logged: unknown[] = [];
  const certificate = new ManagedCertificate({
    names: () => ["files.example", "dead.example"],
    acme: { directory: "https://ca.invalid/dir" },
    cachePath: join(folder, "https.json"),
    log: { ...createFixture().services.log, info: (_, fields) => void logged.push(fields?.names) },
    onReady: ready.resolve,
  });
  const pair = await signLeaf(ca, ["files.example"]);
  certificate.start(() => Promise.resolve({ pair, askAgainMs: 3_600_000 }));
  await ready.promise;
  certificate.stop();
  await Deno.remove(folder, { recursive: true });
  assert.deepEqual(logged, ["files.example"]);
});
