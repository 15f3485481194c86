import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import {
  type ListingPeer,
  planListing,
} from "../../../../../shared/cluster/membership/listing_plan.ts";
import { waitFor } from "../../../../../shared/peer/wait.ts";
import {
  createFreshness,
  type QueryResult,
} from "../../../../../server/engine/names/catalog_freshness.ts";
import { inVirtualTime } from "../../../../sim/erasure/virtual_time.ts";

type Peer = Partial<ListingPeer> & { readonly ms?: number; readonly result?: QueryResult };

/**
 * Returns a function that refreshes a node's catalog from simulated peers. The function's result
 * lists the queries sent. In that list, "b-c" means that the node did not query peer c directly,
 * and asked peer b to cover for c.
 */
function poolOf(peers: Record<string, Peer>) {
  const ids = Object.keys(peers).map(asNodeId);
  const late = new Set<string>();
  const queries: string[] = [];
  const usual = { state: "alive", isSkippable: false } as const;
  const fresh = createFreshness({
    plan: (excluded) =>
      planListing(ids.map((id) => ({ id, ...usual, isSilent: late.has(id), ...peers[id] })), {
        council: [asNodeId("self"), ...ids],
        voters: 3,
        excluded,
      }),
    async query(peer, omitted) {
      queries.push([peer ?? "self", ...omitted].join("-"));
      const { ms = 1, result = "done" } = peers[peer ?? ""] ?? {};
      await waitFor(ms);
      return result;
    },
    onLate: (peer) => late.add(peer),
  });
  return async () => {
    const beganAt = performance.now();
    const isFresh = await fresh();
    return [isFresh, performance.now() - beganAt, queries.splice(0).join(" ")];
  };
}

const far = { ms: 100, isSkippable: true };
const frozen = { ms: 2_000, result: "silent" } as const;
const suspect = { state: "suspect" } as const;
const dead = { state: "dead" } as const;
const cases: [string, Record<string, Peer>, boolean, number, string][] = [
  ["queries all near members", { b: {}, c: {} }, true, 1, "self b c"],
  ["looks up the votes for a dead member", { b: {}, c: dead }, true, 1, "self-c b-c"],
  ["skips a distant minority", { b: {}, c: far }, true, 1, "self-c b-c"],
  ["queries a distant majority", { b: far, c: far }, true, 100, "self b c"],
  ["never skips two of three voters", { b: {}, c: far, d: dead }, true, 100, "self-d b-d c-d"],
  ["replaces a frozen near member", { b: frozen, c: far }, true, 350, "self-c b-c self-b c-b"],
  ["waits behind a full queue", { b: { ms: 5_000 }, c: { ms: 7_000 } }, true, 7_000, "self b c"],
  ["queries suspects if it needs them", { b: suspect, c: suspect }, true, 1, "self b c"],
  ["is stale if a member refuses", { b: {}, c: { result: "refused" } }, false, 1, "self b c"],
  ["is stale if most members are frozen", { b: frozen, c: frozen }, false, 2_000, "self b c"],
  ["is stale without the council", { b: dead, c: dead }, false, 1, "self-b-c"],
  ["is stale after its time limit", { b: { ms: 99_000 } }, false, 30_000, "self b"],
];

function test(name: string, play: () => Promise<void>): void {
  Deno.test(`createFreshness() ${name}`, () => inVirtualTime(createPrng(1), play));
}

for (const [name, peers, ...expected] of cases) {
  test(name, async () => assert.deepEqual(await poolOf(peers)(), expected));
}

test("waits briefly for a frozen member, and only once", async () => {
  const list = poolOf({ b: {}, c: frozen });
  assert.deepEqual(await list(), [true, 251, "self b c self-c b-c"]);
  assert.deepEqual(await list(), [true, 1, "self-c b-c"]);
});

test("never answers from a round that began before its call", async () => {
  const list = poolOf({ b: { ms: 100 } });
  const first = list();
  await waitFor(10);
  const results = await Promise.all([first, list(), list()]);
  assert.deepEqual(results.map(([, ms]) => ms), [100, 190, 190]);
});

test("begins another round after one that could not begin", async () => {
  let isBroken = true;
  const list = poolOf({
    get b() {
      if (isBroken) throw new Error("no netmap");
      return {};
    },
  });
  await assert.rejects(list(), { message: "no netmap" });
  isBroken = false;
  assert.deepEqual(await list(), [true, 1, "self b"]);
});
