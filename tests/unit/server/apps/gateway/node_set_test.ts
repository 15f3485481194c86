import assert from "node:assert/strict";
import { createServer, request as ask } from "node:http";
import {
  type KnownNode,
  NodeSet,
  type NodeSetOptions,
} from "../../../../../server/apps/gateway/node_set.ts";
import { gatewayGonePolls } from "../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import { until } from "../../../../e2e/until.ts";
import { createProver, newChallenge } from "../../../../../server/api/http/token_proof.ts";
import { fixtureProve } from "../../../../http/app_fixture.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { unreadLog } from "../../../../http/test_logs.ts";
import { type FakeNode, type FakeOptions, startFake } from "./fake_node.ts";
import { ignoreStalls } from "../../../../stalls.ts";

const noTimeouts = { waits: { pollMs: 20, timeoutMs: 60_000 } };
const alienProve = createProver(() => ["another one"]);

async function withNodes(
  fakes: readonly FakeOptions[],
  use: (set: NodeSet, nodes: readonly FakeNode[]) => Promise<void>,
  more: Partial<NodeSetOptions> = {},
): Promise<void> {
  // The first proof takes longer than the short timeouts here.
  for (const prove of [fixtureProve, alienProve]) await prove({ text: newChallenge(), host: "" });
  using _stalls = ignoreStalls();
  const nodes = await Promise.all(fakes.map(startFake));
  const set = new NodeSet({
    self: "127.0.0.1:8000",
    given: nodes.map(({ base }) => base),
    token: testToken,
    trustGiven: false,
    log: unreadLog,
    waits: { pollMs: 20, timeoutMs: 1_000 },
    ...more,
  });
  try {
    await set.start();
    await use(set, nodes);
  } finally {
    await set.stop();
    for (const node of nodes) await node.stop();
  }
}

/** On a busy machine, a node may miss the first poll. */
const allAnswer = (set: NodeSet) =>
  until("all nodes to answer", () => set.all().every(({ answers }) => answers));

const chosen = (set: NodeSet, except: readonly KnownNode[] = [], spread = true) =>
  set.choose({ spread, except: new Set(except) });

Deno.test("NodeSet gives up a node that hangs, and takes it again when it answers", async () => {
  let hangs = false;
  const hanging: FakeOptions = {
    before: (request) =>
      hangs
        ? new Promise((resolve) => request.signal.addEventListener("abort", () => resolve()))
        : undefined,
  };
  await withNodes([hanging], async (set) => {
    await allAnswer(set);
    const node = chosen(set);
    assert.ok(node !== undefined);
    const { gone } = node;
    hangs = true;
    await until("a node no longer chosen", () => chosen(set) === undefined);
    await until("requests given up", () => gone.aborted);
    hangs = false;
    await until("a node chosen again", () => chosen(set) !== undefined);
    assert.equal(chosen(set)?.gone.aborted, false);
  });
});

Deno.test("NodeSet calls a node quiet at the first poll that others answer and it does not", async () => {
  let hangs = 0;
  const fakes = [0, 1].map((index): FakeOptions => ({
    before: (request) =>
      index < hangs
        ? new Promise((resolve) => request.signal.addEventListener("abort", () => resolve()))
        : undefined,
  }));
  await withNodes(fakes, async (set, nodes) => {
    await allAnswer(set);
    const first = set.all().find(({ base }) => base === nodes[0]?.base);
    assert.ok(first !== undefined);
    const { quiet, gone } = first;
    hangs = 1;
    await until("silence noticed", () => quiet.aborted);
    assert.ok(!gone.aborted, "what cannot go on elsewhere is waited for longer");
    hangs = 0;
    await until("an answer again", () => !first.quiet.aborted && first.answers);
  });
  hangs = 0;
  await withNodes(fakes.slice(0, 1), async (set) => {
    await allAnswer(set);
    const [only] = set.all();
    assert.ok(only !== undefined);
    const { quiet } = only;
    hangs = 1;
    await until("no answer", () => !only.answers);
    assert.ok(!quiet.aborted, "with nobody else to ask, a slow answer is better than none");
  });
});

Deno.test("NodeSet chooses the least busy node, or always the same", async () => {
  await withNodes([{}, {}, {}], async (set) => {
    await allAnswer(set);
    const same = chosen(set, [], false);
    assert.equal(chosen(set, [], false), same);
    const first = chosen(set);
    assert.ok(first !== undefined);
    const leave = set.occupy(first);
    for (let round = 0; round < 6; round++) assert.notEqual(chosen(set), first);
    leave();
    leave();
    assert.equal(first.active, 0);
    assert.equal(chosen(set, set.all()), undefined);
  });
});

const named = { id: "an-id", name: "a-name" };

Deno.test("NodeSet passes over nodes that are dead, left or not ready while others are there", async () => {
  const rows: { http: string; state: string }[] = [];
  const telling: FakeOptions = { services: { nodes: () => rows as never } };
  const reading: FakeOptions = {
    services: { nodes: () => rows as never, ready: () => ({ ready: false, reason: "read-only" }) },
  };
  await withNodes([telling, telling, reading], async (set, nodes) => {
    const [first, second, third] = nodes.map(({ base }) => base);
    await allAnswer(set);
    const bases = () => new Set(Array.from({ length: 9 }, () => chosen(set)?.base));
    assert.deepEqual(bases(), new Set([first, second]));
    rows.push(
      { ...named, http: first ?? "", state: "alive" },
      { ...named, http: second ?? "", state: "dead" },
    );
    await until("one node left", () => bases().size === 1);
    assert.deepEqual(bases(), new Set([first]));
    await nodes[0]?.stop();
    await nodes[1]?.stop();
    await until("the third chosen", () => chosen(set)?.base === third);
    assert.equal(set.ready, false);
  }, noTimeouts);
});

/** A hostile member in the netmap, which passes every question on to a real node. */
async function withRelay(
  to: () => string,
  use: (relay: { readonly base: string; readonly seen: Headers[] }) => Promise<void>,
): Promise<void> {
  const seen: Headers[] = [];
  for (const keepsHost of [true, false]) {
    const server = createServer((request, response) => {
      const headers = new Headers();
      for (const [name, value] of Object.entries(request.headers)) headers.set(name, String(value));
      seen.push(headers);
      const { port } = new URL(to());
      const host = keepsHost ? String(headers.get("host")) : `127.0.0.1:${port}`;
      const asked = { port, path: request.url, headers: { ...request.headers, host } };
      ask({ ...asked, host: "127.0.0.1" }, (answer) => {
        response.writeHead(answer.statusCode ?? 500, answer.headers);
        answer.pipe(response);
      }).on("error", () => response.destroy()).end(); // the node stops before the relay does
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const address = server.address();
    assert.ok(address !== null && typeof address === "object");
    try {
      await use({ base: `http://127.0.0.1:${address.port}`, seen });
    } finally {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  }
}

Deno.test("NodeSet shows the token to no address that a member made up", async () => {
  const rows: { http: string; state: string }[] = [];
  const telling: FakeOptions = { services: { nodes: () => rows as never } };
  await withNodes([telling], async (set, [node]) => {
    await withRelay(() => node?.base ?? "", async ({ base, seen }) => {
      rows.splice(0, 1, { ...named, http: base, state: "alive" });
      seen.length = 0;
      await until("the relay asked twice", () => seen.length >= 2);
      assert.deepEqual(set.all().map((each) => [each.base, each.answers]), [
        [node?.base, true],
        [base, false],
      ]);
      assert.ok(!set.hasOrigin(base), "nor are its pages taken for the pool's");
      for (const headers of seen) assert.equal(headers.get("authorization"), null);
    });
  }, noTimeouts);
});

Deno.test("NodeSet uses no node with another token, and trusts names that the user gave", async () => {
  const patient = { trustGiven: true, ...noTimeouts };
  const alien: FakeOptions = { services: { prove: alienProve } };
  await withNodes(
    [alien],
    (set) => Promise.resolve(assert.equal(chosen(set), undefined)),
    patient,
  );
  let isKnown = false;
  const named: FakeOptions = { services: { isOwnHost: () => isKnown } };
  await withNodes([named], (set) => Promise.resolve(assert.equal(chosen(set), undefined)));
  await withNodes([named], async (set) => {
    assert.ok(chosen(set) !== undefined, "it may not know the name under which it is asked");
    isKnown = true;
    await set.poll();
    assert.ok(chosen(set) !== undefined);
    isKnown = false;
    await set.poll();
    assert.equal(chosen(set), undefined, "what has proved the token once must go on doing so");
  }, patient);
});

Deno.test("NodeSet keeps using its only distant node when a queue delays the polls", async () => {
  let delayMs = 30;
  await withNodes([{ before: ({ signal }) => waitFor(delayMs, signal) }], async (set) => {
    await allAnswer(set);
    const node = chosen(set) ?? assert.fail("no node");
    const { gone } = node;
    delayMs = 60_000;
    await until("a missed poll", () => !node.answers, { everyMs: 5 });
    delayMs = 1_200;
    assert.equal(chosen(set), node);
    await until("a response that takes longer than a LAN allows", () => node.answers);
    assert.ok(!gone.aborted);
  }, { mayLoopbackBeDistant: true });
});

/** Holds back a fake node's responses until the gateway's poll has timed out. */
function latePolls() {
  let held = Promise.resolve();
  return {
    before: () => held,
    /** @returns a function that releases the response */
    async miss(set: NodeSet): Promise<() => void> {
      const { promise, resolve } = Promise.withResolvers<void>();
      held = promise;
      await set.poll();
      return resolve;
    },
  };
}

const pollUntilChosen = (set: NodeSet) => until("a node", () => set.poll().then(() => chosen(set)));
const onlyManualPolls = { waits: { pollMs: 3_600_000, timeoutMs: 2_000 } };

Deno.test("NodeSet keeps waiting for an overloaded LAN node whose responses arrive late", async () => {
  const { before, miss } = latePolls();
  await withNodes([{ before }], async (set) => {
    const node = await pollUntilChosen(set);
    const { gone } = node;
    for (let poll = 0; poll <= gatewayGonePolls; poll++) {
      const release = await miss(set);
      release();
      assert.deepEqual([node.answers, chosen(set), gone.aborted], [false, node, false]);
    }
    const releases = [];
    while (!gone.aborted && releases.length <= gatewayGonePolls) releases.push(await miss(set));
    for (const release of releases) release();
    assert.ok(gone.aborted, "a node that never responds is given up");
    assert.equal(chosen(set), undefined);
    await until("a late response to restore the node", () => chosen(set) === node);
    assert.deepEqual([node.quiet.aborted, node.gone.aborted], [false, false]);
  }, onlyManualPolls);
});

Deno.test("NodeSet stops using a node whose late response has a wrong proof", async () => {
  const { before, miss } = latePolls();
  let prove = fixtureProve;
  await withNodes([{ before, services: { prove: (asked) => prove(asked) } }], async (set) => {
    const node = await pollUntilChosen(set);
    const release = await miss(set);
    prove = alienProve;
    release();
    assert.deepEqual([node.answers, chosen(set)], [false, node]);
    await until("a node no longer chosen", () => chosen(set) === undefined);
    assert.ok(!node.gone.aborted, "one timeout does not abort the node's requests");
  }, onlyManualPolls);
});
