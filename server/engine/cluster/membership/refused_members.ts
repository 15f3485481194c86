// Remembers which nodes were refused for their version. Such a member is silent, but it runs and
// has its data. So it is not dead: nobody expels it after the grace, or advises to forget it.

import { idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import { rosterMembersMax } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import {
  type NodeReport,
  reportedNodesMax,
  reportedVersionMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import type { VersionClash } from "../../../../shared/peer/speech.ts";
import type { PeerEvent } from "../../../platform/net/network.ts";

/** Nodes dial each other several times in this time. After it, a silent one has stopped. */
const rememberedMs = 60_000;

/** The last refusals of nodes. */
export class RefusedMembers {
  /** Bounded, because versions are compared before any proof, so strangers can add entries. */
  readonly #last = new RecentMap<NodeId, { clash: VersionClash; at: number }>(rosterMembersMax);
  readonly #now: () => number;

  /** `now`: milliseconds that never go back. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Takes in an event of the network. */
  note(event: PeerEvent): void {
    if (event.kind === "admitted") this.#last.delete(event.id);
    if (event.kind !== "refused" || event.id === undefined || event.clash === undefined) return;
    this.#last.set(event.id, { clash: event.clash, at: this.#now() });
  }

  /** The refused ones of these members, for the node's report. */
  among(members: readonly { readonly id: NodeId }[]): NodeReport["refused"] {
    const found = members.flatMap(({ id }) => {
      const version = this.clashWith(id)?.version.slice(0, reportedVersionMax);
      return version === undefined ? [] : [{ node: idEnding(id), version }];
    });
    return found.length === 0 ? undefined : found.slice(0, reportedNodesMax);
  }

  /** Why a node is refused; undefined if it is not. */
  clashWith(id: NodeId): VersionClash | undefined {
    const last = this.#last.get(id);
    return last !== undefined && this.#now() - last.at < rememberedMs ? last.clash : undefined;
  }
}
