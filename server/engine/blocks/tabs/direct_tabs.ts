// The tabs that this node may ask about blocks that nodes have too: those of admins, connected
// directly from this machine or its LAN.
//
// Invariants: a CID lets its holder read the block, so no other tab learns one through this class.
// The login is checked before every request. No caller waits long for a tab.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { haveCidsMax } from "../../../../shared/base/limits.ts";
import { directTabsMax, tabLateMs, tabLateRestMs } from "../../../../shared/base/tab_limits.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { untilAborted } from "../../../platform/work/until_aborted.ts";
import type { TabBlocks } from "./tab_blocks.ts";

export interface DirectTabsPorts {
  readonly tabs: Pick<TabBlocks, "available" | "heldBy" | "takeFrom">;
  /** The tabs of which every connection is direct. */
  readonly connected: () => ReadonlySet<NodeId>;
  readonly clock: Clock;
}

/** Which of some blocks one tab says that it has. */
export interface TabHolding {
  readonly tab: NodeId;
  readonly held: readonly boolean[];
}

/** No tab is asked until trust() has been called. */
export class DirectTabs {
  readonly #ports: DirectTabsPorts;
  #isAdmins: (tab: NodeId) => Promise<boolean> = () => Promise.resolve(false);
  /** When each late tab may be asked again. */
  readonly #lateUntil = new Map<NodeId, number>();

  constructor(ports: DirectTabsPorts) {
    this.#ports = ports;
  }

  /** Sets the test of whether a tab belongs to an admin whose login is still valid. */
  trust(isAdmins: (tab: NodeId) => Promise<boolean>): void {
    this.#isAdmins = isAdmins;
  }

  /** The answers of the tabs that reply in time. @throws as the test of trust() */
  async holdings(cids: readonly Cid[], signal?: AbortSignal): Promise<TabHolding[]> {
    const tabs = cids.length === 0 ? [] : await this.#askable();
    const answers = await Promise.all(tabs.map(async (tab) => {
      const answer = this.#ask(tab, cids);
      if (await this.#isLate(answer, signal)) {
        this.#rest(tab);
        return [];
      }
      const held = await untilAborted(answer, signal);
      return held === undefined ? [] : [{ tab, held }];
    }));
    return answers.flat();
  }

  /**
   * Fetches a block from a tab. If the tab fails or is late, `fromNodes` runs too, and the first
   * bytes win. @returns bytes that match the CID, or undefined @throws as `fromNodes`
   */
  async fetch(tab: NodeId, { cid, signal, fromNodes }: {
    readonly cid: Cid;
    readonly signal: AbortSignal;
    readonly fromNodes: (signal: AbortSignal) => Promise<Uint8Array | undefined>;
  }): Promise<Uint8Array | undefined> {
    if (!(await this.#askable()).includes(tab)) return await fromNodes(signal);
    const over = new AbortController();
    const racing = AbortSignal.any([signal, over.signal]);
    try {
      const ofTab = this.#ports.tabs.takeFrom(tab, { cid, signal: racing });
      if (!await this.#isLate(ofTab, signal)) {
        return await untilAborted(ofTab, signal) ?? await fromNodes(signal);
      }
      this.#rest(tab);
      const ofNodes = fromNodes(racing);
      return await Promise.race([
        ofTab.then((bytes) => bytes ?? ofNodes),
        // If the nodes fail, repair retries the block. A stalled tab must not delay that.
        ofNodes,
      ]);
    } finally {
      over.abort();
    }
  }

  async #askable(): Promise<NodeId[]> {
    const { tabs, connected, clock } = this.#ports;
    for (const [tab, until] of this.#lateUntil) {
      if (clock.now() >= until) this.#lateUntil.delete(tab);
    }
    const available = tabs.available().filter((tab) => !this.#lateUntil.has(tab));
    if (available.length === 0) return [];
    const direct = connected();
    const askable: NodeId[] = [];
    for (const tab of available) {
      if (askable.length === directTabsMax) break;
      if (direct.has(tab) && await this.#isAdmins(tab)) askable.push(tab);
    }
    return askable;
  }

  async #ask(tab: NodeId, cids: readonly Cid[]): Promise<boolean[] | undefined> {
    const all: boolean[] = [];
    for (let from = 0; from < cids.length; from += haveCidsMax) {
      const held = await this.#ports.tabs.heldBy(tab, cids.slice(from, from + haveCidsMax));
      if (held === undefined) return undefined;
      all.push(...held);
    }
    return all;
  }

  /** Waits for `work` for as long as a tab may take. An abort ends the wait, and is not late. */
  async #isLate(work: Promise<unknown>, signal: AbortSignal | undefined): Promise<boolean> {
    const over = new AbortController();
    const late = this.#ports.clock.sleep(tabLateMs, over.signal).then(() => true);
    try {
      return await untilAborted(Promise.race([work.then(() => false), late]), signal) ?? false;
    } finally {
      over.abort();
    }
  }

  #rest(tab: NodeId): void {
    this.#lateUntil.set(tab, this.#ports.clock.now() + tabLateRestMs);
  }
}
