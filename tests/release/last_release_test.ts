// Real nodes of the last release store one of everything, all of them stop, and this program starts
// on their folders. The clients of all earlier releases then use that pool.

import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { useClientLibrary, useCommandLine } from "./earlier_programs.ts";
import { lastRelease, presentProgram, programOf, releases, secretFlag } from "./releases.ts";
import { assertNoHarm, checkAll, placeOf, storeAll } from "./stored/kind.ts";
import { poolKinds } from "./stored/pool_kinds.ts";
import { syncKinds } from "./stored/sync.ts";

const kinds = { ...syncKinds, ...poolKinds };

Deno.test({
  ...needing(["git"], "everything that the last release stores opens, and earlier clients work"),
  async fn(test) {
    const { version } = lastRelease;
    const program = await programOf(lastRelease);
    await NodePool.with({ nodes: 3, program, flags: [secretFlag] }, async (pool) => {
      const saved = await storeAll(await placeOf(pool, lastRelease), kinds, version);
      await Promise.all(pool.nodes.map((node) => node.stop()));
      for (const node of pool.nodes) {
        node.program = presentProgram;
        node.spawn();
      }
      await pool.settled();
      const place = await placeOf(pool);
      await checkAll(test, place, { kinds, version, saved });
      await test.step("no harm", () => assertNoHarm(place));

      // upgrade_test.ts runs the clients of the last release.
      for (const release of releases.filter((one) => one !== lastRelease)) {
        await test.step(`the command line of ${release.version}`, () =>
          useCommandLine(release, pool));
        await test.step(`the client library of ${release.version}`, () =>
          useClientLibrary(release, pool));
      }
    });
  },
});
