// Refuses a request that a node is too old for. The client has no fallbacks for such nodes.
//
// Every response names its node's release, so a read is checked by its own response. A change must
// be checked before it is sent, which costs a request only if the address has not responded yet.

import { SkyringError } from "../../shared/base/errors.ts";
import { isOlderRelease, oldestPeerVersion } from "../../shared/base/version.ts";
import type { NodeMonitor } from "./node_monitor.ts";
import { startWatch } from "./quiet_watch.ts";

const askMsMax = 5_000;

/** The release that introduced a route or parameter. An older node may ignore a parameter. */
export interface ReleaseNeed {
  readonly release: string;
  /** What the release is needed for. It follows "Cannot" in the error. */
  readonly action: string;
}

/** The error for a node that runs `found`, or undefined if that is recent enough or unknown. */
export function tooOld(found: string, need?: ReleaseNeed): SkyringError | undefined {
  const { release, action } = need ?? { release: oldestPeerVersion, action: "use the pool" };
  if (!isOlderRelease(found, { than: release })) return undefined;
  const text = `Cannot ${action}: a node runs ${found}; upgrade all nodes to ${release} or later`;
  return new SkyringError("node_too_old", text, { data: { version: found, needs: release } });
}

/** Records the release that a response names. A proxy's own response names none. */
export function noteRelease(monitor: NodeMonitor, { headers }: Response): string {
  const release = headers.get("skyring-version");
  monitor.release = release ?? monitor.release ?? "";
  return release ?? "";
}

/** The error for an address that is too old for a change, or undefined. @throws never */
export async function checkBeforeChange(monitor: NodeMonitor, { needs, signal }: {
  readonly needs?: ReleaseNeed | undefined;
  readonly signal?: AbortSignal | undefined;
}): Promise<SkyringError | undefined> {
  // A page comes from the nodes that it calls.
  const isSafe = !needs && globalThis.location?.origin === monitor.base;
  // A node that was too old may have been upgraded since.
  const mustAsk = monitor.release === undefined ? !isSafe : tooOld(monitor.release, needs);
  if (mustAsk) await askRelease(monitor, signal);
  return tooOld(monitor.release ?? "", needs);
}

async function askRelease(monitor: NodeMonitor, signal: AbortSignal | undefined): Promise<void> {
  const watch = startWatch(askMsMax, signal);
  try {
    const init = { redirect: "manual", signal: watch.signal } as const;
    const response = await fetch(`${monitor.base}/health`, init);
    noteRelease(monitor, response);
    await response.body?.cancel();
  } catch {
    // The change itself reports why the node cannot be reached.
  } finally {
    watch.end();
  }
}
