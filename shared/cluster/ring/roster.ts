// One version of the member list. A roster never changes: the council of roster e decides roster
// e+1 (CONSENSUS.md).

import { sha256Text, toHex } from "../../base/hash.ts";
import type { Lineage, NodeId } from "../../base/ids.ts";
import { secondZoneFeature, zonesFirstFeature } from "../../base/version.ts";

/** One admitted node. A member that comes back gets a new `since`. */
export interface Member {
  readonly id: NodeId;
  /** Epoch in which the member entered last. */
  readonly since: number;
  /** Bytes that it offers for blocks. The number of its tokens follows from this. */
  readonly capacity: number;
  /** What may fail together. Owners of a slot lie in different zones if possible. */
  readonly zone: string;
  /** It hands over its blocks, to leave for good. One member does so at a time. */
  readonly leaving?: true;
  /** It brings names of a pool that ended, and may not have offered all of them yet (F2). */
  readonly offers?: true;
  /** 0 to 255: which shard of a leaf it holds. Absent until `erasure` is switched on (R10). */
  readonly point?: number;
}

/**
 * The number of a placement rule. Under rule 1, fair shares come before zones. Under rule 2, no
 * slot has its first three copies in one zone. Under rule 3, zones come before fair shares. A
 * released rule never changes, because the voters of earlier rosters must still be found.
 */
export type PlacementRule = 1 | 2 | 3;

/** One link of the roster chain. Members are ordered by `since`, then by id. */
export interface Roster {
  readonly lineage: Lineage;
  /** 1 for the founding roster. */
  readonly epoch: number;
  /** It follows from the features (CONSENSUS.md R12). */
  readonly placement: PlacementRule;
  readonly members: readonly Member[];
  /** The members that decide the next roster: 1, 3, 5 or 7. */
  readonly council: readonly NodeId[];
  /** Present and former members whose disks an operator declared lost. */
  readonly lost: readonly NodeId[];
  /** Time of the founding, in milliseconds since the epoch. It orders two lineages that meet. */
  readonly foundedAt: number;
  readonly founder: NodeId;
  /** 16 random bytes as hex: they tell two foundings by one node in one millisecond apart. */
  readonly salt: string;
  /** Set in the last roster of a lineage that dissolved into another. */
  readonly into?: Lineage;
  /** Set in every roster of a lineage that `forget --force` made: where it left its parent. */
  readonly parent?: Place;
  /** Where the parent had left its own parent, and so on, newest first. */
  readonly older?: readonly Place[];
  /** Absent until the first one is switched on (R9). */
  readonly features?: readonly Feature[];
  /** Absent until it is first set: the first three owners of a slot then vote on its names. */
  readonly voters?: VoterRule;
  /** The latest revocation, and the epoch in which it took effect. */
  readonly revocation?: Revocation & { readonly since: number };
}

/** A new pool secret that only the listed nodes can decrypt (CONSENSUS.md V1). */
export interface Revocation {
  /** 1 for a pool's first revocation. */
  readonly generation: number;
  /** A one-time X25519 key, in hex. It also identifies the revocation. */
  readonly publicKey: string;
  /** The nodes that keep access, each with the new pool key encrypted to its identity. */
  readonly survivors: readonly { readonly id: NodeId; readonly sealedKey: string }[];
  /** The new secret and admin token, and the retired keys, encrypted with the new pool key. */
  readonly contents: string;
}

/** An ability that every member must know, and the epoch in which it was switched on. */
export interface Feature {
  readonly name: string;
  readonly since: number;
}

/** The numbers of voters that a pool may ask for. */
export type VoterCount = 3 | 5;

/** How many members vote on each name, and the epoch in which that was set (R11). */
export interface VoterRule {
  readonly count: VoterCount;
  readonly since: number;
}

/** A lineage and the epoch at which a forced one left it. */
export interface Place {
  readonly lineage: Lineage;
  readonly epoch: number;
}

const names = new WeakMap<Roster, string>();

/** A hash of the roster's content, the same at every node. @throws never */
export function rosterName(roster: Roster): string {
  const known = names.get(roster);
  if (known !== undefined) return known;
  const { lineage, epoch, placement, members, council, lost, into, parent, older = [] } = roster;
  const { foundedAt, founder, salt } = roster;
  const content = [
    lineage,
    epoch,
    placement,
    foundedAt,
    founder,
    salt,
    into ?? null,
    council,
    lost,
    members.map((
      { id, since, capacity, zone, leaving = false, offers = false, point },
    ) => [id, since, capacity, zone, leaving, offers, ...(point === undefined ? [] : [point])]),
    [...(parent === undefined ? [] : [parent]), ...older].map((place) => [
      place.lineage,
      place.epoch,
    ]),
    ...(roster.features ?? []).map(({ name, since }) => [name, since]),
    ...(roster.voters === undefined ? [] : [[roster.voters.count, roster.voters.since]]),
    ...(roster.revocation === undefined ? [] : [roster.revocation.publicKey]),
  ];
  const name = toHex(sha256Text(JSON.stringify(content)));
  names.set(roster, name);
  return name;
}

/** The placement rule of a pool with these features (CONSENSUS.md R12). */
export function placementRuleOf(features: readonly string[]): PlacementRule {
  if (features.includes(zonesFirstFeature)) return 3;
  return features.includes(secondZoneFeature) ? 2 : 1;
}

/** Whether a node is its pool's only member. A joining node has the roster, but is not in it. */
export function isOnlyMember(roster: Roster | undefined, id: NodeId): boolean {
  return roster?.members.length === 1 && roster.members[0]?.id === id;
}

/** The number of revocations in a pool's history. */
export function generationOf(roster: Pick<Roster, "revocation"> | undefined): number {
  return roster?.revocation?.generation ?? 0;
}
