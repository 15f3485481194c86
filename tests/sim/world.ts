// The world of one run: nodes, network, virtual time, and the recorded history. It has no rules of
// its own: machines get what a real driver would give them. Every output is checked before it
// leaves. Rosters are judged at each step, registers after the run.

import { asNodeId, asSlot, type NodeId } from "../../shared/base/ids.ts";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import type {
  ConsensusMessage,
  ConsensusOutput,
  ConsensusSettings,
  ConsensusWrite,
  SlotPlacement,
  VoterPaths,
} from "../../shared/cluster/consensus/consensus_port.ts";
import { createdBallot } from "../../shared/cluster/consensus/ballot.ts";
import type { Ballot, Value } from "../../shared/cluster/consensus/value.ts";
import { isElder } from "../../shared/cluster/consensus/roster_change.ts";
import type { Roster } from "../../shared/cluster/ring/roster.ts";
import { createEventQueue } from "./event_queue.ts";
import { type History, historyOf, type Settlement, versionText } from "./history.ts";
import { pointFaults, withCrowdedHash } from "./points.ts";
import type { Profile } from "./profiles.ts";
import { calmNetwork, createSimNetwork, type SimNetwork } from "./sim_network.ts";
import { crashNode, createSimNode, feed, type NodeWorld, type SimNode } from "./sim_node.ts";
import { codecFault } from "./sim_codec.ts";
import { createSimPlacement } from "./sim_placement.ts";
import { refuses, ruleFaults } from "./upgrade.ts";
import { voterFaults } from "./voters.ts";
import { simSettings } from "./sim_settings.ts";

/** One in so many messages goes through the real codecs. */
const codecSample = 8;

/** Counts of what happened in a run. */
export interface Counts {
  /** Questions and answers so far. This gives the order of real time, without ties. */
  moments: number;
  messages: number;
  operations: number;
  refused: number;
  unknown: number;
  rosters: number;
  /** Rosters whose members have points. */
  withPoints: number;
  withFiveVoters: number;
  /** Rosters with placement rule 2 that were decided before the faults ended. */
  withSecondZone: number;
  crashes: number;
  splits: number;
  pauses: number;
  wipes: number;
  /** Damaged rows that were replaced. */
  repairs: number;
  /** Disks that the operator declared lost. */
  givenUp: number;
  /** Nodes that were declared lost and returned as new ones. */
  returned: number;
  exits: number;
  /** Slots that new owners installed, and pages that were not the last. */
  arrivals: number;
  pages: number;
  /** Trimmed rosters, and jumps over them. */
  trims: number;
  jumps: number;
  /** Removed rows, and the versions of tombstones among them. */
  drops: number;
  tombstones: number;
  /** Promises that everything older is settled, one for each key. */
  settled: number;
}

/** A message on its way. */
export interface Letter {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly body: ConsensusMessage["body"];
  readonly deliver: () => void;
}

/** The functions of the nodes' catalogs: see catalogs.ts. */
export interface Catalogs {
  /** A node saw a decided value. */
  decided(node: SimNode, output: ConsensusOutput & { kind: "decided" }): void;
  /** The catalog's value for an operation at this node. */
  known(node: SimNode, key: string): Value | undefined;
  /** A node's machine asks its catalog. */
  read(node: SimNode, output: ConsensusOutput & { kind: "catalog read" }): void;
  /** It is a node's turn to compare. */
  compare(node: SimNode): void;
}

/** Everything of one run. */
export interface World extends NodeWorld {
  readonly profile: Profile;
  readonly prng: Prng;
  readonly network: SimNetwork;
  readonly nodes: Map<NodeId, SimNode>;
  readonly history: History;
  /** Nodes whose disks are lost. */
  readonly wiped: Set<NodeId>;
  readonly violations: string[];
  /** The promises of settlements.ts. */
  settlements: readonly Settlement[];
  readonly counts: Counts;
  /** The first adopted roster of each epoch and lineage, by content. */
  readonly rosters: Map<string, string>;
  /** The same rosters, in the order of their first adoption. */
  readonly decided: Roster[];
  /** The first roster of each lineage that any node adopted. */
  readonly lineages: Map<string, Roster>;
  /** Version of the value sent under each ballot, by lineage, key and ballot. */
  readonly accepts: Map<string, string>;
  /** Called with each result that a node has for its client. */
  readonly results: Map<string, (output: ConsensusOutput & { kind: "result" }) => void>;
  /** Missing in runs whose tombstones live too short for catalogs. */
  catalogs?: Catalogs;
  /** Takes a message out of the network, for a schedule. */
  intercept?: (letter: Letter) => boolean;
  /** Gets steps and messages as text, if a trace was asked for. */
  trace?: (line: string) => void;
}

export interface WorldOptions {
  readonly seed: number;
  readonly profile: Profile;
  readonly settings?: Partial<ConsensusSettings>;
  readonly placement?: SlotPlacement;
  readonly trace?: (line: string) => void;
}

/** A world without nodes, at an arbitrary time of day. */
export function createWorld(options: WorldOptions): World {
  const { seed, profile, settings, trace } = options;
  const prng = createPrng(seed);
  const world: World = {
    profile,
    prng,
    queue: createEventQueue(1_000_000),
    network: createSimNetwork(prng),
    placement: options.placement ?? createSimPlacement(),
    settings: { ...simSettings(prng, profile), ...settings },
    syncMs: prng.chance(0.3) ? 0 : profile.syncMs,
    nodes: new Map(),
    history: new Map(),
    wiped: new Set(),
    violations: [],
    settlements: [],
    rosters: new Map(),
    decided: [],
    lineages: new Map(),
    accepts: new Map(),
    results: new Map(),
    counts: {
      moments: 0,
      messages: 0,
      operations: 0,
      refused: 0,
      unknown: 0,
      rosters: 0,
      withPoints: 0,
      withFiveVoters: 0,
      withSecondZone: 0,
      crashes: 0,
      splits: 0,
      pauses: 0,
      wipes: 0,
      repairs: 0,
      givenUp: 0,
      returned: 0,
      exits: 0,
      arrivals: 0,
      pages: 0,
      trims: 0,
      jumps: 0,
      drops: 0,
      tombstones: 0,
      settled: 0,
    },
    pathsOf: (node) => profile.slowness && pathsOf(world, node),
    observe: (node, output) => observe(world, node, output),
    emit: (node, output) => emit(world, node, output),
    ...(trace === undefined ? {} : { trace }),
  };
  return world;
}

/** A new node with the next name, not started. */
export function addNode(world: World): SimNode {
  const name = `n${String(world.nodes.size + 1).padStart(2, "0")}`;
  const node = createSimNode(
    asNodeId(world.profile.erasureEveryMs > 0 ? withCrowdedHash(name) : name),
  );
  const { profile: { slowness }, prng } = world;
  if (slowness && prng.chance(0.4)) node.delayMs = prng.between(0, slowness.delayMsMax);
  if (slowness && prng.chance(0.4)) node.fsyncMs = prng.between(0, slowness.fsyncMsMax);
  // Old nodes keep joining during the upgrade, and race with the request for the new rule.
  if (world.profile.upgradeEveryMs > 0) {
    const isUpgrading = world.network.faults !== calmNetwork;
    node.isOld = world.counts.rosters < 2 || isUpgrading && prng.chance(0.5);
  }
  world.nodes.set(node.id, node);
  return node;
}

function oneWayMs(world: World, node: SimNode, to: NodeId): number {
  return to === node.id ? 0 : node.delayMs + (world.nodes.get(to)?.delayMs ?? 0);
}

function pathsOf(world: World, node: SimNode): VoterPaths {
  return {
    distanceMs: (id) => 2 * oneWayMs(world, node, id),
    probe() {},
    isResponsive: (id, silentMsMax) =>
      !world.network.isCut(id, node.id) &&
      world.queue.now - (world.nodes.get(id)?.silentSince ?? 0) <= silentMsMax,
  };
}

/** Nodes that are up, also paused ones. */
export function upNodes(world: World): SimNode[] {
  return [...world.nodes.values()].filter(({ state }) => state === "up");
}

/** Crashes a node. Clients that waited for it get no answer. */
export function crash(world: World, node: SimNode): void {
  world.trace?.(`${Math.round(world.queue.now)} crash ${node.id}`);
  crashNode(world, node);
  for (const name of world.results.keys()) {
    if (name.startsWith(`${node.id}/`)) world.results.delete(name);
  }
}

/** Reports a broken rule, with its virtual time. */
export function complain(world: World, text: string): void {
  world.violations.push(`at ${Math.round(world.queue.now)} ms: ${text}`);
}

/** Checks an output when it is made, so that no crash can hide a decision. */
function observe(world: World, node: SimNode, output: ConsensusOutput): void {
  if (output.kind === "send" && world.trace !== undefined) {
    const { message } = output;
    world.trace(
      `${Math.round(world.queue.now)} ${node.id} -> ${output.to} e${message.epoch} ${
        JSON.stringify(message.body)
      }`,
    );
  }
  if (output.kind === "adopted") {
    const jumped = output.roster.epoch - node.epoch > 1;
    if (jumped && node.epoch > 0) world.counts.jumps += 1;
    node.epoch = output.roster.epoch;
    return checkRoster(world, output.roster);
  }
  if (output.kind === "forgotten" && world.wiped.size + world.counts.givenUp === 0) {
    complain(world, `${node.id} reports a rollback, but no disk has forgotten anything`);
  }
  if (output.kind === "persist") return countWrites(world, output.writes);
  if (output.kind !== "send") return;
  const { body, lineage } = output.message;
  if ((body.kind === "accept" || body.kind === "create") && body.value !== null) {
    const isOffer = node.offering.has(body.key);
    noteAccept(world, { lineage, key: body.key, ballot: body.ballot, value: body.value, isOffer });
    const created = versionText(createdBallot(body.ballot));
    if (body.kind === "create") {
      world.accepts.set(`${lineage}/${body.key}/${created}`, versionText(body.value.version));
    }
  } else if (body.kind === "drop") {
    const version = world.accepts.get(`${lineage}/${body.key}/${versionText(body.ballot)}`);
    if (version !== undefined) historyOf(world.history, body.key).dropped.add(version);
  } else if (body.kind === "slot-rows") {
    for (const { next } of body.slots) if (next !== null) world.counts.pages += 1;
  }
}

function countWrites(world: World, writes: readonly ConsensusWrite[]): void {
  for (const { kind } of writes) {
    if (kind === "install") world.counts.arrivals += 1;
    else if (kind === "trim") world.counts.trims += 1;
    else if (kind === "drop row") world.counts.drops += 1;
  }
}

const contents = new WeakMap<Roster, string>();

/** Each epoch of each lineage has one content, so each roster has one successor. */
function checkRoster(world: World, roster: Roster): void {
  let content = contents.get(roster);
  if (content === undefined) contents.set(roster, content = JSON.stringify(roster));
  const name = `${roster.lineage}/${roster.epoch}`;
  const known = world.rosters.get(name);
  if (known === undefined) {
    world.rosters.set(name, content);
    world.counts.rosters += 1;
    world.trace?.(`${Math.round(world.queue.now)} roster ${content}`);
    checkEnd(world, roster);
    for (const fault of pointFaults(roster, world.decided)) complain(world, fault);
    for (const fault of voterFaults(world, roster)) complain(world, fault);
    for (const fault of ruleFaults(world, roster)) complain(world, fault);
    if (roster.placement === 2 && world.network.faults !== calmNetwork) {
      world.counts.withSecondZone += 1;
    }
    if (world.placement.decidersOf(roster, asSlot(0)).length === 5) {
      world.counts.withFiveVoters += 1;
    }
    world.decided.push(roster);
    if (roster.members[0]?.point !== undefined) world.counts.withPoints += 1;
    if (roster.council.length % 2 === 0) complain(world, `even council in ${content}`);
    if (roster.council.some((id) => !roster.members.some((member) => member.id === id))) {
      complain(world, `council outside the members in ${content}`);
    }
  } else if (known !== content) {
    complain(world, `two rosters of one epoch: ${known} and ${content}`);
  }
}

/** A pool ends only in one that exists. One with several members ends only in an older one (F2). */
function checkEnd(world: World, roster: Roster): void {
  const { lineage, into, members } = roster;
  if (into === undefined) {
    // A revocation raises the rank of a pool (V6).
    const known = world.lineages.get(lineage);
    if (known === undefined || isElder(roster, known)) world.lineages.set(lineage, roster);
    return;
  }
  const other = world.lineages.get(into);
  if (other === undefined) complain(world, `${lineage} ended in ${into}, which nobody founded`);
  else if (members.length > 1 && !isElder(other, roster)) {
    complain(world, `${lineage} ended in the younger ${into}`);
  }
}

interface Accept {
  readonly lineage: string;
  readonly key: string;
  readonly ballot: Ballot;
  readonly value: Value;
  /** Its node brings over what an ended chain had under this key. */
  readonly isOffer: boolean;
}

/** Learns versions from accepts: the version, its parent, and its operation. */
function noteAccept(world: World, { lineage, key, ballot, value, isOffer }: Accept): void {
  const version = versionText(value.version);
  const accepted = versionText(ballot);
  world.accepts.set(`${lineage}/${key}/${accepted}`, version);
  const { attempts } = historyOf(world.history, key);
  if (attempts.has(version)) return;
  if (version !== accepted) complain(world, `${key}: ${version} first sent under ${accepted}`);
  const before = value.recent[value.recent.length - 2];
  const parent = before === undefined ? null : versionText(before);
  // An offer may give a value its lost content back. This is a change that no client asked for.
  const completes = isOffer && value.content !== undefined &&
    attempts.get(parent ?? "")?.operation === value.stamp[1];
  attempts.set(version, {
    version,
    ballot: value.version,
    parent,
    n: value.n,
    deleted: value.deleted,
    body: bodyText(value),
    operation: completes ? -attempts.size : value.stamp[1],
    at: world.queue.now,
  });
}

/** A body as the text that a client wrote. @throws never */
export function bodyText({ body }: Pick<Value, "body">): string {
  return String.fromCharCode(...body);
}

function emit(
  world: World,
  node: SimNode,
  output: Exclude<ConsensusOutput, { kind: "persist" }>,
): void {
  if (output.kind === "send") return send(world, node, output);
  if (output.kind === "decided") {
    world.catalogs?.decided(node, output);
    historyOf(world.history, output.key).decided.add(versionText(output.value.version));
  } else if (output.kind === "catalog read") {
    world.catalogs?.read(node, output);
  } else if (output.kind === "result") {
    const name = `${node.id}/${output.id}`;
    const tell = world.results.get(name);
    world.results.delete(name);
    if (tell === undefined) complain(world, `${node.id} answered operation ${output.id} twice`);
    else tell(output);
  }
}

function send(world: World, node: SimNode, output: ConsensusOutput & { kind: "send" }): void {
  const { to, message } = output;
  const from = node.id;
  const sampled = world.counts.messages % codecSample === 0;
  const fault = sampled ? codecFault(message) : undefined;
  if (fault !== undefined) complain(world, fault);
  const deliver = () => {
    const target = world.nodes.get(to);
    if (target === undefined || target.state !== "up" || world.network.isCut(from, to)) return;
    if (refuses(node, target) || refuses(target, node)) return;
    world.counts.messages += 1;
    const arrive = () => feed(world, target, { kind: "message", from, message });
    if (target.isPaused) target.held.push(arrive);
    else arrive();
  };
  if (world.intercept?.({ from, to, body: message.body, deliver }) === true) return;
  const earliestAt = world.queue.now + oneWayMs(world, node, to);
  for (const delay of world.network.delays()) world.queue.put(earliestAt + delay, deliver);
}
