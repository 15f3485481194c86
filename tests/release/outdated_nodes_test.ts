// What needs real nodes of each release that is too old for this one: the current command line and
// an upgraded node refuse them, and `sync` continues from the state that the release left on disk.
// The gate uses the smallest pools of the oldest and the newest of them, since stored_data_test.ts
// opens the data of every release. In an exhaustive run, three nodes of each store all kinds.

import { needing } from "../gate/needs.ts";
import { repetitions, sampleOf } from "../repetitions.ts";
import { allKinds, type LiveUpgrade, storeAndUpgrade } from "./live_upgrade.ts";
import { firstFormat, lastRelease, releases } from "./releases.ts";
import { filesOfAllSizes } from "./stored/files.ts";
import { syncKinds } from "./stored/sync.ts";

const ofFirstFormat = repetitions<LiveUpgrade>({
  gate: { release: firstFormat, nodes: 1, kinds: { filesOfAllSizes } },
  exhaustive: { release: firstFormat, nodes: 3, kinds: allKinds },
});
Deno.test({
  ...needing(["git"], "nodes of the first format are upgraded in place"),
  fn: (test) => storeAndUpgrade(test, ofFirstFormat),
});

for (const release of sampleOf(releases.filter((one) => one !== lastRelease), 2)) {
  const scenario = repetitions<LiveUpgrade>({
    // Releases up to 0.6.0 fail a listing if a peer is slow, so the second node joins later.
    gate: { release, nodes: 1, kinds: syncKinds },
    exhaustive: { release, nodes: 3, kinds: allKinds },
  });
  Deno.test({
    ...needing(["git"], `nodes of ${release.version} are refused until all of them are upgraded`),
    fn: (test) => storeAndUpgrade(test, scenario),
  });
}
