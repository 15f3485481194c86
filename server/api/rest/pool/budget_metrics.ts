// The metrics of a node's memory budget, which explain a 429.

import { counter, gauge, type MetricFamily } from "../../app/metrics_text.ts";
import type { RequestMemory } from "../../http/request_memory.ts";

/** The families for /metrics. */
export function budgetFamilies({ lanes, ended }: RequestMemory): readonly MetricFamily[] {
  const byLane = (valueOf: (budget: typeof lanes.clients) => number) =>
    Object.entries(lanes).map(([lane, budget]) => ({ labels: { lane }, value: valueOf(budget) }));
  return [
    gauge("skyring_budget_bytes", "Memory for requests", byLane(({ limits }) => limits.bytes)),
    gauge("skyring_budget_held_bytes", "Memory that requests hold", byLane((one) => one.heldBytes)),
    gauge("skyring_budget_running", "Requests that hold memory", byLane((one) => one.running)),
    gauge("skyring_budget_waiting", "Requests that wait for memory", byLane((one) => one.waiting)),
    gauge(
      "skyring_open_requests",
      "Long polls and event streams",
      (["poll", "stream"] as const)
        .map((kind) => ({ labels: { kind }, value: lanes.clients.openCountOf(kind) })),
    ),
    counter("skyring_budget_refusals_total", "Requests that were told to slow down", ended.refuse),
    counter("skyring_budget_evictions_total", "Stalled requests that were cut off", ended.evict),
  ];
}
