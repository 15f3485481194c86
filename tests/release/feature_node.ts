// A node of a later version: the real node, which knows one feature more. A file `use-feature`
// in its data folder stands for a user who first needs it.

import { join } from "node:path";
import { startNode } from "../../server/apps/node/node.ts";
import { runNodeProcess } from "../../server/apps/node/node_process.ts";
import { messageOf } from "../../shared/base/errors.ts";
import { knownFeatures, zonesFirstFeature } from "../../shared/base/version.ts";

// The last release refuses a longer list, so it takes the place of one that these pools do not use.
(knownFeatures as string[]).splice(knownFeatures.indexOf(zonesFirstFeature), 1, "trial");

Deno.exit(
  await runNodeProcess(async (options) => {
    const node = await startNode(options);
    const wish = join(options.seat.lock.folder, "use-feature");
    setInterval(async () => {
      if (!await Deno.remove(wish).then(() => true, () => false)) return;
      const use = node.features.use("trial", new AbortController().signal);
      console.log(`use: ${await use.then(() => "on", messageOf)}`);
    }, 100);
    return node;
  }, Deno.args),
);
