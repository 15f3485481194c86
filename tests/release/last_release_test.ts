// Real nodes of the last release store one of everything, all of them stop, and this program starts
// on their folders. The clients of all earlier releases then use that pool.

import { needing } from "../gate/needs.ts";
import { allKinds, storeAndUpgrade } from "./live_upgrade.ts";
import { lastRelease, releases } from "./releases.ts";

// upgrade_test.ts runs the clients of the last release.
const clients = releases.filter((one) => one !== lastRelease);

Deno.test({
  ...needing(["git"], "everything that the last release stores opens, and earlier clients work"),
  fn: (test) => storeAndUpgrade(test, { release: lastRelease, nodes: 3, kinds: allKinds, clients }),
});
