import assert from "node:assert/strict";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { startWatch } from "../../../../web/client/quiet_watch.ts";
import { simulatedTest } from "../../../sim/world/simulate.ts";

simulatedTest("startWatch() probes a long poll only once it is overdue", async () => {
  let probes = 0;
  const isPending = () => Promise.resolve(++probes < 2);
  const watch = startWatch(80_000, undefined, { isPending, heldMs: 50_000 });
  await waitFor(64_000);
  assert.equal(probes, 0);
  await waitFor(20_000);
  assert.deepEqual([probes, watch.signal.aborted], [2, false]);
  await waitFor(65_000);
  assert.equal(watch.signal.reason.code, "timeout");
  watch.end();
});
