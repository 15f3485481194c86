// The full exchange: two nodes compare all their beliefs and profiles. It repairs what gossip lost,
// informs new members, and ends a pause.
//
//   round 0   asker   -> all rows (id, incarnation, state, profile version)
//   round 1   partner -> all rows, and profiles newer than the asker's
//   round 2   asker   -> profiles newer than the partner's
//
// With more members an exchange is larger but less frequent, so the bytes a second stay the same.

import type { NodeId } from "../../base/ids.ts";
import {
  swimDistantExchangeMs,
  swimExchangeBytesMax,
  swimExchangeMinMs,
  swimExchangeMsPerMember,
  swimLonelyMs,
} from "../../base/limits.ts";
import {
  isHealthyAndDistant,
  membersIn,
  send,
  type SwimCore,
  tellProfile,
  updateBytes,
} from "./swim_core.ts";
import {
  isNewerProfile,
  type Known,
  type ProfileEntry,
  supersedes,
  type SwimBody,
  type SwimMessage,
} from "./swim_message.ts";
import { merge } from "./swim_table.ts";

type Exchange = Extract<SwimBody, { readonly kind: "exchange" }>;

/** Starts a full exchange with one member when it is due. During a pause it asks several, often. */
export function runExchanges(core: SwimCore): void {
  const { pausedAt } = core;
  if (pausedAt !== undefined && core.clock - pausedAt > swimLonelyMs) resume(core);
  if (core.clock < core.due.exchange) return;
  const paused = core.pausedAt !== undefined;
  core.due.exchange = core.clock + (paused ? pausedRetryMs : exchangeInterval(core));
  const partners = membersIn(core, ["alive", "suspect"]).filter((member) =>
    paused || !isHealthyAndDistant(core, member) || member.profile === undefined ||
    core.clock - member.exchangedClock >= swimDistantExchangeMs
  );
  for (const member of core.prng.shuffle(partners).slice(0, paused ? pausedPartners : 1)) {
    member.exchangedClock = core.clock;
    ask(core, member.id);
  }
  if (paused && core.members.size === 0) resume(core);
}

const pausedRetryMs = 500;
const pausedPartners = 3;

/** Milliseconds between full exchanges that this node starts. @throws never */
export function exchangeInterval(core: SwimCore): number {
  const even = Math.max(swimExchangeMinMs, core.members.size * swimExchangeMsPerMember);
  return even * core.prng.between(0.8, 1.2);
}

/** Starts an exchange with one member. @throws never */
export function ask(core: SwimCore, to: NodeId): void {
  send(core, { to, body: { kind: "exchange", round: 0, known: rows(core) }, profiles: [] });
}

/** Handles one message of an exchange. @throws never */
export function onExchange(
  core: SwimCore,
  message: { readonly from: NodeId; readonly body: Exchange },
): void {
  const { from, body } = message;
  if (body.round === 2) return;
  for (const row of body.known) mergeRow(core, { row, from });
  const profiles = newerProfiles(core, body.known);
  if (body.round === 0) {
    const reply: Exchange = { kind: "exchange", round: 1, known: rows(core) };
    send(core, { to: from, body: reply, profiles });
    return;
  }
  if (profiles.length > 0) {
    send(core, { to: from, body: { kind: "exchange", round: 2, known: [] }, profiles });
  }
  if (core.pausedAt !== undefined && core.members.has(from)) resume(core);
}

/** Sends this node's profile to every live member, in a message that needs no reply. */
export function pushProfile(core: SwimCore, entry: ProfileEntry): void {
  for (const { id } of membersIn(core, ["alive", "suspect"])) {
    send(core, { to: id, body: { kind: "exchange", round: 2, known: [] }, profiles: [entry] });
  }
}

/** Stores a message's newer profiles, and gossips all but those from pushProfile(). */
export function mergeProfiles(
  core: SwimCore,
  { from, message: { body, profiles } }: { readonly from: NodeId; readonly message: SwimMessage },
): void {
  for (const entry of profiles) {
    const member = core.members.get(entry.id);
    if (member === undefined || !isNewerProfile(entry, member.profile)) continue;
    const isPushed = body.kind === "exchange" && body.round === 2 && entry.id === from &&
      entry.boot === member.profile?.boot;
    member.profile = entry;
    if (!isPushed) tellProfile(core, entry);
    core.outputs.push({ kind: "profile", entry });
  }
}

function resume(core: SwimCore): void {
  if (core.pausedAt === undefined) return;
  core.pausedAt = undefined;
  core.outputs.push({ kind: "resumed" });
}

function mergeRow(
  core: SwimCore,
  told: { readonly row: Known; readonly from: NodeId },
): void {
  const { row, from } = told;
  const member = core.members.get(row.id);
  const update = { id: row.id, incarnation: row.incarnation, state: row.state, by: from };
  const buries = row.state === "dead" && member !== undefined && member.incarnation > 0 &&
    (member.state === "alive" || member.state === "suspect") && supersedes(row, member);
  merge(core, buries ? { ...update, state: "suspect" } : update);
}

function rows(core: SwimCore): Known[] {
  const own: Known = {
    id: core.self,
    incarnation: core.incarnation,
    state: core.gone ? "left" : "alive",
    boot: core.profile?.boot ?? 0,
    version: core.profile?.version ?? 0,
  };
  const others = [...core.members.values()].map((member): Known => ({
    id: member.id,
    incarnation: member.incarnation,
    state: member.state,
    boot: member.profile?.boot ?? 0,
    version: member.profile?.version ?? 0,
  }));
  return [own, ...others];
}

/** Profiles that the rows' sender lacks, up to the limit. The next exchange sends the rest. */
function newerProfiles(core: SwimCore, known: readonly Known[]): ProfileEntry[] {
  const theirs = new Map(known.map((row) => [row.id, row]));
  const mine = [core.profile, ...[...core.members.values()].map((member) => member.profile)];
  const newer: ProfileEntry[] = [];
  let bytes = 0;
  for (const entry of mine) {
    if (entry === undefined || !isNewerProfile(entry, theirs.get(entry.id))) continue;
    bytes += entry.body.length + updateBytes;
    if (bytes > swimExchangeBytesMax) break;
    newer.push(entry);
  }
  return newer;
}
