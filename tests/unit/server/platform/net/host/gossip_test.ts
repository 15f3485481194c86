// The heartbeat of the real gossipsub library, in virtual time and without a network.

import assert from "node:assert/strict";
import { gossipsub } from "@libp2p/gossipsub";
import { paceHeartbeat } from "../../../../../../server/platform/net/host/gossip.ts";
import { gossipMeshPeersMax } from "../../../../../../shared/base/limits.ts";
import { waitFor } from "../../../../../../shared/peer/wait.ts";
import { simulatedTest } from "../../../../../sim/world/simulate.ts";

simulatedTest("paceHeartbeat() slows the heartbeat only while the pool is small", async () => {
  const ignore = () => {};
  const pubsub = gossipsub({ globalSignaturePolicy: "StrictNoSign" })({
    logger: { forComponent: () => ignore },
    registrar: { handle: ignore, unhandle: ignore, register: ignore, unregister: ignore },
  });
  let [peers, heartbeats] = [gossipMeshPeersMax, 0];
  pubsub.getPeers = () => Array.from({ length: peers });
  pubsub.addEventListener("gossipsub:heartbeat", () => heartbeats++);
  const countFor = async (ms: number) => {
    heartbeats = 0;
    await waitFor(ms);
    return heartbeats;
  };
  await pubsub.start();
  paceHeartbeat(pubsub);
  assert.equal(await countFor(30_000), 30);
  await waitFor(10_000);
  assert.equal(await countFor(60_000), 6);
  peers++;
  await waitFor(10_000);
  assert.equal(await countFor(60_000), 60);
  await pubsub.stop();
});
