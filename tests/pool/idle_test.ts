// An idle pool rarely wakes up, but reacts to a failure as quickly as an active one.

import assert from "node:assert/strict";
import { activeMs } from "../../server/platform/work/idle_scheduler.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { detectionMs, reactionMs, within } from "./deadlines.ts";
import { LocalPool } from "./local_pool.ts";

simulatedTest(
  "a monitored pool becomes idle, and still reports a silent node",
  async (_, world) => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const [first, second, lost] = pool.nodes;
    await first.json("/api/files/a", { method: "PUT", body: "a" });
    await waitFor(2 * activeMs.change);
    const { timers } = world.counts;
    const polled = ["/ready", "/api/changes", "/api/syncs/0123456789abcdef"];
    for (let poll = 0; poll < 10; poll++) {
      await Promise.all([...polled.map((path) => first.json(path)), waitFor(2_000)]);
    }
    const perSecond = (world.counts.timers - timers) / 20 / pool.nodes.length;
    assert.ok(perSecond < 5, `${perSecond} wake-ups per second`);

    // Unlike a request, look() does not make a node active.
    using _cut = world.network.partition([first.machine, second.machine], [lost.machine]);
    const isDead = () => first.look().nodes.some(({ state }) => state === "dead");
    await within(detectionMs, until("a dead node", isDead));
    const isCounted = () => first.look().nodes.some(({ copies }) => (copies?.short ?? 0) > 0);
    await within(reactionMs, until("a missing copy", isCounted));
  },
);
