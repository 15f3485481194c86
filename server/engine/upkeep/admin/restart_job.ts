// Restarts one node, or all nodes in turn. The node that runs the job comes last, and resumes the
// job after its own restart.
//
// Invariant: a rolling restart takes a node down only while every node is ready and sees all the
// others. At most one node is therefore down, and a pool of three or more keeps its quorums.

import type { CallNode, CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { listed } from "../../../../shared/base/words.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { JobRun } from "./jobs.ts";

type Named = { readonly id: string; readonly name: string };
type NodeState = CallOutput<"restart.state">;

/** The dependencies of the restart job. */
export interface RestartPorts {
  readonly call: CallNode;
  readonly nodes: () => readonly Named[];
  readonly clock: Clock;
}

const pollMs = 500;
const attemptsMax = 5;
/** How long to wait for a node to be ready. A large database can take minutes to open. */
export const waitMsMax = 15 * 60_000;

/** Runs the job. `params.starts` lists each node as `ID:BOOT_ID`, in the order of the restarts. */
export async function runRestart(ports: RestartPorts, run: JobRun): Promise<void> {
  const starts = startsOf(run);
  const isRolling = starts.length > 1;
  for (const [index, start] of starts.entries()) {
    const note = isRolling ? `${index + 1} of ${starts.length}: restarting` : "restarting";
    await restartNode(ports, { ...start, run, isRolling, note });
  }
  run.report({ note: isRolling ? "all nodes are back" : "the node is back" });
}

/** The nodes of a job, each with its boot ID from before the job. */
export function startsOf({ params }: JobRun): { readonly id: string; readonly bootId: string }[] {
  return String(params["starts"]).split(",").map((start) => {
    const [id = "", bootId = ""] = start.split(":");
    return { id, bootId };
  });
}

/** Restarts a node unless its boot ID has changed, and waits until it is back. */
export async function restartNode(ports: RestartPorts, { run, id, bootId, isRolling, note }: {
  readonly run: JobRun;
  readonly id: string;
  readonly bootId: string;
  readonly isRolling: boolean;
  readonly note: string;
}): Promise<void> {
  const nodes = [ports.nodes().find((one) => one.id === id) ?? { id, name: id }];
  // Retry, since the restart request or its reply may be lost. A node that has already restarted
  // has a new boot ID, and ignores a request with the old one.
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    if (isRolling) await waitForNodes(ports, run);
    else await waitUntil(ports, { run, nodes, isDone: () => true, note: "waiting for" });
    if (await undefinedIf("unavailable", ports.call(id, "restart.now", { bootId }))) break;
  }
  await waitUntil(ports, {
    run,
    nodes,
    isDone: (state) => state.bootId !== bootId && state.isReady && (state.seesAll || !isRolling),
    note,
  });
}

/** Waits until every node is ready, and sees all the others. */
export function waitForNodes(ports: RestartPorts, run: JobRun): Promise<void> {
  const isDone = ({ isReady, seesAll }: NodeState): boolean => isReady && seesAll;
  return waitUntil(ports, { run, nodes: ports.nodes(), isDone, note: "waiting for" });
}

async function waitUntil({ call, clock }: RestartPorts, { run, nodes, isDone, note }: {
  readonly run: JobRun;
  readonly nodes: readonly Named[];
  readonly isDone: (state: NodeState) => boolean;
  readonly note: string;
}): Promise<void> {
  for (const deadline = clock.now() + waitMsMax;; await clock.sleep(pollMs, run.signal)) {
    const late = (await Promise.all(nodes.map(async ({ id, name }) => {
      const state = await undefinedIf("unavailable", call(id, "restart.state", {}));
      return state !== undefined && isDone(state) ? [] : [name];
    }))).flat();
    run.signal.throwIfAborted();
    if (late.length === 0) return;
    run.report({ note: `${note} ${listed(late)}` });
    if (clock.now() < deadline) continue;
    const text = `Cannot continue the restart: ${listed(late)} did not become ready in time`;
    throw new SkyringError("timeout", text);
  }
}
