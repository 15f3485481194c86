// /metrics: the node's status, the netmap and HTTP answers for Prometheus, with the metrics of the
// engines.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import type { Liveness, StatusSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { App } from "../../app/routes.ts";
import { counter, gauge, type MetricFamily, metricsText } from "../../app/metrics_text.ts";
import { serve } from "../../app/serve.ts";
import { textResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import { type HealthReport, healthStatuses } from "../../../../shared/upkeep/health/problem.ts";
import { problemCodes, problemKinds } from "../../../../shared/upkeep/health/problem_kinds.ts";
import { idEnding } from "../../../../shared/base/ids.ts";

const states: readonly Liveness[] = ["alive", "suspect", "dead", "left"];

/** Adds the route. */
export function routeMetrics(app: App, services: Services): void {
  serve(app, healthApi.getMetrics, () => {
    const families: MetricFamily[] = [
      ...statusFamilies(services.status()),
      nodesFamily(services),
      infoFamily(services),
      roundTripFamily(services),
      readyFamily(services),
      ...healthFamilies(services.health.report()),
      ...connectionFamilies(services),
      ...crowdFamilies(services),
      counter(
        "skyring_http_requests_total",
        "HTTP responses by method and status",
        services.requests(),
      ),
      ...services.metrics(),
    ];
    return textResponse(metricsText(families), { type: "text/plain; version=0.0.4" });
  });
}

function statusFamilies(status: StatusSnapshot): readonly MetricFamily[] {
  return [
    gauge("skyring_capacity_bytes", "Capacity for blocks, in bytes", status.capacity),
    gauge("skyring_used_bytes", "Size of the stored blocks, in bytes", status.used),
    gauge("skyring_metadata_bytes", "Size of this node's metadata, in bytes", status.metadata),
    gauge(
      "skyring_blocks",
      "Blocks by state",
      (["held", "wanted", "surplus"] as const)
        .map((state) => ({ labels: { state }, value: status.blocks[state] })),
    ),
    ...(status.copies === undefined ? [] : [gauge(
      "skyring_short_blocks",
      "Blocks with too few copies; sum over all nodes for the pool's total",
      status.copies.short,
    )]),
    gauge("skyring_phase", "1 for the current phase", [
      { labels: { phase: status.phase.phase }, value: 1 },
    ]),
    gauge("skyring_roster_epoch", "Version number of the roster", status.roster.epoch),
    gauge("skyring_roster_members", "Nodes in the roster", status.roster.members),
    gauge(
      "skyring_writable",
      "1 if this node has a quorum for writes, otherwise 0",
      status.writable ? 1 : 0,
    ),
    gauge(
      "skyring_start_time_seconds",
      "Unix time at which this node started",
      status.startedAt / 1_000,
    ),
    gauge(
      "skyring_worker_running",
      "1 if a background worker is running or waiting, 0 if it is paused or has failed",
      status.workers.map((worker) => ({
        labels: { worker: worker.name },
        value: worker.state === "running" || worker.state === "idle" ? 1 : 0,
      })),
    ),
  ];
}

function nodesFamily(services: Services): MetricFamily {
  const nodes = services.nodes();
  const samples = states.map((state) => ({
    labels: { state },
    value: nodes.filter((node) => node.state === state).length,
  }));
  return gauge("skyring_nodes", "Known nodes by state", samples);
}

function infoFamily({ nodes }: Services): MetricFamily {
  const samples = nodes().map(({ name, id, version, refused }) => ({
    labels: { node: name, id: idEnding(id), version, refused: String(refused !== undefined) },
    value: 1,
  }));
  const help = "Always 1; the labels give each node's version and whether it is incompatible";
  return gauge("skyring_node_info", help, samples);
}

function roundTripFamily({ nodes, status }: Services): MetricFamily {
  const self = status().id;
  const samples = nodes().flatMap(({ name, id, state, roundTripMs }) =>
    id === self || state !== "alive" || roundTripMs === null
      ? []
      : [{ labels: { node: name, id: idEnding(id) }, value: roundTripMs / 1_000 }]
  );
  const help = "Round-trip time from this node to each other online node";
  return gauge("skyring_peer_round_trip_seconds", help, samples);
}

/** Connections by role. Tabs are also counted, since one tab may have two connections. */
function connectionFamilies({ peers, tabs, relayedBytes }: Services): readonly MetricFamily[] {
  const open = peers();
  const samples = (["member", "tab", "stranger"] as const).map((role) => ({
    labels: { role },
    value: open.filter((peer) => peer.role === role).length,
  }));
  const help = "Open connections by peer role";
  const here = new Set(open.filter(({ role }) => role === "tab").map(({ id }) => id)).size;
  return [
    gauge("skyring_connections", help, samples),
    counter(
      "skyring_relayed_bytes_total",
      "Bytes that this node has relayed between other nodes",
      relayedBytes(),
    ),
    gauge("skyring_tabs", "Tabs connected to this node", here),
    gauge("skyring_tabs_max", "Maximum number of browser peers that this node accepts", tabs.max),
  ];
}

function crowdFamilies({ crowds }: Services): readonly MetricFamily[] {
  const { visitors, finished, savedBytes, nodeBytes } = crowds.totals();
  return [
    gauge("skyring_crowd_visitors", "Visitors of crowd links connected to this node", visitors),
    counter(
      "skyring_crowd_downloads_total",
      "Downloads that visitors of crowd links have completed",
      finished,
    ),
    counter(
      "skyring_crowd_bytes_total",
      "Bytes that visitors of crowd links report receiving, by source",
      [
        { labels: { source: "neighbour" }, value: savedBytes },
        { labels: { source: "node" }, value: nodeBytes },
      ],
    ),
  ];
}

function readyFamily(services: Services): MetricFamily {
  return gauge(
    "skyring_ready",
    "1 if this node has joined the pool and accepts writes, otherwise 0",
    services.ready().ready ? 1 : 0,
  );
}

/** Every code has a sample, so that a rule can tell "none" from "not known". */
function healthFamilies(
  { status, problems, room, zoneBacklog }: HealthReport,
): readonly MetricFamily[] {
  const kinds = problemCodes.map((code) => ({ code, severity: problemKinds[code].severity }));
  const samples = [...kinds, { code: "mass_change", severity: "info" }].map((labels) => ({
    labels,
    value:
      problems.filter(({ code, severity }) => code === labels.code && severity === labels.severity)
        .length,
  }));
  const verdict = "The health of the pool: 0 ok, 1 info, 2 warning, 3 critical";
  return [
    gauge("skyring_health_status", verdict, healthStatuses.indexOf(status)),
    gauge("skyring_problems", "Problems of the pool by code", samples),
    gauge("skyring_room_bytes", "Free space for new files, in bytes", room.free),
    gauge(
      "skyring_zone_backlog_bytes",
      "Data that is waiting to be copied to another zone",
      zoneBacklog?.bytes,
    ),
    gauge(
      "skyring_zone_catch_up_seconds",
      "Estimated time until the zone backlog is empty",
      zoneBacklog?.catchUpSeconds ?? undefined,
    ),
  ];
}
