// What one attempt of an operation depends on (proposer.ts): its ballot, its time, and when it can
// end early.

import { keptBallot, sameBallot } from "./ballot.ts";
import { type Core, isMember, rosterOf } from "./consensus_core.ts";
import { majority } from "./roster_change.ts";
import type { Operation } from "./running_operation.ts";
import { agreed, type ShownAt } from "./shown.ts";
import type { Ballot } from "./value.ts";
import type { NodeId } from "../../base/ids.ts";
import { deadlineExtensionMsMax } from "../../base/limits.ts";

/** How many times the retransmission interval may double. Retransmitting is cheap: no fsync. */
const attemptDoublingsMax = 2;
/** An operation's deadline is extended by at most this multiple of its original timeout. */
const extensionFactor = 4;

/** Rounds that an operation skips after its first refusal. They double, up to 4,096. */
const leadRounds = 16;
const leadDoublingsMax = 8;
/** After so many refusals, two proposers may be defeating each other. Then they need pauses. */
const hurriedRefusalsMax = 12;
/** From this refusal on, each wait is followed by two attempts: the first one learns the round. */
const starvedRefusals = 6;

/** How long a phase waits for replies on a LAN with fast disks. */
export function attemptMs(
  { prng, settings }: Pick<Core, "prng" | "settings">,
  { timeouts }: Pick<Operation, "timeouts">,
): number {
  const [low, high] = settings.attemptMs;
  return prng.between(low, high) * 2 ** Math.min(timeouts, attemptDoublingsMax);
}

/** The longest time by which an operation with this timeout can exceed its deadline. */
export function extensionMsOf(budgetMs: number): number {
  return Math.min(deadlineExtensionMsMax, extensionFactor * budgetMs);
}

/**
 * Whether an operation may exceed its deadline, because a majority of its voters still respond
 * (CONSENSUS.md P12).
 */
export function isExtended(core: Core, operation: Operation): boolean {
  const { deadlineAt, budgetMs, hasMetHandover, slot } = operation;
  const roster = rosterOf(core);
  if (hasMetHandover || core.now >= deadlineAt + extensionMsOf(budgetMs)) return false;
  if (roster === undefined || !isMember(core)) return false;
  const voters = core.placement.decidersOf(roster, slot);
  const responsive = voters.filter((id) =>
    core.alive.has(id) && core.paths.isResponsive(id, budgetMs / 2)
  );
  return responsive.length >= majority(voters.length);
}

/** Whether the operation's ballot is too old to use in another request (CONSENSUS.md P12). */
export function isExpired({ now, settings }: Core, { attemptAt }: Operation): boolean {
  return now - attemptAt >= settings.attemptMsMax;
}

/**
 * Returns the voters that have not yet replied in the operation's current consensus phase. Returns
 * none if the operation should retry with a new ballot instead of waiting.
 */
export function awaitedVoters(operation: Operation): readonly NodeId[] {
  const { phase, voters, seen, accepted, refused, arriving } = operation;
  if (refused.size + arriving.size > 0) return [];
  if (phase === "create" && accepted.size >= majority(voters.length)) return [];
  return voters.filter((id) => !(phase === "prepare" ? seen : accepted).has(id));
}

/** Whether a voter merely rejected a duplicate prepare, for a ballot that it already promised. */
export function isDuplicateRefusal(
  { request, seen }: Operation,
  { from, promised }: { readonly from: NodeId; readonly promised: Ballot },
): boolean {
  if (request === undefined || !sameBallot(promised, request.ballot)) return false;
  return request.kind === "accept" ? !request.sole : seen.has(from);
}

/** P4: whether an attempt can end without an accept. @throws never */
export function maySkipAccept(
  { change, mine, outcome, seen }: Operation,
  shownAt: ShownAt,
): boolean {
  const read = change.kind === "get";
  if (read && change.settle) return false;
  const failed = outcome?.kind === "failed";
  const idle = read || (failed && mine.length === 0);
  return idle && agreed([...seen.values()], shownAt) !== undefined;
}

/**
 * Ensures that an edit last ran on the value that it really replaced, because callers read their
 * results from that run. An earlier attempt can still win after a later one has edited a different
 * value; the edit then runs once more, and its return value is ignored (CONSENSUS.md P3).
 */
export function replayWinningEdit({ change, outcome, bases }: Operation): void {
  if (change.kind !== "edit" || outcome?.kind !== "ok" || bases.length < 2) return;
  const winner = bases.find(({ ballot }) => ballot === outcome.version);
  if (winner === undefined || winner === bases.at(-1)) return;
  try {
    change.edit(winner.value ?? undefined);
  } catch {
    // The change is already decided, so an error here must not report it as failed.
  }
}

/** P5: one boot never uses a ballot twice, or a late promise to the earlier one would count. */
export function nextBallot(core: Core, operation: Operation): Ballot {
  core.rounds = Math.max(core.rounds, operation.round) + 1;
  operation.round = core.rounds;
  return operation.ballot = [rosterOf(core)?.epoch ?? 0, core.rounds, core.self, core.boot];
}

/**
 * P10: plans the attempt after a refused one. The winner may go on to change the key, with a new
 * round each time. So the next round must be ahead of the one that the deciders named.
 * @returns when the attempt should begin
 */
export function outbid(operation: Operation): "now" | "later" {
  const { phase, seen, mine } = operation;
  operation.round += leadRounds * 2 ** Math.min(operation.refusals, leadDoublingsMax);
  const refusals = ++operation.refusals;
  // P9: the kept ballot was out of date. That does not show that another node is writing now.
  if (phase === "accept" && seen.size === 0) return "now";
  // A value that was sent needs its answer soon, since a register lists only its last versions.
  if (mine.length > 0 && refusals <= hurriedRefusalsMax) return "now";
  return refusals >= starvedRefusals && refusals % 2 === 0 ? "now" : "later";
}

/** P9: deciders will have promised the next round, so no prepare may use it. */
export function noteKept(core: Pick<Core, "rounds">, ballot: Ballot): void {
  core.rounds = Math.max(core.rounds, keptBallot(ballot)[1]);
}

/** What decides whether a majority's answers are enough. */
export function shownAt(
  { slots }: Pick<Core, "slots">,
  { known, deciders, slot }: Operation,
): ShownAt {
  return { known, config: slots.config[slot] ?? 0, deciders: deciders.length };
}

/** Whether most deciders do not answer for the slot yet, and no other one may still answer. */
export function mostArrive({ alive }: Pick<Core, "alive">, operation: Operation): boolean {
  const { phase, arriving, refused, seen, voters } = operation;
  if (phase === "wait" || arriving.size < majority(voters.length)) return false;
  // The last one may be the sole decider so far.
  const silent = voters.filter((id) => !arriving.has(id) && !refused.has(id) && !seen.has(id));
  return !silent.some((id) => alive.has(id));
}
