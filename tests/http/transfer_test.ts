// Files over real sockets: clients that leave, short bodies and lost blocks.

import assert from "node:assert/strict";
import { createHttpServer } from "../../server/api/http/server.ts";
import { until } from "../e2e/until.ts";
import { createFixture } from "./app_fixture.ts";
import { createFixturePool, type FixturePool } from "./fixture_pool.ts";
import { rawSocket } from "./socket.ts";
import { fetchWithToken as fetch, tokenHeader, tokenLine } from "./token_fetch.ts";
import { unreadLog } from "./test_logs.ts";
import { needing } from "../gate/needs.ts";

async function withPool(
  make: (inner: FixturePool) => FixturePool,
  use: (port: number, pool: FixturePool) => Promise<void>,
): Promise<void> {
  const inner = createFixturePool();
  const { app } = createFixture({}, { pool: make(inner) });
  const server = createHttpServer(
    async (request, connection) => await app.fetch(request, connection),
    { host: "127.0.0.1", port: 0, log: unreadLog },
  );
  const port = await server.start();
  try {
    await use(port, inner);
  } finally {
    await server.stop();
  }
}

const url = (port: number, path: string) => `http://127.0.0.1:${port}${path}`;

Deno.test("GET stops reading from the pool, and aborts it, when the client leaves", async () => {
  let reading = 0;
  let aborted = false;
  const endless = (inner: FixturePool): FixturePool => ({
    ...inner,
    async open(name) {
      const file = await inner.open(name);
      async function* read(_range: unknown, signal?: AbortSignal) {
        signal?.addEventListener("abort", () => aborted = true);
        reading++;
        try {
          for (;;) yield new Uint8Array(65_536);
        } finally {
          reading--;
        }
      }
      return { ...file, info: { ...file.info, size: Number.MAX_SAFE_INTEGER }, read };
    },
  });
  await withPool(endless, async (port) => {
    await (await fetch(url(port, "/api/files/x"), { method: "PUT", body: "x" })).text();
    const clients = await Promise.all(Array.from({ length: 8 }, () => rawSocket(port)));
    for (const client of clients) {
      client.write(`GET /api/files/x HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n${tokenLine}\r\n`);
      await client.until(/\r\n\r\n/);
      client.socket.pause(); // it would fill this process with the endless file
    }
    // Headers may leave before the first read.
    await until("all reads begun", () => reading === 8);
    clients.forEach((client) => client.socket.destroy());
    await until("all reads ended", () => reading === 0 && aborted);
  });
});

Deno.test("PUT that ends short leaves the old version and answers nothing good", async () => {
  await withPool((inner) => inner, async (port, pool) => {
    await (await fetch(url(port, "/api/files/x"), { method: "PUT", body: "old" })).text();
    const before = pool.files().get("x")?.cid;
    for (const framing of ["Content-Length: 500000", "Transfer-Encoding: chunked"]) {
      const client = await rawSocket(port);
      const head = `PUT /api/files/x HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n${tokenLine}` +
        `${framing}\r\n\r\n`;
      client.write(`${head}5\r\nhello\r\n`);
      client.socket.end();
      assert.doesNotMatch(await client.closed(), /^HTTP\/1\.1 2/);
      assert.equal(pool.files().get("x")?.cid, before);
    }
  });
});

Deno.test(
  needing(["curl"], "curl fails on a file that loses a block midway, and gets an early refusal"),
  async () => {
    await withPool((inner) => inner, async (port, pool) => {
      const body = new Uint8Array(2_000_000).map((_, index) => index >> 12);
      const small = url(port, "/api/files/x?chunk-size=256KiB");
      await (await fetch(small, { method: "PUT", body })).text();
      const map = await (await fetch(url(port, "/api/files/x?view=blocks"))).json();
      await pool.lose([map.items[5].cid]);
      const pulled = await new Deno.Command("curl", {
        args: [
          ...["-sS", "-m", "20", "-o", "/dev/null"],
          ...["-H", `Authorization: ${tokenHeader.authorization}`, url(port, "/api/files/x")],
        ],
      }).output();
      assert.notEqual(pulled.code, 0);
      const refused = await fetch(url(port, "/api/files/x"), {
        method: "PUT",
        body: new Uint8Array(8_000_000),
        headers: { "if-none-match": "*" },
      });
      assert.equal(refused.status, 412);
      await refused.body?.cancel();
    });
  },
);
