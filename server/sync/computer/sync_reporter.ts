// Decides when a `sync` command reports its state to the pool. A failed report never affects the
// sync itself.

import { hasCode } from "../../../shared/base/errors.ts";
import { type SyncReport, syncReportEveryMs } from "../../../shared/team/computers/sync_report.ts";

interface ReporterPorts {
  readonly read: () => SyncReport;
  readonly post: (report: SyncReport) => Promise<unknown>;
  readonly now: () => number;
}

/** How long a status report is delayed, so that a brief pass or a small saved file sends none. */
const gatherMs = 4_000;
const retryMs = 60_000;
const stalledMs = 3 * syncReportEveryMs;

/** Sends one report at a time, so that they arrive in order. */
export class SyncReporter {
  readonly #ports: ReporterPorts;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #dueAt = Infinity;
  #sending = Promise.resolve();
  #sent = { json: "", at: -Infinity };
  #current = { json: "", since: 0 };
  #retryAt = -Infinity;
  #isClosed = false;

  constructor(ports: ReporterPorts) {
    this.#ports = ports;
  }

  /**
   * Schedules a status report to the pool. The report is skipped if the sync status is unchanged.
   */
  schedule(delayMs: number = gatherMs): void {
    const dueAt = Math.max(this.#ports.now() + delayMs, this.#retryAt);
    if (this.#isClosed || dueAt >= this.#dueAt) return;
    clearTimeout(this.#timer);
    this.#dueAt = dueAt;
    this.#timer = setTimeout(() => void this.flush(), Math.max(0, dueAt - this.#ports.now()));
  }

  /**
   * Sends the sync status again even if it is unchanged, as after a node restart or a new login.
   */
  resend(): void {
    [this.#sent.at, this.#retryAt] = [-Infinity, -Infinity];
    this.schedule();
  }

  /** Reports the current state now, if it has changed or is due. @throws never */
  flush(): Promise<void> {
    clearTimeout(this.#timer);
    this.#dueAt = Infinity;
    return this.#sending = this.#sending.then(() => this.#send());
  }

  /** Sends the final report. @throws never */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.flush();
  }

  async #send(): Promise<void> {
    const { post, now } = this.#ports;
    const report = this.#read();
    const [json, age] = [JSON.stringify(report), now() - this.#sent.at];
    if (json === this.#sent.json && age < syncReportEveryMs) {
      return this.schedule(syncReportEveryMs - age);
    }
    try {
      await post(report);
      this.#sent = { json, at: now() };
      this.schedule(syncReportEveryMs);
    } catch (error) {
      const isLasting = hasCode(error, "forbidden", "unauthorized");
      this.#retryAt = now() + (isLasting ? syncReportEveryMs : retryMs);
      this.schedule();
    }
  }

  #read(): SyncReport {
    const { read, now } = this.#ports;
    const { details, ...summary } = read();
    if (details === undefined) return summary;
    const json = JSON.stringify(details.progress ?? null);
    if (json !== this.#current.json) this.#current = { json, since: now() };
    const isStalled = details.progress !== undefined && now() - this.#current.since >= stalledMs;
    return { ...summary, details: { isStalled, ...details, hasExited: this.#isClosed } };
  }
}
