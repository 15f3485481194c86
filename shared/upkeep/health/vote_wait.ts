// Decides whether a node must delay its readiness because it cannot vote yet. A node that was just
// added has to read the registers of its slots, and the pool's second and third nodes also need
// their council seats. Until then, the pool does not survive the failure of an older node.
//
// A wait that cannot end must not take a node that votes on other slots out of service, since
// those names work and no other node could do better. Health reports such a handover.

import type { NodeId } from "../../base/ids.ts";
import { handoverStuckMs } from "../../base/limits.ts";
import { counted } from "../../base/words.ts";
import type { Refusal } from "./readiness.ts";

/** How long a handover that needs offline nodes delays readiness without making progress. */
const offlineVotersMs = 10_000;
/** The smallest council that survives the loss of a member. */
export const safeCouncilMin = 3;

/** A node's part in consensus at one moment. */
export interface VoteFacts {
  readonly self: NodeId;
  readonly council: readonly NodeId[];
  /** The number of members that are alive or only suspected, including this node. */
  readonly livingMembers: number;
  /** The number of slots whose registers it is still reading. */
  readonly arriving: number;
  /** Whether some of those slots wait for nodes that are offline. */
  readonly needsOfflineNodes: boolean;
  /** Counts the slots on which it already votes. This is slow, so it is called only if needed. */
  readonly countServedSlots: () => number;
}

/** Follows one node's progress towards voting. */
export class VoteWait {
  #progress = "";
  #progressAt = 0;
  #needsOfflineSince: number | undefined;
  #servedSlots: number | undefined;

  /**
   * Why the node is not ready; undefined if it can vote, or further waiting would not help.
   * `awakeMs` counts only the time in which the process has run, because a handover cannot advance
   * during a stall or a suspension.
   */
  refusal(facts: VoteFacts, awakeMs: number): Refusal | undefined {
    const { self, council, livingMembers, arriving } = facts;
    const lacksSeat = council.length < safeCouncilMin && livingMembers >= safeCouncilMin &&
      !council.includes(self);
    const progress = `${arriving} ${lacksSeat}`;
    if (progress !== this.#progress) {
      [this.#progress, this.#progressAt, this.#servedSlots] = [progress, awakeMs, undefined];
    }
    if (facts.needsOfflineNodes) this.#needsOfflineSince ??= awakeMs;
    else this.#needsOfflineSince = undefined;

    if (arriving === 0 && !lacksSeat || this.#isFutile(facts, awakeMs)) return undefined;
    if (arriving === 0) {
      return { code: "starting", reason: "this node is waiting for its vote on the pool's roster" };
    }
    const reason = `this node is fetching the metadata of ${counted(arriving, "ring slot")}`;
    return { code: "handover", reason };
  }

  #isFutile({ arriving, countServedSlots }: VoteFacts, awakeMs: number): boolean {
    const served = (): number => this.#servedSlots ??= countServedSlots();
    const offlineSince = Math.max(this.#progressAt, this.#needsOfflineSince ?? Infinity);
    if (awakeMs - offlineSince >= offlineVotersMs) return served() > 0;
    // The other voters are alive, and may only be overloaded.
    if (awakeMs - this.#progressAt < handoverStuckMs) return false;
    return arriving === 0 || served() > arriving;
  }
}
