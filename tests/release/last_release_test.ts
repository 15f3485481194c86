// Real nodes of the last release store one of everything, all of them stop, and this program starts
// on their folders.

import { needing } from "../gate/needs.ts";
import { allKinds, storeAndUpgrade } from "./live_upgrade.ts";
import { lastRelease } from "./releases.ts";

Deno.test({
  ...needing(["git"], "everything that the last release stores opens"),
  fn: (test) => storeAndUpgrade(test, { release: lastRelease, nodes: 3, kinds: allKinds }),
});
