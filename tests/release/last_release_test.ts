// Real nodes of the last release store data, all of them stop, and this program starts on their
// folders. The gate stores only what cannot be frozen, since stored_data_test.ts opens the rest.

import { until } from "../e2e/until.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { assertAccess, giveAccess, operate } from "../pool/backup_fixture.ts";
import { inProcess } from "../pool/local_pool.ts";
import { repetitions } from "../repetitions.ts";
import { allKinds, storeAndUpgrade } from "./live_upgrade.ts";
import { lastRelease, presentProgram, programOf } from "./releases.ts";
import { assertNoHarm, checkAll, placeOf, storeAll } from "./stored/kind.ts";
import { syncKinds } from "./stored/sync.ts";

Deno.test({
  ...inProcess,
  ...needing(["git"], "one of two nodes is upgraded while the other is off, and serves clients"),
  async fn(test) {
    const { version } = lastRelease;
    await NodePool.with({ nodes: 2, program: await programOf(lastRelease) }, async (pool) => {
      const [elder, other] = pool.nodes;
      const access = await giveAccess(operate(pool));
      const saved = await storeAll(await placeOf(pool, lastRelease), syncKinds, version);
      await other.stop();
      await elder.stop();
      elder.program = presentProgram;
      await elder.start();
      await until("readiness", async () => (await elder.request("/ready")).ok);
      await assertAccess(operate(pool), access);
      const place = await placeOf(pool);
      await checkAll(test, place, { kinds: syncKinds, version, saved });

      other.program = presentProgram;
      await other.start();
      await pool.settled();
      await assertAccess(other, access);
      await assertNoHarm(place);
    });
  },
});

if (repetitions({ gate: false, exhaustive: true })) {
  Deno.test({
    ...inProcess,
    ...needing(["git"], "everything that the last release stores opens"),
    fn: (test) => storeAndUpgrade(test, { release: lastRelease, nodes: 3, kinds: allKinds }),
  });
}
