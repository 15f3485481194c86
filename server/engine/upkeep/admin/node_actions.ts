// Carries out an operator's orders about any node of the group. It finds the node, and runs the
// order here or over the control channel.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, endsAs, idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import {
  type JobSnapshot,
  type MovePlan,
  type RoomChange,
} from "../../../../shared/upkeep/admin/job.ts";
import { isNamed } from "../../../../shared/cluster/membership/netmap.ts";
import { stateWord } from "../../../../shared/cluster/membership/state_word.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import type {
  ControlReply,
  NodeLook,
  NodeSetting,
} from "../../../../shared/upkeep/admin/control_message.ts";
import type { Order } from "./control.ts";
import { type ForgetPorts, type ForgetRequest, type Forgotten, registerForget } from "./forget.ts";
import type { Jobs } from "./jobs.ts";
import { type KnownJobPorts, type KnownJobs, knownJobs } from "./known_jobs.ts";
import { assertOrder } from "./local_actions.ts";
import { killRisks } from "../../../../shared/upkeep/admin/kill_risks.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { confirmationNeeded } from "../../../../shared/base/consent.ts";
import { endedBackupsWarning } from "../../../../shared/words/removal_words.ts";
import type { NodeStart } from "../../../../shared/cluster/membership/node_report.ts";

/** The result of an order: a plan, a started job, or done. */
export type Ordered =
  | Extract<ControlReply, { kind: "job" | "done" }>
  | { readonly kind: "plan"; readonly plan: MovePlan };

/** How a node that does not run can be started. */
export interface WaysToStart {
  /** What it last reported. */
  readonly start: NodeStart | undefined;
  /** Whether it is waiting in a failure drill, which start() can end. */
  readonly isWaiting: boolean;
}

export interface OrderOptions {
  readonly dryRun: boolean;
  readonly force: boolean;
  /** For leave and forget: the consent to end the node's backups. It waives no safety check. */
  readonly yes?: boolean;
  /** For leave: the node deletes its data and credentials after the handover. */
  readonly erase?: boolean;
  /** For kill: the node starts again after this time. */
  readonly downtimeMs?: number;
  /** For kill: the name of the user, if it is not the admin token. */
  readonly by?: string | undefined;
}

/**
 * All methods take a node's id, the end of its id, or its name.
 * @throws {SkyringError} not_found, conflict and more
 */
export interface NodeActions extends KnownJobs {
  leave(node: string, options: OrderOptions): Promise<Ordered>;
  stop(node: string, options: OrderOptions): Promise<Ordered>;
  /** Stops a node as if it had crashed. Needs `force` if reads or writes would then fail. */
  kill(node: string, options: OrderOptions): Promise<Ordered>;
  /** Ends the failure drill of a killed node, even if the pool has removed it meanwhile. */
  start(node: string): Promise<void>;
  waysToStart(node: string): Promise<WaysToStart>;
  resize(node: string, bytes: number, options: OrderOptions): Promise<Ordered>;
  forget(
    node: string,
    options: Omit<ForgetRequest, "id"> & Pick<OrderOptions, "yes">,
  ): Promise<Forgotten>;
  cancel(id: string): Promise<JobSnapshot>;
  /** Starts to remove unreferenced blocks on all nodes. `force` releases their brakes. */
  collect(options?: { readonly force?: boolean }): Promise<JobSnapshot>;
  /** Starts to read back all blocks on all nodes, unless this node runs that job already. */
  checkAll(): Promise<JobSnapshot>;
  /** What a node does now. @throws {SkyringError} when it does not tell */
  look(node: NodeId): Promise<NodeLook>;
  /** How a node was started. @throws {SkyringError} when it does not tell */
  settings(node: NodeId): Promise<readonly NodeSetting[]>;
}

export interface NodeActionsOptions extends KnownJobPorts, ForgetPorts {
  /** This node's own name, known even before the list of nodes has it. */
  readonly name: string;
  /** Cancels a job if it is recorded in the pool, as BulkJobs.cancel() does. */
  readonly cancelPoolJob?: (
    id: string,
    cancelAtNode: () => Promise<JobSnapshot>,
  ) => Promise<JobSnapshot | undefined>;
  readonly look: () => NodeLook;
  readonly settings: readonly NodeSetting[];
  readonly obey: (order: Order) => Promise<ControlReply>;
  readonly requestStart: (id: NodeId) => Promise<void>;
  readonly waysToStart: (id: NodeId) => Promise<WaysToStart>;
  /** Called after a member has accepted a kill. `by` is "" for the admin token. */
  readonly onKilled: (id: NodeId, by: string) => void;
  /** Whether some members reach each other only through this one. */
  readonly isOnlyRelay: (id: NodeId) => boolean;
  /** The targets of the backups that a node runs. */
  readonly backupsOn: (id: NodeId) => readonly string[];
  /** Whether a member is offline, or some block may have too few copies. */
  readonly mayLackCopies: () => boolean;
  /** The members that this node reaches and that can vote, including itself. */
  readonly voting: () => readonly NodeId[];
  /** What it does to the pool's room if a member offers so much; 0 if it leaves. */
  readonly roomChange: (id: NodeId, capacity: number) => RoomChange;
}

/** A plan for many blocks takes a while, but a silent HTTP request ends after 60 s. */
const orderMsMax = 50_000;
const askMsMax = 2_000;
/** Further requests get the newest of these jobs. */
const collectsWaitingMax = 4;

/** Creates the actions of one node. @throws never */
export function createNodeActions(options: NodeActionsOptions): NodeActions {
  const { self, control, jobs, obey } = options;

  const order = async (to: NodeId, given: Order): Promise<Ordered> => {
    const result = ordered(await (to === self ? obey(given) : send(options, to, given)));
    if (result.kind !== "plan" || given.kind !== "leave" && given.kind !== "resize") return result;
    const room = options.roomChange(to, given.kind === "resize" ? given.bytes : 0);
    return { kind: "plan", plan: { ...result.plan, ...room, ...refusalOf(result.plan, given) } };
  };

  const known = knownJobs(options);
  const forget = registerForget(options);

  return {
    async leave(node, given) {
      const { dryRun, force, erase } = given;
      const id = resolveToEnd(options, node, given);
      const ended = endedBackups(options, { ...given, id });
      const result = await order(id, { kind: "leave", dryRun, force, ...erase && { erase } });
      return result.kind === "plan" ? { ...result, plan: { ...result.plan, ...ended } } : result;
    },
    stop: (node, given) =>
      order(resolveToEnd(options, node, given), { kind: "stop", dryRun: given.dryRun }),
    kill: (node, given) => kill({ ...options, order }, resolve(options, node), given),
    start: (node) => start(options, node),
    waysToStart: async (node) => await options.waysToStart(resolvePast(options, node)),
    resize: (node, bytes, { dryRun, force }) =>
      order(resolve(options, node), { kind: "resize", bytes, dryRun, force }),
    async forget(node, given) {
      const request = { ...given, id: resolvePast(options, node) };
      const ended = endedBackups(options, request);
      return { ...await forget(request), ...ended };
    },
    ...known,
    look: async (node) => {
      if (node === self) return options.look();
      const reply = await control.ask(node, { kind: "look" }, { timeoutMs: askMsMax });
      if (reply.kind === "looked") return reply.look;
      throw new SkyringError("bad_message", "Cannot inspect the node: unexpected response");
    },
    settings: async (node) => {
      if (node === self) return options.settings;
      const reply = await control.ask(node, { kind: "settings" }, { timeoutMs: askMsMax });
      if (reply.kind === "settings") return reply.settings;
      throw new SkyringError(
        "bad_message",
        "Cannot read settings: unexpected response from the node",
      );
    },
    cancel: async (id) => {
      const atNode = async (): Promise<JobSnapshot> => {
        const job = await known.job(id);
        const given: Order = { kind: "cancel", id };
        const reply = job.node === self
          ? await obey(given)
          : await control.ask(asNodeId(job.node), given, { timeoutMs: orderMsMax });
        return reply.kind === "job" ? reply.job : job;
      };
      return await options.cancelPoolJob?.(id, atNode) ?? await atNode();
    },
    checkAll: async () =>
      jobs.unfinished("heal")[0]?.snapshot ?? await jobs.start("heal", { what: "read all blocks" }),
    collect: ({ force = false } = {}) => startCollect(jobs, force),
  };
}

/** The backups that end with a node's removal. @throws {SkyringError} conflict without consent */
function endedBackups(
  { backupsOn, nameOf }: NodeActionsOptions,
  { id, dryRun, yes }: OrderOptions & { readonly id: NodeId },
): Pick<MovePlan, "endsBackups"> {
  const endsBackups = [...backupsOn(id)];
  if (endsBackups.length === 0) return {};
  if (dryRun || yes) return { endsBackups };
  throw confirmationNeeded(`remove ${nameOf(id)}`, endedBackupsWarning(endsBackups));
}

async function kill(
  options: NodeActionsOptions & { order(to: NodeId, given: Order): Promise<Ordered> },
  id: NodeId,
  { dryRun, force, downtimeMs, by = "" }: OrderOptions,
): Promise<Ordered> {
  const { consensus, voting, isOnlyRelay, nameOf } = options;
  const cannot = `Cannot kill ${nameOf(id)}`;
  const order = (given: Extract<Order, { kind: "stop" }>): Promise<Ordered> =>
    options.order(id, downtimeMs === undefined ? given : { ...given, downtimeMs });
  if (isGone(options.nodes().find((row) => row.id === id)?.state)) {
    throw new SkyringError("conflict", `${cannot}: it is already offline`);
  }
  if (dryRun || !force) {
    const planned = await order({ kind: "stop", dryRun: true });
    assert(planned.kind === "plan", "a dry run returns a plan");
    const facts = {
      roster: consensus.roster(),
      voting: voting(),
      isOnlyRelay: isOnlyRelay(id),
      mayLackCopies: options.mayLackCopies(),
    };
    const risks = killRisks(planned.plan, facts);
    const refusal = risks.length > 0 && `${cannot} safely: ${risks.join(", and ")}`;
    if (dryRun) return { kind: "plan", plan: { ...planned.plan, ...refusal && { refusal } } };
    if (refusal) throw new SkyringError("conflict", refusal, { data: { needs: "confirmation" } });
  }
  const killed = await order({ kind: "stop", dryRun, kill: true });
  options.onKilled(id, by);
  return killed;
}

async function start(options: NodeActionsOptions, node: string): Promise<void> {
  const id = resolvePast(options, node);
  if (options.voting().includes(id)) {
    throw new SkyringError("conflict", `Cannot start ${options.nameOf(id)}: it is already running`);
  }
  await options.requestStart(id);
}

function refusalOf(...planned: Parameters<typeof assertOrder>): Pick<MovePlan, "refusal"> {
  try {
    assertOrder(...planned);
    return {};
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
    return { refusal: error.message };
  }
}

/** Gives an order to another member. @throws {SkyringError} conflict; as Control.ask() */
async function send(options: NodeActionsOptions, to: NodeId, given: Order): Promise<ControlReply> {
  const row = options.nodes().find(({ id }) => id === to);
  if (row !== undefined && isGone(row.state)) {
    const state = `it is ${stateWord(row.state)}; forget it instead`;
    const text = `Cannot tell ${row.name} to ${given.kind}: ${state}`;
    throw new SkyringError("conflict", text, { data: { node: to } });
  }
  return await options.control.ask(to, given, { timeoutMs: orderMsMax });
}

/** A script may ask after each delete. Jobs that wait must not keep out a leave or heal. */
async function startCollect(jobs: Jobs, force: boolean): Promise<JobSnapshot> {
  const waiting = jobs.unfinished("collect").filter(({ snapshot }) => snapshot.state === "waiting");
  const joined = force || waiting.length < collectsWaitingMax ? undefined : waiting.at(-1);
  return joined?.snapshot ??
    await jobs.start("collect", { what: "remove blocks awaiting deletion", params: { force } });
}

function ordered(reply: ControlReply): Ordered {
  if (reply.kind === "plan" || reply.kind === "job" || reply.kind === "done") return reply;
  throw new SkyringError("bad_message", `Cannot read answer: unexpected ${reply.kind}`);
}

/**
 * Finds the member with this id, name, or end of an id.
 * @throws {SkyringError} not_found; conflict when several members share the name
 */
function resolve(
  { nodes, self, name: own }: {
    readonly nodes: () => readonly { readonly id: string; readonly name: string }[];
    readonly self: NodeId;
    readonly name: string;
  },
  node: string,
): NodeId {
  const rows = nodes();
  const byId = rows.find(({ id }) => id === node);
  if (byId !== undefined) return asNodeId(byId.id);
  const exact = rows.filter(({ name }) => name === node);
  const named = exact.length > 0
    ? exact
    : rows.filter((row) => isNamed(row, node) || (row.id === self && own === node));
  const [only, other] = named.length > 0 ? named : rows.filter(({ id }) => endsAs(id, node));
  if (only === undefined || (named.length === 0 && other !== undefined)) {
    throw new SkyringError(
      "not_found",
      `Cannot find node ${node}: that ID or name matches no node, or more than one`,
    );
  }
  if (named.length > 1) {
    const ids = named.map(({ id }) => id);
    const text = `Cannot choose node ${node}: ${named.length} have that name; ` +
      `use one of these ID suffixes: ${ids.map(idEnding).join(", ")}`;
    throw new SkyringError("conflict", text, { data: { ids } });
  }
  return asNodeId(only.id);
}

/** Finds a node that is to end. @throws as resolve(); conflict for the only relay of others */
function resolveToEnd(options: NodeActionsOptions, node: string, given: OrderOptions): NodeId {
  const id = resolve(options, node);
  if (given.dryRun || given.force || !options.isOnlyRelay(id)) return id;
  const state = "it is the only relay between some nodes, which would be disconnected";
  const text = `Cannot take ${options.nameOf(id)} offline: ${state}; --force continues anyway`;
  throw new SkyringError("conflict", text, { data: { node: id } });
}

/** Also finds former members, because registers may still need them. @throws as resolve() */
export function resolvePast(
  options: Pick<NodeActionsOptions, "nodes" | "consensus" | "nameOf" | "self" | "name">,
  node: string,
): NodeId {
  const present = options.nodes();
  const past = options.consensus.history().flatMap(({ members }) => members.map(({ id }) => id));
  const others = [...new Set(past)].filter((id) => present.every((row) => row.id !== id));
  const rows = others.map((id) => ({ id, name: options.nameOf(id) }));
  return resolve({ ...options, nodes: () => [...present, ...rows] }, node);
}
