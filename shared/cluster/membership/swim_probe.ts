// Probes two members each period. The first is random, and each member is probed once a round. The
// second is the next living member in order of id. So every member is probed in every period, which
// random rounds alone do not ensure. Each gossip round also probes one suspected member. Without an
// answer after half a period, a few helpers probe too. Without one at its end, the member becomes a
// suspect. A resting node skips some of the random probes.
//
// Lifeguard: a helper says so (nack) when it cannot reach the target. If helpers are silent, this
// node itself may be slow or cut off, so its health falls and it waits longer. Two changes help
// when many nodes die at once. Health falls by one a probe, not by one a helper, and probes may
// overlap. Source: SWIM 4.1 and 4.3; Lifeguard section IV-A (LHA-Probe).

import type { NodeId } from "../../base/ids.ts";
import {
  swimDeadProbeMs,
  swimDistantProbeMs,
  swimHelpers,
  swimPeriodMs,
  swimProbesMax,
  swimProbeTimeoutMs,
} from "../../base/limits.ts";
import {
  adjustHealth,
  isHealthyAndDistant,
  membersIn,
  type Probe,
  send,
  stretchFor,
  type SwimCore,
} from "./swim_core.ts";
import { paceAfter } from "./swim_pace.ts";
import { suspect } from "./swim_table.ts";

/** A helper sends its nack after this part of its own wait, so that it arrives in time. */
const nackAfterMs = swimProbeTimeoutMs * 0.6;
/** How long a member's messages may replace probes of it. They test only one direction. */
const unprobedMsMax = 10_000;

/** Advances all probes and relays, and starts those that are due. @throws never */
export function runProbes(core: SwimCore): void {
  for (const [seq, relay] of core.relays) {
    if (!relay.nacked && core.clock >= relay.nackAt) {
      relay.nacked = true;
      send(core, { to: relay.asker, body: { kind: "nack", seq: relay.seq } });
    }
    if (core.clock >= relay.until) core.relays.delete(seq);
  }
  for (const [seq, probe] of core.probes) {
    const allowanceMs = core.timing.allowanceMs(probe.target);
    if (core.clock >= probe.until + allowanceMs) failProbe(core, { seq, probe });
    else if (core.clock >= probe.directUntil + allowanceMs / 2 && probe.helpers.size === 0) {
      askHelpers(core, { seq, probe });
    }
  }
  if (core.clock >= core.due.probe) {
    core.due.probe = core.clock + swimPeriodMs;
    const target = nextTarget(core);
    if (!isRedundant(core, target)) probeRoutinely(core, target);
  }
  if (core.clock >= core.due.neighbour) {
    core.due.neighbour = core.clock + swimPeriodMs;
    probeRoutinely(core, neighbour(core));
  }
  if (core.clock >= core.due.deadProbe) probeTheDead(core);
}

/**
 * Whether a resting node can skip its random probe, because the target has just sent a message. The
 * target's predecessor still probes it in this period, unless the target is distant.
 */
function isRedundant(core: SwimCore, target: NodeId | undefined): boolean {
  const member = target && core.members.get(target);
  if (!member || core.restUntil === undefined || isHealthyAndDistant(core, member)) return false;
  return core.clock - member.heardClock < swimPeriodMs &&
    core.clock - member.probedClock < unprobedMsMax;
}

function probeRoutinely(core: SwimCore, target: NodeId | undefined): void {
  const member = target && core.members.get(target);
  if (!member) return;
  if (isHealthyAndDistant(core, member) && core.clock - member.probedClock < swimDistantProbeMs) {
    return;
  }
  member.probedClock = core.clock;
  probe(core, { target: member.id, now: core.lastNow ?? 0 });
}

/** Probes one member that another one suspects, to agree or disagree soon. @throws never */
export function probeSuspect(core: SwimCore): void {
  for (const id of core.urgent) {
    core.urgent.delete(id);
    if (core.members.get(id)?.state !== "suspect") continue;
    probe(core, { target: id, now: core.lastNow ?? 0 });
    return;
  }
}

/** Starts a probe of a member now, unless one is under way. @throws never */
export function probe(
  core: SwimCore,
  aim: { readonly target: NodeId; readonly now: number },
): void {
  if (core.probes.size >= swimProbesMax) return;
  for (const { target } of core.probes.values()) if (target === aim.target) return;
  core.urgent.delete(aim.target);
  const seq = core.nextSeq++;
  const stretch = Math.max(core.health + 1, stretchFor(core, core.members.get(aim.target)));
  core.probes.set(seq, {
    target: aim.target,
    sentNow: aim.now,
    directUntil: core.clock + swimProbeTimeoutMs * stretch,
    until: core.clock + swimPeriodMs * stretch,
    helpers: new Set(),
    nacks: 0,
  });
  send(core, { to: aim.target, body: { kind: "ping", seq } });
}

/** Pings `target` for `asker`. @throws never */
export function relay(
  core: SwimCore,
  request: { readonly asker: NodeId; readonly target: NodeId; readonly seq: number },
): void {
  if (core.relays.size >= swimProbesMax) return;
  const own = core.nextSeq++;
  core.relays.set(own, {
    asker: request.asker,
    seq: request.seq,
    nackAt: core.clock + nackAfterMs,
    until: core.clock + swimPeriodMs + core.timing.allowanceMs(request.target),
    nacked: false,
  });
  send(core, { to: request.target, body: { kind: "ping", seq: own } });
}

/** Handles an answer to a ping, from the target or a helper. A late one only tells the pace. */
export function onAck(
  core: SwimCore,
  answer: { readonly from: NodeId; readonly seq: number; readonly now: number },
): void {
  const passed = core.relays.get(answer.seq);
  if (passed !== undefined) {
    core.relays.delete(answer.seq);
    send(core, { to: passed.asker, body: { kind: "ack", seq: passed.seq } });
    return;
  }
  notePace(core, answer);
  const found = core.probes.get(answer.seq);
  if (found === undefined) return;
  if (answer.from !== found.target && !found.helpers.has(answer.from)) return;
  core.probes.delete(answer.seq);
  if (answer.from !== found.target) keepOverdue(core, { seq: answer.seq, probe: found });
  adjustHealth(core, -1);
  const member = core.members.get(found.target);
  if (member !== undefined) member.heardAt = answer.now;
  const kind = answer.from === found.target ? "answered" : "relayed";
  core.outputs.push({ kind, id: found.target });
}

/** Notes that a helper is alive, but got no answer from the target. */
export function onNack(
  core: SwimCore,
  answer: { readonly from: NodeId; readonly seq: number },
): void {
  const found = core.probes.get(answer.seq);
  if (found !== undefined && found.helpers.has(answer.from)) found.nacks += 1;
}

function notePace(
  core: SwimCore,
  { from, seq, now }: { readonly from: NodeId; readonly seq: number; readonly now: number },
): void {
  const asked = core.probes.get(seq) ?? core.overdue.get(seq);
  const member = core.members.get(from);
  if (asked?.target !== from || member === undefined) return;
  core.overdue.delete(seq);
  member.pace = paceAfter(member.pace, { roundTripMs: now - asked.sentNow, at: core.clock });
}

function keepOverdue(core: SwimCore, ended: { readonly seq: number; readonly probe: Probe }): void {
  core.overdue.set(ended.seq, ended.probe);
  const [oldest] = core.overdue.keys();
  if (oldest !== undefined && core.overdue.size > swimProbesMax) core.overdue.delete(oldest);
}

function failProbe(core: SwimCore, failed: { readonly seq: number; readonly probe: Probe }): void {
  const { seq, probe: { target, helpers, nacks } } = failed;
  core.probes.delete(seq);
  const member = core.members.get(target);
  keepOverdue(core, failed);
  if (member === undefined || member.state === "dead" || member.state === "left") return;
  if (nacks * 2 <= helpers.size) adjustHealth(core, 1);
  if (core.pausedAt === undefined) suspect(core, target);
}

function askHelpers(
  core: SwimCore,
  failing: { readonly seq: number; readonly probe: Probe },
): void {
  const { seq, probe: { target, helpers } } = failing;
  const candidates = membersIn(core, ["alive"]).filter((member) => member.id !== target);
  for (const helper of core.prng.shuffle(candidates).slice(0, swimHelpers)) {
    helpers.add(helper.id);
    send(core, { to: helper.id, body: { kind: "ask", seq, target } });
  }
}

function nextTarget(core: SwimCore): NodeId | undefined {
  for (let turn = 0; turn < 2; turn++) {
    for (let id = core.round.pop(); id !== undefined; id = core.round.pop()) {
      const state = core.members.get(id)?.state;
      if (state === "alive" || state === "suspect") return id;
    }
    core.round = core.prng.shuffle([...core.members.keys()]);
  }
  return undefined;
}

/**
 * The next member in circular ID order, skipping dead and departed members, and healthy ones
 * outside the LAN.
 */
function neighbour(core: SwimCore): NodeId | undefined {
  let least: NodeId | undefined;
  let next: NodeId | undefined;
  for (const member of core.members.values()) {
    const { id, state } = member;
    if (state === "dead" || state === "left" || isHealthyAndDistant(core, member)) continue;
    if (least === undefined || id < least) least = id;
    if (id > core.self && (next === undefined || id < next)) next = id;
  }
  return next ?? least;
}

/** Probes a member that is dead or has left: it may be back, or a network cut may have ended. */
function probeTheDead(core: SwimCore): void {
  core.due.deadProbe = core.clock + swimDeadProbeMs;
  const target = core.prng.pick(membersIn(core, ["dead", "left"]));
  if (target !== undefined) probe(core, { target: target.id, now: core.lastNow ?? 0 });
}
