// The health of a pool: one pure function from its facts to a list of problems. The dashboard,
// /api/health, /metrics, notifications and the verbs all show this list, and judge nothing
// themselves. /ready shows the part that concerns one node (readiness.ts).
//
// Invariant: the status is "ok" only if every member answers and can write, every name has its
// deciders, and the members have counted all copies of every block. What is not known is a problem.

import { isEpochAccepted, isProblemAccepted } from "./acceptance.ts";
import { backupProblems } from "./backup_problems.ts";
import { codeZoneProblems, narrowProblems } from "./code_problems.ts";
import { copyProblems, designProblems, wellSummary } from "./copy_problems.ts";
import type { PoolFacts } from "./facts.ts";
import { holdProblems } from "./hold_problems.ts";
import { jobProblems } from "./job_problems.ts";
import { numericAddresses, singleRelays } from "./link_problems.ts";
import { memberProblems } from "./member_problems.ts";
import { nodeProblems, ownProblems, unreadyProblems } from "./node_problems.ts";
import { type HealthReport, isCalmChange, type Problem, problem } from "./problem.ts";
import { problemCodes } from "./problem_kinds.ts";
import { overloadAdvice } from "./overload.ts";
import { roomOf } from "./room.ts";
import { surveyOf } from "./survey.ts";
import { backlogProblems, zoneBacklogOf } from "./zone_backlog.ts";
import { earlyPurgeProblems, quotaPurgeAdvice } from "./early_purge.ts";
import {
  overdueProblems,
  scrubPeriodsOf,
  sleepAdvice,
  timeGapAdvice,
} from "./schedule_problems.ts";
import { emptiedAdvice, serviceAdvice } from "./disk_advice.ts";
import { revocationProblems } from "./revocation_problems.ts";
import { recordProblems } from "./record_problems.ts";
import { computerProblems } from "./computer_problems.ts";

/** Judges a pool. */
export function healthOf(facts: PoolFacts): HealthReport {
  const pool = surveyOf(facts);
  const room = roomOf(facts);
  const isKnown = facts.settled && facts.roster !== undefined;
  const zoneBacklog = isKnown ? zoneBacklogOf(pool.copies?.zoneBacklog, facts.backlogTrend) : null;
  const design = isKnown
    ? [
      ...designProblems(pool),
      ...codeZoneProblems(pool),
      ...singleRelays(pool),
      ...numericAddresses(pool),
    ]
    : [];
  const accepted = design.filter(({ code }) => isProblemAccepted(facts, code));
  const found = !isKnown ? [starting(facts)] : [
    ...memberProblems(pool),
    ...copyProblems(pool),
    ...backlogProblems(zoneBacklog),
    ...narrowProblems(pool),
    ...nodeProblems(pool, room),
    ...overdueProblems(pool),
    ...backupProblems(facts),
    ...computerProblems(facts.computers ?? []),
    ...jobProblems(facts),
    ...recordProblems(facts.unreadableRecords ?? []),
    ...revocationProblems(facts.revocation),
    ...earlyPurgeProblems(facts),
    ...design.filter((one) => !accepted.includes(one)),
  ];
  const unready = isKnown ? [...ownProblems(facts, found), ...unreadyProblems(pool, found)] : [];
  const problems = [...found, ...unready, ...holdProblems(facts.holds ?? [])].sort(byRank);
  const advice = [
    ...overloadAdvice(pool),
    ...sleepAdvice(pool),
    ...timeGapAdvice(pool),
    ...quotaPurgeAdvice(facts),
    ...emptiedAdvice(pool),
    ...serviceAdvice(pool),
  ];
  const scrubs = scrubPeriodsOf(pool);
  return {
    status: problems[0]?.severity ?? "ok",
    summary: problems.find((one) => !isCalmChange(one))?.message ?? wellSummary(pool, accepted),
    problems,
    accepted,
    ...advice.length > 0 && { advice },
    ...scrubs.length > 0 && { scrubs },
    expelled: facts.expelled.filter(({ epoch }) => !isEpochAccepted(facts, epoch))
      .map(({ id, name }) => ({ id, name })),
    room,
    blocksShort: isKnown ? pool.copies?.short ?? null : null,
    zoneBacklog,
  };
}

/** Before a node has heard from the others, it says nothing about them. */
function starting({ self, roster, settled }: PoolFacts): Problem {
  if (roster === undefined && settled) {
    return problem("node_read_only", {
      nodes: [self],
      message: `${self.name} has not found its pool, so nothing can be saved or read through it.`,
      action: "Check the node's --join address, secret and network. See its log for the reason.",
    });
  }
  return problem("starting", {
    nodes: [self],
    message: `${self.name} has just started.`,
    action: "In a few seconds the node will know which nodes are online and how many copies exist.",
  });
}

function byRank(one: Problem, other: Problem): number {
  const rank = (problem: Problem) =>
    isCalmChange(problem) ? problemCodes.length : problemCodes.indexOf(problem.code);
  return rank(one) - rank(other);
}
