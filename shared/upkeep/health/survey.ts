// Sorts the members of a pool by what is known of them, once, for all the rules of health.

import { idEnding } from "../../base/ids.ts";
import { counted, listed } from "../../base/words.ts";
import { isGone } from "../../cluster/membership/status.ts";
import { copyBasis, type PoolCopies, poolCopies } from "../replication/copy_count.ts";
import type { MemberFacts, PoolFacts } from "./facts.ts";
import type { NamedNode } from "./problem.ts";

/** A shorter silence most often ends by itself. */
export const brieflyMs = 5_000;
/** Names in one sentence. */
const namedMax = 5;

/** The facts, and what follows from them at once. */
export interface Survey extends PoolFacts {
  /** Members that answer, and the others. Only the reports of the first are up to date. */
  readonly present: readonly MemberFacts[];
  readonly away: readonly MemberFacts[];
  /** Nodes that run and are refused for their version, by the end of their id. */
  readonly refused: ReadonlyMap<string, string>;
  /** The count of copies; undefined while the members count. */
  readonly copies: PoolCopies | undefined;
  /** Whether this node misses most of the council. Then it may be the one that is cut off. */
  readonly lacksQuorum: boolean;
}

/** The survey of a pool. */
export function surveyOf(facts: PoolFacts): Survey {
  const members = facts.members.toSorted((one, other) => one.name < other.name ? -1 : 1);
  const isAway = ({ state, lastSeenAt }: MemberFacts) =>
    state !== "alive" && (state !== "suspect" || facts.now - lastSeenAt >= brieflyMs);
  const [present, away] = [members.filter((one) => !isAway(one)), members.filter(isAway)];
  const refusals = [
    ...present.flatMap(({ report }) => report?.refused ?? []),
    ...away.flatMap(({ id, refused }) => refused ? [{ ...refused, node: idEnding(id) }] : []),
  ];
  const council = facts.roster?.council ?? [];
  const missed = away.filter(({ id }) => council.some((seat) => seat === id)).length;
  return {
    ...facts,
    members,
    present,
    away,
    refused: new Map(refusals.map(({ node, version }) => [node, version])),
    copies: copiesOf(facts),
    lacksQuorum: facts.refusal?.code === "no_quorum" || missed * 2 > council.length,
  };
}

/** Sums the block copy counts that the nodes report; undefined while any report is outdated. */
export function copiesOf(
  { roster, members, hasFiles }: Pick<PoolFacts, "roster" | "members" | "hasFiles">,
): PoolCopies | undefined {
  if (roster === undefined) return undefined;
  const gone = members.filter(({ state }) => isGone(state)).map(({ id }) => id);
  const counts = members.filter(({ state }) => !isGone(state)).map(({ copies }) => copies);
  const pool = poolCopies(counts, copyBasis({ ...roster, gone }));
  const isOld = hasFiles && pool?.blocks.every((count) => count === 0) === true;
  return isOld ? undefined : pool;
}

/** The blocks with too few copies, according to the members whose counts are up to date. */
export function shortSoFar({ roster, members, present }: Survey): number {
  const gone = members.filter(({ state }) => isGone(state)).map(({ id }) => id);
  const basis = roster && copyBasis({ ...roster, gone });
  return present.flatMap(({ copies }) => copies ?? []).filter((count) => count.basis === basis)
    .reduce((sum, { short }) => sum + short, 0);
}

/**
 * Whether advice may name a node for `forget`. It must be dead in the eyes of a majority, and show
 * no sign of life. A node that was switched off still has its disk.
 */
export function mayForget(pool: Survey, { id }: NamedNode): boolean {
  const ending = idEnding(id);
  const member = pool.members.find((one) => one.id === id);
  if (pool.lacksQuorum || pool.refused.has(ending)) return false;
  if (member !== undefined) return member.state === "dead";
  return !pool.connected.some((peer) => peer.endsWith(ending));
}

/** The command that forgets a node. It has the id if a shell or the pool could mistake the name. */
export function forgetCommand(pool: Survey, { id, name }: NamedNode): string {
  const others = [...pool.members, ...pool.expelled].filter((one) => !one.id.endsWith(id));
  const isClear = /^\w[\w.-]*$/.test(name) &&
    others.every((one) => one.name !== name && one.name !== `${name}-${idEnding(one.id)}`);
  return `\`skyring forget ${isClear ? name : idEnding(id)}\``;
}

/** The names of nodes as a list in a sentence. */
export function namesOf(nodes: readonly NamedNode[], last: "and" | "or" = "and"): string {
  const names = nodes.map(({ name }) => name);
  if (names.length <= namedMax) return listed(names, last);
  const rest = counted(names.length - namedMax + 1, "more node");
  return listed([...names.slice(0, namedMax - 1), rest], last);
}

/** The form of a verb that fits so many nodes. */
export function verbFor(nodes: readonly unknown[], [one, many]: readonly [string, string]): string {
  return nodes.length === 1 ? one : many;
}
