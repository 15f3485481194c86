// A restarted node cannot check a login before its catalog has synchronized. An open dashboard
// reconnects at once, so its requests wait for that, instead of getting the login form.

import { waitFor } from "../../../../shared/peer/wait.ts";

/** A node that is cut off cannot synchronize, so it soon offers a login that needs no pool. */
const aloneMsMax = 10_000;
/** A node that reaches its pool waits longer, since a slow machine synchronizes slowly. */
const connectedMsMax = 45_000;
const pollMs = 50;

export interface FirstSyncPorts {
  readonly isSynced: () => boolean;
  readonly reachesOthers: () => boolean;
  readonly uptimeMs: () => number;
}

/** Delays a request until the node can check its login, but only soon after the node's start. */
export async function waitForFirstSync(ports: FirstSyncPorts): Promise<void> {
  const { isSynced, reachesOthers, uptimeMs } = ports;
  while (!isSynced() && uptimeMs() < (reachesOthers() ? connectedMsMax : aloneMsMax)) {
    await waitFor(pollMs);
  }
}
