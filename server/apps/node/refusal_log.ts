// Logs why a peer is refused. Nodes redial every few seconds, so each reason is logged once, until
// that peer is admitted.

import type { NodeId } from "../../../shared/base/ids.ts";
import { rosterMembersMax } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { explainRefusal } from "../../../shared/peer/refusal_advice.ts";
import type { PeerEvent } from "../../platform/net/network.ts";
import type { Log } from "../../platform/work/log.ts";

/** Returns a listener for the network's events. */
export function createRefusalLog(
  log: Pick<Log, "warn">,
  { nameOf, isRevoked }: {
    readonly nameOf: (id: NodeId) => string;
    readonly isRevoked: (id: NodeId) => boolean;
  },
): (event: PeerEvent) => void {
  const logged = new RecentMap<string | undefined, Set<string>>(rosterMembersMax);
  return (event) => {
    if (event.kind === "admitted") logged.delete(event.id);
    if (event.kind !== "refused") return;
    const { kind, id, reason, refusal, clash } = event;
    const kinds = logged.getOrCreate(id, () => new Set());
    const help = id && refusal && !clash
      ? explainRefusal({ ...refusal, isRevoked: isRevoked(id) }, nameOf(id))
      : undefined;
    // A peer's name may become known later.
    const key = refusal ? explainRefusal(refusal, "") : reason;
    if (kinds.has(key)) return;
    kinds.add(key);
    log.warn("peer_refused", { kind, id, reason, clash, help });
  };
}
