// The line protocol over real sockets and a pool in memory: commands, bodies, limits, ends.

import assert from "node:assert/strict";
import { connect } from "node:net";
import { fc } from "../../../../property.ts";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import type { Services } from "../../../../../server/api/app/services.ts";
import type { HealLine } from "../../../../../server/engine/upkeep/replication/heal.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import {
  createLineServer,
  type LineServerOptions,
} from "../../../../../server/api/line/line_server.ts";
import { MemoryShare, RequestMemory } from "../../../../../server/api/http/request_memory.ts";
import { budgetLimitsOf } from "../../../../../shared/access/memory/request_shares.ts";
import { createLog } from "../../../../../server/platform/work/log.ts";
import { standingStill } from "../../../../e2e/until.ts";
import { createFixturePool, type FixturePool } from "../../../../http/fixture_pool.ts";
import { createFixture, node, status } from "../../../../http/app_fixture.ts";
import { rawSocket } from "../../../../http/socket.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { healReport } from "../../../../http/fake_actions.ts";

interface Bench {
  readonly pool: FixturePool;
  readonly port: number;
  /** Sends, closes its side, and returns all bytes until the end, or "RESET". */
  talk(...parts: (string | Uint8Array)[]): Promise<string>;
}

interface BenchOptions {
  readonly change?: (pool: FixturePool) => Partial<Pool>;
  readonly open?: boolean;
  readonly limits?: Partial<
    Pick<LineServerOptions, "idleMs" | "authMs" | "connectionsMax" | "memory">
  >;
  readonly heal?: Services["heal"];
}

async function withLine(use: (bench: Bench) => Promise<void>, options: BenchOptions = {}) {
  const pool = createFixturePool();
  const at = (id: string, line: string) => ({ ...node, id, line });
  const inRing = { name: "", position: "", tokens: 1, predecessor: null, successor: null };
  const { app } = createFixture(
    {},
    {
      pool: { ...pool, ...options.change?.(pool) },
      status: () => ({ ...status, id: "A" }),
      nodes: () => [at("A", "127.0.0.1:7100"), { ...at("B", "127.0.0.1:7101"), state: "dead" }],
      ring: () => ({
        epoch: 1,
        slotCount: 16_384,
        zones: [],
        chord: null,
        nodes: [{ ...inRing, id: "A" }, { ...inRing, id: "B" }],
        slots: [{ from: 0, to: 16_383, owners: ["B", "A"] }],
      }),
      walk: () =>
        Promise.resolve({
          steps: ["A", "B"].map((id) => ({ node: asNodeId(id), ms: 1, answered: true })),
          broken: null,
        }),
      heal: options.heal ?? (() => reportOf(0)),
    },
  );
  const server = createLineServer({
    fetch: (request) => app.fetch(request),
    discover: () => undefined,
    host: "127.0.0.1",
    port: 0,
    token: testToken,
    open: options.open ?? true,
    log: createLog({ format: "text", level: "debug", now: () => 0, write: assert.fail }),
    ...options.limits,
  });
  const port = await server.start();
  const talk = (...parts: (string | Uint8Array)[]) => converse(port, parts);
  try {
    await use({ pool, port, talk });
  } finally {
    await server.stop();
  }
}

async function* reportOf(blocksLost: number): AsyncGenerator<HealLine> {
  const done = { nodesDone: 1, nodes: 2, blocksWanted: 0, blocksRestored: 0 };
  yield await Promise.resolve({ kind: "progress", ...done });
  yield { ...healReport, nodesChecked: 2, nodesDead: 0, blocksRestored: 3, blocksLost };
}

function converse(port: number, parts: readonly (string | Uint8Array)[], halfClose = true) {
  return new Promise<string>((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
    let text = "";
    const timer = setTimeout(() => {
      socket.destroy();
      reject(new Error(`no end within 60 s; got ${JSON.stringify(text)}`));
    }, 60_000);
    const finish = (result: string) => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    socket.on("data", (bytes) => text += bytes.toString("latin1"));
    socket.on("end", () => finish(text));
    socket.on("error", (error) => finish(/RESET/.test(String(error)) ? "RESET" : String(error)));
    socket.on("close", () => finish("RESET"));
    for (const part of parts) socket.write(part);
    if (halfClose) socket.end();
  });
}

Deno.test("a line session pushes, lists, shows, pulls and deletes, pipelined and half-closed", async () => {
  await withLine(async ({ talk, pool }) => {
    const said = await talk(
      "FILE PUSH 5 a/b.txt\nhello",
      "file push 0 empty\r\nNODE PING\nFILE LIST\nFILE STAT a/b.txt\nFILE DELETE empty\n",
      "FILE DELETE empty\nFILE PULL a/b.txt\nNODE PING\n",
    );
    const { cid } = await pool.stat("a/b.txt");
    assert.equal(
      said,
      "FILE 5 bytes split into 1 chunks and distributed\nOK\n" +
        "FILE 0 bytes split into 1 chunks and distributed\nOK\nPONG\n" +
        "name,start,size\na/b.txt,7101,5\nempty,7101,0\n" +
        `CID ${cid}\nSIZE 5\nREPLICAS 1/3\nOK\nOK\nERR file not found\nhello`,
    );
    assert.equal(await talk("FILE PULL nothing\nNODE PING\n"), "ERR file not found\n");
    assert.equal(
      await talk("NODE STATUS\nNETMAP GET\nTOPOLOGY WALK\nNETMAP DISCOVER\n"),
      "PORT 127.0.0.1:7100\nNEXT 127.0.0.1:7101\nOK\n7100=Alive\n7101=Dead\nOK\n" +
        "7100->7101\n7101->7100\nOK\nOK\n",
    );
  });
});

Deno.test("a line session drains the body of a push that fails, and goes on", async () => {
  const change = () => ({
    push: () =>
      Promise.reject(new SkyringError("full", "Cannot store", { data: { freeBytes: 10 } })),
  });
  await withLine(async ({ talk }) => {
    const body = new Uint8Array(3_000_000).fill(10);
    assert.equal(
      await talk("FILE PUSH 3000000 big\n", body, "NODE PING\n"),
      "ERR file size is too large (3000000 > 10)\nPONG\n",
    );
    const named = await talk("FILE PUSH 7 a/../b\nNODE\nX\nNODE PING\n");
    assert.match(named, /^ERR Cannot use name "a\/\.\.\/b"[^\n]*\nPONG\n$/);
    assert.equal(
      await talk("FILE PUSH x a\nFOO\n\nNODE PING\n"),
      "ERR invalid size for FILE PUSH\nERR unknown command namespace: 'FOO'\nPONG\n",
    );
  }, { change });
});

Deno.test("a line push whose body ends short stores nothing", async () => {
  await withLine(async ({ talk, pool }) => {
    assert.equal(await talk("FILE PUSH 10 f\nshort"), "ERR body ended 5 bytes short\n");
    assert.equal(pool.files().size, 0);
    assert.equal(await talk("FILE DELETE f"), "ERR last line has no end\n");
  });
});

Deno.test("a line pull that fails midway resets the connection", async () => {
  const change = (pool: FixturePool): Partial<Pool> => ({
    open: async (name) => {
      const file = await pool.open(name);
      return {
        ...file,
        read: async function* (range) {
          yield* file.read({ start: 0, end: range.end - 1 });
          throw new SkyringError("unavailable", "Cannot go on");
        },
      };
    },
  });
  await withLine(async ({ talk }) => {
    await talk(`FILE PUSH 100000 f\n${"x".repeat(100_000)}`);
    assert.equal(await talk("FILE PULL f\n"), "RESET");
    await talk("FILE PUSH 5 small\nhello");
    assert.equal(await talk("FILE PULL small\n"), "ERR Cannot go on\n", "nothing was sent yet");
  }, { change });
});

Deno.test("a line session closes what a web page sends before anything runs", async () => {
  await withLine(async ({ talk, port, pool }) => {
    await talk("FILE PUSH 1 f\nx");
    const body = "FILE DELETE f\nNODE PING\n";
    const requests = [
      `POST / HTTP/1.1\r\nContent-Type: text/plain\r\n\r\n${body}`,
      `Host: 127.0.0.1\r\n\r\n${body}`,
    ];
    for (const request of requests) {
      assert.doesNotMatch(await talk(request), /OK|PONG/);
    }
    // The requests that fetch() sends, with every method.
    for (const method of ["POST", "PUT", "FILE"]) {
      await assert.rejects(fetch(`http://127.0.0.1:${port}/`, { method, body }));
    }
    assert.ok(pool.files().has("f"));
  });
});

Deno.test("a line session has limits: a long line, an idle client, a stalled body", async () => {
  await withLine(async ({ port, talk }) => {
    assert.equal(await talk("X".repeat(5_000)), "ERR line is too long: the limit is 4096 bytes\n");
    assert.equal(await converse(port, ["NODE PING\n"], false), "PONG\nERR connection is idle\n");
    assert.equal(await converse(port, ["FILE PUSH 9 f\nabc"], false), "ERR connection is idle\n");
  }, { limits: { idleMs: 200 } });
});

Deno.test("a line session asks for AUTH first where a token is demanded", async () => {
  await withLine(async ({ talk }) => {
    const refusal = "ERR AUTH is needed first: send the line `AUTH TOKEN`, with the admin token\n";
    assert.equal(await talk("NODE PING\n"), refusal);
    assert.equal(await talk("FILE PUSH 3 f\nabc"), refusal);
    assert.equal(await talk("AUTH wrong\nNODE PING\n"), "ERR wrong token\n");
    assert.equal(await talk(`auth ${testToken}\nNODE PING\n`), "OK\nPONG\n");
  }, { open: false });
});

Deno.test("NODE HEAL answers when it is done, and says what is lost", async () => {
  const losses = [0, 2];
  const heal = () => reportOf(losses.shift() ?? 0);
  await withLine(async ({ talk }) => {
    assert.equal(
      await talk("NODE HEAL\nNODE HEAL\n"),
      "OK network healed\nERR Cannot heal network: 2 blocks are lost\n",
    );
  }, { heal });
});

Deno.test("a line pull waits for a client that does not read", async () => {
  let given = 0;
  const size = 512 * 1024 * 1024;
  const change = (pool: FixturePool): Partial<Pool> => ({
    open: async (name) => ({
      info: { ...await pool.stat(name), size },
      load: () => Promise.resolve(),
      read: async function* () {
        for (; given < size; given += 1 << 20) yield await Promise.resolve(new Uint8Array(1 << 20));
      },
    }),
  });
  await withLine(async ({ talk, port }) => {
    await talk("FILE PUSH 5 f\nhello");
    const socket = connect({ host: "127.0.0.1", port });
    socket.pause();
    socket.write("FILE PULL f\n");
    const taken = await standingStill("what is taken", () => given);
    assert.ok(taken < 64 * 1024 * 1024, `${taken} bytes were taken`);
    socket.destroy();
  }, { change });
});

Deno.test("a line session outlives any bytes, and serves the next client", async () => {
  const words = [
    "FILE PUSH 3 a\n",
    "FILE PULL ",
    "NODE PING\r\n",
    "\n",
    "abc",
    "FILE LIST\n",
    "GET",
  ];
  const part = fc.oneof(fc.constantFrom(...words), fc.uint8Array({ maxLength: 40 }));
  await withLine(async ({ talk }) => {
    await fc.assert(
      fc.asyncProperty(fc.array(part, { maxLength: 12 }), async (parts) => {
        await talk(...parts);
      }),
      { numRuns: 60 },
    );
    assert.equal(await talk("NODE PING\n"), "PONG\n");
  });
});

Deno.test("one client that opens connections without end leaves room for others", () =>
  withLine(async ({ port, talk }) => {
    const known = await rawSocket(port, "127.0.0.3");
    known.write(`AUTH ${testToken}\n`);
    await known.until(/OK/);
    const greedy = await Promise.allSettled(
      Array.from({ length: 40 }, () => rawSocket(port, "127.0.0.2")),
    );
    assert.equal(await talk("NODE PING\n"), "PONG\n");
    known.write("NODE PING\n");
    await known.until(/PONG/);
    known.socket.destroy();
    for (const each of greedy) if (each.status === "fulfilled") each.value.socket.destroy();
  }, { limits: { connectionsMax: 10 } }));

Deno.test("a client that does not show the token in time loses its place, however busy", () =>
  withLine(async ({ port }) => {
    const client = await rawSocket(port);
    const trickle = setInterval(() => client.write("\n"), 20);
    try {
      await client.closed();
    } finally {
      clearInterval(trickle);
    }
  }, { open: false, limits: { authMs: 200 } }));

Deno.test("transfers draw on the memory budget, and a refused push skips its body", () => {
  const { clients, pages } = budgetLimitsOf(Infinity);
  const memory = new RequestMemory({ pages, clients: { ...clients, sharesMax: 1, waitingMax: 0 } });
  const other = new MemoryShare(memory, {
    moved: () => 0,
    isWaiting: () => false,
    cut: assert.fail,
  });
  return withLine(async ({ talk }) => {
    other.take({ owner: "other", group: "other", client: "other" }, { lane: "clients", bytes: 1 });
    assert.match(
      await talk("FILE PUSH 3 a\nabc", "NODE PING\n"),
      /^ERR .* retry in 2 seconds\nPONG\n$/,
    );
    assert.match(await talk("FILE PULL a\n"), /^ERR .* retry in 2 seconds\n$/);
    other.release();
    await talk("FILE PUSH 3 a\nabc");
    assert.equal(await talk("FILE PULL a\n"), "abc");
    assert.equal(memory.lanes.clients.heldBytes, 0);
  }, { limits: { memory } });
});
