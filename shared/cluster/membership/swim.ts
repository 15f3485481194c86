// Finds out which members answer: SWIM with the Lifeguard refinements, as a state machine.
//
// The members come from the roster. The result chooses stand-ins and starts expulsions, but never
// changes owners: a wrong one costs work, not data. If `now` jumps by pauseMs or more between two
// steps, this node was paused. It then drops its probes and suspects nobody until one full exchange
// with another member, or until nobody answered for swimLonelyMs. It also refutes at once, since
// others may suspect it.
//
// Parts: swim_core (state, sending), swim_table (beliefs), swim_probe, swim_exchange, swim_pace
// (more time for slow members). `now` is any clock that never goes back.

import { assert } from "../../base/assert.ts";
import type { NodeId } from "../../base/ids.ts";
import {
  pauseMs,
  swimExchangeMinMs,
  swimGossipMs,
  swimPeriodMs,
  swimStepMaxMs,
} from "../../base/limits.ts";
import type { Prng } from "../../base/prng.ts";
import type { Liveness } from "./status.ts";
import {
  gossip,
  type MemberView,
  send,
  type SwimCore,
  type SwimOutput,
  type SwimTiming,
  tellAlive,
  tellProfile,
} from "./swim_core.ts";
import { mergeProfiles, onExchange, pushProfile, runExchanges } from "./swim_exchange.ts";
import type { ProfileEntry, SwimMessage } from "./swim_message.ts";
import { paceAfter, unknownPace } from "./swim_pace.ts";
import { onAck, onNack, probe, probeSuspect, relay, runProbes } from "./swim_probe.ts";
import { endSuspicions, merge, restartSuspicions } from "./swim_table.ts";

export type { SwimOutput } from "./swim_core.ts";

/** Incarnations of one start of a node: more than it can need for refutations. */
export const incarnationsPerBoot = 2 ** 20;
/** Full exchanges repair lost gossip. A resting node has none, so they are this much rarer. */
const restingExchangeSlowdown = 5;

export type SwimInput =
  /** The driver sends one every 50 to 250 ms, except during a rest. */
  | { readonly kind: "tick" }
  | { readonly kind: "message"; readonly from: NodeId; readonly message: SwimMessage }
  /** The roster's members, with or without this node. */
  | { readonly kind: "members"; readonly ids: readonly NodeId[] }
  /** This node's own facts changed. `body` is encoded and has at most profileBytesMax. */
  | { readonly kind: "profile"; readonly body: Uint8Array }
  /** Like `profile`, but only counters changed. Each member gets one copy, without gossip. */
  | { readonly kind: "counters"; readonly body: Uint8Array }
  /** A connection broke: the member is probed now. */
  | { readonly kind: "lost"; readonly id: NodeId }
  /** Probes every member now, for an operator. */
  | { readonly kind: "discover" }
  /** This node stops: it tells all members, and sends nothing afterwards. */
  | { readonly kind: "leave" };

export interface SwimOptions {
  readonly self: NodeId;
  /** Persisted counter of starts, from 1. It makes facts of a new start newer than old ones. */
  readonly boot: number;
  readonly prng: Prng;
  /** The measured latency of each peer. If omitted, all members are assumed to be on the LAN. */
  readonly timing?: SwimTiming;
  /** Members that had said goodbye before this start, with their incarnations. */
  readonly left?: ReadonlyMap<NodeId, number>;
}

/** What this node believes about one member. `heardAt` is on the caller's clock. */
export interface Belief {
  readonly id: NodeId;
  readonly state: Liveness;
  readonly incarnation: number;
  readonly heardAt: number | undefined;
  readonly profile: ProfileEntry | undefined;
}

export interface Swim {
  /** Takes one input at `now` (ms). @returns outputs in order. @throws never */
  step(input: SwimInput, now: number): readonly SwimOutput[];
  /**
   * Begins or continues a rest, if the next probes are the only deadline. Ask after each step.
   * @returns whether the next tick may come as late as one period after the rest began
   */
  rest(): boolean;
  /** All other members, in the order in which they became known. */
  beliefs(): readonly Belief[];
  /** Whether a member has sent a profile since its last start. Until then, the old one is shown. */
  isIntroduced(id: NodeId): boolean;
  /** Whether the last pause still lasts. Meanwhile this node declares nobody dead. */
  paused(): boolean;
  /** Lifeguard's local health multiplier: 0 (healthy) to swimHealthMax - 1. */
  health(): number;
}

/** A node's SWIM, before its first step. @throws {AssertionError} on a boot count below 1 */
export function createSwim(options: SwimOptions): Swim {
  assert(Number.isInteger(options.boot) && options.boot >= 1, "starts are counted from 1");
  const core: SwimCore = {
    self: options.self,
    boot: options.boot,
    prng: options.prng,
    timing: options.timing ?? { allowanceMs: () => 0, roundTrip: () => undefined },
    incarnation: options.boot * incarnationsPerBoot,
    profile: undefined,
    members: new Map(),
    left: new Map(options.left),
    clock: 0,
    lastNow: undefined,
    tickedAt: undefined,
    restUntil: undefined,
    pace: unknownPace,
    health: 0,
    nextSeq: options.prng.int(2 ** 31),
    probes: new Map(),
    overdue: new Map(),
    relays: new Map(),
    round: [],
    urgent: new Set(),
    due: {
      probe: options.prng.int(swimPeriodMs),
      neighbour: options.prng.int(swimPeriodMs),
      gossip: options.prng.int(swimGossipMs),
      exchange: options.prng.int(swimPeriodMs),
      deadProbe: options.prng.int(swimPeriodMs),
    },
    pausedAt: undefined,
    gone: false,
    rumours: new Map(),
    profileRumours: new Map(),
    outputs: [],
  };
  tellAlive(core);
  return {
    step: (input, now) => step(core, { input, now }),
    rest() {
      const hasJustProbed = core.due.neighbour - core.clock >= swimPeriodMs - swimStepMaxMs;
      if (hasJustProbed && isCalm(core)) core.restUntil ??= (core.lastNow ?? 0) + swimPeriodMs;
      return core.restUntil !== undefined;
    },
    beliefs: () => [...core.members.values()].map(beliefOf),
    isIntroduced(id) {
      const { incarnation = 0, profile } = core.members.get(id) ?? {};
      return profile !== undefined && incarnation < (profile.boot + 1) * incarnationsPerBoot;
    },
    paused: () => core.pausedAt !== undefined,
    health: () => core.health,
  };
}

function step(
  core: SwimCore,
  { input, now }: { readonly input: SwimInput; readonly now: number },
): readonly SwimOutput[] {
  advance(core, now);
  if (core.gone) return [];
  switch (input.kind) {
    case "tick":
      onTick(core, now);
      break;
    case "message":
      onMessage(core, { from: input.from, message: input.message, now });
      break;
    case "members":
      setMembers(core, input.ids);
      break;
    case "profile":
      tellProfile(core, setProfile(core, input.body));
      break;
    case "counters":
      pushProfile(core, setProfile(core, input.body));
      break;
    case "lost":
      if (core.members.get(input.id)?.state === "alive") probe(core, { target: input.id, now });
      break;
    case "discover":
      for (const id of core.members.keys()) probe(core, { target: id, now });
      break;
    case "leave":
      leave(core);
      break;
    default:
      input satisfies never;
  }
  if (core.restUntil !== undefined && !isCalm(core)) core.restUntil = undefined;
  const outputs = core.outputs;
  core.outputs = [];
  return outputs;
}

/** Whether all members are alive, no reply is awaited, and there is nothing to gossip. */
function isCalm({ members, probes, relays, rumours, profileRumours, pausedAt }: SwimCore): boolean {
  return pausedAt === undefined && probes.size + relays.size === 0 &&
    (members.size === 0 || rumours.size + profileRumours.size === 0) &&
    members.values().every(({ state }) => state === "alive");
}

function advance(core: SwimCore, now: number): void {
  const { lastNow = now, restUntil = lastNow } = core;
  // A planned rest is neither a pause nor a sign of a busy machine.
  const restedMs = Math.max(0, Math.min(now, restUntil) - lastNow);
  const gap = Math.max(0, now - lastNow) - restedMs;
  core.lastNow = Math.max(lastNow, now);
  core.clock += restedMs + Math.min(gap, swimStepMaxMs);
  if (core.tickedAt !== undefined) core.tickedAt += restedMs;
  core.due.exchange += restedMs * (1 - 1 / restingExchangeSlowdown);
  if (gap < pauseMs || core.gone) return;
  core.probes.clear();
  core.overdue.clear();
  core.relays.clear();
  restartSuspicions(core);
  core.incarnation += 1;
  tellAlive(core);
  core.due.exchange = core.clock;
  core.due.gossip = core.clock;
  if (core.pausedAt === undefined) core.outputs.push({ kind: "paused" });
  core.pausedAt = core.clock;
}

function onTick(core: SwimCore, now: number): void {
  core.pace = paceAfter(core.pace, { roundTripMs: now - (core.tickedAt ?? now), at: core.clock });
  core.tickedAt = now;
  // Send both probes now, even if early, so that the next rest can last a whole period.
  if (core.restUntil !== undefined) core.due.probe = core.due.neighbour = core.clock;
  runProbes(core);
  core.restUntil = undefined;
  if (core.pausedAt === undefined) endSuspicions(core);
  runExchanges(core);
  if (core.clock < core.due.gossip) return;
  core.due.gossip = core.clock + swimGossipMs;
  probeSuspect(core);
  gossip(core);
}

function onMessage(
  core: SwimCore,
  letter: { readonly from: NodeId; readonly message: SwimMessage; readonly now: number },
): void {
  const { from, message: { body, updates }, now } = letter;
  const sender = core.members.get(from);
  if (sender !== undefined) {
    sender.heardAt = now;
    sender.heardClock = core.clock;
    for (const update of updates) merge(core, update);
    mergeProfiles(core, letter);
  }
  switch (body.kind) {
    case "ping":
      send(core, { to: from, body: { kind: "ack", seq: body.seq } });
      return;
    case "ack":
      onAck(core, { from, seq: body.seq, now });
      return;
    case "ask":
      if (sender !== undefined && core.members.has(body.target)) {
        relay(core, { asker: from, target: body.target, seq: body.seq });
      }
      return;
    case "nack":
      onNack(core, { from, seq: body.seq });
      return;
    case "exchange":
      if (sender !== undefined) onExchange(core, { from, body });
      return;
    case "gossip":
      return;
    default:
      body satisfies never;
  }
}

function setMembers(core: SwimCore, ids: readonly NodeId[]): void {
  const wanted = new Set(ids.filter((id) => id !== core.self));
  for (const id of core.members.keys()) if (!wanted.has(id)) core.members.delete(id);
  for (const id of wanted) {
    if (core.members.has(id)) continue;
    core.members.set(id, freshMember(core, id));
    core.due.exchange = Math.min(
      core.due.exchange,
      core.clock + core.prng.int(swimExchangeMinMs / 10),
    );
  }
}

/**
 * A new member counts as alive until probes fail. If it had said goodbye before this start, it
 * counts as left until it says that it is back. Such a goodbye is used once.
 */
function freshMember(core: SwimCore, id: NodeId): MemberView {
  const left = core.left.get(id);
  core.left.delete(id);
  return {
    id,
    incarnation: left ?? 0,
    state: left === undefined ? "alive" : "left",
    suspicion: undefined,
    profile: undefined,
    heardAt: undefined,
    heardClock: -Infinity,
    probedClock: -Infinity,
    exchangedClock: -Infinity,
    pace: unknownPace,
  };
}

function setProfile(core: SwimCore, body: Uint8Array): ProfileEntry {
  const version = (core.profile?.version ?? 0) + 1;
  return core.profile = { id: core.self, boot: core.boot, version, body };
}

function leave(core: SwimCore): void {
  core.rumours.clear();
  const { self: id, incarnation } = core;
  const left = { id, incarnation, state: "left" as const, by: id };
  core.gone = true;
  for (const to of core.members.keys()) {
    const message = { body: { kind: "gossip" as const }, updates: [left], profiles: [] };
    core.outputs.push({ kind: "send", to, message });
  }
}

function beliefOf(member: MemberView): Belief {
  const { id, state, incarnation, heardAt, profile } = member;
  return { id, state, incarnation, heardAt, profile };
}
