// Ballots that deciders keep for this node (CONSENSUS.md P9). Whoever accepts a value promises the
// next round to its proposer. If a majority did so, the proposer's next change of the key needs no
// prepare. It begins with the value that was accepted last, which this node has on disk if it is a
// decider, too. The ballots are in memory, and only for the keys that changed last.

import { keptBallotsMax } from "../../base/limits.ts";
import { RecentMap } from "../../base/recent_map.ts";
import { createdBallot, keptBallot, sameBallot } from "./ballot.ts";
import type { Core } from "./consensus_core.ts";
import type { Operation } from "./running_operation.ts";
import type { Ballot, Value } from "./value.ts";

/** A ballot that can be accepted at once, and the value that it follows. */
export interface Kept {
  readonly ballot: Ballot;
  readonly value: Value;
}

export interface KeptBallots {
  /** Notes that an operation has ended well, in whatever phase. */
  note(operation: Operation): void;
  /** The ballot that is kept for an operation's key. It can be taken only once. */
  take(operation: Operation): Kept | undefined;
  /** The roster has changed, and no promise counts any more. */
  clear(): void;
}

/** The kept ballots of one proposer. @throws never */
export function createKeptBallots(core: Pick<Core, "rows">): KeptBallots {
  /** The last ballot that a majority accepted, by key. */
  const accepted = new RecentMap<string, Ballot>(keptBallotsMax);
  return {
    note({ key, phase, ballot, voters, deciders }) {
      if (phase !== "accept" && phase !== "create") return;
      // The vote of a sole decider is none of the others'.
      if (ballot === undefined || voters.length < deciders.length) return;
      accepted.set(key, ballot, 1);
    },
    take({ key, slot }) {
      const ballot = accepted.get(key);
      if (ballot === undefined) return undefined;
      accepted.delete(key);
      const row = core.rows.get(slot, key);
      if (row === undefined || row.value === null) return undefined;
      const isLast = [ballot, createdBallot(ballot)].some((one) => sameBallot(one, row.accepted));
      return isLast ? { ballot: keptBallot(ballot), value: row.value } : undefined;
    },
    clear: () => accepted.clear(),
  };
}
