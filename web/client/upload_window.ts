// Limits how many bytes of uploads are in flight on one connection, so that each request finishes
// before a proxy's time limit. Traefik, for example, closes a request after 60 seconds.
//
// There is no limit until a request is slow or is cut off. The limit then follows the measured
// rate, like a congestion window. A proxy cuts off every slow request after the same time, and a
// restart or a lost connection does not. So only a repeated cut counts as a time limit.

import { SkyringError } from "../../shared/base/errors.ts";
import { KiB } from "../../shared/base/limits.ts";
import { isProxyFailure } from "./answer_error.ts";

/** Smaller requests cost more in round trips than they save. */
export const requestBytesMin = 128 * KiB;
/** A third of the usual limit of proxies leaves room for a connection that slows down. */
const targetMsMax = 20_000;
/** A failure that comes sooner is an outage, and says nothing about the rate. */
export const cutMsMin = 1_000;
/** The factor by which the durations of requests differ that one time limit has cut off. */
const cutSpread = 1.25;

/** Permission to send one request. */
export interface Lease {
  /** The most that the request may carry. */
  readonly bytes: number;
  /** Ends the lease, and adapts the window to the request's duration. */
  succeed(): void;
  /** Ends the lease. @returns true if later requests will be smaller because of this error */
  fail(error?: unknown): boolean;
}

/** The window of one connection. */
export class UploadWindow {
  readonly #now: () => number;
  readonly #waiting: (() => void)[] = [];
  #bytes = Infinity;
  #inFlight = 0;
  #targetMs = targetMsMax;
  /** When the last request was cut off, and after how long. */
  #cut = { at: -Infinity, ms: Infinity };

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Waits until a request with some of the `wanted` bytes fits. @throws the signal's reason */
  async take(wanted: number, signal?: AbortSignal): Promise<Lease> {
    for (;;) {
      signal?.throwIfAborted();
      // Two requests share the window, so one travels while the other waits for disks.
      const share = Math.max(1, Math.floor(this.#bytes / 2 / requestBytesMin)) * requestBytesMin;
      const bytes = Math.min(wanted, share);
      if (this.#inFlight === 0 || this.#inFlight + bytes <= this.#bytes) return this.#lease(bytes);
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
  }

  #lease(bytes: number): Lease {
    const startedAt = this.#now();
    const atStart = this.#inFlight += bytes;
    const end = () => {
      const load = Math.max(atStart, this.#inFlight);
      this.#inFlight -= bytes;
      for (const wake of this.#waiting.splice(0)) wake();
      return { load, ms: this.#now() - startedAt };
    };
    const succeed = () => {
      const { load, ms } = end();
      if (ms > this.#cut.ms * cutSpread) [this.#targetMs, this.#cut.ms] = [targetMsMax, Infinity];
      const fitting = load * this.#targetMs / Math.max(1, ms);
      // A small request is dominated by latency, so a quick one never shrinks the window.
      if (ms > this.#targetMs) this.#shrinkTo(fitting);
      else this.#bytes = Math.max(this.#bytes, Math.min(fitting, 2 * this.#bytes));
      this.#targetMs = Math.min(targetMsMax, 1.01 * this.#targetMs);
    };
    const fail = (error?: unknown) => {
      const { load, ms } = end();
      if (ms < cutMsMin || load <= requestBytesMin || !isCutOff(error)) return false;
      // One failure cuts off all requests that were running together.
      const isRepeated = startedAt >= this.#cut.at &&
        Math.max(ms / this.#cut.ms, this.#cut.ms / ms) <= cutSpread;
      if (isRepeated) this.#targetMs = Math.min(targetMsMax, ms / 3);
      this.#cut = { at: startedAt + ms, ms };
      this.#shrinkTo(load / 4);
      return true;
    };
    return { bytes, succeed, fail };
  }

  #shrinkTo(bytes: number): void {
    this.#bytes = Math.max(requestBytesMin, Math.min(this.#bytes, bytes));
  }
}

/** Whether a request was ended by a proxy or a broken connection, and not by a node's answer. */
export function isCutOff(error: unknown): boolean {
  if (!(error instanceof SkyringError)) return false;
  if (error.code === "outcome_unknown" && error.cause !== undefined) return isCutOff(error.cause);
  const { status, refused } = error.data;
  if (typeof status !== "number") return error.code === "unreachable" && refused !== true;
  // A node answers 504 itself when other nodes are silent.
  if ("title" in error.data && error.code === "unavailable") return false;
  return status === 502 || status === 504 || isProxyFailure(status);
}
