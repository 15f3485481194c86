// Compares this node's clock with the members' now and then. If it differs from more than half of
// the clocks that answer, this node changes nothing. Other nodes would refuse its stamps, or place
// them before older ones. A jump of the clock is noticed before the next change. When two nodes
// differ, both refuse, since nobody can tell which one is wrong.
//
// It also keeps the hybrid clock in step with the pool, so that requests on different nodes are
// dated in order before any news of them has arrived. And it tells the trusted clock whether
// another machine confirms the time.

import type { ClockReading, HybridClock } from "../../../../shared/cluster/consensus/clock.ts";
import {
  castsSuspicion,
  type ClockEvidence,
  isClockConfirmed,
  type Witness,
} from "../../../../shared/cluster/consensus/clock_witnesses.ts";
import { counted } from "../../../../shared/base/words.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { largePoolMembers, stampAheadMsMax } from "../../../../shared/base/limits.ts";
import { formatDuration } from "../../../../shared/base/units.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { ClockVerdict } from "../../../../shared/base/trusted_time.ts";
import type { TrustedClock } from "./trusted_clock.ts";

/** A member's time in ms since the epoch. */
export interface MemberClock {
  readonly at: number;
  readonly evidence: ClockEvidence;
}

export interface ClockWatchOptions {
  /** Other members that this node can ask now. */
  readonly peers: () => readonly NodeId[];
  /** All other members of the roster, including those that are offline. */
  readonly members: () => readonly NodeId[];
  /** Reads a member's clock; undefined when it did not answer. */
  readonly ask: (peer: NodeId, signal: AbortSignal) => Promise<MemberClock | undefined>;
  /** The time of the newest stamp that a member knows; undefined when it did not answer. */
  readonly askLastStamp: (peer: NodeId) => Promise<number | undefined>;
  /** Whether a member runs on another machine, as far as the zones tell; undefined if unknown. */
  readonly isElsewhere: (peer: NodeId) => boolean | undefined;
  readonly trustedClock: Pick<
    TrustedClock,
    "evidence" | "follow" | "hasGap" | "observe" | "suspect" | "trusted"
  >;
  readonly clock: Pick<HybridClock, "follow" | "observe">;
  /** Milliseconds since the epoch, and milliseconds that never go back. */
  readonly now: () => number;
  readonly monotonic: () => number;
}

const everyMs = 5_000;
/**
 * The interval between clock comparisons while the nodes agree. It can be long, because a jump of
 * the local clock is detected without a request.
 */
const agreedRestMs = 60_000;
const askedMax = 7;
/** After a jump or a suspension of this length, the other nodes' clocks are read again. */
const jumpMsMin = 1_000;
/** Half of the difference that others refuse, so this node notices first. */
const offMsMin = stampAheadMsMax / 2;

/** Compares the clocks in a loop. fault() tells what is wrong. */
export class ClockWatch {
  readonly #options: ClockWatchOptions;
  #wake: () => void = () => undefined;
  /** Wall clock minus monotonic clock at the last comparison; undefined before the first. */
  #base: number | undefined;
  /** How far this clock is ahead of the others, if that is too far. */
  #aheadMs: number | undefined;
  #asked: readonly NodeId[] = [];
  /** Wall clock minus monotonic clock, if another machine confirmed it at the last comparison. */
  #confirmedDrift: number | undefined;
  readonly #catchUps = new Set<Promise<unknown>>();

  constructor(options: ClockWatchOptions) {
    this.#options = options;
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal) => this.#step(signal);
    return { name: "clock watch", needs: [], everyMs, step, onStart: (wake) => this.#wake = wake };
  }

  /**
   * Schedules a comparison of the nodes' clocks. Call it when a member joins or leaves. In a large
   * pool, it ignores a `peer` that takes no part in the last comparison or the next.
   */
  wake(peer?: NodeId): void {
    const peers = this.#options.peers();
    const isRelevant = peer === undefined || peers.length + 1 < largePoolMembers ||
      this.#asked.includes(peer) || this.#peersToAsk().includes(peer);
    if (isRelevant) this.#wake();
  }

  /** Fetches a member's newest stamp, since it may have made changes while it was unreachable. */
  catchUpWith(peer: NodeId): void {
    const { askLastStamp, clock } = this.#options;
    const request = askLastStamp(peer).then((ms = 0) => clock.observe([ms, 0]))
      .finally(() => this.#catchUps.delete(request));
    this.#catchUps.add(request);
  }

  /** Waits for the requests of catchUpWith(); undefined if none is in progress. */
  caughtUp(): Promise<unknown> | undefined {
    return this.#catchUps.size === 0 ? undefined : Promise.all(this.#catchUps);
  }

  /** What is wrong with the clock, in plain words; undefined when it seems right. */
  fault(): string | undefined {
    if (this.#aheadMs !== undefined) {
      const by = formatDuration(Math.abs(this.#aheadMs));
      const way = this.#aheadMs > 0 ? "ahead of" : "behind";
      return `clock off: it is ${by} ${way} the other nodes' clocks`;
    }
    if (this.#options.peers().length === 0) return undefined;
    if (this.#base === undefined) {
      // The first comparison often precedes the connections, and writes wait for the next one.
      this.#wake();
      return "this node's clock is still being compared with the other nodes' clocks";
    }
    const jump = this.#drift() - this.#base;
    if (Math.abs(jump) >= jumpMsMin) this.#wake();
    if (Math.abs(jump) < offMsMin) return undefined;
    return `clock off: it jumped by ${formatDuration(Math.abs(jump))} and is being checked ` +
      "against the other nodes";
  }

  /** What the last comparison says about this clock. A jump since then voids a confirmation. */
  verdict(): ClockVerdict {
    if (this.#aheadMs !== undefined) return "disputed";
    const jumpMs = Math.abs(this.#drift() - (this.#confirmedDrift ?? Infinity));
    return jumpMs < offMsMin ? "confirmed" : "unknown";
  }

  /** How far this clock is ahead while it is wrong, in steps of ten seconds. */
  report(): { readonly aheadMs: number } | undefined {
    if (this.#aheadMs === undefined) return undefined;
    return { aheadMs: Math.round(this.#aheadMs / 10_000) * 10_000 };
  }

  /** @throws {SkyringError} not_ready before the first comparison; clock_off */
  assertRight(): void {
    const fault = this.fault();
    if (fault === undefined) return;
    if (this.#base === undefined) {
      const text = "Cannot make changes yet: this node is starting";
      throw new SkyringError("not_ready", text, { retriable: true });
    }
    throw new SkyringError("clock_off", `Cannot change anything through this node: ${fault}`, {
      data: { aheadMs: Math.round(this.#aheadMs ?? 0), limit: stampAheadMsMax },
      retriable: true,
    });
  }

  #drift(): number {
    return this.#options.now() - this.#options.monotonic();
  }

  /**
   * The first members, with one on another machine if there is any. All of them if they can confirm
   * a gap together.
   */
  #peersToAsk(): readonly NodeId[] {
    const { peers, members, isElsewhere, trustedClock } = this.#options;
    const [all, first] = [peers(), peers().slice(0, askedMax)];
    if (all.length >= members().length && trustedClock.hasGap()) return all;
    const elsewhere = first.some(isElsewhere) ? undefined : all.find(isElsewhere);
    return elsewhere === undefined ? first : first.with(-1, elsewhere);
  }

  /** Adopts the witnesses' doubts. @returns whether they confirm this clock nevertheless */
  #weigh(responses: ReadonlyMap<NodeId, Witness>, tookMs: number): boolean {
    const { members, trustedClock, now } = this.#options;
    const witnesses = [...responses.values()];
    for (const { evidence } of witnesses) trustedClock.observe(evidence);
    const doubter = witnesses.find((witness) => castsSuspicion(witness, now()));
    const isAlone = !witnesses.some(({ agrees }) => agrees);
    if (doubter) trustedClock.suspect(isAlone ? doubter.wallMs : undefined);
    const isComplete = members().length > 0 && members().every((id) => responses.has(id));
    const [own, trustedMs] = [trustedClock.evidence(), trustedClock.trusted()];
    return isClockConfirmed({ own, trustedMs, tookMs, witnesses, isComplete });
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { ask, isElsewhere, now, monotonic } = this.#options;
    const asked = this.#asked = this.#peersToAsk();
    const areZonesKnown = asked.every((peer) => isElsewhere(peer) !== undefined);
    const [drift, startedAt] = [this.#drift(), monotonic()];
    const readings: ClockReading[] = [];
    const witnesses = new Map<NodeId, Witness>();
    const ahead = (await Promise.all(asked.map(async (peer) => {
      const from = monotonic();
      const member = await ask(peer, signal);
      // Nobody knows at which moment of a long wait the member read its clock.
      if (member === undefined || monotonic() - from > offMsMin) return undefined;
      const { at, evidence } = member;
      readings.push({ ms: at, at: monotonic() });
      const aheadMs = now() - at - (monotonic() - from) / 2;
      const agrees = Math.abs(aheadMs) <= offMsMin;
      witnesses.set(peer, { wallMs: at, agrees, isElsewhere: !!isElsewhere(peer), evidence });
      return aheadMs;
    }))).filter((one) => one !== undefined).sort((one, other) => one - other);
    this.#confirmedDrift = this.#weigh(witnesses, monotonic() - startedAt) ? drift : undefined;
    this.#options.clock.follow(fastestOf(readings, { ms: now(), at: monotonic() }));
    if (ahead.length === 0) {
      if (asked.length === 0) this.#base = this.#drift();
      return { more: false, progress: "no other node is responding" };
    }
    const off = ahead.filter((ms) => Math.abs(ms) > offMsMin);
    const median = ahead[Math.floor(ahead.length / 2)] ?? 0;
    this.#aheadMs = off.length * 2 > ahead.length ? median : undefined;
    this.#base = this.#drift();
    this.#options.trustedClock.follow(() => this.verdict());
    const way = median < 0 ? "behind" : "ahead of";
    const progress = `${Math.round(Math.abs(median))} ms ${way} ${counted(ahead.length, "other")}`;
    const isAgreed = off.length === 0 && ahead.length === asked.length && areZonesKnown;
    return { more: false, progress, restMs: isAgreed ? agreedRestMs : everyMs };
  }
}

/** The fastest clock that agrees with the majority; undefined if that is this node's own. */
function fastestOf(peers: readonly ClockReading[], own: ClockReading): ClockReading | undefined {
  const lead = (one: ClockReading, other: ClockReading) => one.ms - one.at - (other.ms - other.at);
  const sorted = [...peers, own].sort(lead);
  const median = sorted[Math.floor(peers.length / 2)] ?? own;
  const fastest = sorted.findLast((one) => lead(one, median) <= offMsMin);
  return fastest === own ? undefined : fastest;
}
