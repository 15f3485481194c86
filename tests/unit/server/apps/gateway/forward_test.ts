import assert from "node:assert/strict";
import { createServer, type Server, type ServerResponse } from "node:http";
import { setImmediate as turn } from "node:timers/promises";
import { forward, type ForwardOptions } from "../../../../../server/apps/gateway/forward.ts";
import { HeldBodies } from "../../../../../server/apps/gateway/held_body.ts";
import { NodeSet } from "../../../../../server/apps/gateway/node_set.ts";
import { version } from "../../../../../shared/base/version.ts";
import { until } from "../../../../e2e/until.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { unreadLog } from "../../../../http/test_logs.ts";
import { ignoreStalls } from "../../../../stalls.ts";

/** A listener that answers polls as the test says, and all else with `answer`. */
async function listen(
  options: { readonly ready: () => number | undefined; answer?(response: ServerResponse): void },
): Promise<{ readonly server: Server; readonly base: string }> {
  // Only the gateway ends idle connections.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response): void => {
    if (request.url?.startsWith("/api/nodes")) return void response.writeHead(404).end();
    if (request.url !== "/ready") return options.answer?.(response);
    const status = options.ready();
    if (status !== undefined) response.writeHead(status, { "skyring-version": version }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert.ok(address !== null && typeof address === "object");
  return { server, base: `http://127.0.0.1:${address.port}` };
}

/** Runs `use` after one poll of the listeners, and then closes them. */
async function withGateway(
  { listeners, timeoutMs }: {
    readonly listeners: readonly Awaited<ReturnType<typeof listen>>[];
    readonly timeoutMs: number;
  },
  use: (passing: ForwardOptions) => Promise<void>,
): Promise<void> {
  using _stalls = ignoreStalls();
  const nodes = new NodeSet({
    self: "127.0.0.1:8000",
    given: listeners.map(({ base }) => base),
    token: testToken,
    trustGiven: true,
    log: unreadLog,
    waits: { pollMs: 60_000, timeoutMs },
  });
  try {
    await nodes.poll();
    await use({ nodes, bodies: new HeldBodies(), log: unreadLog });
  } finally {
    await nodes.stop();
    for (const { server } of listeners) {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  }
}

for (const path of ["/api/ring", "/api/files/f?view=blocks"]) {
  Deno.test(`forward() keeps reading ${path} of a node that missed a poll`, async () => {
    let isSilent = false;
    const rest = Promise.withResolvers<void>();
    const busy = await listen({
      ready: () => isSilent ? undefined : 200,
      answer: (response) => {
        response.writeHead(200, { "content-length": "8", "content-type": "text/plain" });
        response.write("half");
        rest.promise.then(() => response.end("rest"));
      },
    });
    const other = await listen({ ready: () => 503 });
    await withGateway({ listeners: [busy, other], timeoutMs: 1_000 }, async (passing) => {
      const response = await forward(new Request(`http://127.0.0.1:8000${path}`), passing);
      const reader = response.body?.getReader();
      assert.equal(new TextDecoder().decode((await reader?.read())?.value), "half");
      isSilent = true;
      await passing.nodes.poll();
      const [node] = passing.nodes.all();
      assert.ok(node?.quiet.aborted && !node.gone.aborted);
      rest.resolve();
      assert.equal(new TextDecoder().decode((await reader?.read())?.value), "rest");
      assert.equal((await reader?.read())?.done, true);
    });
  });
}

Deno.test("forward() keeps reading of a node that sends bytes and misses all polls", async () => {
  let isSilent = false;
  const answering = Promise.withResolvers<ServerResponse>();
  const busy = await listen({
    ready: () => isSilent ? undefined : 200,
    answer: (response) => {
      response.writeHead(200, { "content-length": "12" }).write("some");
      answering.resolve(response);
    },
  });
  await withGateway({ listeners: [busy], timeoutMs: 500 }, async (passing) => {
    await until("the node", () => passing.nodes.poll().then(() => passing.nodes.ready));
    const { body } = await forward(new Request("http://127.0.0.1:8000/api/ring"), passing);
    const reader = body?.getReader();
    const read = async () => new TextDecoder().decode((await reader?.read())?.value);
    assert.equal(await read(), "some");
    isSilent = true;
    const [node] = passing.nodes.all();
    while (!node?.gone.aborted) await passing.nodes.poll();
    (await answering.promise).write("more");
    assert.equal(await read(), "more");
    (await answering.promise).end("rest");
    assert.equal(await read(), "rest");
    assert.equal((await reader?.read())?.done, true);
  });
});

Deno.test("forward() lets a poll decide about a node that broke off", async () => {
  const asked = { broken: 0, well: 0 };
  let status = 200;
  const broken = await listen({
    ready: () => status,
    answer: (response) => {
      asked.broken += 1;
      response.destroy();
    },
  });
  const well = await listen({
    ready: () => 200,
    answer: (response) => {
      asked.well += 1;
      response.writeHead(200).end("answer");
    },
  });
  await withGateway({ listeners: [broken, well], timeoutMs: 1_000 }, async (passing) => {
    const read = async () => {
      const response = await forward(
        new Request("http://127.0.0.1:8000/api/files/f?view=info"),
        passing,
      );
      assert.equal(await response.text(), "answer");
    };
    await until("further requests to it", () => read().then(() => asked.broken > 1));
    status = 503;
    // No regular poll is due.
    await until("a poll", () => read().then(() => !passing.nodes.areGivenReady));
    const before = asked.broken;
    for (let turn = 0; turn < 6; turn++) await read();
    assert.equal(asked.broken, before);
  });
});

/** A gateway's requests to one node, which notes the port that each request came from. */
async function withNode(
  answer: (response: ServerResponse, ports: readonly number[]) => void,
  use: (send: (path: string, init?: RequestInit) => Promise<Response>) => Promise<void>,
): Promise<readonly number[]> {
  const ports: number[] = [];
  const node = await listen({
    ready: () => 200,
    answer: (response) => {
      ports.push(response.req.socket.remotePort ?? 0);
      response.req.resume();
      answer(response, ports);
    },
  });
  await withGateway({ listeners: [node], timeoutMs: 10_000 }, async (passing) => {
    await use(async (path, init) => {
      const response = await forward(new Request(`http://127.0.0.1:8000${path}`, init), passing);
      await response.clone().arrayBuffer();
      await turn(); // node:http frees a connection at the end of the turn
      return response;
    });
  });
  return ports;
}

const smallPut = { method: "PUT", body: "bytes", headers: { "content-length": "5" } };
const fine = (response: ServerResponse) =>
  void response.writeHead(200, { "content-length": "6" }).end("answer");

Deno.test("forward() sends requests that may be repeated over one connection", async () => {
  const ports = await withNode(
    (response) => response.req.method === "DELETE" ? response.writeHead(204).end() : fine(response),
    async (send) => {
      await send("/api/files/f", smallPut);
      await send("/api/files/f?view=info", { method: "HEAD" });
      await send("/api/files/f", { method: "DELETE" });
      assert.equal(await (await send("/api/status")).text(), "answer");
    },
  );
  assert.deepEqual([ports.length, new Set(ports).size], [4, 1]);
});

Deno.test("forward() opens a connection for orders, streams and false lengths", async () => {
  const ports = await withNode(fine, async (send) => {
    await send("/api/status");
    await send("/api/collect", { method: "POST" });
    await send("/api/files/f", { method: "PUT", body: "a body without a length" });
    await send("/api/status", { headers: { "content-length": "40" } });
    await send("/api/status");
  });
  assert.equal(new Set(ports).size, 4);
  assert.equal(ports[4], ports[0]);
});

Deno.test("forward() asks the same node again when a kept connection breaks", async () => {
  const keys: unknown[] = [];
  const ports = await withNode((response, ports) => {
    keys.push(response.req.headers["idempotency-key"]);
    if (ports.length === 2) response.destroy();
    else fine(response);
  }, async (send) => {
    await send("/api/status");
    assert.equal((await send("/api/files/f", smallPut)).status, 200);
    assert.equal((await send("/api/status")).status, 200, "the node still gets requests");
  });
  assert.ok(ports[1] === ports[0] && ports[2] !== ports[0]);
  assert.ok(keys[1] !== undefined && keys[2] === keys[1], "the change counts once");
});

Deno.test("forward() trusts no refusal of a change after a kept connection broke", async () => {
  await withNode((response, { length }) => {
    if (length === 2) response.destroy();
    else response.writeHead(length === 1 ? 200 : 404).end();
  }, async (send) => {
    await send("/api/status");
    await assert.rejects(send("/api/files/f", { method: "DELETE" }), { code: "outcome_unknown" });
  });
});

Deno.test("forward() ends an idle connection, but none that waits for its answer", async () => {
  let kept: ServerResponse["socket"] = null;
  const ports = await withNode((response, { length }) => {
    kept = response.socket;
    // The second answer comes after the time for which a connection may be idle.
    setTimeout(() => fine(response), length === 1 ? 0 : 2_500);
  }, async (send) => {
    await send("/api/status");
    assert.equal(await (await send("/api/status")).text(), "answer");
    await until("the end of the idle connection", () => kept?.destroyed === true);
  });
  assert.deepEqual(ports, [ports[0], ports[0]]);
});
