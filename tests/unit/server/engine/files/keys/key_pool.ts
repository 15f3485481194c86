// Keys over registers in memory, with the real rules for changes. Blocks lie in a pool of test
// nodes. For tests of the engine and of the routes.

import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import { judge } from "../../../../../../shared/cluster/consensus/operation.ts";
import { registerKey } from "../../../../../../shared/cluster/consensus/register_key.ts";
import type { Ballot, Value } from "../../../../../../shared/cluster/consensus/value.ts";
import {
  createKeys,
  type Keys,
  type KeysPorts,
} from "../../../../../../server/engine/files/keys/keys.ts";
import { systemClock } from "../../../../../../server/platform/work/clock.ts";
import { createTestPool, type TestPool } from "../../blocks/test_pool.ts";

export interface KeyPool {
  readonly keys: Keys;
  readonly registers: Map<string, Value>;
  readonly blocks: TestPool;
  /** What reads do without a majority: the deciders' values as they are. */
  isCut: boolean;
  members: number;
}

/** An empty pool; stamps come from `now`. @throws never */
export function createKeyPool(now: () => number = () => 1_000_000): KeyPool {
  const registers = new Map<string, Value>();
  const blocks = createTestPool({ nodes: 3, clock: systemClock });
  let round = 0;
  const live = (value: Value | undefined) => value?.deleted ? undefined : value;
  const pool = { registers, blocks, isCut: false, members: 3 };
  const records: KeysPorts["records"] = {
    read: (key) => {
      const value = registers.get(registerKey(key));
      const found = { value: live(value), last: value };
      return Promise.resolve({ ...found, stale: pool.isCut, requests: [] });
    },
    change: (key, edit, { mark } = {}) => {
      if (pool.isCut) return Promise.reject(new SkyringError("no_quorum", "Cannot decide"));
      const ballot: Ballot = [1, ++round, asNodeId("12D3KooWTestNode000"), 1];
      const found = registers.get(registerKey(key)) ?? null;
      const apply = (current: Value | undefined) => {
        const next = edit(live(current), current);
        return next && { ...next, stamp: [now(), 0] as const };
      };
      const change = { kind: "edit", edit: apply, request: mark } as const;
      const verdict = judge(change, found, { mine: [], least: undefined, ballot });
      if (verdict.kind === "unknown") throw new Error("a first attempt is never unknown");
      const { outcome, next } = verdict;
      if (next !== null) registers.set(registerKey(key), next);
      if (outcome.kind !== "ok" || outcome.value === undefined) {
        return Promise.resolve({ ok: false, value: live(found ?? undefined) });
      }
      const { value, version } = outcome;
      return Promise.resolve({ ok: true, value, version, before: live(found ?? undefined) });
    },
  };
  const names: KeysPorts["catalog"]["names"] = (_kind, { prefix, after = "", limit }) =>
    [...registers].flatMap(([key, value]) => {
      const name = key.slice(key.indexOf("\0") + 1);
      return value.deleted || !name.startsWith(prefix) || name <= after
        ? []
        : [{ key: { kind: "key" as const, name }, value }];
    }).sort((one, other) => one.key.name < other.key.name ? -1 : 1).slice(0, limit);
  const keys = createKeys({
    ...blocks.ports(0),
    records,
    catalog: {
      whenCached: (reads) => reads(),
      names,
      mark: ["", 0],
      changedSince: () => true,
      settled: async () => {},
      failures: 0,
    },
    replicas: () => 3,
    activity: { pushBegan: () => () => undefined },
    members: () => pool.members,
    freshCatalog: () => Promise.resolve(!pool.isCut),
    assertReadable: () => Promise.resolve(),
    assertWritable: () => undefined,
    assertRoom: () => undefined,
  });
  return Object.assign(pool, { keys });
}
