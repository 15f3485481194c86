// The metrics of a node's damaged blocks, and of its last check of all blocks.

import type { NodeReport } from "../../../shared/cluster/membership/node_report.ts";
import type { MetricFamily } from "../app/metrics_text.ts";

/** The families for /metrics. */
export function blockFamilies(
  { badBlocks, scrub }: Pick<NodeReport, "badBlocks" | "scrub">,
): readonly MetricFamily[] {
  return [
    {
      name: "skyring_bad_blocks_total",
      help: "Damaged or missing blocks that this node has found on its disk",
      type: "counter",
      samples: [{ value: badBlocks?.found ?? 0 }],
    },
    {
      name: "skyring_bad_blocks_unrepaired",
      help: "Damaged blocks that this node has not replaced yet",
      type: "gauge",
      samples: [{ value: badBlocks?.unrepaired ?? 0 }],
    },
    {
      name: "skyring_last_full_check_time_seconds",
      help: "Unix time at which this node last finished a check of all its blocks; 0 if never",
      type: "gauge",
      samples: [{ value: (scrub?.lastAt ?? 0) / 1_000 }],
    },
  ];
}
