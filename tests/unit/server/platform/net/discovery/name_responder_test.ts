// Responders on a simulated multicast network, in virtual time.

import assert from "node:assert/strict";
import { NameResponder } from "../../../../../../server/platform/net/discovery/name_responder.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";

const name = "office.local";
const log = { info() {}, warn: assert.fail };

function createNetwork() {
  const listeners = new Map();
  const unplugged = new Set<number>();
  const sent = { packets: 0 };
  const send = (from: number, deliver: (listener) => void) => {
    sent.packets++;
    for (const to of listeners.keys()) {
      if (to !== from && (unplugged.has(to) || unplugged.has(from))) continue;
      setTimeout(() => listeners.has(to) && deliver(listeners.get(to)), 5);
    }
  };
  /** The addresses that a reflector returns from its cache, without their TXT records. */
  const cached = new Set<string>();
  const query = (from = 0) => {
    for (const data of cached) {
      send(254, (to) => to.onRecords([{ type: "A", data, ttl: 10 }], { address: "10.0.0.254" }));
    }
    send(from, (to) => to.onQuery({ questions: [] }, { port: 5353 }));
  };
  const isMemberAddress = (ip) => ip === "10.0.1.1";
  const start = (host: number, { pool = "ours", priority = 2 } = {}) =>
    new NameResponder(
      { name, ip: `10.0.0.${host}`, pool, priority, isMemberAddress, log },
      (_, listener) => {
        listeners.set(host, listener);
        return {
          query: () => query(host),
          respond: ({ answers, additionals }) =>
            send(
              host,
              (to) => to.onRecords([...answers, ...additionals], { address: `10.0.0.${host}` }),
            ),
          destroy: (done) => done(listeners.delete(host)),
        };
      },
    );
  return { start, query, unplugged, sent, cached };
}

async function settle(responders: readonly NameResponder[]) {
  await waitFor(6_000);
  return responders.map(({ state }) => state);
}

simulatedTest("one of several nodes that start together answers, and all fall silent", async () => {
  for (let run = 0; run < 30; run++) {
    const { start, sent } = createNetwork();
    const states = await settle([start(1), start(2), start(3)]);
    assert.deepEqual(states.sort(), ["answering", "standby", "standby"]);
    const { packets } = sent;
    await waitFor(30_000);
    assert.equal(sent.packets, packets);
  }
});

simulatedTest(
  "an unanswered query moves the name, and a restart does not move it back",
  async () => {
    const { start, query } = createNetwork();
    const first = start(1);
    await settle([]);
    const second = start(2);
    assert.deepEqual(await settle([first, second]), ["answering", "standby"]);
    await first.stop();
    query();
    assert.deepEqual(await settle([second]), ["answering"]);
    assert.deepEqual(await settle([start(1), second]), ["standby", "answering"]);
  },
);

simulatedTest("after a partition one node answers, and one with a quorum replaces it", async () => {
  const { start, query, unplugged } = createNetwork();
  unplugged.add(1);
  const nodes = [start(1, { priority: 0 }), start(2, { priority: 0 })];
  assert.deepEqual(await settle(nodes), ["answering", "answering"]);
  unplugged.clear();
  query();
  assert.deepEqual(await settle(nodes), ["answering", "standby"]);
  assert.deepEqual(await settle([...nodes, start(3)]), ["standby", "standby", "answering"]);
});

simulatedTest("another pool takes the name only after a long silence", async () => {
  const { start, query } = createNetwork();
  const first = start(2);
  await settle([]);
  const [second, foreign] = [start(3), start(1, { pool: "theirs", priority: 3 })];
  assert.deepEqual(await settle([second, foreign]), ["standby", "conflict"]);
  await first.stop();
  query();
  await waitFor(600_000);
  assert.deepEqual(await settle([second, foreign]), ["answering", "conflict"]);
  await second.stop();
  await waitFor(600_000);
  assert.equal(foreign.state, "answering");
});

simulatedTest("when the networks of two pools are joined, one keeps answering", async () => {
  const { start, query, unplugged } = createNetwork();
  unplugged.add(1);
  const nodes = [start(1), start(2, { pool: "theirs" })];
  await settle(nodes);
  unplugged.clear();
  query();
  assert.deepEqual((await settle(nodes)).sort(), ["answering", "conflict"]);
});

simulatedTest("a reflected address is a conflict only if it is a stranger's", async () => {
  for (const [ip, expected] of [["10.0.1.1", "answering"], ["10.0.1.99", "conflict"]]) {
    const { start, cached, sent } = createNetwork();
    cached.add(ip);
    const responder = start(1);
    assert.deepEqual(await settle([responder]), [expected]);
    assert.ok(sent.packets < 12);
    await responder.stop();
  }
  const { start, cached } = createNetwork();
  const first = start(1);
  await settle([]);
  cached.add("10.0.0.1");
  assert.deepEqual(await settle([first, start(2)]), ["answering", "standby"]);
});

simulatedTest("only a client that ignores NSEC gets the address in IPv6 notation", async () => {
  let listener;
  let last;
  const responder = new NameResponder({ name, ip: "10.0.0.1", log }, (_, given) => {
    listener = given;
    return { query() {}, respond: ({ answers }) => last = answers[0].data };
  });
  await settle([responder]);
  for (
    const [delayMs, address, expected] of [
      [0, "10.0.0.8", "10.0.0.1"],
      [1_000, "10.0.0.9", "10.0.0.1"],
      [0, "10.0.0.8", "::ffff:10.0.0.1"],
      [10_000, "10.0.0.8", "10.0.0.1"],
    ]
  ) {
    await waitFor(delayMs);
    listener.onQuery({ questions: [{ name, type: "AAAA" }] }, { address, port: 5353 });
    assert.equal(last, expected);
  }
});
