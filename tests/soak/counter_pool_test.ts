// Ten clients count up one key through five real nodes. Meanwhile one node is killed, and another
// one joins. Each client also counts its own increments in the value. So it can tell whether a
// change was made whose outcome nobody knew, as the README recommends.

import assert from "node:assert/strict";
import { hasCode } from "../../shared/base/errors.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { until } from "../e2e/until.ts";

const clients = 10;
const increments = Number(Deno.env.get("SKYRING_E2E_INCREMENTS") ?? 1_000);
const key = "visits";

/** How often each client has counted. */
type Counts = Readonly<Record<string, number>>;

const total = (counts: Counts) => Object.values(counts).reduce((sum, one) => sum + one, 0);

Deno.test("no increment is lost or doubled while one node dies and another one joins", async () => {
  await NodePool.with({ nodes: 5 }, async (pool) => {
    const urls = pool.nodes.map(({ url }) => url);
    let done = 0;
    let unknown = 0;
    const count = async (client: number) => {
      const own = [...urls.slice(client % 5), ...urls.slice(0, client % 5)];
      const { keys } = new SkyringClient(own, { token: testToken, patienceMs: 30_000 });
      const name = `client-${client}`;
      let isInDoubt = false;
      for (let mine = 0; mine < increments / clients;) {
        try {
          await keys.update(key, (old = "{}") => {
            const counts: Counts = JSON.parse(old);
            const present = counts[name] ?? 0;
            if (isInDoubt && present === mine + 1) return old;
            assert.equal(present, mine, `increments of ${name}`);
            return JSON.stringify({ ...counts, [name]: present + 1 });
          });
          isInDoubt = false;
          mine++;
          done++;
        } catch (error) {
          if (!hasCode(error, "outcome_unknown")) throw error;
          isInDoubt = true;
          unknown++;
        }
      }
    };
    const startedAt = performance.now();
    const counting = Promise.all(Array.from({ length: clients }, (_, client) => count(client)));
    const hurting = (async () => {
      await until("a third of the increments", () => done >= increments / 3);
      await pool.node(2).kill();
      const joined = pool.add();
      await joined.start();
      await pool.settled({ membersOnly: true });
      return { joined, doneBy: done };
    })();
    await Promise.allSettled([counting, hurting]);
    await counting;
    const { joined, doneBy } = await hurting;
    const ms = Math.round(performance.now() - startedAt);
    console.log(`  ${done} increments in ${ms} ms, ${doneBy} by the join, ${unknown} unknown`);
    for (const node of [joined, pool.node(0), pool.node(4)]) {
      const { keys } = new SkyringClient(node.url, { token: testToken });
      const counts: Counts = JSON.parse((await keys.get(key))?.text ?? "{}");
      assert.equal(total(counts), increments, JSON.stringify(counts));
    }
  });
});
