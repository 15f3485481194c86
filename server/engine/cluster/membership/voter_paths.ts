// Gives consensus the network's view of the other voters: their distance, and whether they respond.

import type { VoterPaths } from "../../../../shared/cluster/consensus/consensus_port.ts";
import type { StreamPort } from "../../../platform/net/stream_port.ts";
import type { Netmap } from "./netmap.ts";

/**
 * Reports voter latency and liveness to consensus. A voter with a full disk counts as unresponsive,
 * because it ignores requests.
 */
export function voterPathsOf(
  streams: Pick<StreamPort, "timing" | "reachable">,
  netmap: Pick<Netmap, "self" | "profileOf">,
): VoterPaths {
  const { timing } = streams;
  return {
    distanceMs: (id) => timing.distanceMs(id),
    probe: (id) => timing.refresh(id),
    isResponsive: (id, silentMsMax) =>
      !netmap.profileOf(id)?.report?.cannotVote &&
      (id === netmap.self || streams.reachable(id) && !timing.isStalled(id, silentMsMax)),
  };
}
