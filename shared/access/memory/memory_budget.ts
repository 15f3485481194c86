// Decides which requests may use a server's memory, which wait, and which are refused or cut off.
//
// A client (one credential) may hold as much as it leaves free, and an owner (all credentials of a
// user) three times as much. So one client gets half of an idle budget, and several leave some for
// the next. The number of shares obeys the same rule, because each one occupies a connection.
// Strangers can pose as any number of clients, so those from one network also form a group.
// Source: Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet Switches"
//
// A client may feed its downloads into its uploads. So the two directions queue separately, and a
// client's first request in one direction is judged only by what is held in that direction.
//
// Invariants: no request waits while it holds a share, so shares cannot deadlock. Only settle()
// can exceed the budget. A client's requests of one direction start in the order of their arrival.

import { assert } from "../../base/assert.ts";
import { type OpenKind, type OpenRequest, OpenRequests } from "./open_requests.ts";

/** Shorter than the 30 seconds after which davfs2, several S3 SDKs and our library give up. */
export const shareWaitMsMax = 20_000;
/** How many times the free part each level may hold. */
const factors = { owner: 3, group: 2, client: 1 } as const;
const levels = ["owner", "group", "client"] as const;
type Level = typeof levels[number];

/** Who sends a request. A client always has the same group, and a group the same owner. */
export type Requester = Readonly<Record<Level, string>>;

/** A request for a share. */
export interface Demand extends Requester {
  readonly bytes: number;
  readonly isUpload?: boolean | undefined;
}

export interface BudgetLimits {
  readonly bytes: number;
  readonly sharesMax: number;
  readonly waitingMax: number;
  /** Requests that hold a share, wait for one or stay open. It keeps connections free. */
  readonly requestsMax: number;
  /** Long polls and event streams. */
  readonly openMax: number;
}

/** What the caller must do with a request. An evicted one has already lost its share. */
export interface Verdict<Key> {
  readonly kind: "start" | "refuse" | "evict";
  readonly key: Key;
}

interface Holding {
  bytes: number;
  shares: number;
}

interface Claim extends Demand {
  /** The names under which the requester's holdings of this direction are counted. */
  readonly directed: Requester;
}

/** A granted demand, with the totals that it is part of. */
interface Share extends Claim {
  bytes: number;
  readonly totals: readonly Holding[];
}

interface Waiting<Key> extends Claim {
  readonly key: Key;
  readonly since: number;
}

const nothing: Readonly<Holding> = { bytes: 0, shares: 0 };

/** One budget. A key names a request. */
export class MemoryBudget<Key> {
  readonly limits: BudgetLimits;
  readonly #open: OpenRequests<Key>;
  readonly #shares = new Map<Key, Share>();
  readonly #held: Record<Level, Map<string, Holding>> = {
    owner: new Map(),
    group: new Map(),
    client: new Map(),
  };
  /** In the order of arrival, as is the queue of each client and direction. */
  readonly #waiting = new Map<Key, Waiting<Key>>();
  readonly #queues = new Map<string, Waiting<Key>[]>();
  #heldBytes = 0;

  constructor(limits: BudgetLimits) {
    assert(limits.sharesMax < limits.requestsMax, "a request can wait while all shares are taken");
    assert(limits.openMax + 1 < limits.requestsMax, "open requests leave a share to others");
    this.limits = limits;
    this.#open = new OpenRequests(limits.openMax);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  get running(): number {
    return this.#shares.size;
  }

  openCountOf(kind: OpenKind): number {
    return this.#open.countOf(kind);
  }

  /** The requests that wait for a share. */
  waiters(): Iterable<Key> {
    return this.#waiting.keys();
  }

  /** The requests that hold a share. */
  holders(): Iterable<Key> {
    return this.#shares.keys();
  }

  /** Asks for a share. The request waits unless a verdict names it. */
  ask(key: Key, { demand, now }: { demand: Demand; now: number }): Verdict<Key>[] {
    assert(!this.#shares.has(key) && !this.#waiting.has(key), "a request asks once");
    const wanted = this.#capped(demand);
    if (this.#waiting.size === 0 && this.#fits(wanted)) {
      this.#add(key, wanted);
      return [{ kind: "start", key }];
    }
    const waiting = { ...wanted, key, since: now };
    const queue = this.#queues.get(wanted.directed.client) ?? [];
    queue.push(waiting);
    this.#queues.set(wanted.directed.client, queue);
    this.#waiting.set(key, waiting);
    return [...this.#startWaiting(), ...this.#refuseExcess()];
  }

  /** Starts or refuses a request that stays open. It may take the place of a waiting one. */
  open(key: Key, request: OpenRequest): Verdict<Key>[] {
    // One place is kept for a waiting request, since only that can evict a stalled share.
    const hasPlace = this.#open.add(key, request, this.#places - this.#shares.size - 1);
    return hasPlace ? [{ kind: "start", key }, ...this.#refuseExcess()] : [{ kind: "refuse", key }];
  }

  /**
   * Raises a share to `demand`, or creates it, if that needs no wait. Only the owner's limit
   * applies, since a busy client is always at its own. @returns whether it did
   */
  grow(key: Key, demand: Demand): boolean {
    const wanted = this.#capped(demand);
    if ((this.#shares.get(key)?.bytes ?? -1) >= wanted.bytes) return true;
    if (this.#waiting.has(key)) return false;
    const before = this.#remove(key);
    const hasPlace = this.#shares.size + this.#waiting.size < this.#places;
    const fits = hasPlace && this.#fits(wanted, ["owner"]);
    const after = fits ? wanted : before;
    if (after !== undefined) this.#add(key, after);
    return fits;
  }

  /** Sets a share to the memory that its response occupies, even beyond the budget. */
  settle(key: Key, bytes: number): Verdict<Key>[] {
    const share = this.#shares.get(key);
    if (share !== undefined) this.#resize(share, bytes);
    return this.#startWaiting();
  }

  /** Ends a request, whether it holds a share, waits, stays open or is unknown. */
  release(key: Key): Verdict<Key>[] {
    this.#open.remove(key);
    this.#remove(key);
    this.#dequeue(key);
    return this.#startWaiting();
  }

  /**
   * Evicts `stalled` holders for waiting clients that hold less, and ends overdue waits. Those who
   * hold most lose first, so that a single paused video outlasts a flood of stalled requests.
   */
  step({ stalled, now }: { stalled: Iterable<Key>; now: number }): Verdict<Key>[] {
    const verdicts: Verdict<Key>[] = [];
    const victims = [...stalled].flatMap((key) => {
      const share = this.#shares.get(key);
      return share === undefined ? [] : { key, share };
    }).sort((one, other) => this.#compare(other.share, one.share));
    for (const { key, share } of victims) {
      if (!this.#heads().some((one) => this.#outranks(one, share))) continue;
      verdicts.push({ kind: "evict", key }, ...this.release(key));
    }
    for (const { key, since } of this.#waiting.values()) {
      if (now - since < shareWaitMsMax) break;
      this.#dequeue(key);
      verdicts.push({ kind: "refuse", key });
    }
    return [...verdicts, ...this.#startWaiting()];
  }

  /** How many requests may hold a share or wait for one. */
  get #places(): number {
    return this.limits.requestsMax - this.#open.size;
  }

  /** Any request must be able to run, even on the smallest machine. */
  #capped({ owner, group, client, bytes, isUpload }: Demand): Claim {
    const way = isUpload ? ">" : "<";
    const directed = { owner: way + owner, group: way + group, client: way + client };
    const most = Math.floor(this.limits.bytes / 2);
    return { owner, group, client, directed, bytes: Math.min(bytes, most) };
  }

  #holding(level: Level, who: Requester): Readonly<Holding> {
    return this.#held[level].get(who[level]) ?? nothing;
  }

  #fits(demand: Claim, limited: readonly Level[] = levels): boolean {
    const freeBytes = this.limits.bytes - this.#heldBytes - demand.bytes;
    const freeShares = Math.min(this.limits.sharesMax, this.#places - 1) - this.#shares.size - 1;
    const who = this.#holding("client", demand.directed).shares === 0 ? demand.directed : demand;
    const isFair = (level: Level): boolean => {
      const { bytes, shares } = this.#holding(level, who);
      return shares === 0 || bytes + demand.bytes <= factors[level] * freeBytes &&
          shares + 1 <= factors[level] * freeShares;
    };
    return freeBytes >= 0 && freeShares >= 0 && limited.every(isFair);
  }

  /** Whether a waiting request has a better right to memory than a stalled share. */
  #outranks(waiting: Demand, share: Demand): boolean {
    const level = levels.find((one) => waiting[one] !== share[one]) ?? "client";
    const [own, other] = [this.#holding(level, waiting), this.#holding(level, share)];
    return own.shares === 0 || own.bytes + waiting.bytes <= other.bytes - share.bytes;
  }

  /** The next request of each waiting client, starting with those who hold least. */
  #heads(): Waiting<Key>[] {
    return [...this.#queues.values()].flatMap(([head]) => head ?? []).sort((one, other) =>
      this.#compare(one, other) || one.since - other.since
    );
  }

  /** Orders requesters by what they hold, at the widest level where that differs. */
  #compare(one: Requester, other: Requester): number {
    for (const level of levels) {
      const more = this.#holding(level, one).bytes - this.#holding(level, other).bytes;
      if (more !== 0) return more;
    }
    return 0;
  }

  #startWaiting(): Verdict<Key>[] {
    const verdicts: Verdict<Key>[] = [];
    for (let next = this.#nextToStart(); next !== undefined; next = this.#nextToStart()) {
      this.#dequeue(next.key);
      this.#add(next.key, next);
      verdicts.push({ kind: "start", key: next.key });
    }
    return verdicts;
  }

  #nextToStart(): Waiting<Key> | undefined {
    if (this.#waiting.size === 0) return undefined;
    // Freed memory is kept for an owner who has none. Small shares would else starve a large one.
    // Within an owner, the same holds for a group.
    let isReserved = false;
    const reservedIn = new Set<string>();
    for (const head of this.#heads()) {
      const isNew = this.#holding("owner", head).shares === 0;
      const isNewGroup = this.#holding("group", head).shares === 0;
      const mayPass = (isNew || !isReserved) && (isNewGroup || !reservedIn.has(head.owner));
      if (mayPass && this.#fits(head)) return head;
      isReserved ||= isNew;
      if (isNewGroup && head.group !== head.client) reservedIn.add(head.owner);
    }
    return undefined;
  }

  /** If too many wait, refuses the latest request of the longest queue. */
  #refuseExcess(): Verdict<Key>[] {
    const waitingMax = Math.min(this.limits.waitingMax, this.#places - this.#shares.size);
    if (this.#waiting.size <= waitingMax) return [];
    const lengthOf = (queues: readonly Waiting<Key>[][]): number =>
      queues.reduce((sum, queue) => sum + queue.length, 0);
    let queues = [...this.#queues.values()];
    for (const level of levels) {
      queues = Map.groupBy(queues, ([head]) => head?.[level]).values()
        .reduce((most, each) => lengthOf(each) >= lengthOf(most) ? each : most);
    }
    const last = queues.toSorted((one, other) => other.length - one.length)[0]?.at(-1);
    assert(last !== undefined, "no queue is empty");
    this.#dequeue(last.key);
    return [{ kind: "refuse", key: last.key }, ...this.#startWaiting()];
  }

  #dequeue(key: Key): void {
    const waiting = this.#waiting.get(key);
    if (waiting === undefined) return;
    this.#waiting.delete(key);
    const queue = this.#queues.get(waiting.directed.client) ?? [];
    queue.splice(queue.indexOf(waiting), 1);
    if (queue.length === 0) this.#queues.delete(waiting.directed.client);
  }

  #add(key: Key, demand: Claim): void {
    const { owner, group, client, directed, bytes } = demand;
    const totals: Holding[] = [];
    for (const level of levels) {
      totals.push(this.#join(level, demand[level]), this.#join(level, directed[level]));
    }
    const share = { owner, group, client, directed, bytes: 0, totals };
    this.#shares.set(key, share);
    this.#resize(share, bytes);
  }

  #join(level: Level, name: string): Holding {
    let total = this.#held[level].get(name);
    if (total === undefined) this.#held[level].set(name, total = { bytes: 0, shares: 0 });
    total.shares++;
    return total;
  }

  /** @returns what the request held */
  #remove(key: Key): Claim | undefined {
    const share = this.#shares.get(key);
    if (share === undefined) return undefined;
    const { owner, group, client, directed, bytes, totals } = share;
    this.#shares.delete(key);
    this.#resize(share, 0);
    for (const total of totals) total.shares--;
    for (const level of levels) {
      for (const who of [share, directed]) {
        if (this.#holding(level, who).shares === 0) this.#held[level].delete(who[level]);
      }
    }
    return { owner, group, client, directed, bytes };
  }

  #resize(share: Share, bytes: number): void {
    const more = bytes - share.bytes;
    share.bytes = bytes;
    for (const total of share.totals) total.bytes += more;
    this.#heldBytes += more;
  }
}
