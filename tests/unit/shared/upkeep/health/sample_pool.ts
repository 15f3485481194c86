// Facts of a pool for tests. By default all is well: every member is seeding in a zone of its own,
// and ten blocks have all their copies.

import { asLineage, asNodeId } from "../../../../../shared/base/ids.ts";
import type { MemberFacts, PoolFacts } from "../../../../../shared/upkeep/health/facts.ts";
import { type Layout, layoutOf } from "../../../../../shared/upkeep/health/layout.ts";
import { nodesOfForm, parseForm } from "../../../../../shared/upkeep/policies/form.ts";
import { copyBasis, type CopyCount } from "../../../../../shared/upkeep/replication/copy_count.ts";

export const now = 1_700_000_000_000;
export const MiB = 2 ** 20;

const layouts = new Map<string, Layout>();

/** A node whose id ends with its name. */
export function named(name: string) {
  return { id: asNodeId(`12D3KooW${name.padStart(8, "_")}`), name };
}

/** Changes to the pool. `count` is the count of copies; null while the members count. */
export type Changes = Partial<PoolFacts> & {
  readonly of?: Readonly<Record<string, Partial<MemberFacts>>>;
  readonly count?:
    | Pick<CopyCount, "zoneBacklog" | "blocks" | "short" | "narrow" | "foreign" | "confined">
    | null;
};

/** The same pool with a policy for a folder, or for the pool itself. */
export function withCode(facts: PoolFacts, code: string, folder = ""): PoolFacts {
  const members = facts.members.map((one, since) => ({ ...one, id: asNodeId(one.id), since }));
  const form = parseForm(code);
  const codes = [{ ...form, folders: [folder], layout: layoutOf({ members }, nodesOfForm(form)) }];
  return { ...facts, codes, hasShards: true };
}

/** The pool of these names, the eldest first, as that one sees it. */
export function poolOf(names: string, { of = {}, count, ...rest }: Changes = {}): PoolFacts {
  const rows = names.split(" ").map((name): MemberFacts => ({
    ...named(name),
    zone: name,
    state: "alive",
    phase: { phase: "seeding", since: now, because: "" },
    version: "1.0.0",
    capacity: 300 * MiB,
    used: 0,
    metadata: 0,
    blocks: { held: 10, wanted: 0, surplus: 0 },
    epoch: 7,
    arriving: 0,
    lastSeenAt: now,
    ...of[name],
  }));
  const council = rows.slice(0, rows.length - 1 + rows.length % 2).map(({ id }) => asNodeId(id));
  const roster = { lineage: asLineage("ab".repeat(32)), epoch: 7, council };
  const gone = rows.filter(({ state }) => state === "dead" || state === "left").map(({ id }) => id);
  const none = { basis: copyBasis({ ...roster, gone }), ticks: "", short: 0 };
  const blocks = [0, 1, 2, 3].map((row) => row === Math.min(3, rows.length) ? 10 : 0);
  const own = { ...none, blocks, ...count } as CopyCount;
  const members = rows.map((row, index) => {
    const copies: CopyCount = index === 0 ? own : { ...none, blocks: [0, 0, 0, 0] };
    return count === null ? row : { ...row, copies };
  });
  const replicas = rest.replicas ?? 3;
  const placed = rows.map(({ id, zone, capacity }, since) => {
    return { id: asNodeId(id), zone, capacity, since };
  });
  const key = JSON.stringify([placed, replicas]);
  const layout = layouts.get(key) ?? layoutOf({ members: placed }, replicas);
  layouts.set(key, layout);
  return {
    now,
    self: named(names.split(" ")[0] ?? ""),
    settled: true,
    refusal: undefined,
    roster,
    members,
    layout,
    undecided: { share: 0, waitsFor: [] },
    replicas,
    codes: [],
    hasShards: false,
    expelled: [],
    connected: [],
    acceptance: undefined,
    hasFiles: true,
    unreadableFiles: [],
    ...rest,
  };
}
