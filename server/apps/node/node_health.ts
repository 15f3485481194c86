// Connects the health report and --notify with the parts of a node that know the facts.

import { Notifier } from "../../engine/health/notifier.ts";
import { HealthWatch, type PoolHealth } from "../../engine/health/pool_health.ts";
import { postNotice } from "../../engine/health/webhook.ts";
import { copiesKnown } from "../../api/rest/copies_known.ts";
import type { CommonParts } from "./engine_parts.ts";
import type { NodeEngines } from "./node_engines.ts";
import type { NodeView } from "./node_view.ts";

/** The health report of a node, with its loops. */
export interface NodeHealth extends PoolHealth {
  start(): void;
}

type HealthParts = CommonParts & { readonly engines: NodeEngines; readonly view: NodeView };

/** Files that a problem names. */
const filesNamedMax = 10;
const monotonic = () => performance.now();

/** The health of a node's pool, not started. */
export function makeHealth(parts: HealthParts): NodeHealth {
  const { config, seat, log, network, engines, view, workers } = parts;
  const { netmap, report } = network;
  let settled = false;
  const watch = new HealthWatch({
    netmap,
    workers,
    monotonic,
    now: Date.now,
    name: seat.name,
    replicas: config.replicas,
    file: network.healthFile,
    history: () => network.consensus.history(),
    isCut: network.reach.isCut,
    onNotSaved: (error) => log.warn("health_not_saved", { error }),
    own: () => ({
      settled: settled ||= copiesKnown({ ...view, now: Date.now }),
      refusal: view.refusal(),
      connected: network.host.connected(),
      hasFiles: view.fileCount() > 0,
      unreadableFiles: engines.repair.lostFiles(filesNamedMax),
    }),
  });
  const notifier = makeNotifier(parts, watch);
  report.add(() => watch.ownReport());
  report.add(() => ({ metadataMax: Math.floor(engines.store.use().metadataBytesMax) }));
  if (notifier !== undefined) report.add(() => notifier.ownReport());
  return {
    report: () => watch.report(),
    accept: (isOn) => watch.accept(isOn),
    start: () => {
      watch.start();
      notifier?.start();
    },
  };
}

function makeNotifier(
  { config: { notify: url, group }, seat, log, network, workers }: HealthParts,
  health: PoolHealth,
): Notifier | undefined {
  if (url === undefined) return undefined;
  return new Notifier({
    url,
    workers,
    monotonic,
    netmap: network.netmap,
    file: network.healthFile,
    problems: () => health.report().problems,
    post: (notice, signal) =>
      postNotice(url, { notice, sender: { group, node: seat.name, now: Date.now() }, signal }),
    onFailed: (error) => log.warn("notify_failed", { error }),
  });
}
