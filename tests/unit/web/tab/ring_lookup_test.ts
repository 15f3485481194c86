// A lookup from a tab that is connected to one of three nodes of a ring.

import assert from "node:assert/strict";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { decodeChordRequest, encodeChord } from "../../../../shared/cluster/chord/chord_message.ts";
import type { OwnedRoute } from "../../../../shared/cluster/chord/find_owner.ts";
import type { Contact } from "../../../../shared/cluster/chord/member.ts";
import { positionOf } from "../../../../shared/cluster/chord/position.ts";
import type { TabLookup } from "../../../../web/tab/messages.ts";
import type { Permit } from "../../../../web/tab/node_api.ts";
import type { NodeLink } from "../../../../web/tab/node_link.ts";
import { lookUpOnRing, type RingLookupOptions } from "../../../../web/tab/ring_lookup.ts";

const peer = (last: string) =>
  asNodeId(`12D3KooWPjceQrSwdWXPyLLeABRXmuqt69Rg3sBYbU1Nft9HyQ6${last}`);
const [near, far, owner] = [peer("A"), peer("B"), peer("C")];
const contact = (id: NodeId, port: number): Contact => ({
  position: positionOf(id),
  peer: id,
  addresses: [`/ip4/127.0.0.1/tcp/${port}/ws`],
});
const self = { predecessor: contact(far, 2), owners: [] };
const routes: Record<string, OwnedRoute> = {
  [near]: { ...self, owns: false, before: [contact(far, 2)], after: [] },
  [far]: { ...self, owns: false, before: [], after: [contact(owner, 3)] },
  [owner]: { ...self, owns: true, before: [], after: [], owners: [owner, near] },
};

/** A tab that is connected to the first node, and may dial some ports. */
async function lookUp(ports: readonly number[]) {
  const closed: string[] = [];
  const shown: TabLookup[] = [];
  const linkTo = (id: NodeId) => ({
    id,
    address: "",
    askRing: (message: Uint8Array) => {
      assert.equal(decodeChordRequest(message).kind, "route");
      const route = routes[id];
      return Promise.resolve(route && encodeChord({ kind: "route", ...route }));
    },
    close: () => Promise.resolve(void closed.push(id)),
  } as unknown as NodeLink);
  const dial = (address: string) => {
    const id = address.includes("/2/") ? far : owner;
    return Promise.resolve({ ok: true, link: linkTo(id), closed: Promise.resolve() });
  };
  await lookUpOnRing("a file", {
    network: { links: () => [linkTo(near)], of: () => Promise.resolve({ dial }) },
    keeper: {
      permit: () => Promise.resolve({ nodes: [] } as unknown as Permit),
      nameOf: (id: string) => id.slice(-1),
    },
    reach: new Set(ports.map((port) => `ws://127.0.0.1:${port}/`)),
    signal: new AbortController().signal,
    show: (lookup: TabLookup) => shown.push(lookup),
  } as unknown as RingLookupOptions);
  return { closed, last: shown.at(-1) };
}

Deno.test("lookUpOnRing() dials the nodes on the way, and closes them at the end", async () => {
  const { closed, last } = await lookUp([2, 3]);
  assert.deepEqual(last?.hops.map(({ node }) => node), ["A", "B", "C"]);
  assert.deepEqual(last?.owners, ["C", "A"]);
  assert.deepEqual(closed, [far, owner]);
});

Deno.test("lookUpOnRing() fails when the browser may not dial the next node", async () => {
  const { last } = await lookUp([3]);
  assert.deepEqual(last?.hops.map(({ ms }) => ms === null), [false, true]);
  assert.deepEqual(last?.owners, []);
});
