// The rooms of crowd links on this node: it holds each visitor's report until there are new orders,
// and counts what the visitors report. Everything is in memory. If the node dies, its visitors join
// rooms at another one.

import type { CrowdOrders, CrowdReport } from "../../../../shared/api/crowd_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { httpConnectionsMax } from "../../../../shared/base/limits.ts";
import { crowdWaitMsMax } from "../../../../shared/base/crowd_limits.ts";
import { Room } from "../../../../shared/access/crowd/room.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import {
  type CrowdCounts,
  reportedCrowdsMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import { untilAborted, within } from "../../../platform/work/until_aborted.ts";
import { LeafLists } from "./leaf_lists.ts";

const roomVisitorsMax = 100;
/** Each visitor keeps a connection open, and most connections must remain for other clients. */
const visitorsMax = httpConnectionsMax / 4;
/** A visitor that is still downloading reports this often, so that stalls are noticed. */
const progressEveryMs = 5_000;
/** Reports of one visitor in each period. A page sends about ten while its neighbours connect. */
const reportRate = { countMax: 60, periodMs: 10_000 } as const;
/** Links whose counts are kept. */
const countedLinksMax = 1_000;

type Totals = { -readonly [Key in "finished" | "savedBytes" | "nodeBytes"]: number };

interface OpenRoom {
  readonly link: string;
  readonly leaves: number;
  readonly room: Room;
  /** Releases the held request of a visitor, by its id. */
  readonly held: Map<string, () => void>;
}

/** A report whose link, password and file have been checked. */
export interface CrowdVisit {
  readonly link: string;
  /** The visitor's IPv4 address, or the prefix of its IPv6 address. */
  readonly network: string;
  readonly report: CrowdReport;
  readonly fileBytes: number;
  /** Called only for the first visitor of a room. */
  readonly countLeaves: () => Promise<number>;
  readonly signal: AbortSignal;
}

export interface CrowdPorts {
  /** Milliseconds on a clock that does not jump. */
  readonly now: () => number;
  /** What the other nodes have reported about their crowds. */
  readonly elsewhere: () => readonly CrowdCounts[];
}

/** All crowds of a node. */
export class Crowds {
  readonly leafLists: LeafLists = new LeafLists();
  readonly #ports: CrowdPorts;
  readonly #rooms = new Map<string, OpenRoom>();
  readonly #links = new RecentMap<string, Totals>(countedLinksMax);
  readonly #totals: Totals = noTotals();
  readonly #reportCounts = new Map<string, number>();
  #periodStart = -Infinity;

  constructor(ports: CrowdPorts) {
    this.#ports = ports;
  }

  /** Applies a report, and waits for new orders. @throws {SkyringError} busy */
  async exchange(visit: CrowdVisit): Promise<CrowdOrders> {
    const { link, network, report, signal } = visit;
    const key = `${link} ${report.cid} ${network}`;
    const leaves = this.#rooms.get(key)?.leaves ?? await visit.countLeaves();
    const now = this.#ports.now();
    this.#expire(now);
    const open = this.#rooms.get(key) ??
      {
        link,
        leaves,
        room: new Room({ leaves, newId: () => crypto.randomUUID() }),
        held: new Map(),
      };
    const { room, held } = open;
    const last = room.lastReport(report.visitor);
    if (!report.isLeaving) this.#admit(report.visitor, { room, isNew: last === undefined, now });
    if (last !== undefined && report.serial < last.serial) return room.orders(report.visitor);
    this.#rooms.set(key, open);
    this.#count(visit, { last: last ?? report, leaves });
    room.report(report, now);
    for (const [id, release] of held) if (id === report.visitor || room.hasNews(id)) release();
    const released = Promise.withResolvers<void>();
    const release = () => released.resolve();
    held.set(report.visitor, release);
    if (last !== undefined && !room.hasNews(report.visitor) && !signal.aborted) {
      const waitMs = report.have < leaves ? progressEveryMs : crowdWaitMsMax;
      await within(untilAborted(released.promise, signal), waitMs).finally(release);
    }
    const isReplaced = held.get(report.visitor) !== release;
    if (isReplaced) return room.orders(report.visitor);
    held.delete(report.visitor);
    return room.answer(report.visitor, { now: this.#ports.now(), isBroken: signal.aborted });
  }

  /** The sums over all links since this node started. */
  totals(): Omit<CrowdCounts, "link"> {
    const visitors = [...this.#visitorsByLink().values()].reduce((sum, count) => sum + count, 0);
    return { ...this.#totals, visitors };
  }

  /** The busiest and most recent links, rounded so that the node's profile rarely changes. */
  forReport(): CrowdCounts[] {
    const round = (bytes: number) => Number(bytes.toPrecision(3));
    return this.#own().reverse().sort((one, other) => other.visitors - one.visitors)
      .slice(0, reportedCrowdsMax)
      .sort((one, other) => one.link < other.link ? -1 : 1)
      .map((one) => (
        { ...one, savedBytes: round(one.savedBytes), nodeBytes: round(one.nodeBytes) }
      ));
  }

  /** The counts of each link, summed over this node and the reports of the others. */
  inPool(): CrowdCounts[] {
    const all = [...this.#own(), ...this.#ports.elsewhere()];
    return [...Map.groupBy(all, ({ link }) => link)].map(([link, parts]) => {
      const sum = (key: keyof Totals | "visitors") => parts.reduce((sum, one) => sum + one[key], 0);
      const bytes = { savedBytes: sum("savedBytes"), nodeBytes: sum("nodeBytes") };
      return { link, visitors: sum("visitors"), finished: sum("finished"), ...bytes };
    });
  }

  #own(): CrowdCounts[] {
    const visitors = this.#visitorsByLink();
    return this.#links.entries().map(([link, totals]) => (
      { link, visitors: visitors.get(link) ?? 0, ...totals }
    ));
  }

  #visitorsByLink(): Map<string, number> {
    const [counts, now] = [new Map<string, number>(), this.#ports.now()];
    for (const { link, room } of this.#rooms.values()) {
      counts.set(link, (counts.get(link) ?? 0) + room.countPresent(now));
    }
    return counts;
  }

  #expire(now: number): void {
    for (const [key, { room }] of this.#rooms) {
      room.expire(now);
      if (room.size === 0) this.#rooms.delete(key);
    }
  }

  #admit(id: string, { room, isNew, now }: { room: Room; isNew: boolean; now: number }): void {
    const all = [...this.#rooms.values()].reduce((sum, { room }) => sum + room.size, 0);
    if (isNew && (room.size >= roomVisitorsMax || all >= visitorsMax)) {
      const text =
        `Cannot join the crowd: a link can have ${roomVisitorsMax} visitors, and a node ${visitorsMax}`;
      throw new SkyringError("busy", text);
    }
    if (now - this.#periodStart >= reportRate.periodMs) {
      this.#periodStart = now;
      this.#reportCounts.clear();
    }
    const count = (this.#reportCounts.get(id) ?? 0) + 1;
    this.#reportCounts.set(id, count);
    if (count > reportRate.countMax) {
      throw new SkyringError(
        "busy",
        "Cannot accept the report: this visitor has sent too many reports",
      );
    }
  }

  /** Counts the progress since `last`. Earlier bytes were counted by the visitor's former node. */
  #count(
    { link, report, fileBytes }: CrowdVisit,
    { last, leaves }: { readonly last: CrowdReport; readonly leaves: number },
  ): void {
    const gain = (key: "fromNode" | "fromNeighbours") =>
      Math.max(0, Math.min(report[key], fileBytes) - last[key]);
    const ofLink = this.#links.getOrCreate(link, noTotals);
    for (const totals of [ofLink, this.#totals]) {
      totals.finished += Number(last.have < leaves && report.have >= leaves);
      totals.savedBytes += gain("fromNeighbours");
      totals.nodeBytes += gain("fromNode");
    }
  }
}

function noTotals(): Totals {
  return { finished: 0, savedBytes: 0, nodeBytes: 0 };
}
