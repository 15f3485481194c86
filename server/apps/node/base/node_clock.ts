// Connects the check of the clock with the other members.

import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { ClockWatch, type MemberClock } from "../../../engine/cluster/consensus/clock_watch.ts";
import type { Control } from "../../../engine/upkeep/admin/control.ts";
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
  const watch = new ClockWatch({
    clock,
    peers: () => netmap.aliveOthers(),
    members: () => (netmap.roster()?.members ?? []).map(({ id }) => id).filter((id) => id !== self),
    ask: (peer, signal) => undefinedIf(isSkyringError, askClock(control, { peer, signal })),
    isElsewhere,
    trustedClock,
    async askLastStamp(peer) {
      const request = control.ask(peer, { kind: "stamp" }, { timeoutMs: stampAskMs });
      const reply = await undefinedIf(isSkyringError, request);
      return reply?.kind === "time" ? reply.at : undefined;
    },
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

/** @throws as Control.ask() */
async function askClock(
  control: Control,
  { peer, signal }: { readonly peer: NodeId; readonly signal: AbortSignal },
): Promise<MemberClock | undefined> {
  const reply = await control.ask(peer, { kind: "clock" }, { timeoutMs: askMs, signal });
  return reply.kind === "clock" ? reply : undefined;
}
