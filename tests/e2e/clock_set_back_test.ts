// A node restarts inside its own process. tests/pool/bad_days_test.ts has the effects on a pool.

import assert from "node:assert/strict";
import { inFolder } from "../temp_folder.ts";
import { get, put, store } from "./content.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const preload = 'deno=$1; shift 2; exec "$deno" run --preload=tests/e2e/corrected_clock.ts "$@"';

Deno.test("node processes restart and reconnect when their clocks are set back", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/ahead`, "");
    const place = () => ({ wrapper: ["sh", "-c", preload, "sh"] });
    await NodePool.with({ nodes: 2, folder, place }, async (pool) => {
      await store(pool.node(0), "early", "next year");
      await Deno.remove(`${folder}/ahead`);
      await until("both nodes to restart", () => {
        return pool.nodes.every((node) => /clock_set_back[^]*node_started/.test(node.output()));
      });
      await pool.settled();
      const { answer } = await put(pool.node(1), "today", { body: "today" });
      assert.ok(Math.abs(answer.modifiedAt - Date.now()) < 60_000, JSON.stringify(answer));
      assert.equal((await get(pool.node(1), "early")).text, "next year");
    });
  }));
