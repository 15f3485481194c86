// How a new decider gets the registers of its slot (CONSENSUS.md H2, H3, H5). It reads the earlier
// configurations, newest first, until a majority of one of them had everything. Their members
// answer only at the reader's epoch, so they accept nothing older any more. Rows go to a stage on
// disk page by page, and are installed together.
//
// If most deciders of a configuration were declared lost, the reader asks the remaining ones and
// then its own catalog (H5). A catalog entry wins over single rows. Then it asks living deciders of
// older configurations for the contents that catalogs lack. A member that leaves may be one.
//
// A bounded number of slots is read at a time, with one message to each peer. A slot keeps its
// progress while its witnesses answer, however slowly. If it needs one that is silent, it rests and
// costs no work. Later it starts again from its newest configuration, where a no may have changed.

import type { NodeId, Slot } from "../../base/ids.ts";
import { isCreated, sameBallot } from "./ballot.ts";
import { majority } from "./roster_change.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { type Configuration, configurationAt, olderThan } from "./configuration.ts";
import type { AcceptedRow, RecordBody, SlotQuestion } from "./register_message.ts";
import type { Ballot } from "./value.ts";

/** Who is asked: deciders of an earlier configuration, and at the end this node's own catalog. */
export type Witness = NodeId | "catalog";

/** The answers from one configuration so far. */
interface Level {
  readonly configuration: Configuration;
  readonly since: number;
  /** Complete answers: a yes with all its pages, or a no. */
  readonly answers: Map<Witness, boolean>;
  /** The key after which the next page of a yes begins. */
  readonly cursors: Map<Witness, string>;
  /** Whether it was requested by itself, for a waiting client. */
  isExpedited?: boolean;
  /** All remaining deciders have answered, and only the catalog is missing (H5). */
  isLast: boolean;
  /** The catalog has answered before. These rows only complete its values. */
  readonly completes: boolean;
}

interface Walk {
  readonly slot: Slot;
  levels: Level[];
  /** Versions of first values (P8) that deciders have shown, by key. Kept while disks are lost. */
  readonly created: Map<string, Ballot>;
  /** When to look whether it still gets answers. */
  checkAt: number;
  rests: number;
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

/** Looking at all walks is expensive, and their time-outs are much longer. */
const lookEveryMs = 100;

/** Time-outs grow to four times their first length. */
const doublingsMax = 2;
/** They grow further for a peer whose answers come late, since each question adds load. */
const lateDoublingsMax = 3;
/** A rest for nodes that are away grows to a minute. Their return ends it at once. */
const restDoublingsMax = 6;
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
  const walks = new Map<Slot, Walk>();
  const outstanding = new Map<Witness, { readonly ask: number; readonly until: number }>();
  /** In reverse order: removing the first of thousands would move all others. */
  let queue: (Slot | Walk)[] = [];
  let resting: Walk[] = [];
  const urgent = new Set<Walk>();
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
    const walk: Walk = { slot, levels: [], created: new Map(), checkAt: retryIn(0), rests: 0 };
    walks.set(slot, walk);
    core.write({ kind: "unstage", slot });
    addLevel(walk, lastOf(slot));
  }

  function addLevel(walk: Walk, last: number, completes = false): void {
    const at = { slot: walk.slot, last, placement: core.placement };
    const configuration = configurationAt(core.history, at);
    if (configuration === undefined) return;
    walk.levels.push({
      configuration,
      since: core.now,
      answers: new Map(),
      cursors: new Map(),
      isLast: false,
      completes,
    });
    for (const id of configuration.deciders) needed.add(id);
  }

  /** Goes on as far as the answers allow. @returns whether the slot's rows are complete */
  function advance(walk: Walk): boolean {
    for (;;) {
      const level = walk.levels[walk.levels.length - 1];
      if (level === undefined) return false;
      const { deciders } = level.configuration;
      // Each tick visits thousands of walks, and most still wait for their first answer.
      if (level.answers.size === 0 && !level.completes && lost().length === 0) return false;
      const yes = deciders.filter((id) => level.answers.get(id)).length;
      if (yes >= majority(deciders.length)) return true;
      const rest = deciders.filter((id) => !lost().includes(id));
      if (level.completes && rest.some((id) => !level.answers.has(id) && isHeard(id))) return false;
      const heard = rest.filter((id) => level.answers.has(id)).length;
      const isGivenUp = rest.length < majority(deciders.length);
      if (!level.completes) {
        if (heard < Math.min(majority(deciders.length), rest.length)) return false;
        const patient = core.now - level.since < core.settings.handoverPatienceMs;
        if (heard < rest.length && patient) return false;
      }
      const from = level.configuration;
      const at = { slot: walk.slot, from, placement: core.placement };
      const older = olderThan(core.history, at);
      if (!level.completes && (isGivenUp || older.kind === "trimmed")) {
        level.isLast = heard === rest.length;
        needed.add("catalog");
        if (!level.answers.has("catalog")) return false;
      }
      if (older.kind !== "configuration") return true;
      addLevel(walk, older.configuration.last, level.completes || level.answers.has("catalog"));
    }
  }

  const isHeard = (id: NodeId) => core.alive.has(id) && (unanswered.get(id) ?? 0) < unansweredMax;

  /** Lets a walk rest if it can only go on with nodes that do not answer. */
  function check(walk: Walk): void {
    const level = walk.levels.at(-1);
    const silent = missing(walk).filter((id) => !lost().includes(id));
    const goesOn = level !== undefined && (level.completes || level.isLast ||
      core.now - level.since <= core.settings.handoverPatienceMs || silent.some(isHeard));
    if (goesOn) return void (walk.checkAt = retryIn(0));
    const away = silent.filter((id) => !core.alive.has(id));
    const last = level?.configuration.last ?? 0;
    for (const id of away) awaited.set(id, Math.min(awaited.get(id) ?? last, last));
    const isAway = away.length > 0 && away.length === silent.length;
    const doublings = Math.min(walk.rests++, isAway ? restDoublingsMax : doublingsMax);
    wakeAt = Math.min(wakeAt, retryIn(doublings));
    walks.delete(walk.slot);
    resting.push(walk);
  }

  /** Ends all rests when their time is over, or an awaited node is back. */
  function wake(): void {
    const back = [...awaited.keys()].filter((id) => core.alive.has(id));
    for (const id of back) awaited.delete(id);
    if (back.length === 0 && core.now < wakeAt) return;
    queue = [...resting.toReversed(), ...queue];
    resting = [];
    wakeAt = Infinity;
  }

  /** Starts again from the newest configuration. A yes stays valid, a no may have changed. */
  function resume(walk: Walk): void {
    const [newest] = walk.levels;
    walk.checkAt = retryIn(0);
    walks.set(walk.slot, walk);
    if (newest === undefined) return addLevel(walk, lastOf(walk.slot));
    for (const [id, yes] of newest.answers) if (!yes) newest.answers.delete(id);
    walk.levels = [{ ...newest, since: core.now }];
    for (const id of newest.configuration.deciders) needed.add(id);
    if (newest.isLast) needed.add("catalog");
  }

  function fill(): void {
    while (walks.size < core.settings.handoverSlots) {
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

  const urgentFirst = () => new Set([...urgent, ...walks.values()]);

  function ask(): void {
    const questions = new Map<Witness, SlotQuestion[]>();
    for (const walk of urgent) if (walks.get(walk.slot) !== walk) urgent.delete(walk);
    for (const walk of urgent) expedite(core, walk, { urgent: urgent.size, all: remaining() });
    const free = new Set(needed.values().filter((id) => !isBusy(id)));
    for (const id of lost()) free.delete(id);
    for (const { slot, levels } of urgent.size === 0 ? walks.values() : urgentFirst()) {
      if (free.size === 0) break;
      const level = levels[levels.length - 1];
      if (level === undefined) continue;
      const asked = level.configuration.deciders;
      for (const id of level.isLast ? [...asked, "catalog" as const] : asked) {
        if (!free.has(id) || level.answers.has(id)) continue;
        const list = questions.get(id) ?? [];
        const { last } = level.configuration;
        list.push({ slot, last, after: level.cursors.get(id) ?? "" });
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

  const remaining = () => walks.size + queue.length + resting.length;

  /** Looks only at these walks: there are thousands, and a message changes few. */
  function settle(changed: Iterable<Walk>): void {
    const complete = [...changed].filter(advance);
    for (const walk of complete) walks.delete(walk.slot);
    if (complete.length > 0) arrived(complete.map((walk) => walk.slot));
    if (remaining() === 0) awaited.clear();
    fill();
    ask();
  }

  return {
    begin(slots, last) {
      walks.clear();
      outstanding.clear();
      unanswered.clear();
      lateness.clear();
      awaited.clear();
      resting = [];
      wakeAt = Infinity;
      queue = slots.toReversed();
      lastOf = last;
      settle(walks.values());
    },
    hurry(slot) {
      const at = walks.has(slot) ? -1 : queue.indexOf(slot);
      if (at >= 0) open(queue.splice(at, 1)[0] as Slot);
      const walk = walks.get(slot);
      if (walk === undefined) return;
      urgent.add(walk);
      expedite(core, walk, { urgent: urgent.size, all: remaining() });
    },
    rows(from, body) {
      if (body.ask !== expeditedAsk) noteAnswer(from, body.ask);
      const changed = new Set<Walk>();
      for (const { slot, last, after, yes, rows, next } of body.slots) {
        const walk = walks.get(slot);
        const level = walk?.levels.find((one) => one.configuration.last === last);
        if (walk === undefined || level === undefined || level.answers.has(from)) continue;
        if (from !== "catalog" && !level.configuration.deciders.includes(from)) continue;
        // A doubled or late page: the next one was already requested.
        if ((level.cursors.get(from) ?? "") !== after) continue;
        const better = from === "catalog" ? rows.filter((row) => !isShown(walk, row)) : rows;
        const { completes } = level;
        if (better.length > 0) core.write({ kind: "stage", slot, rows: better, completes });
        if (lost().length > 0) noteCreated(walk, better);
        if (yes && next !== null) level.cursors.set(from, next);
        else level.answers.set(from, yes);
        changed.add(walk);
      }
      settle(changed);
    },
    tick() {
      const looked = core.now >= lookedAt && core.now - lookedAt < lookEveryMs;
      if (remaining() === 0 || looked) return;
      lookedAt = core.now;
      wake();
      settle(walks.values());
      for (const walk of [...walks.values()]) if (core.now >= walk.checkAt) check(walk);
    },
    waiting: (limit) =>
      [...resting.slice(0, limit), ...walks.values().take(limit)].slice(0, limit)
        .map((walk) => ({ slot: walk.slot, for: missing(walk) })),
    remaining,
    awaited: () => awaited,
  };
}

/**
 * Requests one slot at once, so that a client does not wait for two full pages of other slots. If
 * the request is lost, the next regular one includes the slot.
 */
function expedite(core: Core, walk: Walk, counts: Record<"urgent" | "all", number>): void {
  const level = walk.levels.at(-1);
  if (level === undefined || level.isExpedited) return;
  if (counts.urgent > expeditedMax || counts.all <= expeditedMax) return;
  level.isExpedited = true;
  const { last } = level.configuration;
  for (const to of missing(walk)) {
    if (!core.alive.has(to) || rosterOf(core)?.lost.includes(to)) continue;
    const slots = [{ slot: walk.slot, last, after: level.cursors.get(to) ?? "" }];
    core.send(to, { kind: "slot-read", ask: expeditedAsk, slots });
  }
}

/** The deciders of a walk's oldest configuration whose answers are missing. */
function missing({ levels }: Walk): NodeId[] {
  const level = levels.at(-1);
  return level?.configuration.deciders.filter((id) => !level.answers.has(id)) ?? [];
}

function noteCreated({ created }: Walk, rows: readonly AcceptedRow[]): void {
  for (const { key, accepted, value } of rows) {
    if (isCreated(accepted) && value !== null) created.set(key, value.version);
  }
}

/**
 * Whether a decider has shown the catalog's value. Its row has a lower ballot than that of the
 * catalog, but it also has the content.
 */
function isShown({ created }: Walk, { key, value }: AcceptedRow): boolean {
  const version = created.get(key);
  return version !== undefined && value !== null && sameBallot(version, value.version);
}
