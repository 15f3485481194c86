// Searches tabs for a block: this node's own tabs and those of other members. Copies in tabs are
// not counted. This search asks every tab, so a pull or repair uses it only after every owner and
// every known holder has failed.
//
// One request asks each member for all missing blocks. A member asks only its own tabs and passes
// no request on. The member whose tabs gave the last block is tried first for the next one.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import { tabHaveMs, tabWantMs } from "../../../shared/base/tab_limits.ts";
import { livePeerTimeouts } from "../../../shared/peer/block_deadline.ts";
import type { TabCopies } from "../../../shared/peer/tab_copies.ts";
import type { TabExchange } from "./block_driver.ts";
import type { Clock } from "../../platform/work/clock.ts";
import { askPeers, type Holders, KnownHolders } from "./holders.ts";
import { type RingView, usableRemotes } from "./place.ts";
import { untilAborted } from "../../platform/work/until_aborted.ts";

export interface ExtraCopiesPorts {
  readonly ring: RingView;
  readonly exchange: TabExchange;
  /** The tabs of this node. */
  readonly tabs: TabCopies;
  readonly clock: Pick<Clock, "sleep">;
}

/** Searches for blocks that no member has. */
export interface ExtraCopies {
  /** Starts the search of one pull or one repair; `signal` ends it. */
  search(signal: AbortSignal): ExtraSearch;
}

/** One search. */
export interface ExtraSearch {
  /**
   * Returns bytes that match `cid`, or undefined when no tab gives them. The same request also asks
   * for `others`. @throws never
   */
  get(cid: Cid, others: Iterable<Cid>): Promise<Uint8Array | undefined>;
}

/** A member may have to ask several tabs, and some do not answer. */
const seekMs = 2 * tabHaveMs;
const relayMs = 2 * tabWantMs;

/** Creates the search over the network. */
export function createExtraCopies(ports: ExtraCopiesPorts): ExtraCopies {
  return { search: (signal) => new Search(ports, signal) };
}

class Search implements ExtraSearch {
  readonly #ports: ExtraCopiesPorts;
  readonly #signal: AbortSignal;
  readonly #known = new KnownHolders((cids) => this.#ask(cids));
  /** Nodes whose tabs gave a block, this node included. The latest is last. */
  readonly #helpers = new Set<NodeId>();

  constructor(ports: ExtraCopiesPorts, signal: AbortSignal) {
    this.#ports = ports;
    this.#signal = signal;
  }

  async get(cid: Cid, others: Iterable<Cid>): Promise<Uint8Array | undefined> {
    try {
      return await this.#get(cid, others);
    } finally {
      this.#known.forget(cid); // each block is asked for once, so this saves memory
    }
  }

  async #get(cid: Cid, others: Iterable<Cid>): Promise<Uint8Array | undefined> {
    const tried = new Set<NodeId>();
    const helper = this.#known.has(cid) ? undefined : [...this.#helpers].at(-1);
    if (helper !== undefined) {
      const bytes = await this.#fetch(helper, cid);
      if (bytes !== undefined || this.#signal.aborted) return bytes;
      tried.add(helper);
    }
    for (const source of await this.#known.find(cid, others)) {
      if (tried.has(source)) continue;
      const bytes = await this.#fetch(source, cid);
      if (bytes !== undefined || this.#signal.aborted) return bytes;
    }
    return undefined;
  }

  async #fetch(source: NodeId, cid: Cid): Promise<Uint8Array | undefined> {
    const bytes = source === this.#ports.ring.self
      ? await this.#relayHere(cid)
      : await this.#relay(source, cid);
    this.#helpers.delete(source);
    if (bytes !== undefined) this.#helpers.add(source);
    return bytes;
  }

  /** Asks this node's own tabs, with the same time limit as for tabs of others. */
  async #relayHere(cid: Cid): Promise<Uint8Array | undefined> {
    const { tabs, clock } = this.#ports;
    const over = new AbortController();
    const signal = AbortSignal.any([this.#signal, over.signal]);
    const late = clock.sleep(livePeerTimeouts * relayMs, signal).then(() => undefined);
    try {
      return await Promise.race([tabs.relay(cid, signal), late]);
    } finally {
      over.abort();
    }
  }

  async #relay(member: NodeId, cid: Cid): Promise<Uint8Array | undefined> {
    const options = { timeoutMs: relayMs, signal: this.#signal };
    const asked = this.#ports.exchange.relay(member, cid, options);
    const outcome = await untilAborted(asked, this.#signal);
    return outcome?.ok ? outcome.bytes : undefined;
  }

  /** Finds nodes whose tabs say that they hold the blocks. */
  #ask(cids: readonly Cid[]): Promise<Holders> {
    const { ring, tabs, exchange } = this.#ports;
    const signal = this.#signal;
    return askPeers([ring.self, ...usableRemotes(ring)], cids, async (peer, some) => {
      if (peer === ring.self) return await untilAborted(tabs.seek(some), signal);
      const asked = exchange.seek(peer, some, { timeoutMs: seekMs, signal });
      const answer = await untilAborted(asked, signal);
      return answer?.ok ? answer.held : undefined;
    });
  }
}
