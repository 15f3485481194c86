// A restarted node cannot check a login before its catalog has synchronized. An open dashboard
// reconnects at once, so its requests wait for that, instead of getting the login form.

import { waitFor } from "../../../shared/peer/wait.ts";

/** After this time, a node that reaches no other member shows the form, so an admin can get in. */
const aloneMsMax = 10_000;
/** On a slow or busy machine, the synchronization itself can take longer than `aloneMsMax`. */
const connectedMsMax = 45_000;
const pollMs = 50;

export interface FirstSyncPorts {
  readonly isSynced: () => boolean;
  readonly reachesOthers: () => boolean;
  /** Milliseconds since the node's start. */
  readonly uptimeMs: () => number;
}

/** Resolves when the catalog has synchronized, or the node has run too long without that. */
export async function waitForFirstSync(ports: FirstSyncPorts): Promise<void> {
  const { isSynced, reachesOthers, uptimeMs } = ports;
  while (!isSynced() && uptimeMs() < (reachesOthers() ? connectedMsMax : aloneMsMax)) {
    await waitFor(pollMs);
  }
}
