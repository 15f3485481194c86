// A gateway with small nodes that fail on command: what clients get, and what nodes are asked.

import assert from "node:assert/strict";
import { assertSameBytes } from "../../../../e2e/content.ts";
import { connect } from "node:net";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import type { FixturePool } from "../../../../http/fixture_pool.ts";
import { rawSocket } from "../../../../http/socket.ts";
import { fetchWithToken as fetch, testToken, tokenLine } from "../../../../http/token_fetch.ts";
import { type FakeNode, type FakeOptions, startFake } from "./fake_node.ts";
import { randomBytes, store, withGateway } from "./gateway_bench.ts";

/** After this many bytes, reads fail for each file that is opened by name. */
function breaking(afterBytes: number): (pool: FixturePool) => Partial<Pool> {
  return (pool) => ({
    open: async (name) => {
      const file = await pool.open(name);
      return {
        ...file,
        read: async function* ({ start, end }) {
          yield* file.read({ start, end: Math.min(end, start + afterBytes) });
          if (start + afterBytes < end) throw new SkyringError("unavailable", "died");
        },
      };
    },
  });
}

const noName = (): Partial<Pool> => ({
  open: () => Promise.reject(new SkyringError("not_found", "Cannot find file")),
});

Deno.test("a download goes on from another node at the same byte when its node dies", async () => {
  const bytes = randomBytes(3_000_000);
  const dying = { change: breaking(1_300_000) };
  await withGateway([dying, dying, dying], async ({ base, nodes }) => {
    await store(nodes, "f", bytes);
    const response = await fetch(`${base}/api/files/f`);
    assert.equal(response.headers.get("content-length"), "3000000");
    assertSameBytes(new Uint8Array(await response.arrayBuffer()), bytes);
    const rest = nodes.flatMap(({ asked }) => asked).filter(({ path }) =>
      path.startsWith("/ipfs/")
    );
    assert.equal(rest.length, 1);
    assert.match(
      rest[0]?.headers.get("range") ?? "",
      /^bytes=13\d{5}-2999999$|^bytes=1\d{6}-2999999$/,
    );
    const part = await fetch(`${base}/api/files/f`, { headers: { range: "bytes=500000-2499999" } });
    assert.equal(part.status, 206);
    assertSameBytes(new Uint8Array(await part.arrayBuffer()), bytes.subarray(500_000, 2_500_000));
    const headers = { authorization: `Basic ${btoa(`any:${testToken}`)}` };
    const drive = await globalThis.fetch(`${base}/dav/f`, { headers });
    assertSameBytes(new Uint8Array(await drive.arrayBuffer()), bytes);
  });
});

Deno.test("a read goes to another node if a proxy responds for the first", async () => {
  let outages = 1;
  const proxied: FakeOptions = {
    instead: ({ url }, answer) =>
      url.endsWith("/f") && outages-- > 0 ? new Response(null, { status: 502 }) : answer,
  };
  await withGateway([proxied, proxied], async ({ base, nodes }) => {
    await store(nodes, "f", new TextEncoder().encode("text"));
    assert.equal(await (await fetch(`${base}/api/files/f`)).text(), "text");
    assert.equal(outages, -1);
  });
});

Deno.test("a gateway and its node pass HAProxy's checks, which have no Host", async () => {
  await withGateway([{}], async ({ port, nodes: [node] }) => {
    for (const at of [port, Number(new URL(node.base).port)]) {
      for (const check of ["GET /health", "GET /ready", "OPTIONS /ready", "OPTIONS /"]) {
        const client = await rawSocket(at);
        client.write(`${check} HTTP/1.0\r\n\r\n`);
        assert.match(await client.closed(), /^HTTP\/1\.. 20[04]/, check);
      }
    }
  });
});

for (const outage of ["offline", "starting"]) {
  Deno.test(`a download waits while its only node is ${outage}`, async () => {
    const bytes = randomBytes(1_500_000);
    let pollsToFail = 0;
    const restarting: FakeOptions = {
      change: breaking(700_000),
      instead(request, answer) {
        const { pathname } = new URL(request.url);
        // The first attempt to resume starts the outage, so the download is certainly under way.
        if (pathname.startsWith("/ipfs/") && pollsToFail === 0) pollsToFail = 30;
        if (pollsToFail <= 1) return answer;
        if (pathname === "/ready") pollsToFail -= 1;
        // Without the headers that prove its token, the gateway treats a node as offline.
        const proofs = [...answer.headers].filter(([name]) => name.startsWith("skyring-"));
        return new Response(null, { status: 503, headers: outage === "starting" ? proofs : [] });
      },
    };
    await withGateway([restarting], async ({ base, nodes }) => {
      await store(nodes, "f", bytes);
      assertSameBytes(await (await fetch(`${base}/api/files/f`)).bytes(), bytes);
      assert.equal(pollsToFail, 1, "the outage has taken place");
    }, { waits: { pollMs: 30, timeoutMs: 10_000 } });
  });
}

Deno.test("a download goes on from another node when its node hangs", async () => {
  const bytes = randomBytes(3_000_000);
  // Like SIGSTOP: connections stay open, and no more bytes come.
  const hang = () => new Promise<never>(() => undefined);
  const hanging = (other: () => boolean): FakeOptions => {
    let hangs = false;
    return {
      before: () => hangs ? hang() : undefined,
      change: (pool) => ({
        open: async (name) => {
          const file = await pool.open(name);
          return {
            ...file,
            read: async function* ({ start, end }) {
              yield* file.read({ start, end: Math.min(end, start + 1_300_000) });
              hangs = !other();
              if (hangs) await hang();
              yield* file.read({ start: start + 1_300_000, end });
            },
          };
        },
      }),
    };
  };
  const state = { one: false };
  const first = () => {
    const already = state.one;
    state.one = true;
    return already;
  };
  const fakes = [0, 1, 2].map(() => hanging(first));
  await withGateway(fakes, async ({ base, nodes }) => {
    await store(nodes, "f", bytes);
    const response = await fetch(`${base}/api/files/f`, { signal: AbortSignal.timeout(30_000) });
    assertSameBytes(new Uint8Array(await response.arrayBuffer()), bytes);
  });
});

Deno.test("a download never goes on with another version of its name", async () => {
  const bytes = randomBytes(2_000_000);
  await withGateway(
    [{ change: breaking(700_000) }, {}],
    async ({ base, nodes: [first, second] }) => {
      assert.ok(first !== undefined && second !== undefined);
      await store([first, second], "f", bytes);
      await store([second], "f", randomBytes(2_000_000));
      for (let round = 0; round < 4; round++) {
        const response = await fetch(`${base}/api/files/f`);
        const old = response.headers.get("etag") === `"${(await first.pool.stat("f")).cid}"`;
        const got = new Uint8Array(await response.arrayBuffer());
        if (old) assertSameBytes(got, bytes);
      }
      assert.ok(first.asked.length > 0);
    },
  );
});

Deno.test("a download breaks off when no other node has its content", async () => {
  const bytes = randomBytes(2_000_000);
  await withGateway(
    [{ change: breaking(700_000) }, { change: noName }],
    async ({ base, nodes }) => {
      const [first] = nodes;
      await store(first === undefined ? [] : [first], "f", bytes);
      const rows = await first?.pool.blocks("f", { after: -1, limit: 100 });
      await first?.pool.lose([rows?.items.at(-1)?.cid ?? assert.fail()]);
      let broken = 0;
      for (let round = 0; round < 4; round++) {
        const response = await fetch(`${base}/api/files/f`);
        if (response.status !== 200) {
          await response.body?.cancel();
          continue;
        }
        await assert.rejects(response.arrayBuffer());
        broken += 1;
      }
      assert.ok(broken > 0);
    },
  );
});

/** A poll also chooses nodes, so one between two requests would disturb their rotation. */
const pollOnce = { waits: { pollMs: 3_600_000, timeoutMs: 60_000 } };

Deno.test("lookups go to another node when one dies or is not ready, and load is spread", async () => {
  const dead: FakeOptions = {
    before: (request) => {
      if (request.url.includes("/api/")) throw new Error("died");
    },
  };
  const starting: FakeOptions = {
    services: { ready: () => ({ ready: false, reason: "starting" }) },
  };
  await withGateway([{}, starting, {}], async ({ base, nodes }) => {
    await store(nodes, "f", randomBytes(10));
    for (let round = 0; round < 6; round++) {
      assert.equal((await (await fetch(`${base}/api/files/f`)).bytes()).length, 10);
    }
    assert.deepEqual(nodes.map(({ asked }) => asked.length), [3, 0, 3]);
    await nodes[0]?.stop();
    for (let round = 0; round < 3; round++) {
      assert.equal((await (await fetch(`${base}/api/status`)).json()).name, "node-1");
    }
  }, pollOnce);
  await withGateway([dead], async ({ base }) => {
    const response = await fetch(`${base}/api/status`);
    assert.deepEqual([response.status, (await response.json()).code], [503, "not_ready"]);
  });
  await withGateway([], async ({ base }) => {
    const response = await fetch(`${base}/api/status`);
    assert.deepEqual([response.status, (await response.json()).code], [503, "not_ready"]);
    assert.equal((await fetch(`${base}/health`)).status, 200);
    assert.equal((await fetch(`${base}/ready`)).status, 503);
  });
});

/** Fails once after it has read a change, before its answer. */
function dyingOnce(http: () => FakeNode | undefined, state = { died: false }): FakeOptions {
  return {
    change: (pool) => ({
      push: async (body, options) => {
        if (state.died) return await pool.push(body, options);
        for await (const _ of body) continue;
        state.died = true;
        http()?.http.node.closeAllConnections();
        return await new Promise<never>(() => undefined);
      },
    }),
  };
}

Deno.test("a small upload is sent again to another node, a large one fails in clear words", async () => {
  let nodes: readonly FakeNode[] = [];
  for (const given of [{}, { "if-none-match": "*", "idempotency-key": '"mine"' }]) {
    const fakes = [dyingOnce(() => nodes[0]), dyingOnce(() => nodes[1]), {}];
    await withGateway(fakes, async (bench) => {
      nodes = bench.nodes;
      const small = await fetch(`${bench.base}/api/files/small`, {
        method: "PUT",
        body: randomBytes(5_000),
        headers: given,
      });
      assert.equal(small.status, 201);
      await small.body?.cancel();
      const sent = nodes.flatMap(({ asked }) => asked.map(({ headers }) => headers));
      const keys = new Set(sent.map((headers) => headers.get("idempotency-key")));
      assert.equal(keys.size, 1, "every node is told that it is the same upload");
      assert.match([...keys][0] ?? "", "if-none-match" in given ? /^"mine"$/ : /^"[\w-]{36}"$/);
    });
  }
  const again = [dyingOnce(() => nodes[0])];
  await withGateway(again, async (bench) => {
    nodes = bench.nodes;
    const url = `${bench.base}/api/files/f`;
    const put = (headers: Record<string, string>, size: number) =>
      fetch(url, { method: "PUT", body: randomBytes(size), headers });
    const response = await put({}, 3_000_000);
    const problem = await response.json();
    assert.deepEqual([response.status, problem.code], [503, "outcome_unknown"]);
    assert.match(
      problem.detail,
      /Cannot tell whether PUT \/api\/files\/f succeeded: the connection to node http/,
    );
  });
});

Deno.test("a change that one node left unanswered is refused by no other in its place", async () => {
  let nodes: readonly FakeNode[] = [];
  const state = { died: true };
  const fakes = [0, 1].map((at) => dyingOnce(() => nodes[at], state));
  await withGateway(fakes, async (bench) => {
    nodes = bench.nodes;
    await store(nodes, "f", randomBytes(10));
    state.died = false;
    const response = await fetch(`${bench.base}/api/files/f`, {
      method: "PUT",
      body: randomBytes(10),
      headers: { "if-none-match": "*" },
    });
    // The first node may have stored the file, so 412 from the second proves nothing.
    assert.equal((await response.json()).code, "outcome_unknown");
    assert.deepEqual(nodes.map(({ asked }) => asked.length), [1, 1]);
  });
});

Deno.test("a change that finds no quorum at one node is tried at one more", async () => {
  const alone: FakeOptions = {
    change: () => ({
      remove: () => Promise.reject(new SkyringError("no_quorum", "Cannot decide")),
    }),
  };
  await withGateway([alone, alone, alone], async ({ base, nodes }) => {
    const response = await fetch(`${base}/api/files/f`, { method: "DELETE" });
    assert.equal((await response.json()).code, "no_quorum");
    assert.equal(nodes.flatMap(({ asked }) => asked).length, 2);
  });
});

Deno.test("changes and lists go to one node, so that who stores sees it in the list", async () => {
  await withGateway([{}, {}, {}], async ({ base }) => {
    for (let round = 0; round < 5; round++) {
      const put = await fetch(`${base}/api/files/f${round}`, { method: "PUT", body: "x" });
      assert.equal(put.status, 201, await put.text());
      const { items } = await (await fetch(`${base}/api/files`)).json();
      assert.equal(items.length, round + 1);
    }
  });
});

Deno.test("an upload whose node dies in the middle of its body stored nothing", async () => {
  let nodes: readonly FakeNode[] = [];
  const dying: FakeOptions = {
    change: () => ({
      push: async (body) => {
        for await (const _ of body) nodes[0]?.http.node.closeAllConnections();
        return await new Promise<never>(() => undefined);
      },
    }),
  };
  await withGateway([dying], async (bench) => {
    nodes = bench.nodes;
    const socket = await rawSocket(bench.port);
    socket.write(`PUT /api/files/f HTTP/1.1\r\nHost: 127.0.0.1:${bench.port}\r\n${tokenLine}`);
    socket.write("Content-Length: 9000000\r\n\r\n");
    socket.write(randomBytes(1_000_000));
    const text = await socket.until(/"code":"[a-z_]+"/);
    assert.match(text, /^HTTP\/1\.1 504 /);
    assert.match(text, /was interrupted; nothing was stored/);
    socket.socket.destroy();
  });
});

Deno.test("an upload gets the refusal of a node before it is sent", async () => {
  const full: FakeOptions = {
    change: () => ({
      push: () => Promise.reject(new SkyringError("full", "Cannot store file: full")),
    }),
  };
  await withGateway([full], async ({ port }) => {
    const socket = await rawSocket(port);
    socket.write(`PUT /api/files/f HTTP/1.1\r\nHost: 127.0.0.1:${port}\r\n${tokenLine}`);
    socket.write("Content-Length: 9000000\r\nExpect: 100-continue\r\n\r\n");
    const text = await socket.until(/HTTP\/1\.1 [2-5]\d\d[^]*\r\n\r\n/);
    assert.match(text, /^HTTP\/1\.1 507 [^]*\r\nconnection: close\r\n/i);
    socket.socket.destroy();
  });
});

Deno.test("a node that the netmap names is used too", async () => {
  const hidden = await startFake();
  try {
    await store([hidden], "f", randomBytes(10));
    const row = { id: "an-id", name: "hidden", http: hidden.base, state: "alive" };
    const telling = { services: { nodes: () => [row as never] }, change: noName };
    await withGateway([telling], async ({ base }) => {
      const statuses = new Set<number>();
      for (let round = 0; round < 4; round++) {
        const response = await fetch(`${base}/api/files/f`);
        statuses.add(response.status);
        await response.body?.cancel();
      }
      assert.ok(statuses.has(200));
    }, pollOnce);
  } finally {
    await hidden.stop();
  }
});

Deno.test("the gateway speaks the line protocol over its nodes, and pulls outlive them", async () => {
  const line = (id: string, port: number) => ({ id, line: `127.0.0.1:${port}`, state: "alive" });
  const services: FakeOptions["services"] = {
    nodes: () => [line("12D3KooWA", 7_101), line("12D3KooWB", 7_102)] as never,
  };
  const bytes = randomBytes(1_000_000);
  const dying = { services, change: breaking(400_000) };
  await withGateway([dying, dying, dying], async ({ linePort, nodes }) => {
    await store(nodes, "f", bytes);
    const pulled = await talk(linePort, "FILE PULL f\n");
    assertSameBytes(new Uint8Array(pulled), bytes);
    const said = new TextDecoder().decode(
      await talk(
        linePort,
        "NODE PING\nNETMAP GET\nNETMAP DISCOVER\nFILE PUSH 3 s\nabcFILE PULL none\n",
      ),
    );
    assert.equal(
      said,
      "PONG\n7101=Alive\n7102=Alive\nOK\nOK\n" +
        "FILE 3 bytes split into 1 chunks and distributed\nOK\nERR file not found\n",
    );
    const cid = (await nodes[0]?.pool.stat("f"))?.cid;
    const rest = new TextDecoder().decode(
      await talk(linePort, "FILE STAT f\nFILE DELETE f\nFILE FOO\n"),
    );
    assert.equal(
      rest,
      `CID ${cid}\nSIZE 1000000\nREPLICAS 1/3\nOK\nOK\nERR unknown FILE command\n`,
    );
  });
});

function talk(port: number, text: string): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const parts: Uint8Array[] = [];
    const socket = connect({ host: "127.0.0.1", port, allowHalfOpen: true });
    const timer = setTimeout(() => reject(new Error("no end within 60 s")), 60_000);
    socket.on("data", (bytes: Uint8Array) => parts.push(bytes));
    socket.on("error", reject);
    socket.on("close", () => clearTimeout(timer));
    socket.on("end", () => {
      socket.destroy();
      resolve(Uint8Array.from(parts.flatMap((part) => [...part])));
    });
    socket.end(text);
  });
}
