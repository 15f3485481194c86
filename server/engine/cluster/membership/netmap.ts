// The live netmap: the present roster, and which of its members answer. Engines ask it for owners
// (placement) and for peers that they can use now (isUsable). The API and the pages take its rows.
// Only setRoster() changes owners, never SWIM.

import { assert } from "../../../../shared/base/assert.ts";
import { idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import { replicasDefault, rosterMembersMax } from "../../../../shared/base/limits.ts";
import { netmapRow, withOwnNames } from "../../../../shared/cluster/membership/netmap.ts";
import { type Placement, placement } from "../../../../shared/cluster/ring/placement.ts";
import type { Profile } from "../../../../shared/cluster/membership/profile.ts";
import type { VersionClash } from "../../../../shared/peer/speech.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Liveness, NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { LivenessEvent, SwimDriver } from "./swim_driver.ts";
import { createUndecided, type Undecided } from "./undecided.ts";
import type { Goodbyes } from "./goodbyes.ts";
import { hostsOf, httpAt } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { PeerInfo } from "../../../platform/net/network.ts";
import type { RingView } from "../../blocks/place.ts";
import { within } from "../../../platform/work/until_aborted.ts";

/** Events for engines. */
export type NetmapEvent = LivenessEvent | { readonly kind: "roster"; readonly roster: Roster };

/** Who belongs and who answers, now. Methods never throw unless they say so. */
export interface Netmap extends RingView {
  /** The present roster; undefined before the first. */
  roster(): Roster | undefined;
  /** Sets the present roster. SWIM watches its members from now on. */
  setRoster(roster: Roster): void;
  /** Owners under the present roster. @throws {AssertionError} before the first roster */
  placement(): Placement;
  /**
   * Whether a member can be used now: it is `alive` and answers this node, or is this node itself.
   * Suspects are not. If this node is outside the roster, nobody refutes its suspicions: then every
   * connected member is usable.
   */
  isUsable(id: NodeId): boolean;
  isSilent(id: NodeId): boolean;
  /** The nodes without which a name cannot be decided: dead, stopped or expelled ones. */
  awaitedFor(key: { readonly kind: string; readonly name: string }): readonly NodeId[];
  /** Which part of all names cannot be decided now, from 0 to 1, and for whom they wait. */
  undecided(): Undecided;
  /** The state of a member; undefined for other nodes. */
  stateOf(id: NodeId): Liveness | undefined;
  /** Members that are alive, with this node if it is a member. */
  alive(): readonly NodeId[];
  /** The same without this node. */
  aliveOthers(): readonly NodeId[];
  /** The last profile of a member. */
  profileOf(id: NodeId): Profile | undefined;
  /** Whether a member says that it holds all blocks that it owns under the present roster. */
  lacksNothing(id: NodeId): boolean;
  /** Name of a present or former member, or the end of its id if the name is unknown. */
  nameOf(id: NodeId): string;
  /** Whether this node was just paused. Then it must not count quorums, trim or collect. */
  paused(): boolean;
  /** Members that say that they are full. */
  fullMembers(): ReadonlySet<NodeId>;
  /** Members that have been dead or away for `missedMs`. */
  missedMembers(): ReadonlySet<NodeId>;
  /** One row for each member, in order of id. */
  snapshot(): NodeSnapshot[];
  /** Listens until the returned function is called. Listeners must not throw. */
  onEvent(listener: (event: NetmapEvent) => void): () => void;
}

export interface NetmapOptions {
  readonly liveness: SwimDriver;
  /** Facts from before this start. An excused member counts as `left`, not as dead. */
  readonly goodbyes: Pick<Goodbyes, "excuses" | "lastWord">;
  /** The name that a node had before this start. */
  readonly keptName?: (id: NodeId) => string | undefined;
  /** The rosters that this node keeps, oldest first. */
  readonly history?: () => readonly Roster[];
  /** Why a member is refused, if it is for its version. It counts as `left` then, too. */
  readonly clashWith?: (id: NodeId) => VersionClash | undefined;
  /** Whether a member is connected and admitted now. */
  readonly connected?: (id: NodeId) => boolean;
  /** Whether a member does not answer this node, whatever others hear. */
  readonly isCut?: (id: NodeId) => boolean;
  /** The addresses at which members are connected now; a member's HTTP port may be there, too. */
  readonly peers?: () => readonly Pick<PeerInfo, "id" | "address" | "via">[];
  /** Milliseconds since the epoch, for people. */
  readonly wallNow: () => number;
  /** Milliseconds that never go back, for durations. */
  readonly now: () => number;
}

/** A member that is silent for so long does not only start again. */
const missedMs = 30_000;
const resumeWaitMs = 5_000;

/** A netmap over a running SWIM driver. @throws never */
export function createNetmap(options: NetmapOptions): Netmap {
  const { liveness } = options;
  const self = liveness.self;
  const listeners = new Set<(event: NetmapEvent) => void>();
  const states = new Map<NodeId, Liveness>();
  /** Since when members are dead or have left. */
  const gone = new Map<NodeId, { readonly state: Liveness; readonly since: number }>();
  let roster: Roster | undefined;

  const emit = (event: NetmapEvent) => {
    for (const listener of listeners) listener(event);
  };
  const note = (id: NodeId, state: Liveness) => {
    states.set(id, state);
    if (state !== "dead" && state !== "left") gone.delete(id);
    else if (gone.get(id)?.state !== state) gone.set(id, { state, since: options.now() });
  };
  liveness.onEvent((event) => {
    if (event.kind === "state") note(event.id, event.state);
    if (event.kind === "profile") full = undefined;
    emit(event.kind === "state" ? { ...event, state: shown(event.id, event.state) } : event);
  });
  const shown = (id: NodeId, state: Liveness): Liveness =>
    state === "dead" && (options.goodbyes.excuses(id) || options.clashWith?.(id)) ? "left" : state;
  let full: ReadonlySet<NodeId> | undefined;
  const fullMembers = () => {
    full ??= new Set(
      liveness.others().filter(({ facts }) => facts?.phase.phase === "full").map(({ id }) => id),
    );
    return full;
  };
  const placed = () => {
    assert(roster !== undefined, "owners are asked for before the first roster");
    return placement(roster);
  };
  /** Names of former members too, since an operator may still name them. */
  const names = new Map<NodeId, string>();
  const keepNames = () => {
    for (const { id, facts } of liveness.others()) if (facts) names.set(id, facts.name);
    for (const id of names.keys()) if (names.size > rosterMembersMax) names.delete(id);
  };
  const setRoster = (next: Roster) => {
    keepNames();
    roster = next;
    full = undefined;
    liveness.setMembers(next.members.map((member) => member.id));
    states.clear();
    for (const { id, state } of liveness.others()) note(id, state);
    for (const id of gone.keys()) if (!states.has(id)) gone.delete(id);
    emit({ kind: "roster", roster: next });
  };
  const stateOf = (id: NodeId): Liveness | undefined => {
    if (id === self) return roster?.members.some((one) => one.id === id) ? "alive" : undefined;
    const state = states.get(id);
    return state === undefined ? undefined : shown(id, state);
  };
  const profileOf = (id: NodeId) => id === self ? liveness.ownProfile() : liveness.profileOf(id);
  const undecided = createUndecided({
    history: options.history ?? (() => []),
    roster: () => roster,
    stateOf,
    reportOf: (id) => profileOf(id)?.report,
  });
  const alive = () =>
    (roster?.members ?? []).map((one) => one.id).filter((id) => stateOf(id) === "alive");
  const goneFor = (id: NodeId) => options.now() - (gone.get(id)?.since ?? options.now());
  return {
    self,
    roster: () => roster,
    setRoster,
    fullMembers,
    missedMembers: () => new Set([...gone.keys()].filter((id) => goneFor(id) > missedMs)),
    placement: placed,
    isUsable: (id) =>
      id === self || states.get(id) === "alive" && options.isCut?.(id) !== true ||
      (isOutside(roster, self) && options.connected?.(id) === true),
    isSilent: (id) =>
      states.get(id) === "suspect" || states.get(id) === "alive" && options.isCut?.(id) === true,
    awaitedFor: undecided.awaitedFor,
    undecided: undecided.count,
    stateOf,
    alive,
    aliveOthers: () => alive().filter((id) => id !== self),
    profileOf,
    lacksNothing: (id) => {
      const told = profileOf(id);
      // A member that has just started again may lack what came while it was away.
      return told?.phase.phase === "seeding" && told.epoch === roster?.epoch &&
        (id === self || liveness.isIntroduced(id));
    },
    nameOf: (id) => {
      keepNames();
      const known = id === self ? liveness.ownProfile()?.name : names.get(id);
      return known ?? options.keptName?.(id) ?? idEnding(id);
    },
    paused: () => liveness.paused(),
    snapshot: () =>
      roster === undefined ? [] : withOwnNames(rowsOf({
        ...options,
        placed: placed(),
        wallNow: options.wallNow(),
        shown,
        peers: options.peers?.() ?? [],
      })),
    onEvent: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

/**
 * If this node's process was just suspended, waits briefly until its view of the pool is current
 * again. An overloaded machine suspends processes often, and catching up takes only one round trip,
 * so requests wait instead of failing.
 */
export async function waitUntilResumed(netmap: Pick<Netmap, "paused" | "onEvent">): Promise<void> {
  if (!netmap.paused()) return;
  const resumed = Promise.withResolvers<void>();
  const stopListening = netmap.onEvent(({ kind }) => kind === "resumed" && resumed.resolve());
  await within(resumed.promise, resumeWaitMs);
  stopListening();
}

function isOutside(roster: Roster | undefined, self: NodeId): boolean {
  return roster !== undefined && !roster.members.some(({ id }) => id === self);
}

function rowsOf(
  view: {
    readonly liveness: SwimDriver;
    readonly goodbyes: NetmapOptions["goodbyes"];
    readonly keptName?: NetmapOptions["keptName"];
    readonly clashWith?: NetmapOptions["clashWith"];
    readonly placed: Placement;
    readonly peers: readonly Pick<PeerInfo, "id" | "address" | "via">[];
    readonly wallNow: number;
    readonly shown: (id: NodeId, state: Liveness) => Liveness;
  },
): NodeSnapshot[] {
  const { liveness, goodbyes, placed, peers, wallNow, shown } = view;
  const shares = placed.shares(replicasDefault);
  const seenById = new Map(liveness.others().map((member) => [member.id, member]));
  return placed.members.map((member) => {
    const seen = seenById.get(member.id);
    const own = member.id === liveness.self;
    const state = own ? "alive" : shown(member.id, seen?.state ?? "alive");
    const lastWord = state === "alive" ? undefined : goodbyes.lastWord(member.id);
    const profile = own ? liveness.ownProfile() : seen?.facts ?? lastWord;
    const open = peers.filter(({ id }) => id === member.id);
    const direct = open.filter(({ via }) => via === undefined);
    const reached = hostsOf(direct.map(({ address }) => address));
    const via = direct.length === 0 ? open[0]?.via : undefined;
    return netmapRow({
      ...(via === undefined ? {} : { via }),
      member,
      keptName: view.keptName?.(member.id),
      clash: state === "left" ? view.clashWith?.(member.id) : undefined,
      state,
      profile: profile && reachedAt(profile, reached),
      tokens: placed.tokenCountOf(member.id),
      share: shares.get(member.id) ?? 0,
      roundTripMs: own ? 0 : seen?.roundTripMs ?? null,
      lastSeenAt: own
        ? wallNow
        : seen?.heardMsAgo === undefined
        ? 0
        : Math.round(wallNow - seen.heardMsAgo),
    });
  });
}

/** Of several networks, the member's HTTP address is the one on which this node meets it. */
function reachedAt(profile: Profile, hosts: readonly string[]): Profile {
  const { http, addresses } = profile;
  const beyond = hosts.filter((host) => !isLoopback(host));
  return http === null ? profile : { ...profile, http: httpAt({ http, addresses }, beyond) };
}
