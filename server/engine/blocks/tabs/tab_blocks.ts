// Takes blocks from the tabs that are connected to this node. After all owners and holders have
// failed, it asks the tabs who has a block, and takes it from one of them. Before that, only
// direct_tabs.ts may choose a tab. A tab that breaks its promise gets no requests for a while, and
// is then dropped. Its copies never count.
//
// Invariants: all bytes match their CID. Few tabs are asked at once, and each gets few requests at
// a time. After a tab has gone, only a limited number of its answers and penalties are kept.

import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import {
  tabForgiveMs,
  tabHaveMs,
  tabHavesMax,
  tabOffencesMax,
  tabRestMs,
  tabTriesMax,
  tabWantMs,
  tabWantsMax,
  tabWantsWaitingMax,
  tabWordMs,
  tabWordsMax,
} from "../../../../shared/base/tab_limits.ts";
import { sketchTabs, tabMark } from "../../../../shared/cluster/membership/tab_count.ts";
import type { TabSketch } from "../../../../shared/cluster/membership/status.ts";
import type { BlockExchange, WantOutcome } from "../../../../shared/peer/block_exchange.ts";
import type { TabCopies } from "../../../../shared/peer/tab_copies.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { untilAborted } from "../../../platform/work/until_aborted.ts";

export interface TabBlocksPorts {
  readonly exchange: Pick<BlockExchange, "want" | "have">;
  readonly clock: Pick<Clock, "now">;
  /** Ends a tab's connections and blocks it for a while. */
  readonly drop: (tab: NodeId, reason: string) => void;
}

interface Tab {
  readonly id: NodeId;
  readonly mark: number;
  readonly wants: Semaphore;
  /** Aborts when its last connection has closed. */
  readonly gone: AbortController;
  restUntil: number;
  /** When it last sent a block; 0 for never. */
  gaveAt: number;
  offences: number;
  offendedAt: number;
}

/** How often all tabs are asked for one block, because the first answers may be false. */
const roundsMax = 3;
/** Tabs that are tried without a question, because they sent other blocks just before. */
const helpersMax = 2;
const helpfulMs = 10_000;

/** The tabs of one node. */
export class TabBlocks implements TabCopies {
  readonly #ports: TabBlocksPorts;
  readonly #tabs = new Map<NodeId, Tab>();
  readonly #words = new TabWords();
  #sketch: TabSketch | undefined;
  readonly #haves = new Semaphore(() => tabHavesMax);

  constructor(ports: TabBlocksPorts) {
    this.#ports = ports;
  }

  has(id: NodeId): boolean {
    return this.#tabs.has(id);
  }

  /** What other nodes learn about the tabs of this one. */
  sketch(): TabSketch {
    return this.#sketch ??= sketchTabs([...this.#tabs.values()].map(({ mark }) => mark));
  }

  /** The tabs that may be asked now, the most helpful first. */
  available(): NodeId[] {
    return this.#awake().map(({ id }) => id);
  }

  /** Which of these blocks one tab says it has; undefined if it does not answer. */
  async heldBy(id: NodeId, cids: readonly Cid[]): Promise<readonly boolean[] | undefined> {
    const tab = this.#tabs.get(id);
    return tab && await this.#ask(tab, cids);
  }

  /** A block's verified bytes from one tab; undefined if it does not send them. */
  async takeFrom(
    id: NodeId,
    { cid, signal }: { readonly cid: Cid; readonly signal: AbortSignal },
  ): Promise<Uint8Array | undefined> {
    const tab = this.#tabs.get(id);
    return tab && await this.#take(tab, cid, signal);
  }

  /** A tab was admitted. */
  add(id: NodeId): void {
    this.#sketch = undefined;
    this.#tabs.set(id, {
      id,
      mark: tabMark(id),
      wants: new Semaphore(() => tabWantsMax),
      gone: new AbortController(),
      restUntil: 0,
      gaveAt: 0,
      offences: 0,
      offendedAt: 0,
    });
  }

  /** A tab's last connection has closed. */
  remove(id: NodeId): void {
    this.#tabs.get(id)?.gone.abort();
    if (this.#tabs.delete(id)) this.#sketch = undefined;
  }

  /** A tab sent wrong bytes. */
  lied(id: NodeId): void {
    if (this.#tabs.has(id)) this.#ports.drop(id, "it sent corrupt data");
  }

  /** A tab broke the protocol in a way that may be an accident. */
  offended(id: NodeId, reason: string): void {
    const tab = this.#tabs.get(id);
    if (tab !== undefined) this.#noteOffence(tab, reason);
  }

  async seek(cids: readonly Cid[]): Promise<readonly boolean[]> {
    return (await this.#find(cids)).map((tabs) => tabs.length > 0);
  }

  async relay(cid: Cid, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const tried = new Set<NodeId>();
    let tries = 0;
    for (let round = 0; round < roundsMax; round++) {
      const isGuess = round === 0 && !this.#isNamed(cid);
      const told = round === 0 ? this.#likely(cid) : (await this.#find([cid]))[0] ?? [];
      const sources = this.#inOrder(told).filter(({ id }) => !tried.has(id));
      if (round > 0 && sources.length === 0) return undefined;
      for (const tab of sources) {
        if (signal.aborted || tries === tabTriesMax) return undefined;
        tried.add(tab.id);
        if (!isGuess) tries += 1;
        const bytes = await this.#take(tab, cid, signal);
        if (bytes !== undefined) return bytes;
      }
    }
    return undefined;
  }

  /** Whether some tab recently said that it has the block. */
  #isNamed(cid: Cid): boolean {
    return this.#words.of(cid, this.#ports.clock.now()).length > 0;
  }

  /** Tabs that recently said so; else tabs that recently sent other blocks. */
  #likely(cid: Cid): readonly NodeId[] {
    const now = this.#ports.clock.now();
    const said = this.#words.of(cid, now);
    if (said.length > 0) return said;
    return this.#awake().filter(({ gaveAt }) => gaveAt > 0 && now - gaveAt < helpfulMs)
      .slice(0, helpersMax).map(({ id }) => id);
  }

  /** Tabs that may be asked now, the most helpful first. */
  #awake(): Tab[] {
    const now = this.#ports.clock.now();
    return [...this.#tabs.values()].filter(({ restUntil }) => restUntil <= now)
      .sort((left, right) => right.gaveAt - left.gaveAt);
  }

  #inOrder(ids: readonly NodeId[]): Tab[] {
    const now = this.#ports.clock.now();
    return ids.flatMap((id) => this.#tabs.get(id) ?? [])
      .filter(({ restUntil }) => restUntil <= now)
      .sort((left, right) => left.wants.held - right.wants.held || right.gaveAt - left.gaveAt);
  }

  /** The tabs that have each block, by recent answers or by a new question. */
  async #find(cids: readonly Cid[]): Promise<readonly NodeId[][]> {
    const now = () => this.#ports.clock.now();
    const told = () => cids.map((cid) => this.#words.of(cid, now()).filter((id) => this.has(id)));
    const waiting = this.#awake();
    for (let found = told();; found = told()) {
      const open = cids.filter((_, index) => found[index]?.length === 0);
      const wave = waiting.splice(0, tabHavesMax);
      if (open.length === 0 || wave.length === 0) return found;
      await this.#askAll(wave, open);
    }
  }

  /** Asks some tabs. It waits for slow ones only while no other tab names some block. */
  async #askAll(tabs: readonly Tab[], cids: readonly Cid[]): Promise<void> {
    const { promise: allNamed, resolve } = Promise.withResolvers<void>();
    const answers = tabs.map(async (tab) => {
      await this.#ask(tab, cids);
      if (cids.every((cid) => this.#isNamed(cid))) resolve();
    });
    await Promise.race([Promise.all(answers), allNamed]);
  }

  /** Asks one tab what it has. Only a few questions run at once. */
  async #ask(tab: Tab, cids: readonly Cid[]): Promise<readonly boolean[] | undefined> {
    return await this.#haves.run(async () => {
      if (!this.has(tab.id)) return undefined;
      const options = { timeoutMs: tabHaveMs, lease: false };
      const answer = await this.#ports.exchange.have(tab.id, cids, options);
      const now = this.#ports.clock.now();
      if (!answer.ok) {
        if (answer.code !== "busy") this.#rest(tab);
        return undefined;
      }
      cids.forEach((cid, index) => {
        if (answer.held[index]) this.#words.add(cid, tab.id, now);
      });
      return answer.held;
    });
  }

  /** Takes one block from one tab. */
  async #take(tab: Tab, cid: Cid, signal: AbortSignal): Promise<Uint8Array | undefined> {
    if (tab.wants.waiting >= tabWantsWaitingMax) return undefined;
    return await tab.wants.run(async () => {
      if (tab.gone.signal.aborted || signal.aborted) return undefined;
      const wanted = this.#ports.exchange.want(tab.id, cid, { timeoutMs: tabWantMs, signal });
      const outcome = await untilAborted(wanted, tab.gone.signal);
      if (outcome === undefined) return undefined;
      if (!signal.aborted) this.#judge(tab, cid, outcome);
      return outcome.ok ? outcome.bytes : undefined;
    });
  }

  #judge(tab: Tab, cid: Cid, outcome: WantOutcome): void {
    const now = this.#ports.clock.now();
    if (outcome.ok) {
      tab.gaveAt = now;
      this.#words.add(cid, tab.id, now);
      return;
    }
    const promised = this.#words.of(cid, now).includes(tab.id);
    this.#words.delete(cid, tab.id);
    switch (outcome.code) {
      case "bad_block":
        return this.lied(tab.id);
      case "dont_have":
        if (promised) {
          this.#noteOffence(tab, "this browser peer advertises blocks but does not send them");
        }
        return;
      case "timeout":
      case "unreachable":
        // Browsers slow down background tabs, so a tab that was helpful recently only gets a pause.
        if (now - tab.gaveAt < tabForgiveMs) return this.#rest(tab);
        return this.#noteOffence(tab, "it does not answer");
      case "busy":
        return;
    }
  }

  #rest(tab: Tab): void {
    tab.restUntil = this.#ports.clock.now() + tabRestMs;
  }

  /** Several faults at the same time count as one, because they have the same cause. */
  #noteOffence(tab: Tab, reason: string): void {
    const now = this.#ports.clock.now();
    if (now < tab.restUntil) return;
    const forgiven = Math.floor((now - tab.offendedAt) / tabForgiveMs);
    tab.offences = Math.max(0, tab.offences - forgiven) + 1;
    tab.offendedAt = now;
    if (tab.offences > tabOffencesMax) this.#ports.drop(tab.id, reason);
    else this.#rest(tab);
  }
}

/**
 * Which tabs said lately that they have which blocks, so that not every request asks them again. A
 * tab may drop a block at any time. The size is limited. No method throws.
 */
export class TabWords {
  /** When each tab last answered a query for each block. */
  readonly #words = new RecentMap<Cid, Map<NodeId, number>>(tabWordsMax);

  get size(): number {
    return this.#words.count;
  }

  add(cid: Cid, tab: NodeId, now: number): void {
    const said = this.#words.get(cid) ?? new Map<NodeId, number>();
    said.set(tab, now);
    this.#words.set(cid, said);
  }

  delete(cid: Cid, tab: NodeId): void {
    const said = this.#words.get(cid);
    said?.delete(tab);
    if (said?.size === 0) this.#words.delete(cid);
  }

  /** Tabs that recently said that they have a block. */
  of(cid: Cid, now: number): NodeId[] {
    const said = this.#words.get(cid);
    if (said === undefined) return [];
    for (const [tab, at] of said) if (now - at >= tabWordMs) said.delete(tab);
    if (said.size === 0) this.#words.delete(cid);
    return [...said.keys()];
  }
}
