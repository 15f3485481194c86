// The addresses of a connection, and the order in which a request tries them.
//
// A *given* address comes from the caller. It is trusted without a proof, because it may be a
// gateway or a proxy. But a saved login *pins* a given HTTP address that has once given a proof,
// and then always requires one: on another network, anyone may answer there. A *learned* address
// comes from the pool (shared/api/pool_addresses.ts), and is used only while its proof is valid. So
// is a *retired* one: a given address that the pool has stopped listing. Until the client has
// learned an address, it sends no probes, and tries the given ones in turn.

import * as v from "valibot";
import {
  addressesHeader,
  isPoolAddresses,
  type PoolAddresses,
  tagOf,
} from "../../shared/api/pool_addresses.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { orAborted, waitFor } from "../../shared/peer/wait.ts";
import { isWithin, NodeMonitor } from "./node_monitor.ts";
import { firstToPass, probeNode, type ProbeResult, type ProofCheck } from "./node_probe.ts";

const probeMsMax = 10_000;
/** How long a silent node has to answer a probe before other nodes are considered. */
const graceMs = 10_000;
/** How often the client tries to return to the first given address. */
const returnEveryMs = 600_000;
/** Limits how often a busy client makes the node compare address lists. */
const refreshEveryMs = 2_000;
/** How often an address that has never given a proof is asked again, and for how long. */
const [pinEveryMs, pinMsMax] = [3_600_000, 2_000];
const offerShape = v.pipe(v.string(), v.parseJson(), v.custom<PoolAddresses>(isPoolAddresses));

/** What a client has learned about its pool, as plain JSON. Store it as safely as the token. */
export interface FollowState extends PoolAddresses {
  /** The given address whose token is valid on all nodes. */
  readonly source: string;
  /** The given addresses that used to belong to a node, and may now be a stranger's. */
  readonly retired: readonly string[];
  /** The given addresses that must always give a proof. */
  readonly pinned?: readonly string[] | undefined;
  /**
   * The first list received. Only its addresses can be retired, and its secret verifies them, so a
   * stranger who plants later lists cannot keep the client away from its pool.
   */
  readonly first: PoolAddresses;
  /** The address that replaces the first given one, and when that one was last tried. */
  readonly fallback?: { readonly url: string; readonly since: number } | undefined;
}

/** Keeps learned addresses between runs of a program. */
export interface FollowOptions {
  /** The last state of a client with the same URLs and token. */
  readonly saved?: FollowState | undefined;
  readonly onChange?: (state: FollowState) => void;
  /**
   * Prefers learned addresses to the given ones. Use it for a name that moves between machines: the
   * new machine answers probes, which hides that connections to the old one are dead. Use it only
   * with HTTPS, or a stranger who answers the name once can redirect the client permanently.
   */
  readonly prefersLearned?: boolean;
  /**
   * Checks that a server knows the token of the given address `base`. It enables pinning, which
   * would otherwise lock out a client that was offline while the pool's secret changed.
   */
  readonly loginCheckOf?: (base: string) => ProofCheck | undefined;
  /** Uses `saved` only to verify the given addresses, and learns nothing. */
  readonly isFixed?: boolean;
}

export interface NodeListOptions {
  /** Sends each request to a node chosen at random, instead of the one that answered last. */
  readonly spread?: boolean;
  /** Learns the addresses of the pool's other nodes, and fails over to them. Not for browsers. */
  readonly follow?: boolean | FollowOptions | undefined;
}

/** A node to send a request to. */
export interface Candidate {
  readonly monitor: NodeMonitor;
  /** The given address whose token to send. */
  readonly tokenBase: string;
  /** Whether no address is left that the request could be sent to without a proof. */
  readonly isLast: boolean;
}

/** The nodes of one or more connections. */
export class NodeList {
  /** The address that answered last, or the first given one. */
  base: string;
  /** The given addresses, then the learned ones. */
  all: readonly string[];
  /** A given address at which a server has responded, but without the proof that it must give. */
  stranger: string | undefined;
  readonly #given: readonly string[];
  readonly #primary: string;
  readonly #spread: boolean;
  readonly #follow: FollowOptions | undefined;
  readonly #monitors = new Map<string, NodeMonitor>();
  readonly #searches = new Map<string, Promise<string | undefined>>();
  readonly #pinAttempts = new Map<string, { at: number; done: Promise<unknown> }>();
  #state: FollowState | undefined;
  #preferred: string;
  #primaryTriedAt: number;
  #refreshedAt = -Infinity;

  /** @throws {SkyringError} bad_setting, for a bad URL */
  constructor(urls: readonly string[], { spread = false, follow }: NodeListOptions) {
    const [primary] = this.all = this.#given = urls.map(baseOf);
    if (!primary) throw new SkyringError("bad_setting", "Cannot connect: no URL was given");
    this.base = this.#primary = primary;
    this.#spread = spread;
    this.#follow = follow === true ? {} : follow || undefined;
    const saved = this.#follow?.saved;
    if (saved && this.#follow?.isFixed) this.#state = { ...saved, urls: [], fallback: undefined };
    else if (saved && this.#given.includes(saved.source)) this.#setState(saved);
    const fallback = this.#state?.fallback;
    this.#preferred = fallback?.url ?? primary;
    this.#primaryTriedAt = fallback?.since ?? Date.now();
    // With several given addresses, a probe spares the first request the wait for a silent one.
    if (fallback || this.#given.length > 1) this.#monitor(primary).markFailed();
  }

  /** Yields the nodes to try, each at most once. Those in `except` are a last resort. */
  async *candidates(except: readonly string[], signal?: AbortSignal): AsyncGenerator<Candidate> {
    let left = this.#inOrder(except);
    let hasTriedLearned = false;
    while (left[0] !== undefined) {
      const found = this.#needsProbe(left[0])
        ? await orAborted(this.#search(left), signal)
        : left[0];
      // A given address may work although its probe fails, and otherwise supplies the error.
      const base: string | undefined = found ??
        (hasTriedLearned ? undefined : left.find(this.#isTrusted));
      if (base === undefined) return;
      left = left.filter((other) =>
        other !== base && (found ? !this.#monitor(other).isAvoided : this.#isTrusted(other))
      );
      const hasOwnToken: boolean = this.#isCurrent(base) || this.#follow?.isFixed === true;
      const source: string | undefined = hasOwnToken ? undefined : this.#state?.source;
      hasTriedLearned ||= source !== undefined;
      const isLast = hasTriedLearned || !left.some(this.#isCurrent);
      if (this.#mayPin(base)) await orAborted(this.#tryToPin(base), signal);
      yield { monitor: this.#monitor(base), tokenBase: source ?? base, isLast };
    }
  }

  /** The headers that ask a node for a newer address list, when that is due. */
  refreshHeaders(): Record<string, string> | undefined {
    if (this.#follow === undefined || this.#follow.isFixed) return undefined;
    if (isWithin(refreshEveryMs, this.#refreshedAt)) return undefined;
    return { [addressesHeader]: this.#state ? tagOf(this.#state) : "none" };
  }

  /** Records a successful response. `refreshedAt` is when its request got refreshHeaders(). */
  answered(
    { monitor, tokenBase }: Candidate,
    { headers, refreshedAt }: { headers: Headers; refreshedAt: number | undefined },
  ): void {
    this.base = this.#preferred = monitor.base;
    // Continuous use extends a proof, but never revives one.
    if (monitor.isVerified || this.#isTrusted(monitor.base)) monitor.markVerified();
    if (refreshedAt === undefined) return;
    this.#refreshedAt = refreshedAt;
    const { success, output } = v.safeParse(offerShape, headers.get(addressesHeader));
    if (!success) return this.#update(this.#state);
    const retired = this.#retiredBy(output, monitor.base);
    const { first = output, pinned } = this.#state ?? {};
    this.#update({ ...output, source: tokenBase, retired, pinned, first });
  }

  /** Whether `base` fails a probe that another address passes. @throws never */
  async isReplaced(base: string): Promise<boolean> {
    const others = this.all.filter((other) => other !== base);
    if (this.#state === undefined || others.length === 0) return false;
    return (await this.#search([base, ...others]) ?? base) !== base;
  }

  /** Whether an address is given, and not retired. */
  readonly #isCurrent = (base: string): boolean =>
    this.#given.includes(base) && !this.#state?.retired.includes(base);

  /** Whether an address may get its token without a proof. */
  readonly #isTrusted = (base: string): boolean =>
    this.#isCurrent(base) && !this.#state?.pinned?.includes(base);

  /** HTTPS needs no pin, because its certificate identifies the server. */
  #mayPin(base: string): boolean {
    return this.#state !== undefined && this.#follow?.loginCheckOf !== undefined &&
      base.startsWith("http:") && this.#isTrusted(base);
  }

  #tryToPin(base: string): Promise<unknown> {
    const last = this.#pinAttempts.get(base);
    if (last !== undefined && isWithin(pinEveryMs, last.at)) return last.done;
    const done = this.#probe(base, { signal: new AbortController().signal, timeoutMs: pinMsMax });
    this.#pinAttempts.set(base, { at: Date.now(), done });
    return done;
  }

  #inOrder(except: readonly string[]): readonly string[] {
    const { all } = this;
    const prefersLearned = this.#follow?.prefersLearned === true;
    if (this.#state && !prefersLearned && !isWithin(returnEveryMs, this.#primaryTriedAt)) {
      this.#preferred = this.#primary;
    }
    if (this.#preferred === this.#primary) this.#primaryTriedAt = Date.now();
    const start = this.#spread
      ? Math.floor(Math.random() * all.length)
      : Math.max(0, all.indexOf(this.#preferred));
    const order = [...all.slice(start), ...all.slice(0, start)];
    if (prefersLearned) {
      const rankOf = (base: string): number =>
        2 * Number(this.#monitor(base).isSuspect) + Number(this.#isCurrent(base));
      order.sort((one, other) => rankOf(one) - rankOf(other));
    }
    const others = order.filter((base) => !except.includes(base));
    // The learned addresses may all be out of reach, as from outside a gateway.
    if (this.#state) return [...new Set([...others, ...order])];
    return others.length > 0 ? others : order;
  }

  #needsProbe(base: string): boolean {
    const { isVerified, isSuspect } = this.#monitor(base);
    if (!this.#isTrusted(base)) return !isVerified;
    if (this.#state === undefined || this.all.length === 1) return false;
    return isSuspect || (!isVerified && base !== this.base);
  }

  /** Finds a usable address, preferring earlier ones. Concurrent requests share the search. */
  #search(bases: readonly string[]): Promise<string | undefined> {
    const key = bases.join();
    const search = this.#searches.get(key) ?? firstToPass(bases, async (base, signal) => {
      const result = await this.#probe(base, { signal, timeoutMs: probeMsMax });
      const isUsable = this.#accepts(base, result);
      if (isUsable) this.#monitor(base).markVerified();
      else if (!signal.aborted) this.#monitor(base).markFailed({ isSilent: result === "silent" });
      return isUsable;
    }).then((found) => {
      this.#searches.delete(key);
      if (found === undefined) return undefined;
      for (const base of bases.slice(0, bases.indexOf(found))) this.#monitor(base).markFailed();
      this.#preferred = found;
      this.#update(this.#state);
      return found;
    });
    this.#searches.set(key, search);
    return search;
  }

  /** Also pins the address, if it gives a proof. */
  async #probe(
    base: string,
    limits: { signal: AbortSignal; timeoutMs?: number },
  ): Promise<ProbeResult> {
    const state = this.#state;
    const pool = state?.retired.includes(base) ? state.first : state;
    const tokenBase = this.#given.includes(base) ? base : state?.source ?? base;
    const fallback = this.#follow?.loginCheckOf?.(tokenBase);
    const result = await probeNode(base, { ...limits, pool, fallback });
    if ((result === "proven" || result === "indirect") && this.#state && this.#mayPin(base)) {
      this.#monitor(base).markVerified();
      this.#update({ ...this.#state, pinned: [...this.#state.pinned ?? [], base] });
    }
    const isRefused = (result === "foreign" || result === "unproven") && !this.#isTrusted(base);
    if (isRefused && this.#given.includes(base)) this.stranger = base;
    else if (this.stranger === base) this.stranger = undefined;
    return result;
  }

  #accepts(base: string, result: ProbeResult): boolean {
    return result === "proven" || (result === "indirect" && this.#isCurrent(base)) ||
      (result === "unproven" && this.#isTrusted(base));
  }

  #monitor(base: string): NodeMonitor {
    const monitor = this.#monitors.get(base) ??
      new NodeMonitor(base, (signal) => this.#isLost(base, signal));
    this.#monitors.set(base, monitor);
    return monitor;
  }

  /** A slow link delays all nodes alike, so a node is lost only if a much later probe overtakes. */
  async #isLost(base: string, signal: AbortSignal): Promise<boolean> {
    if (this.#state === undefined || this.all.length === 1) return false;
    void this.#probe(base, { signal }).then((result) => {
      // A proxy at a given address may block /health.
      const isProxy = result === "foreign" && this.#isTrusted(base);
      if (isProxy || this.#accepts(base, result)) this.#monitor(base).markAlive();
    });
    await waitFor(graceMs, signal);
    return !signal.aborted && await this.isReplaced(base);
  }

  #update(state: FollowState | undefined): void {
    if (state === undefined) return;
    const hasMoved = !this.#follow?.prefersLearned && this.#preferred !== this.#primary &&
      this.#monitor(this.#primary).isSuspect;
    const fallback = hasMoved ? { url: this.#preferred, since: this.#primaryTriedAt } : undefined;
    const next = { ...state, fallback };
    if (JSON.stringify(next) === JSON.stringify(this.#state)) return;
    this.#setState(next);
    this.#follow?.onChange?.(next);
  }

  #setState(state: FollowState): void {
    // A client that was given HTTPS never learns HTTP.
    const isSecure = this.#given.some((base) => base.startsWith("https:"));
    this.#state = state;
    this.all = [...new Set([...this.#given, ...isSecure ? state.urls.map(toHttps) : state.urls])];
  }

  /** The address that sent the list is not retired: a gateway may have taken a node's place. */
  #retiredBy(offer: PoolAddresses, sender: string): string[] {
    return this.#given.filter((base) =>
      this.#state?.first.urls.includes(base) && !offer.urls.includes(base) &&
      (!this.#isCurrent(base) || base !== sender && this.#state?.urls.includes(base))
    );
  }
}

/** Keeps the port, which serves both schemes with --https-lan. */
function toHttps(url: string): string {
  const { protocol, hostname, port } = new URL(url);
  return protocol === "https:" ? url : new URL(`https://${hostname}:${port || 80}`).origin;
}

function baseOf(url: string): string {
  const whole = /^https?:\/\//.test(url) ? url : `http://${url}`;
  try {
    new URL(whole); // Safari 16 lacks URL.canParse().
  } catch {
    throw new SkyringError("bad_setting", `Cannot use URL ${url}: expected http://host:port`);
  }
  return whole.replace(/\/+$/, "");
}
