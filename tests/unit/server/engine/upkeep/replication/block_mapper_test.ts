// The dashboard's map of blocks: what it shows, and that its cost has a limit.

import assert from "node:assert/strict";
import { haveCidsMax } from "../../../../../../shared/base/limits.ts";
import { placement } from "../../../../../../shared/cluster/ring/placement.ts";
import { mapColumnsMax } from "../../../../../../shared/upkeep/replication/block_map.ts";
import { createBlockMapper } from "../../../../../../server/engine/upkeep/replication/block_mapper.ts";
import { makeBlock } from "../../blocks/made_block.ts";
import { inVirtualTime, testBytes } from "../../blocks/test_pool.ts";
import { createUpkeepPool } from "./upkeep_pool.ts";

Deno.test("the map shows each node's wanted blocks until repair has fetched them", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 4);
    await upkeep.push("a", testBytes(16 * 262_144));
    upkeep.at(3).node.manner = "dead";
    upkeep.setMembers([0, 1, 2]);
    for (const worker of ["references", "repair"]) {
      await upkeep.runAll(worker);
      const map = await upkeep.at(0).service.blockMap(() => 0);
      assert.ok(map?.kind === "blocks" && map.blocks.length === 17);
      const wanted = upkeep.members().map(({ node: { id } }) =>
        map.blocks.filter(({ owners, holders }) => owners.includes(id) && !holders.includes(id))
      ).map(({ length }) => length);
      assert.deepEqual(wanted, upkeep.members().map(({ service }) => service.view.missing));
      assert.equal(wanted.some(Boolean), worker === "references");
    }
  }));

Deno.test("a map costs one page of references and one query to each node at most", () =>
  inVirtualTime(async (clock) => {
    const upkeep = createUpkeepPool(clock, 5);
    const base = upkeep.pool.ports(0);
    const roster = upkeep.roster();
    const costOf = async (blocks: number, wanted: number) => {
      const cost = { rows: 0, queries: 0 };
      const usePages = async function* () {
        for (let from = 0; from < blocks; from += haveCidsMax) {
          const length = Math.min(haveCidsMax, blocks - from);
          cost.rows += length;
          yield Array.from({ length }, (_, at) => ({ ...makeBlock(4, from + at), replicas: 3 }));
        }
      };
      const have: typeof base.exchange.have = (...asked) => {
        cost.queries++;
        return base.exchange.have(...asked);
      };
      const gaps = { kind: "gaps", slots: [0] } as const;
      const map = await createBlockMapper({
        ...base,
        roster: () => roster,
        ring: { ...base.ring, placement: () => placement(roster) },
        store: { ...base.store, use: () => ({ ...base.store.use(), blocks: blocks * 3 / 5 }) },
        exchange: { ...base.exchange, have },
        references: { rows: { isOpen: true, usePages } },
        talk: { ask: () => Promise.resolve((cost.queries++, gaps)) },
        ownGaps: () => gaps,
      } as never)(() => wanted);
      return { kind: map?.kind, ...cost };
    };
    const small = { kind: "blocks", rows: mapColumnsMax, queries: 4 };
    assert.deepEqual(await costOf(mapColumnsMax, 9), small);
    assert.deepEqual(await costOf(1_500, 0), { kind: "ranges", rows: haveCidsMax, queries: 0 });
    assert.deepEqual(await costOf(1e9, 9), { kind: "ranges", rows: 0, queries: 4 });
    assert.deepEqual(await costOf(1e9, 1e8), { kind: "ranges", rows: 0, queries: 0 });
  }));
