// Stores the information that seeding tabs report about themselves, for the dashboard and advice.
// No decision depends on it, so it is taken on trust and kept in memory.

import {
  type NamedTab,
  reportedTabCharactersMax,
  reportedTabsMax,
  type SentByTab,
} from "../../../../shared/cluster/membership/node_report.ts";
import { tabsMax } from "../../../../shared/base/tab_limits.ts";
import { tabMark } from "../../../../shared/cluster/membership/tab_count.ts";

/** A tab tells its blocks at least once a minute. A browser may delay that in the background. */
const keptMs = 5 * 60_000;
/** The first that fits counts: each browser also names those that it descends from. */
const browsers = [
  ["Edge", /Edg\w*\//],
  ["Firefox", /Firefox\/|FxiOS\//],
  ["Chrome", /Chrom\w*\/|CriOS\//],
  ["Safari", /Safari\//],
] as const;

/** What one tab has told, with the user and the User-Agent of its request. */
export interface TabNews {
  readonly peer: string;
  readonly blocks: number;
  readonly sent?: number | undefined;
  readonly lastCopies?: number | undefined;
  readonly user: string | undefined;
  readonly userAgent: string;
  readonly session?: string | undefined;
}

interface Noted {
  readonly tab: NamedTab;
  readonly sent: number;
  readonly session: string | undefined;
  readonly at: number;
}

/** The tabs whose pages come from this node. */
export class TabNames {
  readonly #now: () => number;
  /** The one that told longest ago comes first. */
  readonly #tabs = new Map<string, Noted>();

  constructor(now: () => number) {
    this.#now = now;
  }

  note({ peer, blocks, sent = 0, lastCopies = 0, user, userAgent, session }: TabNews): void {
    const browser = browsers.find(([, pattern]) => pattern.test(userAgent))?.[0] ?? "Browser";
    const owner = user?.slice(0, reportedTabCharactersMax - browser.length - 3).toWellFormed();
    const name = owner === undefined ? browser : `${owner}'s ${browser}`;
    this.#tabs.delete(peer);
    const tab = { mark: tabMark(peer), name, blocks, ...lastCopies > 0 && { lastCopies } };
    this.#tabs.set(peer, { tab, sent, session, at: this.#now() });
    for (const old of [...this.#tabs.keys()].slice(0, -tabsMax)) this.#tabs.delete(old);
  }

  /** The mark of the tab that last reported with this browser session. */
  markOf(session: string): number | undefined {
    return [...this.#tabs.values()].findLast((noted) => noted.session === session)?.tab.mark;
  }

  /** Those with the most last copies, then the most blocks, as many as fit in a report. */
  largest(): NamedTab[] {
    return this.#reported().map(({ tab }) => tab);
  }

  /** How many blocks those tabs have sent. */
  sent(): SentByTab[] {
    return this.#reported().filter(({ sent }) => sent > 0)
      .map(({ tab, sent }) => ({ mark: tab.mark, blocks: sent }));
  }

  #reported(): Noted[] {
    return [...this.#tabs.values()].filter(({ at }) => this.#now() - at < keptMs)
      .sort(({ tab: one }, { tab: other }) =>
        (other.lastCopies ?? 0) - (one.lastCopies ?? 0) || other.blocks - one.blocks ||
        one.mark - other.mark
      ).slice(0, reportedTabsMax);
  }
}
