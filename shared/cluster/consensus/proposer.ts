// The proposer's part of a register (CONSENSUS.md P1-P11). Each key has one running operation with
// a deadline. A get first tries one round trip. Otherwise an attempt prepares and accepts under a
// new ballot, until a majority has accepted. A new key first tries one round trip to all deciders.
// Nothing is on disk here: if a proposer stops, its operations end as unknown.
//
//   fast --majority agree--> done        wait --> prepare --promises--> accept --majority--> done
//     \--else--> prepare                   ^--- no, timeout, new epoch ---/
//   create --all accept--> done          a kept ballot: accept at once, without a prepare
//     \--else--> prepare               after some refusals there is no wait (P10)

import { assert } from "../../base/assert.ts";
import { backoffMs } from "../../base/backoff.ts";
import { BusyMap } from "../../base/busy_map.ts";
import type { NodeId } from "../../base/ids.ts";
import { majority } from "./roster_change.ts";
import { type Core, isMember, rosterOf } from "./consensus_core.ts";
import type { Outcome } from "./consensus_port.ts";
import { compareBallots } from "./ballot.ts";
import { createKeptBallots } from "./kept_ballots.ts";
import { endingCount, isFull } from "./key_queue.ts";
import { judge } from "./operation.ts";
import { readOrder } from "./read_order.ts";
import type { RecordBody } from "./register_message.ts";
import {
  attemptMs,
  awaitedVoters,
  isDuplicateRefusal,
  isExpired,
  isExtended,
  maySkipAccept,
  mostArrive,
  nextBallot,
  noteKept,
  outbid,
  replayWinningEdit,
  shownAt,
} from "./attempt.ts";
import {
  clearVotes,
  createOperation,
  noteSeen,
  type Operation,
  type OperationRequest,
  type VoteRequest,
} from "./running_operation.ts";
import { awaitEpochOf, noteForgotten, raiseRoundAbove, recallKnown } from "./rollback.ts";
import { answerOf, highestOf, showsLess } from "./shown.ts";
import type { Ballot, Value } from "./value.ts";
import { VoteTimes } from "./vote_times.ts";

export interface Proposer {
  submit(request: OperationRequest): void;
  reply(from: NodeId, body: RecordBody): void;
  tick(): void;
  adopted(): void;
  /**
   * Ends all operations, as unknown or as not written. After a pause of this node, reads begin
   * again, and the pause does not count. Others may have made the changes meanwhile.
   */
  abandon(sleptMs?: number): void;
  count(): number;
}

/** If a decider was silent, no register of its slots is created in one round for this long. */
const silenceMs = 5_000;

/** Runs operations under the present roster. `done` gets each outcome once. @throws never */
export function createProposer(
  core: Core,
  done: (id: number, outcome: Outcome) => void,
): Proposer {
  const queues = new BusyMap<string, Operation[]>();
  let total = 0;
  const kept = createKeptBallots(core);
  const times = new VoteTimes(core);
  /** Deciders that did not answer a create in time, and when they may get one again. */
  const silent = new Map<NodeId, number>();

  function finish(operation: Operation, outcome: Outcome): void {
    const queue = queues.get(operation.key);
    assert(queue?.[0] === operation, "only the first of a key's operations runs");
    const ended = queue.splice(0, endingCount(queue, { outcome, now: core.now }));
    total -= ended.length;
    if (queue.length === 0) queues.take(operation.key);
    for (const { id } of ended) done(id, outcome);
    const following = queue[0];
    if (following === undefined) return;
    following.waitedBehind = queue.length - 1;
    start(following);
  }

  function succeed(operation: Operation): void {
    const { outcome, next, key, voters: [sole, ...others] } = operation;
    assert(outcome !== undefined, "an accept carries its outcome");
    if (next !== null) core.emit({ kind: "decided", key, value: next });
    kept.note(operation);
    replayWinningEdit(operation);
    const isSole = outcome.kind === "ok" && sole !== undefined && others.length === 0;
    finish(operation, isSole ? { ...outcome, sole } : outcome);
  }

  /** Whether the deadline is still ahead. If not, the operation ends (P1). */
  function inTime(operation: Operation): boolean {
    if (core.now < operation.deadlineAt || isExtended(core, operation)) return true;
    const { mine, shown, change } = operation;
    const seen = [...shown.values()].flatMap((value) => value ?? []);
    const isRead = change.kind === "get";
    if (mine.length > 0) finish(operation, { kind: "unknown" });
    else finish(operation, { kind: "no_quorum", ...(isRead ? { seen } : {}) });
    return false;
  }

  function enter(operation: Operation, phase: Operation["phase"], ms: number): void {
    operation.phase = phase;
    operation.voters = operation.deciders;
    operation.until = core.now + ms;
    operation.attemptAt = core.now;
    operation.request = undefined;
    if (operation.seen.size > 0) operation.seen.clear();
    clearVotes(operation);
  }

  function start(operation: Operation): void {
    if (!inTime(operation)) return;
    const roster = rosterOf(core);
    if (roster === undefined || !isMember(core)) return enter(operation, "wait", 50);
    operation.deciders = core.placement.decidersOf(roster, operation.slot);
    if (operation.change.kind === "get" && !operation.change.settle && !operation.fastTried) {
      operation.fastTried = true;
      operation.ask = core.ask();
      const { deciders } = operation;
      const asked = operation.unasked = readOrder(core, deciders, (id) => times.lags(id, deciders));
      const most = majority(asked.length);
      const distanceMs = core.paths.distanceMs(asked[most - 1] ?? core.self);
      enter(operation, "fast", core.settings.fewReadMs + distanceMs);
      const isEnough = asked.slice(0, most).every((id) => core.alive.has(id));
      return askMore(core, operation, isEnough ? most : asked.length);
    }
    if (acceptAtOnce(operation)) return;
    const ballot = nextBallot(core, operation);
    if (!create(operation, ballot)) prepare(operation, ballot);
  }

  /** P9: a majority keeps a ballot for this node's next change. @returns whether it was used */
  function acceptAtOnce(operation: Operation): boolean {
    const { change, deciders } = operation;
    // Without a majority, an accept would leave the outcome unknown. A prepare writes nothing.
    const ready = deciders.filter((id) => core.alive.has(id)).length;
    if (change.kind === "get" || ready < majority(deciders.length)) return false;
    const held = kept.take(operation);
    if (held === undefined || showsLess(held.value, operation.known)) return false;
    operation.isNew = false;
    operation.ballot = held.ballot;
    enter(operation, "accept", attemptMs(core, operation));
    propose(operation, held);
    return true;
  }

  /** P8: writes the first value of a register at once. @returns whether it can be tried */
  function create(operation: Operation, ballot: Ballot): boolean {
    const { change, deciders, key, isNew } = operation;
    operation.isNew = false; // only the first attempt may do this
    if (change.kind === "get" || !isNew) return false;
    const isReady = (id: NodeId) =>
      core.alive.has(id) && core.now >= (silent.get(id) ?? 0) && !times.lags(id, deciders);
    if (!deciders.every(isReady)) return false;
    const verdict = judge(change, null, { mine: [], least: undefined, ballot });
    if (verdict.kind === "unknown" || !verdict.made || verdict.next === null) return false;
    operation.next = verdict.next;
    operation.outcome = verdict.outcome;
    operation.least = 0;
    operation.bases.push({ ballot, value: null });
    operation.mine.push(ballot);
    noteKept(core, ballot);
    enter(operation, "create", core.settings.createMs);
    toAll(operation, { kind: "create", key, ballot, value: verdict.next });
    return true;
  }

  /** Each decider has answered, or most have another value. Then a majority decides. */
  function endCreate(operation: Operation, from: NodeId): void {
    const { arriving, accepted, refused, voters } = operation;
    if (!accepted.has(from)) arriving.add(from);
    if (refused.size >= majority(voters.length)) {
      // Each majority has another value, which wins over the created one. So that one is void.
      operation.mine = [];
      operation.least = undefined;
    } else if (arriving.size + accepted.size < voters.length) return;
    if (accepted.size === voters.length) succeed(operation);
    else start(operation);
  }

  function prepare(operation: Operation, ballot: Ballot): void {
    enter(operation, "prepare", attemptMs(core, operation));
    toAll(operation, { kind: "prepare", key: operation.key, ballot });
  }

  function toAll(operation: Operation, request: VoteRequest): void {
    operation.request = request;
    operation.until += 2 * times.quorumMs(operation.voters);
    for (const to of operation.voters) {
      times.sent(to, request);
      core.send(to, request);
    }
  }

  /** Resends a timed-out request under the same ballot, which saves each voter an fsync (P12). */
  function resend(operation: Operation): boolean {
    const { request, voters } = operation;
    const awaited = awaitedVoters(operation);
    if (request === undefined || awaited.length === 0 || isExpired(core, operation)) return false;
    operation.timeouts += 1;
    operation.until = core.now + attemptMs(core, operation) + times.quorumMs(voters);
    for (const to of awaited) {
      core.paths.probe(to);
      core.send(to, request);
    }
    return true;
  }

  function backOff(operation: Operation, most = core.settings.backoffMs.most): void {
    const { first } = core.settings.backoffMs;
    const bound = backoffMs(operation.failures, { firstMs: first, maxMs: most });
    operation.failures += 1;
    enter(operation, "wait", core.prng.between(0, bound));
  }

  function onHave(operation: Operation): void {
    const { seen, deciders, unasked, known } = operation;
    const answers = [...seen.values()];
    noteForgotten(core, operation);
    const shown = answerOf(answers, shownAt(core, operation));
    if (shown === undefined) {
      if (answers.some((one) => one.sole) || seen.size === deciders.length) return start(operation);
      if (seen.size + unasked.length === deciders.length && askRest(core, operation)) return;
      return endIfMostArrive(operation);
    }
    if (showsLess(shown.value, known)) return start(operation);
    operation.next = shown.value;
    const value = shown.value ?? undefined;
    operation.outcome = { kind: "ok", value, version: value?.version };
    succeed(operation);
  }

  function onPromises(operation: Operation): void {
    const { ballot, known } = operation;
    const most = operation.seen.size >= majority(operation.deciders.length);
    const sole = most ? undefined : [...operation.seen].find(([_, answer]) => answer.sole)?.[0];
    if (ballot === undefined) return;
    if (!most && sole === undefined) return endIfMostArrive(operation);
    if (isExpired(core, operation)) return start(operation);
    const highest = highestOf([...operation.seen.values()]);
    const lacks = showsLess(highest, known);
    noteForgotten(core, operation);
    // Catalogs ignore a change whose version is below theirs, even if theirs is a tombstone.
    if (known && awaitEpochOf(core, known)) return;
    if (known && raiseRoundAbove(operation, known)) return start(operation);
    const found = lacks ? recallKnown(core, operation, known) : highest;
    if (found !== undefined) propose(operation, { ballot, value: found, lacks, sole });
  }

  /** Applies the change to the last value, and asks the deciders to accept the result. */
  function propose(
    operation: Operation,
    { ballot, value: found, lacks = false, sole }: {
      readonly ballot: Ballot;
      readonly value: Value | null;
      /** The registers show less than the catalog. */
      readonly lacks?: boolean;
      readonly sole?: NodeId | undefined;
    },
  ): void {
    const { change, mine, least, key } = operation;
    const verdict = judge(change, found, { mine, least, ballot });
    if (verdict.kind === "unknown") return finish(operation, { kind: "unknown" });
    operation.next = verdict.next;
    operation.outcome = verdict.outcome;
    const wasApplied = verdict.made || verdict.outcome.kind === "failed";
    if (wasApplied) operation.bases.push({ ballot, value: found });
    if (!verdict.made && !lacks && maySkipAccept(operation, shownAt(core, operation))) {
      return succeed(operation);
    }
    if (verdict.made) {
      operation.mine.push(ballot);
      const count = found?.n ?? 0;
      operation.least = Math.min(operation.least ?? count, count);
    }
    operation.phase = "accept";
    clearVotes(operation);
    // A single promise binds only its decider, so nobody else may vote on this value.
    const isAlone = sole !== undefined;
    if (isAlone) operation.voters = [sole];
    noteKept(core, ballot);
    toAll(operation, { kind: "accept", key, ballot, sole: isAlone, value: verdict.next });
  }

  function reply(from: NodeId, body: RecordBody): void {
    if (!("key" in body)) return;
    times.replied(from, body);
    const operation = queues.get(body.key)?.[0];
    if (operation === undefined || !operation.voters.includes(from)) return;
    if (!inTime(operation)) return;
    if (body.kind === "arriving") {
      if (operation.phase === "create") return endCreate(operation, from);
      operation.arriving.add(from);
      if (operation.phase === "prepare") return onPromises(operation);
      return askRest(core, operation) ? undefined : endIfMostArrive(operation);
    }
    if (body.kind === "have") {
      if (body.ask !== operation.ask) return;
      if (operation.phase === "prepare") {
        // It is no promise, so it can only supply the content of a decided value (B2).
        operation.shown.set(from, body.value);
        return operation.isRecalling ? onPromises(operation) : undefined;
      }
      if (operation.phase !== "fast") return;
      noteSeen(operation, { from, answer: body });
      return onHave(operation);
    }
    if (body.kind !== "promise" && body.kind !== "accepted" && body.kind !== "no") return;
    const { ballot } = operation;
    if (ballot === undefined || compareBallots(body.ballot, ballot) !== 0) return;
    if (body.kind === "promise" && operation.phase === "prepare") {
      noteSeen(operation, { from, answer: body });
      onPromises(operation);
    } else if (body.kind === "accepted" && operation.phase === "accept") {
      operation.accepted.add(from);
      if (operation.accepted.size >= majority(operation.voters.length)) succeed(operation);
    } else if (body.kind === "accepted" && operation.phase === "create") {
      if (operation.accepted.has(from)) return;
      if (operation.accepted.add(from).size === majority(operation.voters.length)) {
        // A majority has accepted, but creating a register in one step needs every voter. Wait two
        // more round trips for the rest, since falling back to prepare and accept takes as long.
        const tookMs = core.now - operation.attemptAt;
        const waitMs = Math.min(2 * tookMs, core.settings.attemptMsMax / 2);
        operation.until = core.now + Math.max(core.settings.createMs - tookMs, waitMs);
      }
      endCreate(operation, from);
    } else if (body.kind === "no" && !isDuplicateRefusal(operation, { from, ...body })) {
      onRefusal(operation, { from, ...body });
    }
  }

  function noteSilent({ voters, accepted, arriving }: Operation): void {
    for (const id of voters) {
      if (!accepted.has(id) && !arriving.has(id)) silent.set(id, core.now + silenceMs);
    }
  }

  function endIfMostArrive(operation: Operation): void {
    if (!mostArrive(core, operation)) return;
    operation.hasMetHandover = true;
    backOff(operation, core.settings.arrivingRetryMs);
  }

  function onRefusal(
    operation: Operation,
    { from, promised, held }: {
      readonly from: NodeId;
      readonly promised: Ballot;
      readonly held: boolean;
    },
  ): void {
    operation.round = Math.max(operation.round, promised[1]);
    if (operation.phase === "create") {
      if (held) operation.refused.add(from);
      return endCreate(operation, from);
    }
    if (operation.phase !== "prepare" && operation.phase !== "accept") return;
    operation.refused.add(from);
    const { length } = operation.voters;
    if (operation.refused.size <= length - majority(length)) return;
    if (outbid(operation) === "now") start(operation);
    else backOff(operation);
  }

  function add(operation: Operation): void {
    const queue = queues.get(operation.key) ?? [];
    queue.push(operation);
    queues.set(operation.key, queue);
    total += 1;
    if (queue.length === 1) start(operation);
  }

  function abandon(sleptMs?: number): void {
    const all = queues.takeAll().flat();
    total = 0;
    for (const operation of all) {
      const { id, mine, change, deadlineAt } = operation;
      if (sleptMs !== undefined && change.kind === "get") {
        const again = { deadlineAt: deadlineAt + sleptMs, fastTried: false, waitedBehind: 0 };
        add(Object.assign(operation, again));
      } else done(id, mine.length === 0 ? { kind: "no_quorum" } : { kind: "unknown" });
    }
  }

  return {
    submit(request) {
      const { id, key, change } = request;
      const full = isFull(queues.get(key) ?? [], change) || total >= core.settings.operationsMax;
      if (full) return done(id, { kind: "busy" });
      if (core.stopped) return done(id, { kind: "no_quorum" });
      const slot = core.placement.slotOf(key);
      add(createOperation(request, { slot, now: core.now }));
    },
    reply,
    tick() {
      for (const operation of firsts(queues)) {
        if (!inTime(operation) || core.now < operation.until) continue;
        if (askRest(core, operation) || resend(operation)) continue;
        if (operation.phase === "create") noteSilent(operation);
        if (operation.phase !== "prepare" && operation.phase !== "accept") start(operation);
        else {
          operation.timeouts += 1;
          backOff(operation);
        }
      }
    },
    adopted() {
      kept.clear();
      times.clear();
      // No operation goes on in the next chain, since names of the ended one may be missing there.
      if (rosterOf(core) === undefined) return abandon();
      for (const operation of firsts(queues)) {
        operation.fastTried = false;
        if (inTime(operation)) backOff(operation);
      }
    },
    abandon,
    count: () => total,
  };
}

function firsts(queues: BusyMap<string, Operation[]>): Operation[] {
  return queues.items().flatMap((queue) => queue.slice(0, 1));
}

function askMore(core: Core, operation: Operation, count: number): void {
  const { ask, key, unasked } = operation;
  for (const to of unasked.slice(0, count)) core.send(to, { kind: "get", ask, key });
  operation.unasked = unasked.slice(count);
}

/**
 * Sends a read request to the voters that have not been asked yet. If the read has timed out
 * without a majority, it asks every voter that has not replied.
 * @returns whether any request was sent
 */
function askRest(core: Core, operation: Operation): boolean {
  const { phase, seen, deciders } = operation;
  if (phase !== "fast") return false;
  // Without a majority, a prepare would only make their disks busier.
  if (core.now >= operation.until && seen.size < majority(deciders.length)) {
    operation.unasked = deciders.filter((id) => !seen.has(id));
    for (const id of operation.unasked) core.paths.probe(id);
  }
  if (operation.unasked.length === 0) return false;
  operation.until = core.now + core.settings.fastReadMs +
    Math.min(...operation.unasked.map(core.paths.distanceMs));
  askMore(core, operation, operation.unasked.length);
  return true;
}
