// Tells the pool when this node's handover gets no further, and which nodes it waits for. With that
// every node refuses changes of the waiting names at once (shared/cluster/consensus/awaited.ts).

import { idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import { handoverStuckMs } from "../../../../shared/base/limits.ts";
import type { ConsensusStatus } from "../../../../shared/cluster/consensus/consensus_port.ts";
import {
  type NodeReport,
  reportedNodesMax,
} from "../../../../shared/cluster/membership/node_report.ts";

/** A source for the node's report. `now`: ms since the epoch; `awake`: of an AwakeClock. */
export function handoverReport(
  status: () => Pick<ConsensusStatus, "arriving" | "awaited">,
  { now, awake = now, nameOf }: {
    readonly now: () => number;
    readonly awake?: () => number;
    readonly nameOf: (id: NodeId) => string;
  },
): () => NodeReport {
  let last = 0;
  let [since, awakeSince] = [0, 0];
  return () => {
    const { arriving, awaited } = status();
    if (arriving !== last) [since, awakeSince] = [Math.floor(now()), awake()];
    last = arriving;
    const isStuck = arriving > 0 && awake() - awakeSince >= handoverStuckMs;
    const handoverStuck = isStuck ? { since } : undefined;
    if (awaited.size === 0) return { handoverStuck };
    return {
      handoverStuck,
      awaited: [...awaited.keys()].sort().slice(0, reportedNodesMax).map((id) => ({
        node: idEnding(id),
        name: nameOf(id),
      })),
      awaitedEpoch: Math.min(...awaited.values()),
    };
  };
}
