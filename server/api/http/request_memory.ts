// A server's one memory budget for requests, through every interface. It carries out the verdicts
// of shared/access/memory/memory_budget.ts, and finds the holders whose clients have stalled.
//
// Invariant: a share that was taken is released by the code that owns its connection.

import {
  type BudgetLimits,
  MemoryBudget,
  type Requester,
  type Verdict,
} from "../../../shared/access/memory/memory_budget.ts";
import {
  baseShareBytes,
  type Lane,
  type Need,
  responseShareBytes,
} from "../../../shared/access/memory/request_shares.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { KiB } from "../../../shared/base/limits.ts";

const checkMsDefault = 1_000;
/** A client is stalled if it moves fewer bytes while the server waits for it in so many checks. */
const stall = { bytes: 64 * KiB, checks: 5 } as const;
const retryAfterSeconds = 2;

/** The connection of a request. */
export interface ClientLink {
  /** The bytes moved so far if the server is waiting for the client, and otherwise undefined. */
  movedIfWaiting(): number | undefined;
  cut(): void;
}

/** The error that every interface turns into its "slow down". */
export function overloaded(): SkyringError {
  const text = "Cannot serve the request now: too many transfers are in progress; " +
    `retry in ${retryAfterSeconds} seconds`;
  const data = { isOverloaded: true, retryAfterSeconds };
  return new SkyringError("busy", text, { data, retriable: true });
}

/** Whether an error comes from overloaded(). */
export function isOverloaded(error: unknown): error is SkyringError {
  return error instanceof SkyringError && error.data["isOverloaded"] === true;
}

/** The budget of one node or gateway. */
export class RequestMemory {
  readonly lanes: Readonly<Record<Lane, MemoryBudget<MemoryShare>>>;
  readonly #checkMs: number;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(limits: Readonly<Record<Lane, BudgetLimits>>, checkMs: number = checkMsDefault) {
    this.lanes = {
      clients: new MemoryBudget(limits.clients),
      pages: new MemoryBudget(limits.pages),
    };
    this.#checkMs = checkMs;
  }

  /** Carries out verdicts. The timer runs only while requests wait. */
  apply(verdicts: readonly Verdict<MemoryShare>[]): void {
    for (const { kind, key } of verdicts) key.obey(kind);
    if (this.lanes.clients.waiting + this.lanes.pages.waiting > 0) {
      this.#timer ??= setInterval(() => this.#check(), this.#checkMs);
    } else if (this.#timer !== undefined) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  #check(): void {
    for (const budget of Object.values(this.lanes)) {
      const stalled = [...budget.holders()].filter((share) => share.checkStall());
      this.apply(budget.step({ stalled, now: performance.now() }));
    }
  }
}

/** The part of the budget that one request holds. It starts empty. */
export class MemoryShare {
  readonly #memory: RequestMemory;
  readonly #link: ClientLink;
  #asked: { readonly budget: MemoryBudget<MemoryShare>; readonly who: Requester } | undefined;
  #state: "new" | "waiting" | "running" | "ended" = "new";
  #wait: PromiseWithResolvers<void> | undefined;
  #retainedBytes = 0;
  #quiet: { readonly moved: number; checks: number } | undefined;

  constructor(memory: RequestMemory, link: ClientLink) {
    this.#memory = memory;
    this.#link = link;
  }

  /**
   * Takes the share, once. @returns a promise only if the request must wait
   * @throws {SkyringError} busy
   */
  take(who: Requester, { lane, bytes }: Need): Promise<void> | undefined {
    if (this.#state === "new") {
      const budget = this.#memory.lanes[lane];
      this.#asked = { budget, who };
      this.#state = bytes === 0 ? "running" : "waiting";
      const demand = { owner: who.owner, group: who.group, client: who.client, bytes };
      if (bytes > 0) this.#memory.apply(budget.ask(this, { demand, now: performance.now() }));
    }
    if (this.#state === "ended") throw overloaded();
    if (this.#state === "waiting") return (this.#wait ??= Promise.withResolvers()).promise;
    return undefined;
  }

  /** Raises the share to `bytes` if that needs no wait. @returns whether it covers them */
  tryCover(bytes: number): boolean {
    if (bytes <= baseShareBytes) return true;
    if (this.#state !== "running" || this.#asked === undefined) return false;
    return this.#asked.budget.grow(this, { ...this.#asked.who, bytes });
  }

  /** The same for a request that cannot continue otherwise. @throws {SkyringError} busy */
  cover(bytes: number): void {
    if (!this.tryCover(bytes)) throw overloaded();
  }

  /**
   * Counts memory that a streamed response keeps until its end, such as an archive's list of files.
   * @throws {SkyringError} busy
   */
  retain(bytes: number): void {
    this.cover(responseShareBytes + bytes);
    this.#retainedBytes += bytes;
  }

  /** Adjusts the share to a response of `length` bytes, once its handler has finished. */
  settle(length: number, { isWhole }: { readonly isWhole: boolean }): void {
    if (this.#state !== "running" || this.#asked === undefined) return;
    const unsent = isWhole ? length : Math.min(length, responseShareBytes);
    const bytes = Math.max(baseShareBytes, unsent + this.#retainedBytes);
    this.#memory.apply(this.#asked.budget.settle(this, bytes));
  }

  /** Ends the wait of a request whose client has left. A running handler keeps its share. */
  abandon(): void {
    if (this.#state === "waiting") this.release();
  }

  /** Idempotent. */
  release(): void {
    this.obey("refuse");
    if (this.#asked !== undefined) this.#memory.apply(this.#asked.budget.release(this));
  }

  /** For RequestMemory: carries out a verdict. */
  obey(verdict: Verdict<MemoryShare>["kind"]): void {
    this.#state = verdict === "start" ? "running" : "ended";
    if (verdict === "start") this.#wait?.resolve();
    else this.#wait?.reject(overloaded());
    this.#wait = undefined;
    if (verdict === "evict") this.#link.cut();
  }

  /** For RequestMemory: whether the client has stalled. A paused server counts only one check. */
  checkStall(): boolean {
    const moved = this.#link.movedIfWaiting();
    if (moved === undefined) this.#quiet = undefined;
    else if (moved - (this.#quiet?.moved ?? -Infinity) >= stall.bytes) {
      this.#quiet = { moved, checks: 0 };
    }
    return this.#quiet !== undefined && this.#quiet.checks++ >= stall.checks;
  }
}
