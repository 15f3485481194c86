// The metrics of a node's damaged blocks, and of its last check of all blocks.

import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";
import { counter, gauge, type MetricFamily } from "../../app/metrics_text.ts";

/** The families for /metrics. */
export function blockFamilies(
  { badBlocks, scrub }: Pick<NodeReport, "badBlocks" | "scrub">,
): readonly MetricFamily[] {
  return [
    counter(
      "skyring_bad_blocks_total",
      "Damaged or missing blocks that this node has found on its disk",
      badBlocks?.found ?? 0,
    ),
    gauge(
      "skyring_bad_blocks_unrepaired",
      "Damaged blocks that this node has not replaced yet",
      badBlocks?.unrepaired ?? 0,
    ),
    gauge(
      "skyring_last_full_check_time_seconds",
      "Unix time at which this node last finished a check of all its blocks; 0 if never",
      (scrub?.lastAt ?? 0) / 1_000,
    ),
  ];
}
