// The state of one node's SWIM, and what all its parts use: spreading a fact, and sending a message
// that carries facts.
//
// There are two clocks. `now` is the caller's. `clock` follows it, but by at most swimStepMaxMs a
// step, plus any planned rest. All deadlines use `clock`, so the time in which this node did not
// run never counts against others. Even a node that is stopped most of the time accuses nobody.
// Source: Das, Gupta, Motivala, SWIM, DSN 2002; Dadgar, Phillips, Currey, Lifeguard, 2018 (arXiv
// 1707.00788): buddy system in send().

import type { NodeId } from "../../base/ids.ts";
import {
  largePoolMembers,
  swimGossipTargets,
  swimHealthMax,
  swimPiggybackBytesMax,
  swimRetransmits,
} from "../../base/limits.ts";
import type { Prng } from "../../base/prng.ts";
import type { Liveness } from "./status.ts";
import type { ProfileEntry, SwimBody, SwimMessage, Update } from "./swim_message.ts";
import { type Pace, stretchAt } from "./swim_pace.ts";
import type { RoundTrip } from "../../base/round_trip.ts";

/** What the driver does or reports, in order. */
export type SwimOutput =
  | { readonly kind: "send"; readonly to: NodeId; readonly message: SwimMessage }
  | { readonly kind: "changed"; readonly id: NodeId; readonly state: Liveness }
  | { readonly kind: "profile"; readonly entry: ProfileEntry }
  | { readonly kind: "answered"; readonly id: NodeId }
  /** A helper got an answer from a member before this node did. */
  | { readonly kind: "relayed"; readonly id: NodeId }
  | { readonly kind: "paused" }
  | { readonly kind: "resumed" };

export interface Suspicion {
  readonly startedAt: number;
  /** Members that suspect it. The more there are, the sooner it is declared dead. */
  readonly by: Set<NodeId>;
}

export interface MemberView {
  readonly id: NodeId;
  incarnation: number;
  state: Liveness;
  suspicion: Suspicion | undefined;
  profile: ProfileEntry | undefined;
  /** `now` of its last message; undefined before the first. */
  heardAt: number | undefined;
  /** `clock` of that message. */
  heardClock: number;
  /** By `clock`. */
  pace: Pace;
  /** When this member was last routinely probed, as a value of `SwimCore.clock`. */
  probedClock: number;
  exchangedClock: number;
}

/** A probe under way, by its sequence number. */
export interface Probe {
  readonly target: NodeId;
  /** The caller's time, for the round trip. */
  readonly sentNow: number;
  readonly directUntil: number;
  readonly until: number;
  readonly helpers: Set<NodeId>;
  nacks: number;
}

/** A ping on behalf of another member. */
export interface Relay {
  readonly asker: NodeId;
  readonly seq: number;
  readonly nackAt: number;
  readonly until: number;
  nacked: boolean;
}

interface Rumour<Fact> {
  readonly fact: Fact;
  told: number;
}

/** The part of PeerTiming that SWIM reads. */
export interface SwimTiming {
  allowanceMs(id: NodeId): number;
  roundTrip(id: NodeId): Pick<RoundTrip, "isDistant" | "smoothedMs"> | undefined;
}

export interface SwimCore {
  readonly timing: SwimTiming;
  readonly self: NodeId;
  readonly boot: number;
  readonly prng: Prng;
  incarnation: number;
  profile: ProfileEntry | undefined;
  /** All other members. */
  readonly members: Map<NodeId, MemberView>;
  /** Goodbyes from before this start, of nodes that have not been members since. */
  readonly left: Map<NodeId, number>;
  clock: number;
  lastNow: number | undefined;
  /** `now` of the last tick. */
  tickedAt: number | undefined;
  /** While the driver sleeps between two probes, the latest `now` of its next tick. */
  restUntil: number | undefined;
  /** The longest recent time between two ticks. Members may share this node's busy machine. */
  pace: Pace;
  /** Lifeguard's local health multiplier: 0 is healthy. */
  health: number;
  nextSeq: number;
  readonly probes: Map<number, Probe>;
  /** The last probes that ended before their target had answered. Its answer tells its pace. */
  readonly overdue: Map<number, Probe>;
  readonly relays: Map<number, Relay>;
  /** Members still to probe in this round, and members that others suspect. */
  round: NodeId[];
  readonly urgent: Set<NodeId>;
  readonly due: {
    probe: number;
    neighbour: number;
    gossip: number;
    exchange: number;
    deadProbe: number;
  };
  /** `clock` at the last pause, until a full exchange ends it. */
  pausedAt: number | undefined;
  gone: boolean;
  readonly rumours: Map<string, Rumour<Update>>;
  readonly profileRumours: Map<NodeId, Rumour<ProfileEntry>>;
  outputs: SwimOutput[];
}

/** Members in a state, in stable order. @throws never */
export function membersIn(core: SwimCore, states: readonly Liveness[]): MemberView[] {
  return [...core.members.values()].filter((member) => states.includes(member.state));
}

/** The factor for a member's time-outs: its answers come late, or this node runs late. */
export function stretchFor(core: SwimCore, member: MemberView | undefined): number {
  return Math.max(
    stretchAt(core.pace, core.clock),
    stretchAt(member?.pace ?? core.pace, core.clock),
  );
}

/** Whether a member is healthy and distant. Routine messages to it are sent less often. */
export function isHealthyAndDistant(core: SwimCore, { id, state }: MemberView): boolean {
  return state === "alive" && core.timing.roundTrip(id)?.isDistant === true;
}

/** Changes local health within its bounds. A positive `by` makes it worse. @throws never */
export function adjustHealth(core: SwimCore, by: number): void {
  core.health = Math.min(swimHealthMax - 1, Math.max(0, core.health + by));
}

/** Begins to spread an update, and stops spreading the facts that it replaces. @throws never */
export function tell(core: SwimCore, update: Update): void {
  for (const [key, { fact }] of core.rumours) {
    const same = fact.incarnation === update.incarnation && fact.state === update.state;
    if (fact.id === update.id && !same) core.rumours.delete(key);
  }
  const key = update.state === "suspect" ? `${update.id} ${update.by}` : update.id;
  core.rumours.set(key, { fact: update, told: 0 });
}

/** Begins to spread a profile. @throws never */
export function tellProfile(core: SwimCore, entry: ProfileEntry): void {
  core.profileRumours.set(entry.id, { fact: entry, told: 0 });
}

/** Spreads that this node is alive, under its present incarnation. @throws never */
export function tellAlive(core: SwimCore): void {
  tell(core, { id: core.self, incarnation: core.incarnation, state: "alive", by: core.self });
}

/** Sends a message with the facts sent least so far. Who seems not alive hears that first. */
export function send(
  core: SwimCore,
  letter: {
    readonly to: NodeId;
    readonly body: SwimBody;
    readonly profiles?: readonly ProfileEntry[];
  },
): void {
  const updates = aboutReceiver(core, letter.to);
  let bytes = updates.length * updateBytes;
  const tellsMax = retransmitsMax(core);
  for (const [key, rumour] of leastTold(core.rumours)) {
    if (bytes + updateBytes > swimPiggybackBytesMax) break;
    if (rumour.fact.id === letter.to && updates.length > 0) continue;
    updates.push(rumour.fact);
    bytes += updateBytes;
    rumour.told += 1;
    if (rumour.told >= tellsMax) core.rumours.delete(key);
  }
  const profiles: ProfileEntry[] = letter.profiles?.slice() ?? [];
  if (letter.profiles === undefined) {
    for (const [id, rumour] of leastTold(core.profileRumours)) {
      bytes += rumour.fact.body.length + updateBytes;
      if (bytes > swimPiggybackBytesMax) break;
      if (id === letter.to) continue;
      profiles.push(rumour.fact);
      rumour.told += 1;
      if (rumour.told >= tellsMax) core.profileRumours.delete(id);
    }
  }
  const message = { body: letter.body, updates, profiles };
  core.outputs.push({ kind: "send", to: letter.to, message });
}

/** Sends new facts to a few random members. @throws never */
export function gossip(core: SwimCore): void {
  // A member is never sent its own profile, so in a pool of two that rumour would never expire.
  if (core.members.size === 1) core.members.forEach(({ id }) => core.profileRumours.delete(id));
  if (core.rumours.size + core.profileRumours.size === 0) return;
  const targets = core.prng.shuffle(membersIn(core, ["alive", "suspect"]));
  // A new roster changes every profile at once. Unlike news of a failure, profiles can wait.
  const isUrgent = core.rumours.size > 0 || core.members.size + 1 < largePoolMembers;
  for (const target of targets.slice(0, isUrgent ? swimGossipTargets : 1)) {
    send(core, { to: target.id, body: { kind: "gossip" } });
  }
}

/** Maximum size of one update on the wire. */
export const updateBytes = 160;

function aboutReceiver(core: SwimCore, to: NodeId): Update[] {
  const member = core.members.get(to);
  if (member === undefined || member.state === "alive") return [];
  const { id, incarnation, state } = member;
  return [{ id, incarnation, state, by: core.self }];
}

function retransmitsMax(core: SwimCore): number {
  return swimRetransmits * Math.ceil(Math.log10(core.members.size + 2));
}

function leastTold<Key, Fact>(rumours: Map<Key, Rumour<Fact>>): [Key, Rumour<Fact>][] {
  return [...rumours].sort(([, one], [, other]) => one.told - other.told);
}
