// "Open to my network", and its undo: saves the switches on each node and restarts it. The node
// that runs the job comes last, and resumes it after its restart. Before that, the job can make a
// trial a real pool: it gives the nodes their disks' space, and retires those that share a disk.
// It first starts the nodes that wait in a failure drill, which would otherwise return later,
// unchanged. A killed node that has exited is retired by forgetting it.
//
// Invariant: each step may run twice, and the pool is whole between any two of them.

import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { agreeing } from "../../../../shared/base/plurals.ts";
import { listed } from "../../../../shared/base/words.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type {
  CallInput,
  CallOutput,
  NetworkSwitches,
} from "../../../../shared/upkeep/admin/node_calls.ts";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import { noSetup, trialSetupOf } from "../../../../shared/upkeep/admin/trial_setup.ts";
import type { NodeActions } from "./node_actions.ts";
import type { JobParams, JobRun } from "./jobs.ts";
import {
  restartNode,
  type RestartPorts,
  startsOf,
  waitForNodes,
  waitMsMax,
} from "./restart_job.ts";

const pollMs = 500;
/** The job's mark once the killed nodes are back. A retired one must not be awaited again. */
const startedMark = "started";

type NetworkPlan = CallOutput<"network.plan">;
type Named = Pick<NodeSnapshot, "id" | "name">;

/** The dependencies of the plan and the job. */
export interface NetworkPorts extends RestartPorts {
  readonly self: string;
  readonly actions: Pick<NodeActions, "leave" | "forget" | "job" | "start" | "waysToStart">;
  readonly nodes: () => readonly NodeSnapshot[];
  /** The nodes that the pool has expelled, and that are neither back nor forgotten. */
  readonly expelled: () => readonly Named[];
  readonly hasBackups: (id: string) => boolean;
  /** Whether a member is connected from another machine. */
  readonly isElsewhere: (id: string) => boolean;
}

/** Previews "Open to my network" for every node, with the reason if the job cannot start. */
export async function planNetwork(
  ports: NetworkPorts,
  wish: NetworkSwitches,
): Promise<NetworkPlan> {
  const members = ports.nodes().toSorted((one, other) => one.name.localeCompare(other.name));
  const rows = await Promise.all(members.map((node) => planNode(ports, { node, wish })));
  const isTrial = wish.network && !rows.some(({ state }) => state?.isOpen);
  const silent = rows.filter(({ state }) => state === null);
  const killed = isTrial ? await findKilled(ports, silent) : [];
  const isNotKilled = ({ id }: Named): boolean => !killed.some((node) => node.id === id);
  const nodes = members.filter(isNotKilled);
  const namesOf = (test: (node: NodeSnapshot) => boolean): string[] =>
    nodes.filter(test).map(({ name }) => name);
  const offline = namesOf(({ state }) => state !== "alive");
  const remote = wish.network ? [] : namesOf(({ id }) => ports.isElsewhere(id));
  const [refusal = null] = [
    offline.length > 0 && `${listed(offline)} ${agreeing(offline.length, "is")} offline, and the ` +
      "nodes restart only while all are online. Start or forget the offline nodes first",
    remote.length > 0 && `the pool needs the network to reach ${listed(remote)}. First remove ` +
      "the nodes of other machines from the pool",
  ].filter((reason) => reason !== false);
  return { nodes: rows.filter(isNotKilled), killed, refusal };
}

async function findKilled(
  ports: NetworkPorts,
  silent: readonly Named[],
): Promise<NetworkPlan["killed"]> {
  const [{ actions, hasBackups }, expelled] = [ports, ports.expelled()];
  const found = await Promise.all([...silent, ...expelled].map(async ({ id, name }) => {
    const { isWaiting, start } = await actions.waysToStart(id);
    const mayRetire = start?.kind === "terminal" && !start.isShared && !hasBackups(id);
    const isListed = isWaiting || expelled.some((node) => node.id === id);
    return isListed ? [{ id, name, isWaiting, mayRetire }] : [];
  }));
  return found.flat();
}

async function planNode(
  { call, self }: NetworkPorts,
  { node: { id, name, state: liveness }, wish }: {
    readonly node: NodeSnapshot;
    readonly wish: NetworkSwitches;
  },
): Promise<NetworkPlan["nodes"][number]> {
  const isOnline = liveness === "alive";
  const state = isOnline ? await undefinedIf(isRefusal, call(id, "network.read", wish)) : undefined;
  if (state === undefined) {
    return { id, name, takesPart: false, obstacle: "it is not responding", state: null };
  }
  if (id !== self && !state.obeysOthers) {
    return { id, name, takesPart: false, obstacle: "it was started with --control self", state };
  }
  return { id, name, takesPart: state.isSwitchable, obstacle: state.obstacle, state };
}

/** The job's title, parameters and nodes. @throws {SkyringError} conflict */
export async function prepareNetworkJob(
  ports: NetworkPorts,
  { retire = [], sharesDisks = false, ...wish }: CallInput<"network.job">,
): Promise<{ readonly what: string; readonly ids: string[]; readonly params: JobParams }> {
  const plan = await planNetwork(ports, wish);
  const { nodes, refusal } = plan;
  const waiting = plan.killed.filter(({ isWaiting }) => isWaiting);
  const ids = nodes.filter(({ takesPart }) => takesPart).map(({ id }) => id);
  const what = wish.network ? "open the pool to the network" : "close the pool to the network";
  const reason = refusal ??
    (ids.length === 0 ? `${nodes[0]?.name} must be changed by hand: ${nodes[0]?.obstacle}` : null);
  if (reason !== null) throw new SkyringError("conflict", `Cannot ${what}: ${reason}`);
  const { spare, disks } = wish.network ? trialSetupOf(plan, ports.self) : noSetup;
  if (retire.some((id) => !spare.some((node) => node.id === id))) {
    const text = `Cannot ${what}: the nodes have changed, so choose again which of them to retire`;
    throw new SkyringError("conflict", text);
  }
  const stays = (id: string): boolean => !retire.includes(id);
  const share = sharesDisks ? [...disks.flatMap((disk) => disk.nodes), ...waiting] : [];
  const params = {
    ...wish,
    killed: waiting.map(({ id }) => id).join(),
    retire: retire.join(),
    share: share.map(({ id }) => id).filter(stays).join(),
  };
  return { what, ids: ids.filter(stays), params };
}

/**
 * Runs the job. Its parameters are the switches, the IDs in `killed`, `share` and `retire`, and
 * `starts` as in a rolling restart.
 */
export async function runNetworkJob(ports: NetworkPorts, run: JobRun): Promise<void> {
  const { call } = ports;
  const wish = {
    network: run.params["network"] === true,
    httpsLan: run.params["httpsLan"] === true,
  };
  await endTrial(ports, run);
  const revived = idsIn(run, "killed").filter((id) => !idsIn(run, "retire").includes(id));
  const starts = [...revived.map((id) => ({ id, bootId: "" })), ...startsOf(run)];
  for (const [index, { id, bootId: firstBootId }] of starts.entries()) {
    await waitForNodes(ports, run);
    const before = await persistently(ports, run, () => call(id, "network.read", wish));
    // If a node could not listen on the network after this job's restart, it is not retried.
    const hasFailed = wish.network && before.failure !== null && before.bootId !== firstBootId;
    if (!hasFailed) {
      await persistently(ports, run, () => call(id, "network.save", wish));
      if (!before.needsRestart) continue;
      const note = `${index + 1} of ${starts.length}: restarting`;
      await restartNode(ports, { run, id, bootId: before.bootId, isRolling: true, note });
    }
    const { failure, inEffect } = await persistently(
      ports,
      run,
      () => call(id, "network.read", wish),
    );
    if (failure === null || !wish.network) continue;
    await persistently(ports, run, () => call(id, "network.save", inEffect));
    const name = ports.nodes().find((node) => node.id === id)?.name ?? id;
    const text =
      `Cannot open ${name} to the network, so it keeps its previous settings: ${failure}`;
    throw new SkyringError("conflict", text);
  }
  run.report({ note: wish.network ? "the pool is open" : "the pool is closed" });
}

function idsIn({ params }: JobRun, name: string): string[] {
  return String(params[name] ?? "").match(/[^,]+/g) ?? [];
}

/** Starts the killed nodes, retires the chosen ones, and gives the others their disks. */
async function endTrial(ports: NetworkPorts, run: JobRun): Promise<void> {
  if (run.mark !== startedMark && idsIn(run, "killed").length > 0) {
    await Promise.all(idsIn(run, "killed").map((id) => startKilledNode(ports, run, id)));
    await run.setMark(startedMark, { final: false });
  }
  const shareDisks = async () => {
    // The job resumes while its node is still starting, and only running nodes get a share.
    await waitForNodes(ports, run);
    for (const id of idsIn(run, "share")) {
      await persistently(ports, run, () => ports.call(id, "capacity.share", {}).then(() => true));
    }
  };
  // The nodes that stay may need their new space for the others' blocks.
  await shareDisks();
  for (const { id, name } of ports.expelled()) {
    if (!idsIn(run, "retire").includes(id)) continue;
    run.report({ note: `retiring ${name}` });
    // This fails if any file still needs the node.
    await ports.actions.forget(id, { dryRun: false, force: false });
  }
  for (const id of idsIn(run, "retire")) await retireNode(ports, run, id);
  if (idsIn(run, "retire").length > 0) await shareDisks();
}

/** Ends a node's failure drill, and waits until it is a member again. */
async function startKilledNode(ports: NetworkPorts, run: JobRun, id: string): Promise<void> {
  const { actions, clock } = ports;
  const name = [...ports.nodes(), ...ports.expelled()].find((node) => node.id === id)?.name ?? id;
  run.report({ note: `starting ${name}` });
  if ((await actions.waysToStart(id)).isWaiting) await actions.start(id);
  const deadline = clock.now() + waitMsMax;
  while (!ports.nodes().some((node) => node.id === id && node.state === "alive")) {
    if (clock.now() > deadline) {
      throw new SkyringError("timeout", `Cannot start ${name}: it did not rejoin the pool in time`);
    }
    await clock.sleep(pollMs, run.signal);
    run.signal.throwIfAborted();
  }
}

/** Has a node leave, with every check of its copies, and waits until it has. */
async function retireNode(ports: NetworkPorts, run: JobRun, id: string): Promise<void> {
  const { actions, clock } = ports;
  const nameOf = (): string | undefined => ports.nodes().find((node) => node.id === id)?.name;
  const name = nameOf();
  if (name === undefined) return;
  await waitForNodes(ports, run);
  run.report({ note: `retiring ${name}` });
  const ordered = await actions.leave(id, { dryRun: false, force: false });
  for (; ordered.kind === "job"; await clock.sleep(pollMs, run.signal)) {
    run.signal.throwIfAborted();
    const job = await undefinedIf(isRefusal, actions.job(ordered.job.id));
    const isDone = job === undefined || job.state === "done";
    if (isDone && nameOf() === undefined) return;
    if (isDone || !jobEnded(job)) continue;
    const why = job.error?.detail ?? "its job was cancelled";
    throw new SkyringError("conflict", `Cannot retire ${name}: ${why}`);
  }
}

/** Repeats a call until its node answers, since a node may crash or reconnect at any time. */
async function persistently<Result>(
  ports: NetworkPorts,
  run: JobRun,
  call: () => Promise<Result>,
): Promise<Result> {
  for (;; await waitForNodes(ports, run)) {
    const result = await undefinedIf("unavailable", call());
    if (result !== undefined) return result;
  }
}
