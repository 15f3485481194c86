// Twelve nodes of the ring on a network in memory. Their loops run by hand, one round at a time.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import { chordSuccessors } from "../../../../../../shared/base/chord_limits.ts";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import { positionOf } from "../../../../../../shared/cluster/chord/position.ts";
import { ChordNode } from "../../../../../../server/engine/cluster/chord/chord_node.ts";
import { createLog } from "../../../../../../server/platform/work/log.ts";
import type { ChannelHandler, PeerEvent } from "../../../../../../server/platform/net/network.ts";

/**
 * Nodes that reach each other. Without a netmap, each knows at first only the one that it dialled.
 */
class Net {
  readonly nodes = new Map<NodeId, ChordNode>();
  readonly #handlers = new Map<NodeId, ChannelHandler>();
  readonly #links = new Map<NodeId, Set<NodeId>>();
  readonly #listeners = new Map<NodeId, (event: PeerEvent) => void>();
  readonly #steps = new Map<NodeId, () => Promise<unknown>>();
  readonly #due = new Set<NodeId>();
  readonly #isMapped: boolean;
  /** Nodes that have no roster yet. */
  readonly fresh = new Set<NodeId>();
  requests = 0;
  /** Part of all questions, answers and notices that get lost. */
  loss = 0;
  readonly #prng = createPrng(1);

  constructor(isMapped: boolean) {
    this.#isMapped = isMapped;
  }

  add(id: NodeId, join?: NodeId): ChordNode {
    this.#links.set(id, new Set());
    const wake = () => void this.#due.add(id);
    const node = new ChordNode({
      network: {
        self: id,
        addresses: () => [`/memory/${id}`],
        connected: () => [...this.#links.get(id) ?? []],
        dial: (address) => this.#connect(id, asNodeId(address.slice("/memory/".length))),
        onPeer: (listener) => void this.#listeners.set(id, listener),
      },
      channel: {
        name: "chord",
        handle: (handler) => void this.#handlers.set(id, handler),
        request: async (to, message) => {
          this.requests += 1;
          const isLost = this.#isLost();
          const reply = !isLost && this.#links.get(id)?.has(to) &&
            await this.#handlers.get(to)?.(id, message);
          if (reply && !this.#isLost()) return reply;
          throw new SkyringError("unreachable", `Cannot reach ${to}`);
        },
        notify: (to, message) => {
          if (!this.#isLost() && this.#links.get(id)?.has(to)) {
            void this.#handlers.get(to)?.(id, message);
          }
        },
      },
      log: createLog({ format: "text", level: "error", now: () => 0, write: assert.fail }),
      after: (_, run) => {
        run();
        return () => undefined;
      },
      members: () => this.#isMapped ? [...this.nodes.keys()] : [],
      keepersOf: () => this.fresh.has(id) ? [] : [id],
    });
    this.nodes.set(id, node);
    if (join !== undefined) void this.#connect(id, join);
    const { step, onStart } = node.worker();
    this.#steps.set(id, () => step(new AbortController().signal));
    onStart?.(wake);
    wake();
    return node;
  }

  kill(id: NodeId): void {
    for (const parts of [this.nodes, this.#handlers, this.#steps, this.#links]) parts.delete(id);
    for (const [other, links] of this.#links) {
      if (links.delete(id)) this.#listeners.get(other)?.({ kind: "gone", id } as PeerEvent);
    }
  }

  /** Runs the loops until no node wants another round. */
  async settle(): Promise<void> {
    await this.play(5_000);
    assert.equal(this.#due.size, 0, "the ring comes to rest");
  }

  /** Runs at most so many rounds of nodes that want one. */
  async play(most: number): Promise<void> {
    for (let count = 0; count < most; count++) {
      const [id] = this.#due;
      if (id === undefined) return;
      this.#due.delete(id);
      await this.#steps.get(id)?.();
    }
  }

  #isLost(): boolean {
    return this.#prng.chance(this.loss);
  }

  /** One round of every node, as on a quiet ring. */
  async round(): Promise<void> {
    for (const step of this.#steps.values()) await step();
  }

  #connect(from: NodeId, to: NodeId): Promise<NodeId> {
    if (!this.nodes.has(to)) return Promise.reject(new SkyringError("unreachable", "Cannot dial"));
    this.#links.get(from)?.add(to);
    this.#links.get(to)?.add(from);
    this.#listeners.get(to)?.({ kind: "admitted", id: from } as PeerEvent);
    return Promise.resolve(to);
  }
}

const ids = Array.from({ length: 12 }, (_, index) => asNodeId(`node-${index}`));

/** Successors of each node are the next ones in order, and lookups find what the order says. */
async function assertRight({ nodes }: Net): Promise<void> {
  const order = [...nodes.keys()].sort((a, b) => positionOf(a) < positionOf(b) ? -1 : 1);
  for (const [index, id] of order.entries()) {
    const after = (step: number) => order[(index + step + order.length) % order.length];
    const view = nodes.get(id)?.view();
    const list = view?.member.successors.map(({ peer }) => peer);
    assert.deepEqual(list, Array.from({ length: chordSuccessors }, (_, at) => after(at + 1)));
    assert.equal(view?.member.predecessor.peer, after(-1));
    const walk = await nodes.get(id)?.walk();
    assert.equal(walk?.broken, null);
    assert.equal(walk?.steps.length, order.length);
    for (const key of ["a", "b", "c"].map((text) => positionOf(asNodeId(text)))) {
      const owner = order.find((one) => positionOf(one) >= key) ?? order[0];
      const found = await nodes.get(id)?.lookup(key);
      assert.equal(found?.owner?.peer, owner);
      assert.deepEqual(found?.keepers, [owner]);
    }
  }
}

for (const isMapped of [true, false]) {
  const how = isMapped ? "with a netmap" : "knowing one address";
  Deno.test(`twelve nodes ${how} form a ring, which heals and then is quiet`, async () => {
    const net = new Net(isMapped);
    for (const id of ids) {
      net.add(id, id === ids[0] ? undefined : ids[0]);
      await net.settle();
    }
    await assertRight(net);
    for (const id of ids.slice(3, 6)) net.kill(id);
    await net.settle();
    for (let round = 0; round < 3; round++) await net.round();
    await net.settle();
    await assertRight(net);
    net.requests = 0;
    await net.round();
    await net.settle();
    assert.ok(net.requests <= 5 * net.nodes.size, `${net.requests} questions in a quiet round`);
  });
}

Deno.test("twelve nodes form a ring by themselves after most messages were lost", async () => {
  for (const loss of [0.3, 0.6]) {
    const net = new Net(false);
    net.loss = loss;
    for (const id of ids) net.add(id, id === ids[0] ? undefined : ids[0]);
    await net.play(100);
    net.loss = 0;
    await net.settle();
    await assertRight(net);
  }
});

Deno.test("ChordNode.lookup() works before the node has a place on the ring", async () => {
  const net = new Net(false);
  for (const id of ids) net.add(id, id === ids[0] ? undefined : ids[0]);
  await net.settle();
  const key = positionOf(asNodeId("a"));
  const right = await net.nodes.get(asNodeId("node-0"))?.lookup(key);
  const fresh = net.add(asNodeId("fresh"), ids[5]);
  assert.equal(fresh.view(), null);
  const found = await fresh.lookup(key);
  assert.equal(found.owner?.peer, right?.owner?.peer);
  assert.equal(found.hops[0]?.node, ids[5]);
});

Deno.test("ChordNode.lookup() asks the node before an owner that has no roster yet", async () => {
  const net = new Net(false);
  for (const id of ids) net.add(id, id === ids[0] ? undefined : ids[0]);
  await net.settle();
  const key = positionOf(asNodeId("a"));
  const { owner, before } = await net.nodes.get(asNodeId("node-0"))?.lookup(key) ?? {};
  assert.ok(owner?.peer && before?.peer);
  net.fresh.add(owner.peer);
  for (const node of net.nodes.values()) {
    const found = await node.lookup(key);
    assert.equal(found.owner?.peer, owner.peer);
    assert.deepEqual(found.keepers, [before.peer]);
  }
});

Deno.test("ChordNode.walk() says where the ring breaks", async () => {
  const net = new Net(true);
  for (const id of ids) net.add(id, id === ids[0] ? undefined : ids[0]);
  await net.settle();
  const [first = ids[0], second, third] = [...ids].sort((a, b) =>
    positionOf(a) < positionOf(b) ? -1 : 1
  );
  assert.ok(first && second && third);
  net.kill(third);
  const walk = await net.nodes.get(first)?.walk();
  assert.equal(walk?.broken?.at, second);
  assert.equal(walk?.broken?.next, third);
});
