// One simulated node: a real consensus machine, its disk, and the driver between them. The driver
// keeps the rules of consensus_port.ts: all outputs form one queue, and nothing after a `persist`
// leaves before that is durable. Messages to the node itself come back through the same queue. A
// crash cancels all planned actions, and a pause delays them.

import { assert } from "../../shared/base/assert.ts";
import type { NodeId } from "../../shared/base/ids.ts";
import type { Prng } from "../../shared/base/prng.ts";
import { createConsensus } from "../../shared/cluster/consensus/consensus.ts";
import type {
  Consensus,
  ConsensusInput,
  ConsensusOutput,
  ConsensusSettings,
  SlotPlacement,
  VoterPaths,
} from "../../shared/cluster/consensus/consensus_port.ts";
import type { Action, EventQueue } from "./event_queue.ts";
import type { Outbox } from "../../server/engine/cluster/consensus/consensus_outbox.ts";
import { createSimDisk, type SimDisk } from "./sim_disk.ts";
import { createSimOutbox } from "./sim_outbox.ts";
import { asStrictTime } from "../../shared/base/trusted_time.ts";

/** What a node needs from its world. */
export interface NodeWorld {
  readonly queue: EventQueue;
  readonly prng: Prng;
  readonly placement: SlotPlacement;
  readonly settings: ConsensusSettings;
  /** Longest delay of an unsynced write; 0: every write is durable at once. */
  syncMs: number;
  /** Returns the interface through which `node` learns other voters' latency and liveness. */
  pathsOf(node: SimNode): VoterPaths | undefined;
  /** Called for each output when the machine makes it. */
  observe(node: SimNode, output: ConsensusOutput): void;
  /** Called for each output that leaves the node, in order. */
  emit(node: SimNode, output: Exclude<ConsensusOutput, { kind: "persist" }>): void;
}

export type NodeState = "up" | "down" | "gone";

/** A node of the world. */
export interface SimNode {
  readonly id: NodeId;
  disk: SimDisk;
  state: NodeState;
  machine: Consensus | undefined;
  /** The last adopted epoch of this start. */
  epoch: number;
  /** Counts starts and crashes. Actions planned before are cancelled. */
  incarnation: number;
  startedAt: number;
  /** How far its wall clock is ahead. */
  clockOffMs: number;
  /** The one-way network delay that is added to each message that this node sends or receives. */
  delayMs: number;
  /** The latency that is added to each fsync on this node. */
  fsyncMs: number;
  fsyncs: number;
  isPaused: boolean;
  /** Whether it runs a release that knows only placement rule 1. */
  isOld: boolean;
  /** When it stopped answering; Infinity while it answers. */
  silentSince: number;
  /** How it begins at every start. */
  founds: Extract<ConsensusInput, { kind: "begin" }>["founds"];
  /** Whether an operator told it to leave. */
  leaving: boolean;
  outbox: Outbox | undefined;
  /** Keys whose records from an earlier chain are being offered. */
  readonly offering: Set<string>;
  /** Whether its outputs are being sent now. */
  isLeaving: boolean;
  /** Actions that wait for the end of a pause. */
  held: Action[];
}

const tickMs = 25;

/** A node that was never started, with an empty disk. @throws never */
export function createSimNode(id: NodeId): SimNode {
  return {
    id,
    disk: createSimDisk(),
    state: "down",
    machine: undefined,
    epoch: 0,
    incarnation: 0,
    startedAt: 0,
    clockOffMs: 0,
    delayMs: 0,
    fsyncMs: 0,
    fsyncs: 0,
    isPaused: false,
    isOld: false,
    silentSince: 0,
    founds: "never",
    leaving: false,
    outbox: undefined,
    offering: new Set(),
    isLeaving: false,
    held: [],
  };
}

/** Starts a node that is down: counts the start, opens the disk and begins to tick. */
export function startNode(world: NodeWorld, node: SimNode): void {
  node.incarnation += 1;
  node.state = "up";
  node.silentSince = Infinity;
  node.startedAt = world.queue.now;
  node.disk.boot += 1;
  node.machine = createConsensus({
    self: node.id,
    boot: node.disk.boot,
    prng: world.prng,
    disk: node.disk.open(),
    placement: world.placement,
    settings: world.settings,
    paths: world.pathsOf(node),
  });
  node.outbox = createSimOutbox({
    disk: node.disk,
    syncMs: () => {
      node.fsyncs += 1;
      return node.fsyncMs + world.syncMs * world.prng.next() * (world.prng.chance(0.02) ? 20 : 1);
    },
    later: (ms, action) => plan(world, node, world.queue.now + ms, action),
    release: (output) => leave(world, node, output),
  });
  tick(world, node);
}

/** Kills a node. Of its unsynced writes, only some of the first ones survive. */
export function crashNode(world: NodeWorld, node: SimNode): void {
  node.incarnation += 1;
  node.state = "down";
  node.isPaused = false;
  node.silentSince = world.queue.now;
  node.machine = undefined;
  node.outbox = undefined;
  node.offering.clear();
  node.held = [];
  node.disk.sync(world.prng.int(node.disk.unsynced + 1));
  node.disk.crash();
}

/** Stops a node as SIGSTOP does: everything waits. */
export function pauseNode(world: NodeWorld, node: SimNode): void {
  node.isPaused = true;
  node.silentSince = world.queue.now;
}

/** Ends a pause. */
export function resumeNode(node: SimNode): void {
  node.isPaused = false;
  node.silentSince = Infinity;
  const { held, incarnation } = node;
  node.held = [];
  for (const action of held) {
    if (node.incarnation === incarnation) action();
  }
}

/** Plans an action of this start. A crash cancels it, a pause delays it. */
export function plan(world: NodeWorld, node: SimNode, at: number, action: Action): void {
  const { incarnation } = node;
  world.queue.put(at, () => {
    if (node.incarnation !== incarnation) return;
    if (node.isPaused) node.held.push(action);
    else action();
  });
}

/** The node's own steady clock. Other nodes' clocks differ. @throws never */
export function steadyOf(world: NodeWorld, node: SimNode): number {
  return world.queue.now - node.startedAt;
}

/** One step of a node's machine. It does nothing unless the node is up. */
export function feed(world: NodeWorld, node: SimNode, input: ConsensusInput): void {
  if (node.machine === undefined) return;
  assert(!node.isLeaving, "a node is not fed while its outputs leave");
  const outputs = node.machine.step(input, steadyOf(world, node));
  for (const output of outputs) world.observe(node, output);
  node.outbox?.put(outputs);
}

function tick(world: NodeWorld, node: SimNode): void {
  const wallMs = world.queue.now + node.clockOffMs;
  feed(world, node, { kind: "tick", wallMs, strictMs: asStrictTime(wallMs) });
  const wait = tickMs * world.prng.between(0.8, 1.2);
  plan(world, node, world.queue.now + wait, () => tick(world, node));
}

function leave(
  world: NodeWorld,
  node: SimNode,
  output: Exclude<ConsensusOutput, { kind: "persist" }>,
): void {
  const input = backTo(node, output);
  if (input === undefined) {
    node.isLeaving = true;
    world.emit(node, output);
    node.isLeaving = false;
    return;
  }
  plan(world, node, world.queue.now, () => feed(world, node, input));
}

/** Outputs that come back to the node as inputs. */
function backTo(node: SimNode, output: ConsensusOutput): ConsensusInput | undefined {
  if (output.kind === "installed") return output;
  if (output.kind !== "send" || output.to !== node.id) return undefined;
  return { kind: "message", from: node.id, message: output.message };
}
