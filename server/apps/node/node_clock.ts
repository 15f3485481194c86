// Connects the check of the clock with the other members.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { NodeId } from "../../../shared/base/ids.ts";
import { ClockWatch } from "../../engine/cluster/consensus/clock_watch.ts";
import type { Control } from "../../engine/upkeep/admin/control.ts";
import { uptimeMs } from "../../platform/disk/last_run.ts";
import type { NodeNetwork } from "./node_network.ts";

const askMs = 2_000;
/** After a member reconnects, file writes wait at most this long for its latest timestamp. */
const stampAskMs = 1_000;

/** The watch of this node's clock. The caller starts its worker. */
export function makeClock(network: NodeNetwork, control: Control): ClockWatch {
  const { self, host, netmap, clock, trustedClock } = network;
  // The roster lacks a removed node, and keeps the zone with which a member joined. So a node's
  // machine is unknown until its profile has arrived.
  const zonesOf = (node: NodeId): string[] | undefined => {
    const profile = netmap.profileOf(node);
    const member = netmap.roster()?.members.find(({ id }) => id === node);
    return profile && [profile.zone, member?.zone ?? profile.zone];
  };
  const isElsewhere = (peer: NodeId): boolean | undefined => {
    const [own, other] = [zonesOf(self), zonesOf(peer)];
    return own && other && !own.some((zone) => other.includes(zone));
  };
  const askTime = async (...request: Parameters<Control["ask"]>): Promise<number | undefined> => {
    const reply = await undefinedIf(isSkyringError, control.ask(...request));
    return reply?.kind === "time" ? reply.at : undefined;
  };
  const watch = new ClockWatch({
    clock,
    peers: () => netmap.aliveOthers(),
    ask: (peer, signal) => askTime(peer, { kind: "time" }, { timeoutMs: askMs, signal }),
    askTrusted: (peer, signal) =>
      askTime(peer, { kind: "trustedTime" }, { timeoutMs: askMs, signal }),
    askUptime: async (peer, signal) =>
      await askTime(peer, { kind: "uptime" }, { timeoutMs: askMs, signal }) || undefined,
    uptime: uptimeMs,
    isElsewhere,
    trustedClock,
    askLastStamp: (peer) => askTime(peer, { kind: "stamp" }, { timeoutMs: stampAskMs }),
    now: Date.now,
    monotonic: () => performance.now(),
  });
  host.onPeer((event) => {
    if (event.kind !== "admitted" || event.role !== "member") return;
    watch.catchUpWith(event.id);
    watch.wake(event.id);
  });
  netmap.onEvent((event) => {
    if (event.kind !== "state" && event.kind !== "resumed") return;
    const peers = netmap.aliveOthers().filter((id) => event.kind === "resumed" || id === event.id);
    for (const id of peers) if (host.connected().includes(id)) watch.catchUpWith(id);
    watch.wake(event.kind === "state" ? event.id : undefined);
  });
  return watch;
}
