// Tracks whether one address responds. An unplugged machine closes no connections, so the monitor
// checks a node that has gone silent, and then fails all requests to it at once. It has a timer
// only while a request is waiting.

import { SkyringError } from "../../shared/base/errors.ts";
import { workIsOver } from "../../shared/peer/wait.ts";

/** Longer than the interval of pending probes, so a slow request causes no more requests. */
const silenceMs = 17_000;
/** A node that has never responded to this client is checked sooner. */
const firstSilenceMs = 2_000;
/** An address that has been unused for this long may have a new owner. */
const verifiedMs = 60_000;
/** For this long, a request that has failed elsewhere does not wait for a silent node again. */
const avoidMs = 30_000;

/** The state of one address. It uses the wall clock, which also advances while a laptop sleeps. */
export class NodeMonitor {
  readonly base: string;
  /** Whether the last request or probe failed. */
  isSuspect = false;
  /** The release that responded last: "" if it has not named one, undefined before a response. */
  release: string | undefined;
  readonly #isLost: (signal: AbortSignal) => Promise<boolean>;
  readonly #waiting = new Set<AbortController>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #check: AbortController | undefined;
  #hasResponded = false;
  #verifiedAt = -Infinity;
  #silentAt = -Infinity;

  /** `isLost` decides whether to give up on the silent node. Any response aborts its signal. */
  constructor(base: string, isLost: (signal: AbortSignal) => Promise<boolean>) {
    this.base = base;
    this.#isLost = isLost;
  }

  get isVerified(): boolean {
    return !this.isSuspect && isWithin(verifiedMs, this.#verifiedAt);
  }

  get isAvoided(): boolean {
    return this.isSuspect && isWithin(avoidMs, this.#silentAt);
  }

  markVerified(): void {
    [this.isSuspect, this.#verifiedAt] = [false, Date.now()];
  }

  markFailed({ isSilent = false }: { readonly isSilent?: boolean } = {}): void {
    this.isSuspect = true;
    if (isSilent) this.#silentAt = Date.now();
  }

  /** Records that the node has sent something. */
  markAlive(): void {
    this.#hasResponded = true;
    this.#restart();
  }

  /** Aborts `request` if the node is lost before unwatch() is called. */
  watch(request: AbortController): void {
    if (this.#waiting.add(request).size === 1) this.#restart();
  }

  unwatch(request: AbortController): void {
    if (this.#waiting.delete(request) && this.#waiting.size === 0) this.#restart();
  }

  #restart(): void {
    clearTimeout(this.#timer);
    this.#check?.abort(workIsOver);
    if (this.#waiting.size === 0) return;
    this.#timer = setTimeout(async () => {
      const { signal } = this.#check = new AbortController();
      const isLost = await this.#isLost(signal);
      if (signal.aborted) return;
      this.#restart();
      if (!isLost) return;
      this.markFailed({ isSilent: true });
      const message = `Timed out: ${this.base} has stopped responding`;
      const error = new SkyringError("timeout", message, { retriable: true });
      for (const request of this.#waiting) request.abort(error);
    }, this.#hasResponded ? silenceMs : firstSilenceMs);
  }
}

/** Whether `time` is less than `ms` ago. False for a future time, after the clock was set back. */
export function isWithin(ms: number, time: number): boolean {
  const age = Date.now() - time;
  return age >= 0 && age < ms;
}
