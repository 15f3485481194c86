// The timer of the consensus machine. The machine needs its clock often while something goes on,
// and seldom else: 40 wake-ups a second would cost an idle node a hundredth of a core.

import type {
  ConsensusInput,
  ConsensusOutput,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import { questions } from "../../../../shared/cluster/consensus/acceptor.ts";

/** A tick must be short beside the first pause of 20 ms. */
const tickMs = 25;
const restTickMs = 250;
/** The machine may act this long after the last event without another one. */
const restAfterMs = 500;
/** A member that takes longer to take over its registers is away, maybe for days. */
const moveMsMax = 60_000;

/** Runs `action` after `ms`. @returns a function that cancels it */
export type Later = (ms: number, action: () => void) => () => void;

export interface TickTimerOptions {
  readonly tick: () => void;
  /** Whether somebody waits for an outcome. */
  readonly isAwaited: () => boolean;
  /** Whether a member still takes over registers under the present roster. */
  readonly isMoving: () => boolean;
  /** Whether the pool is so large that only waiting callers justify frequent ticks. */
  readonly isLarge: () => boolean;
  /** Milliseconds that never go back. */
  readonly now: () => number;
  readonly later: Later;
  /** Called repeatedly while the machine may have deadlines, so that `later` must be punctual. */
  readonly onBusy?: () => void;
}

/** Calls `tick` from start() to stop(). No method throws. */
export class TickTimer {
  readonly #options: TickTimerOptions;
  #cancel: (() => void) | undefined;
  #stirredAt = -Infinity;
  #movedAt: number;
  #rests = false;

  constructor(options: TickTimerOptions) {
    this.#options = options;
    this.#movedAt = options.now();
  }

  start(): void {
    const { tick, later } = this.#options;
    this.#cancel?.();
    this.#rests = this.#mayRest();
    if (!this.#rests) this.#options.onBusy?.();
    this.#cancel = later(this.#rests ? restTickMs : tickMs, () => {
      this.start(); // before `tick`, which may stop the timer
      tick();
    });
  }

  /** Notes that something goes on, so that the machine may soon need its clock. */
  stir(now: number = this.#options.now()): void {
    this.#stirredAt = now;
    if (this.#rests) this.#options.onBusy?.();
    if (!this.#rests || this.#cancel === undefined || this.#mayRest()) return;
    this.#cancel();
    this.start();
  }

  /** Notes that the roster has changed: members take over registers, step by step. */
  moved(): void {
    this.#movedAt = this.#options.now();
    this.stir();
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  #mayRest(): boolean {
    const { isAwaited, isLarge, isMoving, now } = this.#options;
    if (isAwaited()) return false;
    if (isLarge()) return true;
    return now() - this.#stirredAt >= restAfterMs &&
      !(now() - this.#movedAt < moveMsMax && isMoving());
  }
}

/**
 * Whether an input begins nothing that needs the clock. An acceptor only answers. Other such inputs
 * also come while nothing happens, and at most greet a member. @throws never
 */
export function isRoutine(input: ConsensusInput, outputs: readonly ConsensusOutput[]): boolean {
  const { kind } = input;
  if (kind === "message" && questions.has(input.message.body.kind)) return true;
  return (kind === "tick" || kind === "liveness" || kind === "reports" || isHello(input)) &&
    outputs.every(isHello);
}

function isHello(one: ConsensusInput | ConsensusOutput): boolean {
  if (one.kind !== "message" && one.kind !== "send") return false;
  return one.message.body.kind === "hello";
}
