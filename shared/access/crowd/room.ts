// A room holds the visitors who download the same file through the same link and network, and
// decides who downloads from whom.
//
//   node ── A ─┬─ B ─── E        Each visitor reads the leaves in order from one parent.
//              ├─ C              A chain of parents starts at a visitor that reads from the node,
//              └─ D              or at one that has the whole file.
//
// Pages detect a parent that is silent or sends wrong bytes, and report it. The room detects what
// one page cannot: a visitor that makes no progress although its source is ahead.
//
// Invariants: parents never form a cycle, and nobody has more than `childrenMax` children.

import type { CrowdOrders, CrowdReport, ParentFailure } from "../../api/crowd_answers.ts";
import { childrenMax, failedParentsMax } from "../../base/crowd_limits.ts";
import { withLocalCandidates } from "./local_candidates.ts";

/** A page sends its next report at once. After this time, it gets no new children. */
const silentMs = 10_000;
/** After this time, a silent visitor is removed, and nobody waits for a parent to rejoin. */
const goneMs = 30_000;
/** Covers two reports, and the time for which a page waits for a connection. */
const stalledMs = 12_000;
/** How long a visitor that held up its children gets no new ones. */
const demotedMs = 60_000;
/** Probes use the slow connection, so they are rare: in a new pair, in a room, for a parent. */
const probePauseMs = { pair: 5_000, room: 20_000, parent: 60_000 } as const;
/** The least factor by which the node must be faster before a parent counts as slow. */
const slowFactorMin = 3;
/** Visitors whose reports differ by at most this many leaves count as equally far. */
const lagLeavesMax = 2;
/** Browsers release closed connections late, so one visitor gets only so many parents. */
const pairsMax = 20;

interface Pair {
  readonly id: string;
  /** undefined while the parent has not rejoined, for example after its node has died. */
  parent: Visitor | undefined;
  since: number;
  offer?: string;
  answer?: string;
}

interface Visitor {
  report: CrowdReport;
  pair: Pair | undefined;
  /** undefined for a visitor that has a parent, waits for one, or is complete. */
  readsNodeSince: number | undefined;
  readonly children: Set<Visitor>;
  readonly failedParents: Set<Visitor>;
  /** Those of them that have failed since the last leaf from a neighbour. */
  readonly recentFailures: Set<Visitor>;
  pairCount: number;
  /** When its last request ended; undefined while the node holds one. */
  idleSince: number | undefined;
  /** When it last received bytes, or had none to expect. */
  progressAt: number;
  /** A child has lost it, and it has not reported since. */
  isDoubted: boolean;
  demotedUntil: number;
  /** When a child last compared it with the node. */
  probedAt: number;
  /** When it last compared its own parent with the node. */
  measuredAt: number;
  probe: number | undefined;
}

/** The visitors of one room. Times are in ms, from any clock that does not jump. */
export class Room {
  readonly #leaves: number;
  readonly #newId: () => string;
  readonly #visitors = new Map<string, Visitor>();
  #probedAt = -Infinity;

  /** `leaves` is the number of leaves of the file. `newId` returns a random id for a pair. */
  constructor({ leaves, newId }: { readonly leaves: number; readonly newId: () => string }) {
    this.#leaves = leaves;
    this.#newId = newId;
  }

  get size(): number {
    return this.#visitors.size;
  }

  /** The visitors that still answer. */
  countPresent(now: number): number {
    return [...this.#visitors.values()].filter((visitor) => !isSilent(visitor, now)).length;
  }

  /** A visitor's latest report; undefined if it is not in the room. */
  lastReport(id: string): CrowdReport | undefined {
    return this.#visitors.get(id)?.report;
  }

  /** Applies a report, which may change the orders of any visitor. */
  report(report: CrowdReport, now: number): void {
    const known = this.#visitors.get(report.visitor);
    if (!report.isLeaving) this.#update(known ?? this.#join(report, now), { report, now });
    else if (known !== undefined) {
      for (const child of known.children) detach(child);
      this.#remove(known, now);
    }
    this.expire(now);
    this.#assignParents(now);
    this.#assignProbe(now);
  }

  /** Whether a visitor's orders differ from the state that it has reported. */
  hasNews(id: string): boolean {
    const visitor = this.#visitors.get(id);
    if (visitor === undefined) return true;
    const { parent, offers, probe } = ordersOf(visitor);
    return visitor.isDoubted || parent?.pair !== visitor.report.parent?.pair ||
      parent?.answer !== undefined || offers.length > 0 || probe !== undefined;
  }

  /** What a visitor should do now. */
  orders(id: string): CrowdOrders {
    const visitor = this.#visitors.get(id);
    return visitor === undefined ? { parent: null, offers: [] } : ordersOf(visitor);
  }

  /** Ends a visitor's request, and returns its orders. `isBroken`: the page has disconnected. */
  answer(id: string, { now, isBroken }: { now: number; isBroken: boolean }): CrowdOrders {
    const [visitor, orders] = [this.#visitors.get(id), this.orders(id)];
    if (visitor !== undefined) {
      visitor.idleSince = isBroken ? now - silentMs : now;
      visitor.probe = undefined;
    }
    return orders;
  }

  /** Removes the visitors that have stopped reporting, and the pairs that cannot work. */
  expire(now: number): void {
    for (const visitor of this.#visitors.values()) {
      const { pair, idleSince = now } = visitor;
      if (now - idleSince >= goneMs) this.#remove(visitor, now);
      else if (pair === undefined) continue;
      else if (pair.parent === undefined) {
        if (now - pair.since >= goneMs) detach(visitor);
      } else if (pair.answer === undefined && isSilent(pair.parent, now)) detach(visitor);
    }
  }

  #join(report: CrowdReport, now: number): Visitor {
    const { parent } = report;
    // A visitor that comes from another node keeps its working connection.
    const isConnected = parent !== null && parent.offer === undefined && !parent.failure;
    const visitor: Visitor = {
      report,
      pair: isConnected
        ? { id: parent.pair, parent: undefined, since: now, answer: "" }
        : undefined,
      readsNodeSince: undefined,
      children: new Set(),
      failedParents: new Set(),
      recentFailures: new Set(),
      pairCount: 0,
      idleSince: undefined,
      progressAt: now,
      isDoubted: false,
      demotedUntil: -Infinity,
      probedAt: -Infinity,
      measuredAt: -Infinity,
      probe: undefined,
    };
    this.#visitors.set(report.visitor, visitor);
    return visitor;
  }

  #remove(visitor: Visitor, now: number): void {
    detach(visitor);
    this.#visitors.delete(visitor.report.visitor);
    // It may have lost only the node. If its children lose it too, they will report that.
    for (const { pair } of visitor.children) {
      if (pair !== undefined) [pair.parent, pair.since] = [undefined, now];
    }
    for (const other of this.#visitors.values()) {
      other.failedParents.delete(visitor);
      other.recentFailures.delete(visitor);
    }
  }

  #update(visitor: Visitor, { report, now }: { report: CrowdReport; now: number }): void {
    const hasProgress = report.received > visitor.report.received;
    if (report.fromNeighbours > visitor.report.fromNeighbours) visitor.recentFailures.clear();
    [visitor.report, visitor.idleSince, visitor.isDoubted] = [report, undefined, false];
    if (report.have >= this.#leaves) detach(visitor);
    const { pair } = visitor;
    if (pair !== undefined && pair.id === report.parent?.pair) {
      const { offer, failure } = report.parent;
      if (offer !== undefined) pair.offer ??= withLocalCandidates(offer);
      if (failure !== undefined) failParent(visitor, { failure, now });
    }
    for (const child of visitor.children) {
      const answer = report.children.find((one) => one.pair === child.pair?.id)?.answer;
      if (child.pair && answer !== undefined) child.pair.answer ??= withLocalCandidates(answer);
    }
    this.#restorePairs();
    const isSourceAhead = visitor.readsNodeSince !== undefined ||
      (visitor.pair?.parent?.report.have ?? 0) > report.have;
    if (hasProgress || !isSourceAhead) visitor.progressAt = now;
    else if (now - visitor.progressAt >= stalledMs) {
      // The fault may be at either end of the connection, so both ends get new partners.
      demote(visitor, now);
      if (visitor.pair !== undefined) failParent(visitor, { failure: "unreachable", now });
    }
  }

  /** Reunites children with the parents that they had before they joined this room. */
  #restorePairs(): void {
    const all = [...this.#visitors.values()];
    for (const child of all) {
      const { pair } = child;
      if (pair === undefined || pair.parent !== undefined) continue;
      const parent = all.find(({ report }) => report.children.some((one) => one.pair === pair.id));
      if (parent === undefined || parent.children.size >= childrenMax) continue;
      if (chainOf(parent).includes(child)) continue;
      pair.parent = parent;
      parent.children.add(child);
    }
  }

  #assignParents(now: number): void {
    const seeking = [...this.#visitors.values()].filter((visitor) =>
      visitor.pair === undefined && !this.#isComplete(visitor) && !isSilent(visitor, now)
    );
    // If an orphan must read from the node, it should be the one that has the least left to read.
    const orphans = seeking.filter(({ readsNodeSince }) => readsNodeSince === undefined)
      .sort((one, other) => other.report.have - one.report.have);
    // Of several that read from the node, the one that is furthest ahead should continue.
    const readers = seeking.filter(({ readsNodeSince }) => readsNodeSince !== undefined)
      .sort((one, other) =>
        one.report.have - other.report.have ||
        (other.readsNodeSince ?? 0) - (one.readsNodeSince ?? 0)
      );
    for (const visitor of [...orphans, ...readers]) {
      const parent = this.#chooseParent(visitor, now);
      if (parent === undefined) {
        if (visitor.readsNodeSince === undefined) visitor.readsNodeSince = visitor.progressAt = now;
        continue;
      }
      visitor.pair = { id: this.#newId(), parent, since: now };
      [visitor.readsNodeSince, visitor.progressAt] = [undefined, now];
      visitor.pairCount += 1;
      parent.children.add(visitor);
    }
  }

  #chooseParent(visitor: Visitor, now: number): Visitor | undefined {
    if (hasGivenUp(visitor, now) || visitor.pairCount >= pairsMax) return undefined;
    const all = [...this.#visitors.values()];
    // Reports are a few seconds old, so an orphan accepts a source that seems slightly behind. So
    // does a demoted root, which would otherwise read a second copy beside its successor.
    const mayWait = visitor.readsNodeSince === undefined || now < visitor.demotedUntil;
    const needed = visitor.report.have - (mayWait ? lagLeavesMax : 0);
    const choices = all.flatMap((parent) => {
      if (parent.children.size >= childrenMax || visitor.failedParents.has(parent)) return [];
      const chain = chainOf(parent);
      const head = chain.at(-1) ?? parent;
      const isFed = this.#isComplete(head) || head.readsNodeSince !== undefined;
      if (!isFed || head.report.have < needed || chain.includes(visitor)) return [];
      if (!chain.every((one) => isFit(one, now)) || hasGivenUp(parent, now)) return [];
      const complaints = all.filter(({ failedParents }) => failedParents.has(parent)).length;
      if (complaints >= failedParentsMax) return [];
      const isBehind = chain.some(({ report }) => report.have < needed);
      return { parent, isBehind, isWaiting: !this.#isComplete(head), depth: chain.length };
    });
    return choices.sort((one, other) =>
      Number(one.isBehind) - Number(other.isBehind) ||
      Number(one.isWaiting) - Number(other.isWaiting) || one.depth - other.depth
    )[0]?.parent;
  }

  /**
   * A slow parent and a slow internet connection look the same to a child. To tell them apart, one
   * child of a parent that may be the bottleneck measures a short download from the node.
   */
  #assignProbe(now: number): void {
    if (now - this.#probedAt < probePauseMs.room) return;
    const loading = [...this.#visitors.values()].filter((one) => !this.#isComplete(one));
    // Visitors take turns, because one with a weak connection of its own measures nothing useful.
    for (const visitor of loading.sort((one, other) => one.measuredAt - other.measuredAt || 0)) {
      const { parent, since = now } = visitor.pair ?? {};
      if (parent === undefined || now - since < probePauseMs.pair) continue;
      if (now - parent.probedAt < probePauseMs.parent) continue;
      // A child keeps level with a parent that receives slowly. Then only the grandparent is ahead.
      const isAhead = chainOf(parent).slice(0, 2)
        .some(({ report }) => report.have > visitor.report.have + lagLeavesMax);
      if (parent.readsNodeSince === undefined && !isAhead) continue;
      // With plain downloads, all of these visitors would share the measured rate.
      visitor.probe = Math.max(slowFactorMin, loading.length);
      this.#probedAt = parent.probedAt = visitor.measuredAt = now;
      return;
    }
  }

  #isComplete({ report }: Visitor): boolean {
    return report.have >= this.#leaves;
  }
}

function ordersOf({ pair, report, children, probe }: Visitor): CrowdOrders {
  const awaitsAnswer = report.parent?.pair === pair?.id && report.parent?.offer !== undefined;
  const offers = [...children].flatMap(({ pair }) => {
    if (pair?.offer === undefined || pair.answer !== undefined) return [];
    const isKnown = report.children.some((one) => one.pair === pair.id);
    return isKnown ? [] : { pair: pair.id, offer: pair.offer };
  });
  const answer = awaitsAnswer ? pair?.answer : undefined;
  return { parent: pair === undefined ? null : { pair: pair.id, answer }, offers, probe };
}

/** A visitor and its ancestors, ending with the one that has no parent. */
function chainOf(visitor: Visitor): Visitor[] {
  const chain = [visitor];
  for (let next = visitor.pair?.parent; next !== undefined; next = next.pair?.parent) {
    chain.push(next);
  }
  return chain;
}

function detach(visitor: Visitor): void {
  visitor.pair?.parent?.children.delete(visitor);
  [visitor.pair, visitor.readsNodeSince, visitor.probe] = [undefined, undefined, undefined];
}

function demote(visitor: Visitor, now: number): void {
  visitor.demotedUntil = now + demotedMs;
  for (const child of visitor.children) detach(child);
}

function failParent(
  visitor: Visitor,
  { failure, now }: { readonly failure: ParentFailure; readonly now: number },
): void {
  const parent = visitor.pair?.parent;
  detach(visitor);
  if (parent === undefined) return;
  visitor.failedParents.add(parent);
  visitor.recentFailures.add(parent);
  if (failure === "lost") parent.isDoubted = true;
  else if (failure !== "unreachable") demote(parent, now);
}

function isSilent({ idleSince }: Visitor, now: number): boolean {
  return idleSince !== undefined && now - idleSince >= silentMs;
}

function isFit(visitor: Visitor, now: number): boolean {
  return !isSilent(visitor, now) && !visitor.isDoubted && now >= visitor.demotedUntil;
}

/** Parents that have simply left do not count, since they say nothing about the network. */
function hasGivenUp({ recentFailures }: Visitor, now: number): boolean {
  const present = [...recentFailures].filter((one) => !one.isDoubted && !isSilent(one, now));
  return present.length >= failedParentsMax;
}
