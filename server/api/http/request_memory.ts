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
import type { OpenKind } from "../../../shared/access/memory/open_requests.ts";
import type { RunningRequest } from "../../../shared/access/memory/transfer_rows.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { KiB } from "../../../shared/base/limits.ts";

const checkMsDefault = 1_000;
/** A client is stalled if it moves fewer bytes while the server waits for it in so many checks. */
const stall = { bytes: 64 * KiB, checks: 5 } as const;
const retryAfterSeconds = 2;

/** The connection of a request. */
export interface ClientLink {
  /** The bytes that the connection has moved so far, in both directions. */
  moved(): number;
  /** Whether the server is waiting for the client. */
  isWaiting(): boolean;
  cut(): void;
}

/** Who sends a request, and for which file. */
export interface Subject {
  /** Undefined for a visitor. */
  readonly caller: RunningRequest["caller"];
  readonly name: () => string | undefined;
}

interface Asked {
  readonly budget: MemoryBudget<MemoryShare>;
  readonly who: Requester;
  readonly need: Need;
  readonly at: number;
  /** What earlier requests have moved on the connection. */
  readonly moved: number;
}

/** The error that every interface turns into its "slow down". */
export function overloaded(open?: OpenKind): SkyringError {
  const why = open === undefined
    ? "too many transfers are in progress"
    : `you have too many ${open === "poll" ? "long polls" : "event streams"} open`;
  const text = `Cannot serve the request now: ${why}; retry in ${retryAfterSeconds} seconds`;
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
  /** How many requests were asked to slow down, and how many stalled ones were disconnected. */
  readonly ended = { refuse: 0, evict: 0 };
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
    for (const { kind, key } of verdicts) {
      if (kind !== "start") this.ended[kind]++;
      key.obey(kind);
    }
    if (this.lanes.clients.waiting + this.lanes.pages.waiting > 0) {
      this.#timer ??= setInterval(() => this.#check(), this.#checkMs);
    } else if (this.#timer !== undefined) {
      clearInterval(this.#timer);
      this.#timer = undefined;
    }
  }

  /** The requests of clients that hold a share or wait for one. */
  requests(): RunningRequest[] {
    const { clients } = this.lanes;
    return [...clients.holders(), ...clients.waiters()].flatMap((share) => share.describe() ?? []);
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
  /** Without one, the request is not listed among the transfers. */
  subject: Subject | undefined;
  readonly #memory: RequestMemory;
  readonly #link: ClientLink;
  #asked: Asked | undefined;
  #state: "new" | "waiting" | "running" | "ended" = "new";
  #wait: PromiseWithResolvers<void> | undefined;
  #retainedBytes = 0;
  #waitedMs = 0;
  #quiet: { readonly moved: number; checks: number } | undefined;

  constructor(memory: RequestMemory, link: ClientLink) {
    this.#memory = memory;
    this.#link = link;
  }

  /**
   * Takes the share, once. @returns a promise only if the request must wait
   * @throws {SkyringError} busy
   */
  take(who: Requester, need: Need): Promise<void> | undefined {
    if (this.#state === "new") {
      const { lane, bytes, isUpload, open } = need;
      const budget = this.#memory.lanes[lane];
      const now = performance.now();
      this.#asked = { budget, who, need, at: now, moved: this.#link.moved() };
      this.#state = bytes === 0 ? "running" : "waiting";
      const demand = { owner: who.owner, group: who.group, client: who.client, bytes, isUpload };
      if (bytes > 0) this.#memory.apply(budget.ask(this, { demand, now }));
      else if (open) this.#memory.apply(budget.open(this, { kind: open, owner: who.owner }));
    }
    if (this.#state === "ended") throw overloaded(need.open);
    if (this.#state === "waiting") return (this.#wait ??= Promise.withResolvers()).promise;
    return undefined;
  }

  /** Raises the share to `bytes` if that needs no wait. @returns whether it covers them */
  tryCover(bytes: number): boolean {
    if (bytes <= baseShareBytes) return true;
    if (this.#state !== "running" || this.#asked === undefined) return false;
    const { budget, who, need: { isUpload } } = this.#asked;
    return budget.grow(this, { ...who, bytes, isUpload });
  }

  /** The same for a request that cannot continue otherwise. @throws {SkyringError} busy */
  cover(bytes: number): void {
    if (this.tryCover(bytes)) return;
    this.#memory.ended.refuse++;
    throw overloaded();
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

  /** Names the file of a request whose path does not. */
  nameFile(name: string): void {
    this.subject &&= { ...this.subject, name: () => name };
  }

  /** For RequestMemory: the request as it is now. */
  describe(): RunningRequest | undefined {
    if (this.#asked === undefined || this.subject === undefined) return undefined;
    const { need, at, moved } = this.#asked;
    const [ageMs, isQueued] = [performance.now() - at, this.#state === "waiting"];
    return {
      caller: this.subject.caller,
      name: this.subject.name(),
      direction: need.isUpload ? "upload" : "download",
      // A closed socket forgets its counts.
      bytes: isQueued ? 0 : Math.max(0, this.#link.moved() - moved) || 0,
      ageMs,
      waitedMs: isQueued ? ageMs : this.#waitedMs,
      waitsFor: isQueued ? "memory" : this.#link.isWaiting() ? "client" : "pool",
    };
  }

  /** For RequestMemory: carries out a verdict. */
  obey(verdict: Verdict<MemoryShare>["kind"]): void {
    this.#state = verdict === "start" ? "running" : "ended";
    if (this.#wait && this.#asked) this.#waitedMs = performance.now() - this.#asked.at;
    if (verdict === "start") this.#wait?.resolve();
    else this.#wait?.reject(overloaded());
    this.#wait = undefined;
    if (verdict === "evict") this.#link.cut();
  }

  /** For RequestMemory: whether the client has stalled. A paused server counts only one check. */
  checkStall(): boolean {
    const moved = this.#link.moved();
    if (!this.#link.isWaiting()) this.#quiet = undefined;
    else if (moved - (this.#quiet?.moved ?? -Infinity) >= stall.bytes) {
      this.#quiet = { moved, checks: 0 };
    }
    return this.#quiet !== undefined && this.#quiet.checks++ >= stall.checks;
  }
}
