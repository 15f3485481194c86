// The trusted and the strict time of a node (shared/base/trusted_time.ts). It collects their
// evidence, and saves it across restarts.
//
// Invariant: each call reads the wall clock first, so no step can run between a jump and its
// detection. Outdated evidence only makes a wait longer.

import type { TimeOfDay } from "../../../../shared/base/maintenance_window.ts";
import { lastDailyTime } from "../../../platform/work/daily_time.ts";
import {
  asTrustedTime,
  believedGapMsMax,
  type ClockVerdict,
  gapWaitMs,
  lengthOf,
  type StrictTime,
  strictTimeOf,
  type TimeEvidence,
  type TrustedTime,
  trustedTimeOf,
  type TrustedTimes,
  withMembersGap,
  withReading,
  withSuspicion,
} from "../../../../shared/base/trusted_time.ts";
import type { ClockEvidence } from "../../../../shared/cluster/consensus/clock_witnesses.ts";
import type { NodeReport } from "../../../../shared/cluster/membership/node_report.ts";

export interface TrustedClockPorts {
  /** What the last run knew. */
  readonly saved: TimeEvidence;
  readonly followsCrash: boolean;
  /** It must not reject. */
  readonly save: (evidence: TimeEvidence) => Promise<void>;
  readonly wall: () => number;
  /** Milliseconds that this process has run. */
  readonly running: () => number;
  /** The machine's uptime in ms; undefined if unknown. A clock step does not change it. */
  readonly uptime: () => number | undefined;
  /** The ID of the running kernel, which containers share; undefined if unknown. */
  readonly bootId: string | undefined;
  /** The strict times that the other members on this machine report; undefined without members. */
  readonly shared: () => readonly number[] | undefined;
  /** The pool's time of daily maintenance. It decides only when a new day is saved. */
  readonly maintenanceTime?: () => TimeOfDay;
}

/** Every write asks for the time, so the evidence is updated at most this often. */
const readEveryMs = 1_000;
/** A crash loses at most this much of a wait. */
const saveWaitEveryMs = 600_000;
const hourMs = 3_600_000;

/** No method throws. */
export class TrustedClock implements TrustedTimes {
  readonly #ports: TrustedClockPorts;
  #evidence: TimeEvidence;
  #saved: { readonly evidence: TimeEvidence; readonly running: number };
  #last: { readonly wallMs: number; readonly running: number };
  #bootTime: number | undefined;
  #verdict: () => ClockVerdict = () => "unknown";
  #sharedMs = 0;
  #reviewedDay: number | undefined;

  constructor(ports: TrustedClockPorts) {
    const { saved, followsCrash } = this.#ports = ports;
    const { wallMs, running } = this.#last = { wallMs: ports.wall(), running: ports.running() };
    this.#followBootTime(wallMs);
    this.#saved = { evidence: saved, running };
    this.#evidence = withReading(saved, { wallMs, ranMs: 0, verdict: "unknown", followsCrash });
  }

  readonly trusted = (): TrustedTime => {
    const wallMs = this.#readIfDue();
    const lagMs = this.#last.wallMs - trustedTimeOf(this.#evidence, this.#last.wallMs);
    return asTrustedTime(wallMs - lagMs);
  };

  readonly strict = (): StrictTime => {
    const wallMs = this.#readIfDue();
    return strictTimeOf(this.#evidence, { wallMs, sharedMs: this.#sharedMs });
  };

  /** Whether a long gap or jump is not believed yet. */
  hasGap(): boolean {
    this.#readIfDue();
    return this.#evidence.gaps.length > 0;
  }

  /** What a member needs to judge this node as a witness of its own clock. */
  evidence(): ClockEvidence {
    const { timeGap } = this.report();
    const { gaps, sinceMs } = this.#evidence;
    const [uptimeMs, { bootId }] = [this.#ports.uptime(), this.#ports];
    return {
      ...timeGap && { timeGap },
      isSuspect: gaps.some(({ isStep }) => isStep),
      sinceMs: Math.max(0, Math.round(sinceMs)),
      ...uptimeMs !== undefined && { uptimeMs },
      ...bootId !== undefined && { bootId },
    };
  }

  /**
   * Records that a member gave reason to doubt the time after the current gaps. `membersMs` is the
   * members' time, if none has this node's: a folder that began with a wrong time has no gap yet.
   */
  suspect(membersMs?: number): void {
    const wallMs = this.#readIfDue();
    const gap = { ms: wallMs - (membersMs ?? wallMs), waitMs: gapWaitMs };
    this.#adopt(withSuspicion(withMembersGap(this.#evidence, gap)));
  }

  /** Takes the other nodes' verdict from `source`, now and at each later reading. */
  follow(source: () => ClockVerdict): void {
    this.#verdict = source;
    this.#read(this.#ports.wall());
  }

  /** Takes a member's report, whose gap may be older than this node's data folder. */
  observe({ timeGap }: Pick<NodeReport, "timeGap">): void {
    if (timeGap?.at === undefined) return;
    // The gap of a member with another time says nothing about this clock.
    if (Math.abs(this.#readIfDue() - timeGap.at) > 2 * hourMs) return;
    const gap = { ms: timeGap.hours * hourMs, waitMs: timeGap.waitHours * hourMs };
    this.#adopt(withMembersGap(this.#evidence, gap));
  }

  /** Saves the evidence if it has changed enough. Call it every few seconds. */
  async review(): Promise<void> {
    this.#readIfDue();
    // Nodes on one machine must drop the same tombstones, or their catalogs would keep differing.
    this.#sharedMs = Math.max(0, ...this.#ports.shared() ?? []);
    const { evidence: saved, running } = this.#saved;
    const { gaps, days, behindMs } = this.#evidence;
    const hasWaited = (gaps.length > 0 || behindMs > 0) &&
      this.#last.running - running >= saveWaitEveryMs;
    // Days are counted from a fixed hour, or an admin could add some by changing the setting.
    const day = lastDailyTime(this.#last.wallMs, this.#ports.maintenanceTime?.());
    const isNewDay = days !== saved.days && day !== this.#reviewedDay;
    this.#reviewedDay = day;
    if (hasWaited || isNewDay || gaps.length !== saved.gaps.length) await this.save();
  }

  /** Saves the evidence, as a stopping node must. */
  save(): Promise<void> {
    this.#read(this.#ports.wall());
    this.#saved = { evidence: this.#evidence, running: this.#last.running };
    return this.#ports.save(this.#evidence);
  }

  /** What the other members must know. */
  report(): Pick<NodeReport, "timeGap" | "strictTime"> {
    const wallMs = this.#readIfDue();
    const { gaps } = this.#evidence;
    const timeGap = gaps.length === 0 ? undefined : {
      hours: Math.round(lengthOf(gaps) / hourMs),
      waitHours: Math.ceil(Math.max(...gaps.map(({ waitMs }) => waitMs)) / hourMs),
      at: Math.floor(wallMs / hourMs) * hourMs,
    };
    const isShared = this.#verdict() !== "confirmed" && this.#ports.shared() !== undefined;
    const strictTime = isShared
      ? strictTimeOf({ ...this.#evidence, confirmedMs: 0 }, { wallMs })
      : 0;
    return { timeGap, strictTime: strictTime || undefined };
  }

  #adopt(evidence: TimeEvidence): void {
    if (evidence === this.#evidence) return;
    this.#evidence = evidence;
    // A confirmation from before this was known needed less proof.
    this.#verdict = () => "unknown";
    void this.save();
  }

  /** @returns the wall clock */
  #readIfDue(): number {
    const wallMs = this.#ports.wall();
    if (Math.abs(wallMs - this.#last.wallMs) >= readEveryMs) this.#read(wallMs);
    return wallMs;
  }

  #read(wallMs: number): void {
    const running = this.#ports.running();
    const isStep = this.#followBootTime(wallMs) > believedGapMsMax;
    const reading = { wallMs, ranMs: running - this.#last.running, isStep };
    this.#last = { wallMs, running };
    this.#evidence = withReading(this.#evidence, { ...reading, verdict: this.#verdict() });
  }

  /** @returns how far the clock was set ahead since the last reading; 0 if that is unknown */
  #followBootTime(wallMs: number): number {
    const [before, uptimeMs] = [this.#bootTime, this.#ports.uptime()];
    const now = this.#bootTime = uptimeMs === undefined ? undefined : wallMs - uptimeMs;
    return before === undefined || now === undefined ? 0 : now - before;
  }
}
