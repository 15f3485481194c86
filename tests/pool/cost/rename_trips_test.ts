// Counts the round trips of renames between distant nodes. Computation takes no virtual time, so
// the duration of a request, divided by the latency, is its number of round trips.

import assert from "node:assert/strict";
import { forEachConcurrent } from "../../../server/platform/work/semaphore.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { asking } from "../../http/team.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import { operate } from "../backup_fixture.ts";
import { LocalPool } from "../local_pool.ts";

const roundTripMs = 100;

simulatedTest("a member's renames stay within their round trips", async (_, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const { url, send } = operate(pool);
  await send("POST /api/users", { name: "anna", quota: 2 ** 30 });
  const { secret } = await send("POST /api/users/anna/keys", { label: "laptop" });
  const anna = asking(url, { authorization: `Bearer ${secret}` });
  const names = ["file", "one/a", ...Array.from({ length: 500 }, (_, at) => `many/${at}`)];
  await forEachConcurrent(names, 128, (name) => send(`PUT /api/files/anna/${name}`, name));
  for (const { machine } of pool.nodes.slice(1)) {
    world.network.uplinks.set(machine, { delayMs: roundTripMs / 2 });
  }
  await waitFor(10_000);
  for (const [name, limit] of [["file", 5.5], ["one/", 25], ["many/", 60]] as const) {
    const startedAt = world.now;
    const body = { from: `anna/${name}`, to: `anna/new-${name}` };
    const { json } = await anna("POST /api/moves", { body });
    const trips = (world.now - startedAt) / roundTripMs;
    assert.deepEqual(json, { files: name === "many/" ? 500 : 1, stayed: [], isDone: true });
    assert.ok(trips <= limit, `renaming ${name} took ${trips} round trips`);
  }
});
