// The one barrier that tests wait for before they rely on a pool: after forming it, and after a
// node has started, returned or left. LocalPool and NodePool both offer it as settled().

import { councilMax } from "../shared/base/limits.ts";
import type { NodeSnapshot, StatusSnapshot } from "../shared/cluster/membership/status.ts";
import { until } from "./e2e/until.ts";

/** What one running node reports. */
export interface NodeLook {
  /** Why it is not ready; undefined if it is. */
  readonly refusal: string | undefined;
  readonly status: StatusSnapshot;
  readonly nodes: readonly NodeSnapshot[];
}

export interface SettleOptions {
  /**
   * Does not wait for catalogs and workers. Use it to check a node as soon as it is ready, or while
   * clients keep writing. Catalogs also differ for 20 minutes after a restart, if tombstones have
   * just expired on the other nodes.
   */
  readonly membersOnly?: boolean;
  /** Also waits until every node has fetched the blocks that it owns. */
  readonly withRepair?: boolean;
  readonly withinMs?: number;
}

/** A node that a test reaches by HTTP, with the admin token. */
export interface Reachable {
  request(path: string, init?: RequestInit): Promise<Response>;
}

const requestMsMax = 30_000;

/**
 * Waits until all running nodes are ready and have the same roster, with its full council. Each
 * knows the others by name and as alive, their catalogs are equal, and no worker is in a step.
 * @throws with the last obstacle, and the text of `detail`
 */
export async function untilSettled(
  look: () => readonly NodeLook[] | Promise<readonly NodeLook[]>,
  options: SettleOptions & { readonly detail?: () => string } = {},
): Promise<void> {
  let obstacle: string | undefined = "no answer";
  const isSettled = async () => (obstacle = obstacleOf(await look(), options)) === undefined;
  const detail = () => `${obstacle}\n${options.detail?.() ?? ""}`;
  await until("a settled pool", isSettled, { withinMs: options.withinMs, detail });
}

/** Asks a node of any release over HTTP. */
export async function lookAt(node: Reachable): Promise<NodeLook> {
  const get = (path: string) => node.request(path, { signal: AbortSignal.timeout(requestMsMax) });
  const ready = await get("/ready");
  const refusal = `${ready.status} ${await ready.text()}`;
  const status = await (await get("/api/status")).json();
  const { items: nodes } = await (await get("/api/nodes")).json();
  // A new roster can arrive between the requests.
  const isReady = ready.ok && status.ready !== false && status.roster !== undefined &&
    nodes !== undefined;
  return { refusal: isReady ? undefined : refusal, status, nodes };
}

/** The first reason why these nodes are not a settled pool; undefined if they are. */
export function obstacleOf(looks: readonly NodeLook[], options: SettleOptions): string | undefined {
  const unready = looks.find(({ refusal }) => refusal !== undefined);
  if (unready) return `${unready.status.name ?? "a node"} is not ready: ${unready.refusal}`;
  for (const look of looks) {
    const obstacle = membershipObstacle(look, looks) ??
      (options.withRepair ? repairObstacle(look, looks) : undefined) ??
      (options.membersOnly ? undefined : workObstacle(look, looks));
    if (obstacle !== undefined) return `${look.status.name} ${obstacle}`;
  }
  return undefined;
}

/** Seats in the council of a settled pool. */
export function councilOf(nodes: number): number {
  return Math.min(councilMax, nodes - 1 + nodes % 2);
}

function membershipObstacle({ status, nodes }: NodeLook, all: readonly NodeLook[]) {
  for (const { status: other } of all) {
    const seen = nodes.find(({ id }) => id === other.id);
    if (seen?.state !== "alive") return `sees ${other.name} as ${seen?.state ?? "no member"}`;
    if (seen.name !== other.name) return `knows ${other.name} as ${seen.name}`;
    if (status.epoch < other.epoch) return `has roster ${status.epoch} instead of ${other.epoch}`;
  }
  // A council that is spread over several zones may stay at three seats.
  const hasZones = all.some(({ status: other }) => other.zone !== status.zone);
  const seats = councilOf(hasZones ? Math.min(3, all.length) : all.length);
  const { length } = status.roster.council;
  return length < seats ? `has a council of ${length} instead of ${seats}` : undefined;
}

function repairObstacle({ status, nodes }: NodeLook, all: readonly NodeLook[]) {
  const running = nodes.filter(({ id }) => all.some((other) => other.status.id === id));
  const busy = running.find(({ phase, arriving, epoch }) =>
    phase.phase !== "seeding" || arriving > 0 || epoch !== status.epoch
  );
  return busy && `sees ${busy.name} as ${busy.phase.phase} under roster ${busy.epoch}`;
}

function workObstacle({ status }: NodeLook, all: readonly NodeLook[]) {
  // Releases up to 0.9.0 report no digest.
  const digests = new Set(all.flatMap((other) => other.status.catalogDigest ?? []));
  if (digests.size > 1) return "has another catalog than some of its peers";
  const worker = status.workers.find(({ state }) => state === "running");
  return worker && `is running the worker "${worker.name}": ${worker.progress}`;
}
