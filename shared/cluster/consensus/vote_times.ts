// Measures how long each voter takes to vote, including its fsync (CONSENSUS.md P12). Only one
// request per voter is timed at a time. Timing continues after the operation has finished, because
// the slowest voter usually replies after a majority has decided.

import type { NodeId } from "../../base/ids.ts";
import { RoundTripEstimator } from "../../base/round_trip.ts";
import { sameBallot } from "./ballot.ts";
import type { Core } from "./consensus_core.ts";
import type { RecordBody } from "./register_message.ts";
import { majority } from "./roster_change.ts";
import type { Ballot } from "./value.ts";

/** A timed request without a reply is considered lost after this time. */
const lostAfterMs = 10_000;
/**
 * A voter counts as slow if its vote takes more than `factor` times as long as a majority's votes.
 * A voter on the LAN is allowed an extra `marginMs` for jitter.
 */
const lag = { factor: 3, marginMs: 30 } as const;

interface Voter {
  readonly estimator: RoundTripEstimator;
  timed: { readonly key: string; readonly ballot: Ballot; readonly at: number } | undefined;
}

/** The vote latencies that one proposer has observed. Safety does not depend on them. */
export class VoteTimes {
  readonly #core: Pick<Core, "now" | "paths">;
  readonly #voters = new Map<NodeId, Voter>();

  constructor(core: Pick<Core, "now" | "paths">) {
    this.#core = core;
  }

  sent(to: NodeId, { key, ballot }: { readonly key: string; readonly ballot: Ballot }): void {
    const { now } = this.#core;
    const voter = this.#voters.get(to) ?? { estimator: new RoundTripEstimator(), timed: undefined };
    if (voter.timed !== undefined && now - voter.timed.at < lostAfterMs) return;
    voter.timed = { key, ballot, at: now };
    this.#voters.set(to, voter);
  }

  replied(from: NodeId, body: Extract<RecordBody, { key: string }>): void {
    const { now } = this.#core;
    const voter = this.#voters.get(from);
    if (voter?.timed?.key !== body.key) return;
    if (!("ballot" in body) || !sameBallot(voter.timed.ballot, body.ballot)) return;
    // A rejection needs no fsync, so it would make the voter look faster than it is.
    if (body.kind !== "no") voter.estimator.add({ sampleMs: now - voter.timed.at, now });
    voter.timed = undefined;
  }

  /** The expected time until a majority of these voters has voted. */
  quorumMs(voters: readonly NodeId[]): number {
    const times = voters.map((id) => this.#expectedMs(id)).sort((one, other) => one - other);
    return times[majority(voters.length) - 1] ?? 0;
  }

  /**
   * Whether voter `id` is so slow that two more exchanges with a majority of `voters` (prepare and
   * accept) would finish before its vote arrives.
   */
  lags(id: NodeId, voters: readonly NodeId[]): boolean {
    const marginMs = this.#core.paths.distanceMs(id) > 0 ? 0 : lag.marginMs;
    const excessMs = this.#expectedMs(id) - marginMs;
    return excessMs > 0 && excessMs > lag.factor * this.quorumMs(voters);
  }

  clear(): void {
    this.#voters.clear();
  }

  #expectedMs(id: NodeId): number {
    const measuredMs = this.#voters.get(id)?.estimator.current?.floorMs ?? 0;
    return Math.max(measuredMs, this.#core.paths.distanceMs(id));
  }
}
