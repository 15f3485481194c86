// How a new voter fetches the registers of its slots from their earlier voters (CONSENSUS.md H2, H3
// and H5). Each slot is in one of these states:
//
//   queued    waits until fewer than `handoverSlots` slots are active, or a client needs it
//   active    is being read in rounds (see Round); its rows are staged on disk, page by page
//   deferred  needs a voter that does not respond. It is queued again after a backoff, or when
//             that voter returns, and then restarts at its first round
//   complete  a majority of one round had all its data, or no older round remains. `arrived` then
//             installs its staged rows together
//
// Invariants: a slot is in one state at a time, and completes once per begin(). Its rounds go
// strictly back in time, and the first one does not follow a read of the catalog.

import { assert } from "../../base/assert.ts";
import type { NodeId, Slot } from "../../base/ids.ts";
import { isCreated, sameBallot } from "./ballot.ts";
import { majority } from "./roster_change.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { type Configuration, configurationAt, olderThan } from "./configuration.ts";
import type { AcceptedRow, RecordBody, SlotQuestion } from "./register_message.ts";
import type { Ballot } from "./value.ts";

/** Who is asked: deciders of an earlier configuration, and at the end this node's own catalog. */
export type Witness = NodeId | "catalog";

/**
 * The answers from one configuration: a run of epochs in which a slot had the same voters. A voter
 * answers "yes" with its rows if it had all of the slot's data, and otherwise "no". It answers only
 * at the reader's epoch, so it no longer accepts older requests.
 *
 * If most of the voters were declared lost, this node's catalog is read too, and its entries win
 * over single rows. Older rounds then only supply the contents that the catalog lacks.
 */
interface Round {
  readonly configuration: Configuration;
  readonly since: number;
  /** Complete answers: a yes with all its pages, or a no. */
  readonly answers: Map<Witness, boolean>;
  /** The key after which the next page of a yes begins. */
  readonly cursors: Map<Witness, string>;
  /** Whether it was requested by itself, for a waiting client. */
  isExpedited?: boolean;
  /** All remaining deciders have answered, and only the catalog is missing (H5). */
  needsCatalog: boolean;
  /** The catalog has answered before. These rows only complete its values. */
  readonly isAfterCatalog: boolean;
}

/** The progress of one slot. */
interface SlotRead {
  readonly slot: Slot;
  rounds: Round[];
  /** Versions of first values (P8) that deciders have shown, by key. Kept while disks are lost. */
  readonly created: Map<string, Ballot>;
  /** When to check whether it must be deferred. */
  checkAt: number;
  deferrals: number;
}

export interface Handover {
  /** Reads these slots, from the configuration that ended with `last`. Drops earlier reads. */
  begin(slots: readonly Slot[], lastOf: (slot: Slot) => number): void;
  /** A client waits for this slot, so it is read before the others. */
  hurry(slot: Slot): void;
  rows(from: Witness, body: Extract<RecordBody, { kind: "slot-rows" }>): void;
  tick(): void;
  /** The first `limit` slots that are still being read, with the members that have not answered. */
  waiting(limit: number): { readonly slot: Slot; readonly for: readonly NodeId[] }[];
  remaining(): number;
  /** Nodes that are away and that slots wait for, each with the oldest epoch that needs it. */
  awaited(): ReadonlyMap<NodeId, number>;
}

/** Checking all active slots is expensive, and their time-outs are much longer. */
const lookEveryMs = 100;

/** Time-outs grow to four times their first length. */
const doublingsMax = 2;
/** They grow further for a peer whose answers come late, since each question adds load. */
const lateDoublingsMax = 3;
/** A deferral for offline nodes grows to a minute. Their return ends it at once. */
const deferralDoublingsMax = 6;
/** After so many questions without an answer, a living member is not waited for (H5). */
const unansweredMax = 5;
/** With more urgent slots than this, or fewer slots in all, separate requests gain nothing. */
const expeditedMax = 64;
/** The number of all expedited requests. Their answers do not affect the time-outs. */
const expeditedAsk = 2 ** 32 - 1;

/** `arrived` gets each slot once, when its staged rows are complete. */
export function createHandover(
  core: Core,
  arrived: (slots: readonly Slot[]) => void,
): Handover {
  const active = new Map<Slot, SlotRead>();
  const outstanding = new Map<Witness, { readonly ask: number; readonly until: number }>();
  /** In reverse order: removing the first of thousands would move all others. */
  let queue: (Slot | SlotRead)[] = [];
  let deferred: SlotRead[] = [];
  const urgent = new Set<SlotRead>();
  /** The nodes to which a slot's handover may still have a request to send. */
  const needed = new Set<Witness>();
  let wakeAt = Infinity;
  const awaited = new Map<NodeId, number>();
  let lookedAt = 0;
  let lastOf: (slot: Slot) => number = () => 0;
  const lost = () => rosterOf(core)?.lost ?? [];
  /** Number of questions in a row that a peer did not answer in time. */
  const unanswered = new Map<Witness, number>();
  /** Longer after each failure: on a busy machine, short time-outs end before the answers. */
  const retryIn = (doublings: number) =>
    core.now + core.prng.between(...core.settings.handoverRetryMs) * 2 ** doublings;
  /** How often a peer's time-out is doubled because it answered late. */
  const lateness = new Map<Witness, number>();

  function open(slot: Slot): void {
    const read: SlotRead = {
      slot,
      rounds: [],
      created: new Map(),
      checkAt: retryIn(0),
      deferrals: 0,
    };
    activate(active, read);
    core.write({ kind: "unstage", slot });
    addRound(read, lastOf(slot));
  }

  function addRound(read: SlotRead, last: number, isAfterCatalog = false): void {
    const newer = read.rounds.at(-1)?.configuration.last ?? Infinity;
    assert(last < newer, "each round reads an older configuration than the one before");
    const at = { slot: read.slot, last, placement: core.placement };
    const configuration = configurationAt(core.history, at);
    if (configuration === undefined) return;
    read.rounds.push({
      configuration,
      since: core.now,
      answers: new Map(),
      cursors: new Map(),
      needsCatalog: false,
      isAfterCatalog,
    });
    for (const id of configuration.deciders) needed.add(id);
  }

  /** Starts further rounds as the answers allow. @returns whether the slot is complete */
  function advance(read: SlotRead): boolean {
    for (;;) {
      const round = read.rounds[read.rounds.length - 1];
      if (round === undefined) return false;
      const { deciders } = round.configuration;
      // Each tick visits thousands of slots, and most still wait for their first answer.
      if (round.answers.size === 0 && !round.isAfterCatalog && lost().length === 0) return false;
      const yes = deciders.filter((id) => round.answers.get(id)).length;
      if (yes >= majority(deciders.length)) return true;
      const rest = deciders.filter((id) => !lost().includes(id));
      if (round.isAfterCatalog && rest.some((id) => !round.answers.has(id) && isResponsive(id))) {
        return false;
      }
      const heard = rest.filter((id) => round.answers.has(id)).length;
      const isGivenUp = rest.length < majority(deciders.length);
      if (!round.isAfterCatalog) {
        if (heard < Math.min(majority(deciders.length), rest.length)) return false;
        const patient = core.now - round.since < core.settings.handoverPatienceMs;
        if (heard < rest.length && patient) return false;
      }
      const from = round.configuration;
      const at = { slot: read.slot, from, placement: core.placement };
      const older = olderThan(core.history, at);
      if (!round.isAfterCatalog && (isGivenUp || older.kind === "trimmed")) {
        round.needsCatalog = heard === rest.length;
        needed.add("catalog");
        if (!round.answers.has("catalog")) return false;
      }
      if (older.kind !== "configuration") return true;
      addRound(
        read,
        older.configuration.last,
        round.isAfterCatalog || round.answers.has("catalog"),
      );
    }
  }

  const isResponsive = (id: NodeId) =>
    core.alive.has(id) && (unanswered.get(id) ?? 0) < unansweredMax;

  /** Defers a slot that can continue only with nodes that do not respond. */
  function check(read: SlotRead): void {
    const round = read.rounds.at(-1);
    const silent = missing(read).filter((id) => !lost().includes(id));
    const canContinue = round !== undefined && (round.isAfterCatalog || round.needsCatalog ||
      core.now - round.since <= core.settings.handoverPatienceMs || silent.some(isResponsive));
    if (canContinue) return void (read.checkAt = retryIn(0));
    const away = silent.filter((id) => !core.alive.has(id));
    const last = round?.configuration.last ?? 0;
    for (const id of away) awaited.set(id, Math.min(awaited.get(id) ?? last, last));
    const isAway = away.length > 0 && away.length === silent.length;
    const doublings = Math.min(read.deferrals++, isAway ? deferralDoublingsMax : doublingsMax);
    wakeAt = Math.min(wakeAt, retryIn(doublings));
    deactivate(active, read);
    deferred.push(read);
  }

  /** Queues all deferred slots once their backoff has passed, or an awaited node is back. */
  function wake(): void {
    const back = [...awaited.keys()].filter((id) => core.alive.has(id));
    for (const id of back) awaited.delete(id);
    if (back.length === 0 && core.now < wakeAt) return;
    queue = [...deferred.toReversed(), ...queue];
    deferred = [];
    wakeAt = Infinity;
  }

  /** Restarts at the newest round. A voter that said no may have got the data since. */
  function resume(read: SlotRead): void {
    const [newest] = read.rounds;
    read.checkAt = retryIn(0);
    activate(active, read);
    if (newest === undefined) return addRound(read, lastOf(read.slot));
    assert(!newest.isAfterCatalog, "a slot's first round precedes the catalog");
    for (const [id, yes] of newest.answers) if (!yes) newest.answers.delete(id);
    read.rounds = [{ ...newest, since: core.now }];
    for (const id of newest.configuration.deciders) needed.add(id);
    if (newest.needsCatalog) needed.add("catalog");
  }

  function fill(): void {
    while (active.size < core.settings.handoverSlots) {
      const next = queue.pop();
      if (next === undefined) return;
      if (typeof next === "number") open(next);
      else resume(next);
    }
  }

  function isBusy(id: Witness): boolean {
    const asked = outstanding.get(id);
    return asked !== undefined && core.now < asked.until;
  }

  const urgentFirst = () => new Set([...urgent, ...active.values()]);

  function ask(): void {
    const questions = new Map<Witness, SlotQuestion[]>();
    for (const read of urgent) if (active.get(read.slot) !== read) urgent.delete(read);
    for (const read of urgent) expedite(core, read, { urgent: urgent.size, all: remaining() });
    const free = new Set(needed.values().filter((id) => !isBusy(id)));
    for (const id of lost()) free.delete(id);
    for (const { slot, rounds } of urgent.size === 0 ? active.values() : urgentFirst()) {
      if (free.size === 0) break;
      const round = rounds[rounds.length - 1];
      if (round === undefined) continue;
      const asked = round.configuration.deciders;
      for (const id of round.needsCatalog ? [...asked, "catalog" as const] : asked) {
        if (!free.has(id) || round.answers.has(id)) continue;
        const list = questions.get(id) ?? [];
        const { last } = round.configuration;
        list.push({ slot, last, after: round.cursors.get(id) ?? "" });
        questions.set(id, list);
        if (list.length >= core.settings.slotsPerMessage) free.delete(id);
      }
    }
    for (const id of free) if (!questions.has(id)) needed.delete(id);
    for (const [to, slots] of questions) {
      const number = core.ask();
      const failures = outstanding.has(to) ? (unanswered.get(to) ?? 0) + 1 : 0;
      unanswered.set(to, failures);
      const doublings = Math.min(failures, doublingsMax) + (lateness.get(to) ?? 0);
      outstanding.set(to, { ask: number, until: retryIn(doublings) });
      if (to === "catalog") core.emit({ kind: "catalog read", ask: number, slots });
      else core.send(to, { kind: "slot-read", ask: number, slots });
    }
  }

  /** Any answer shows that a peer is there. One to an earlier question shows that it is slow. */
  function noteAnswer(from: Witness, number: number): void {
    const asked = outstanding.get(from);
    if ((unanswered.get(from) ?? 0) >= unansweredMax) wakeAt = core.now;
    unanswered.delete(from);
    if (asked === undefined) return;
    const late = lateness.get(from) ?? 0;
    if (asked.ask === number) outstanding.delete(from);
    else if (asked.ask > number) lateness.set(from, Math.min(lateDoublingsMax, late + 1));
  }

  const remaining = () => active.size + queue.length + deferred.length;

  /** Advances only these slots: there are thousands, and a message changes few. */
  function settle(changed: Iterable<SlotRead>): void {
    const complete = [...changed].filter(advance);
    for (const read of complete) deactivate(active, read);
    if (complete.length > 0) arrived(complete.map((read) => read.slot));
    if (remaining() === 0) awaited.clear();
    fill();
    ask();
  }

  return {
    begin(slots, last) {
      active.clear();
      outstanding.clear();
      unanswered.clear();
      lateness.clear();
      awaited.clear();
      deferred = [];
      wakeAt = Infinity;
      queue = slots.toReversed();
      lastOf = last;
      settle(active.values());
    },
    hurry(slot) {
      const at = active.has(slot) ? -1 : queue.indexOf(slot);
      if (at >= 0) open(queue.splice(at, 1)[0] as Slot);
      const read = active.get(slot);
      if (read === undefined) return;
      urgent.add(read);
      expedite(core, read, { urgent: urgent.size, all: remaining() });
    },
    rows(from, body) {
      if (body.ask !== expeditedAsk) noteAnswer(from, body.ask);
      const changed = new Set<SlotRead>();
      for (const { slot, last, after, yes, rows, next } of body.slots) {
        const read = active.get(slot);
        const round = read?.rounds.find((one) => one.configuration.last === last);
        if (read === undefined || round === undefined || round.answers.has(from)) continue;
        if (from !== "catalog" && !round.configuration.deciders.includes(from)) continue;
        // A doubled or late page: the next one was already requested.
        if ((round.cursors.get(from) ?? "") !== after) continue;
        const better = from === "catalog" ? rows.filter((row) => !isShown(read, row)) : rows;
        const completes = round.isAfterCatalog;
        if (better.length > 0) core.write({ kind: "stage", slot, rows: better, completes });
        if (lost().length > 0) noteCreated(read, better);
        if (yes && next !== null) round.cursors.set(from, next);
        else round.answers.set(from, yes);
        changed.add(read);
      }
      settle(changed);
    },
    tick() {
      const looked = core.now >= lookedAt && core.now - lookedAt < lookEveryMs;
      if (remaining() === 0 || looked) return;
      lookedAt = core.now;
      wake();
      settle(active.values());
      for (const read of [...active.values()]) if (core.now >= read.checkAt) check(read);
    },
    waiting: (limit) =>
      [...deferred.slice(0, limit), ...active.values().take(limit)].slice(0, limit)
        .map((read) => ({ slot: read.slot, for: missing(read) })),
    remaining,
    awaited: () => awaited,
  };
}

function activate(active: Map<Slot, SlotRead>, read: SlotRead): void {
  assert(!active.has(read.slot), "a queued slot is not active");
  active.set(read.slot, read);
}

function deactivate(active: Map<Slot, SlotRead>, read: SlotRead): void {
  assert(active.get(read.slot) === read, "only an active slot is deferred or completed");
  active.delete(read.slot);
}

/**
 * Requests one slot at once, so that a client does not wait for two full pages of other slots. If
 * the request is lost, the next regular one includes the slot.
 */
function expedite(core: Core, read: SlotRead, counts: Record<"urgent" | "all", number>): void {
  const round = read.rounds.at(-1);
  if (round === undefined || round.isExpedited) return;
  if (counts.urgent > expeditedMax || counts.all <= expeditedMax) return;
  round.isExpedited = true;
  const { last } = round.configuration;
  for (const to of missing(read)) {
    if (!core.alive.has(to) || rosterOf(core)?.lost.includes(to)) continue;
    const slots = [{ slot: read.slot, last, after: round.cursors.get(to) ?? "" }];
    core.send(to, { kind: "slot-read", ask: expeditedAsk, slots });
  }
}

/** The deciders of a read's oldest configuration whose answers are missing. */
function missing({ rounds }: SlotRead): NodeId[] {
  const round = rounds.at(-1);
  return round?.configuration.deciders.filter((id) => !round.answers.has(id)) ?? [];
}

function noteCreated({ created }: SlotRead, rows: readonly AcceptedRow[]): void {
  for (const { key, accepted, value } of rows) {
    if (isCreated(accepted) && value !== null) created.set(key, value.version);
  }
}

/**
 * Whether a decider has shown the catalog's value. Its row has a lower ballot than that of the
 * catalog, but it also has the content.
 */
function isShown({ created }: SlotRead, { key, value }: AcceptedRow): boolean {
  const version = created.get(key);
  return version !== undefined && value !== null && sameBallot(version, value.version);
}
