import assert from "node:assert/strict";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { LaggingPeers } from "../../../../shared/blocks/lagging_peers.ts";

const peer = asNodeId("12D3KooWHVpbY2WuKpiefcqgZCS9JSkEnX4u3idkpgrPm7JZkcKG");

Deno.test("only a long upload to a distant quorum waits for a peer that is 3 s behind", () => {
  const graceMs = (uploadMs: number, quorumRoundTripMs: number, roundTripMs: number) => {
    const peers = new LaggingPeers();
    for (let now = 100_000; now < 200_000; now += 10_000) {
      const times = { startedAt: now - 300, quorumAt: now, confirmedAt: now + 3_000 };
      peers.confirmed(peer, { ...times, uploadStartedAt: now - uploadMs, quorumRoundTripMs });
    }
    const pending = { now: 200_000, quorumMs: 300, addsZone: false, isStandIn: false };
    return peers.graceMs(peer, { ...pending, uploadMs, quorumRoundTripMs, roundTripMs });
  };
  assert.equal(graceMs(60_000, 100, 100), 5_000);
  assert.equal(graceMs(300, 100, 100), 0, "a small write");
  assert.equal(graceMs(60_000, 0, 0), 0, "a LAN");
  assert.equal(graceMs(60_000, 0, 100), 0, "an office with a distant node");
});

Deno.test("a write waits longer for a near holder of a shard, until it proves slow", () => {
  const peers = new LaggingPeers();
  const times = { now: 0, quorumMs: 30, uploadMs: 9_000, roundTripMs: 0, quorumRoundTripMs: 0 };
  const graceMs = (isShard: boolean, isNearAndActive: boolean) =>
    peers.graceMs(peer, { ...times, addsZone: false, isStandIn: false, isShard, isNearAndActive });
  assert.deepEqual([graceMs(true, true), graceMs(true, false)], [10_000, 1_500]);
  assert.equal(graceMs(false, true), 1_500, "a copy");
  for (let at = 10_000; at < 50_000; at += 10_000) {
    const copy = { startedAt: at, quorumAt: at + 30, confirmedAt: at + 2_000 };
    peers.confirmed(peer, { ...copy, uploadStartedAt: 0, quorumRoundTripMs: 0 });
  }
  assert.equal(graceMs(true, true), 0);
});
