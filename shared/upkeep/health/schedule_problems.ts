// Reports health problems that build up over time: overdue tasks, each node's scrub period,
// machines that sleep, and gaps in a clock.

import { capital, counted, listed, sinceText } from "../../base/words.ts";
import type { OverdueTask } from "../../cluster/membership/node_report.ts";
import { sleepGraceDays } from "../admin/pool_settings.ts";
import type { MemberFacts } from "./facts.ts";
import { type Advice, type Problem, problem, type ScrubPeriod } from "./problem.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";
import { tools } from "./remedy.ts";

/** What each periodic worker does. The phrase follows "has not finished". */
const activities: Readonly<Record<string, string>> = {
  accounts: "deleting old records of browser peers",
  collector: "deleting unused blocks",
  expiry: "applying expiry rules",
  "old records": "deleting expired records",
  references: "checking which blocks are in use",
  snapshots: "a snapshot of its database",
  tombstones: "removing the records of deleted names",
  versions: "limiting the space of earlier versions",
};

/** The overdue tasks of all nodes that respond. */
export function overdueProblems({ present, now }: Survey): Problem[] {
  return present.flatMap((node) => [...overdueScrub(node, now), ...overdueTasks(node, now)]);
}

/** The scrub keeps its own code, because alert rules depend on it. */
function overdueScrub(node: MemberFacts, now: number): Problem[] {
  const { scrub, overdue } = node.report ?? {};
  if (!scrub?.isOverdue) return [];
  const task = overdue?.find(({ name }) => name === "scrubber");
  const state = scrub.lastAt === null
    ? `${node.name} has never finished checking its blocks for damage.`
    : `${node.name} last checked all its blocks ${sinceText(now - scrub.lastAt)} ago.`;
  return [problem("scrub_overdue", {
    nodes: [node],
    message: state + reasonSentence(task),
    action: ["Check the scrubber in ", tools.workers, " on that node, and leave the node running."],
  })];
}

function overdueTasks(node: MemberFacts, now: number): Problem[] {
  const { overdue = [], collectorWaits } = node.report ?? {};
  const hasOwnProblem = ({ name }: OverdueTask): boolean =>
    name === "scrubber" || name === "collector" && collectorWaits !== undefined;
  const tasks = overdue.filter((task) => !hasOwnProblem(task));
  if (tasks.length === 0) return [];
  const sentences = tasks.map((task) =>
    `${node.name} has not finished ${activities[task.name] ?? task.name} for ` +
    `${sinceText(now - task.completedAt)}.${reasonSentence(task)}`
  );
  return [problem("task_overdue", {
    nodes: [node],
    message: sentences.join(" "),
    action: [
      `Keep all nodes online until ${node.name} has caught up. `,
      tools.workers,
      ` on that node shows the state of ${listed(tasks.map(({ name }) => `"${name}"`))}.`,
    ],
  })];
}

function reasonSentence(task: OverdueTask | undefined): string {
  return task?.reason ? ` ${capital(task.reason)}.` : "";
}

/** The scrub period of each member that has reported one. */
export function scrubPeriodsOf({ members }: Survey): ScrubPeriod[] {
  return members.flatMap(({ id, name, report }) => {
    const { periodDays, lastAt = null } = report?.scrub ?? {};
    return periodDays === undefined ? [] : [{ id, name, periodDays, lastAt }];
  });
}

/** For example, "blocks are verified every 7 days on attic and nas; every 21 days on desk". */
export function describeScrubPeriods(scrubs: readonly ScrubPeriod[]): string {
  const groups = [...Map.groupBy(scrubs, ({ periodDays }) => periodDays)]
    .sort(([one], [other]) => one - other)
    .map(([days, nodes]) => `every ${counted(days, "day")} on ${namesOf(nodes)}`);
  return `blocks are verified ${groups.join("; ")}`;
}

/** Suggests a grace period that outlasts the regular absences of some nodes. */
export function sleepAdvice({ present, members, expelled }: Survey): Advice[] {
  const sleepers = present.flatMap(({ report }) => report?.sleepers ?? []);
  const nodes = [...members, ...expelled]
    .filter(({ id }) => sleepers.some(({ node }) => id.endsWith(node)));
  if (nodes.length === 0) return [];
  const hours = Math.max(...sleepers.map((sleeper) => sleeper.hours));
  const graceDays = Math.max(sleepGraceDays.min, Math.ceil(hours / 24) + 1);
  return [{
    code: "node_sleeps",
    message: `${namesOf(nodes)} ${verbFor(nodes, ["keeps", "keep"])} going offline for up to ` +
      `${counted(hours, "hour")}, and each time the pool rebuilds ` +
      `${verbFor(nodes, ["its", "their"])} copies.`,
    action:
      `To wait longer for any offline node, run \`skyring settings set grace ${graceDays}d\`. ` +
      "Only the time in which the other nodes run counts. " +
      "Blocks with only one copy left are still repaired at once.",
    graceDays,
  }];
}

/** Explains why expiry is late on nodes that do not believe their clock yet. */
export function timeGapAdvice({ present }: Survey): Advice[] {
  // A clock that is known to be wrong has its own problem, and waiting does not help.
  const nodes = present.filter(({ report }) => report?.timeGap && !report.clock);
  const gaps = nodes.flatMap(({ report }) => report?.timeGap ?? []);
  if (gaps.length === 0) return [];
  const days = Math.round(Math.max(...gaps.map(({ hours }) => hours)) / 24);
  const waitHours = Math.max(...gaps.map(({ waitHours }) => waitHours));
  return [{
    code: "clock_unconfirmed",
    message: `${namesOf(nodes)} ${verbFor(nodes, ["was", "were"])} off for ` +
      `${counted(days, "day")}, or the clock jumped ahead. That time does not count yet toward ` +
      "deleting expired data or ending locks.",
    action: "If the date is wrong, correct it. Otherwise, no action is needed: the wait ends " +
      `within ${counted(waitHours, "hour")} of running time.`,
  }];
}
