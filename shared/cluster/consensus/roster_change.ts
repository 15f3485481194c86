// Makes the next roster (CONSENSUS.md R3, R4). What a proposer believes about others becomes true
// only when the council decides it.
//
// A change names the member's `since`; a join names an epoch at which the node was outside. So a
// late copy neither admits a node that left nor expels one that came back.

import { featuresMax } from "../../base/feature_name.ts";
import { sha256Text, toHex } from "../../base/hash.ts";
import { asLineage, type Lineage, type NodeId } from "../../base/ids.ts";
import { councilMax, forcesKept, rosterMembersMax } from "../../base/limits.ts";
import { revocationFeature, votersFeature } from "../../base/version.ts";
import { hasPoints, withPoints } from "../ring/points.ts";
import {
  type Feature,
  generationOf,
  type Member,
  placementRuleOf,
  type Roster,
  type VoterRule,
} from "../ring/roster.ts";
import { spreadCouncil, zoneWithMajority } from "./council_zones.ts";
import type { RevokeChange, RosterChange } from "./roster_message.ts";

/** What a change is checked against. `history` ends with the present roster. */
export interface ChangeContext {
  readonly history: readonly Roster[];
  readonly alive: ReadonlySet<NodeId>;
  /** Members that sent a message under a roster that lists them. Others may not have joined yet. */
  readonly followers: ReadonlySet<NodeId>;
}

/** The next roster while changes are applied to it. */
interface Draft {
  members: Member[];
  lost: NodeId[];
  features: Feature[];
  voters?: VoterRule;
  revocation?: NonNullable<Roster["revocation"]>;
}

/** Half of `count`, rounded down, plus one. @throws never */
export function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Name of a founding: a hash of founder, time and salt, and of the parent when forced. */
export function lineageOf(
  founding: Pick<Roster, "founder" | "foundedAt" | "salt" | "parent">,
): Lineage {
  const { founder, foundedAt, salt, parent } = founding;
  const origin = parent === undefined ? "" : `${parent.lineage}/${parent.epoch}`;
  return asLineage(toHex(sha256Text(`${founder}\0${foundedAt}\0${salt}\0${origin}`)));
}

/** Roster 1 of a new lineage, with the founder alone (F1). @throws never */
export function foundingRoster(
  founding:
    & Pick<Roster, "founder" | "foundedAt" | "salt" | "features">
    & Pick<Member, "capacity" | "zone" | "offers">,
): Roster {
  const { founder, foundedAt, salt, features, ...entry } = founding;
  return {
    lineage: lineageOf({ founder, foundedAt, salt }),
    epoch: 1,
    placement: 1,
    members: [{ id: founder, since: 1, ...entry }],
    council: [founder],
    lost: [],
    foundedAt,
    founder,
    salt,
    ...features && { features },
  };
}

/** First roster of a lineage that an operator forces, since the council is lost (F3). */
export function forcedRoster(
  roster: Roster,
  force: {
    readonly by: NodeId;
    readonly lost: readonly NodeId[];
    readonly foundedAt: number;
    readonly salt: string;
    readonly revocation?: RevokeChange["revocation"];
    /** Only these may sit in the council: others may be dead, though not declared lost. */
    readonly alive: ReadonlySet<NodeId>;
  },
): Roster {
  const parent = { lineage: roster.lineage, epoch: roster.epoch };
  const before = roster.parent === undefined ? [] : [roster.parent, ...roster.older ?? []];
  const { foundedAt, salt, by: founder } = force;
  const members = roster.members.filter((member) => !force.lost.includes(member.id));
  const forced: Roster = {
    lineage: lineageOf({ founder, foundedAt, salt, parent }),
    epoch: roster.epoch + 1,
    placement: roster.placement,
    members,
    council: councilOf(members.filter(({ id }) => force.alive.has(id)), force.alive),
    lost: [...new Set([...roster.lost, ...force.lost])],
    foundedAt,
    founder,
    salt,
    parent,
    ...(before.length === 0 ? {} : { older: before.slice(0, forcesKept) }),
    ...(roster.features === undefined ? {} : { features: roster.features }),
    ...(roster.voters === undefined ? {} : { voters: roster.voters }),
    ...(roster.revocation === undefined ? {} : { revocation: roster.revocation }),
  };
  const { lost, revocation } = force;
  if (revocation === undefined) return forced;
  const draft = {
    ...forced,
    members,
    lost: [...forced.lost],
    features: [...forced.features ?? []],
  };
  return applyRevocation(draft, { kind: "revoke", lost, revocation }, forced.epoch)
    ? draft
    : forced;
}

/**
 * Council of a roster: the longest-standing members that seem alive, then others by standing. Its
 * size is the greatest odd number up to the number of members and `councilMax` (R3). If one zone
 * would have most seats, it is spread over the zones instead, with `seatsMin` seats or more.
 * @returns 1, 3, 5 or 7 ids; none of no members
 */
export function councilOf(
  members: readonly Member[],
  alive: ReadonlySet<NodeId>,
): readonly NodeId[] {
  const bound = Math.min(councilMax, members.length);
  const size = bound === 0 ? 0 : bound - (1 - (bound % 2));
  const standing = [...members].sort(byStanding);
  const live = standing.filter((member) => alive.has(member.id));
  const rest = standing.filter((member) => !alive.has(member.id));
  const ranked = [...live, ...rest];
  const eldest = ranked.slice(0, size).map((member) => member.id);
  if (zoneWithMajority(eldest, members) === undefined) return eldest;
  return spreadCouncil(ranked, { alive, most: size }) ?? eldest;
}

/** Whether a change can have no effect on the present roster (R4). @throws never */
export function isVoid(change: RosterChange, history: readonly Roster[]): boolean {
  const roster = history[history.length - 1];
  if (roster === undefined) return true;
  if (change.kind === "lost") return roster.lost.includes(change.id) && !has(roster, change.id);
  if (change.kind === "feature") return change.at > roster.epoch || !maySwitchOn(roster, change);
  if (change.kind === "voters") return change.at > roster.epoch || !maySetVoters(roster, change);
  if (change.kind === "renew") return change.at !== roster.epoch;
  if (change.kind === "revoke") return !mayRevoke(roster, change);
  if (change.kind === "join") return joinIsVoid(change, history);
  const member = roster.members.find(({ id, since }) => id === change.id && since === change.since);
  if (member === undefined) return true;
  if (change.kind === "resize") return member.capacity === change.capacity;
  if (change.kind === "offered") return member.offers !== true;
  if (change.kind !== "turn") return false;
  return change.leaving ? roster.members.some(({ leaving }) => leaving) : member.leaving !== true;
}

/**
 * The roster after `changes` (R3). undefined when all are void and the council cannot improve. A
 * change that would empty the roster is void too. @throws never
 */
export function nextRoster(
  changes: readonly RosterChange[],
  { history, alive, followers }: ChangeContext,
): Roster | undefined {
  const roster = history[history.length - 1];
  if (roster === undefined) return undefined;
  const effective = changes.filter((change) => !isVoid(change, history));
  const epoch = roster.epoch + 1;
  const draft: Draft = {
    members: [...roster.members],
    lost: [...roster.lost],
    features: [...roster.features ?? []],
    ...(roster.voters === undefined ? {} : { voters: roster.voters }),
    ...roster.revocation && { revocation: roster.revocation },
  };
  let applied = 0;
  for (const change of effective) applied += applyChange(draft, { change, epoch }) ? 1 : 0;
  const standing = draft.members.sort(byStanding);
  const members = hasPoints(draft) ? withPoints(standing) : standing;
  // New members have no seat yet: if two left at once, the council would lose its majority.
  const seated = members.filter(({ id }) => roster.council.includes(id) || followers.has(id));
  const council = councilOf(seated.length === 0 ? members : seated, alive);
  const { lost, features, voters, revocation } = draft;
  // R12. A proposer that was just downgraded may have enabled the feature, and kept the rule.
  const placement = placementRuleOf(features.map(({ name }) => name));
  const isChanged = applied > 0 || placement !== roster.placement;
  if (!isChanged && !isBetterCouncil(council, roster)) return undefined;
  const next: Roster = { ...roster, epoch, placement, members, council, lost };
  return {
    ...next,
    ...features.length > 0 && { features },
    ...voters && { voters },
    ...revocation && { revocation },
  };
}

/** Whether a pool absorbs another: it has had more revocations (V6), or else is older (F2). */
export function isElder(left: Roster, right: Roster): boolean {
  if (generationOf(left) !== generationOf(right)) return generationOf(left) > generationOf(right);
  const order = left.foundedAt - right.foundedAt || compareText(left.founder, right.founder) ||
    compareText(left.lineage, right.lineage);
  return order < 0;
}

/** Longest-standing first. With equal `since` the lower id is first. */
export function byStanding(left: Member, right: Member): number {
  return left.since - right.since || compareText(left.id, right.id);
}

/** Whether a node is in a roster. @throws never */
export function has(roster: Roster, id: NodeId): boolean {
  return roster.members.some((member) => member.id === id);
}

/** A council that outlives any zone is better than one that does not. Else the larger one is. */
function isBetterCouncil(next: readonly NodeId[], { council, members }: Roster): boolean {
  // Every tick asks this, and nearly always about the current council.
  if (next.length === council.length && next.every((id, at) => id === council[at])) return false;
  const isSpread = (ids: readonly NodeId[]) => zoneWithMajority(ids, members) === undefined;
  return isSpread(next) === isSpread(council) ? next.length > council.length : isSpread(next);
}

function compareText(left: string, right: string): number {
  return left < right ? -1 : left > right ? 1 : 0;
}

function joinIsVoid(
  change: Extract<RosterChange, { kind: "join" }>,
  history: readonly Roster[],
): boolean {
  const [oldest] = history;
  const roster = history[history.length - 1];
  if (oldest === undefined || roster === undefined || change.at < oldest.epoch - 1) return true;
  if (change.at > roster.epoch || roster.lost.includes(change.id)) return true;
  if (!isCurrentJoin(roster, change)) return true;
  return history.some((past) => past.epoch > change.at && has(past, change.id)) ||
    has(roster, change.id);
}

/** R9: the feature is off, and every member was there when the proposer asked what they know. */
function maySwitchOn(
  { members, features = [] }: Pick<Roster, "members" | "features">,
  { name, at }: Extract<RosterChange, { kind: "feature" }>,
): boolean {
  return members.every(({ since }) => since <= at) && features.length < featuresMax &&
    features.every((feature) => feature.name !== name);
}

/** R11: every member knows the feature, and nobody has set the voters since the request. */
function maySetVoters(
  { features = [], voters }: Pick<Roster, "features" | "voters">,
  { count, at }: Extract<RosterChange, { kind: "voters" }>,
): boolean {
  if (!features.some(({ name }) => name === votersFeature)) return false;
  return voters === undefined || (voters.count !== count && voters.since <= at);
}

/** V2: it is the next revocation, and its author has decided about every member. */
function mayRevoke(
  roster: Pick<Roster, "members" | "revocation">,
  { lost, revocation }: RevokeChange,
): boolean {
  if (revocation.generation !== generationOf(roster) + 1) return false;
  const survivors = new Set(revocation.survivors.map(({ id }) => id));
  const remaining = roster.members.filter(({ id }) => !lost.includes(id));
  return remaining.length > 0 && remaining.every(({ id }) => survivors.has(id));
}

function applyRevocation(draft: Draft, change: RevokeChange, epoch: number): boolean {
  if (!mayRevoke(draft, change)) return false;
  draft.members = draft.members.filter(({ id }) => !change.lost.includes(id));
  draft.lost = [...new Set([...draft.lost, ...change.lost])];
  draft.revocation = { ...change.revocation, since: epoch };
  if (draft.features.every(({ name }) => name !== revocationFeature)) {
    draft.features.push({ name: revocationFeature, since: epoch });
  }
  return true;
}

/** R9, V5: the node was admitted under a roster with the current features and secret. */
function isCurrentJoin(
  { features = [], revocation }: Pick<Roster, "features" | "revocation">,
  { at }: Extract<RosterChange, { kind: "join" }>,
): boolean {
  if (revocation !== undefined && at < revocation.since) return false;
  return features.every(({ since }) => since <= at);
}

function applyChange(
  draft: Draft,
  { change, epoch }: { readonly change: RosterChange; readonly epoch: number },
): boolean {
  switch (change.kind) {
    case "join": {
      const { kind: _, at: __, point, ...entry } = change;
      const { id } = entry;
      if (draft.members.some((member) => member.id === id)) return false;
      if (draft.members.length >= rosterMembersMax || !isCurrentJoin(draft, change)) return false;
      const getsPoint = point !== undefined && hasPoints(draft) &&
        draft.members.every((member) => member.point !== point);
      draft.members.push({ ...entry, since: epoch, ...(getsPoint ? { point } : {}) });
      return true;
    }
    case "renew":
      return true;
    case "leave":
    case "expel":
      return remove(draft, change.id);
    case "offered":
      draft.members = draft.members.map((member) => {
        const { offers: _, ...rest } = member;
        return member.id === change.id ? rest : member;
      });
      return true;
    case "resize": {
      const { id, capacity } = change;
      draft.members = draft.members.map((member) =>
        member.id === id ? { ...member, capacity } : member
      );
      return true;
    }
    case "turn": {
      if (change.leaving && draft.members.some(({ leaving }) => leaving)) return false;
      draft.members = draft.members.map((member) => {
        if (member.id !== change.id) return member;
        const { leaving: _, ...rest } = member;
        return change.leaving ? { ...rest, leaving: true } : rest;
      });
      return true;
    }
    case "lost": {
      const removed = remove(draft, change.id);
      if (draft.lost.includes(change.id)) return removed;
      if (draft.members.some((member) => member.id === change.id)) return false;
      draft.lost.push(change.id);
      return true;
    }
    case "feature":
      if (!maySwitchOn(draft, change)) return false;
      draft.features.push({ name: change.name, since: epoch });
      return true;
    case "voters":
      if (!maySetVoters(draft, change)) return false;
      draft.voters = { count: change.count, since: epoch };
      return true;
    case "revoke":
      return applyRevocation(draft, change, epoch);
    default:
      return change satisfies never;
  }
}

function remove(draft: { members: Member[] }, id: NodeId): boolean {
  const rest = draft.members.filter((member) => member.id !== id);
  if (rest.length === 0 || rest.length === draft.members.length) return false;
  draft.members = rest;
  return true;
}
