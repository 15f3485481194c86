// What needs real nodes of each release that is too old for this one: the current command line and
// an upgraded node refuse them, and `sync` continues from the state that the release left on disk.
// The gate uses the smallest pool of the newest of them, since stored_data_test.ts opens the data
// of every release. In an exhaustive run, three nodes of each store all kinds.

import { needing } from "../gate/needs.ts";
import { repetitions } from "../repetitions.ts";
import { allKinds, type LiveUpgrade, storeAndUpgrade } from "./live_upgrade.ts";
import { firstFormat, lastRelease, releases } from "./releases.ts";
import { syncKinds } from "./stored/sync.ts";

for (const release of repetitions({ gate: [], exhaustive: [firstFormat] })) {
  Deno.test({
    ...needing(["git"], "nodes of the first format are upgraded in place"),
    fn: (test) => storeAndUpgrade(test, { release, nodes: 3, kinds: allKinds }),
  });
}

const outdated = releases.filter((one) => one !== lastRelease);
for (const release of repetitions({ gate: outdated.slice(-1), exhaustive: outdated })) {
  const scenario = repetitions<LiveUpgrade>({
    gate: { release, nodes: 1, kinds: syncKinds },
    exhaustive: { release, nodes: 3, kinds: allKinds },
  });
  Deno.test({
    ...needing(["git"], `nodes of ${release.version} are refused until all of them are upgraded`),
    fn: (test) => storeAndUpgrade(test, scenario),
  });
}
