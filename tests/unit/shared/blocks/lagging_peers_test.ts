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
