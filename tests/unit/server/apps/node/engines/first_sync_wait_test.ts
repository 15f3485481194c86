// How long a restarted node keeps a logged-in browser waiting.

import assert from "node:assert/strict";
import { waitForFirstSync } from "../../../../../../server/apps/node/engines/first_sync_wait.ts";

/** The uptime in seconds at which the wait ends. Each poll counts as five seconds. */
async function endOfWait({ syncedAt = Infinity, connectedAt = Infinity }): Promise<number> {
  let seconds = -5;
  await waitForFirstSync({
    isSynced: () => (seconds += 5) >= syncedAt,
    reachesOthers: () => seconds >= connectedAt,
    uptimeMs: () => 1_000 * seconds,
  });
  return seconds;
}

Deno.test("a login waits for a slow synchronization while the node reaches its pool", async () => {
  assert.equal(await endOfWait({ connectedAt: 5, syncedAt: 30 }), 30);
});

Deno.test("a node that cannot synchronize stops waiting, and sooner if it is alone", async () => {
  assert.equal(await endOfWait({}), 10);
  assert.equal(await endOfWait({ connectedAt: 5 }), 45);
});
