// Backups that have failed, are overdue, or have lost their node. A pool that was never backed up
// has no such problem.

import { backupIdOf, conditionOf, lastFault } from "../../backup/backup_report.ts";
import { sinceText } from "../../base/words.ts";
import { type Problem, problem } from "./problem.ts";
import { run, tools } from "./remedy.ts";
import type { PoolFacts } from "./facts.ts";

const forget = [" If you no longer use this backup, ", run(tools.forgetBackup), "."];

/** One problem for each backup that has one. */
export function backupProblems({ backups = [], members, now }: PoolFacts): Problem[] {
  return backups.flatMap((report) => {
    const { target, since, hasSucceeded, everyMs = 0 } = report;
    const id = backupIdOf(target);
    if (report.node !== undefined && members.every((one) => one.id !== report.node)) {
      return problem("backup_orphaned", {
        id,
        message: `No node runs the backup to ${target}, because its node is not in the pool.`,
        action: [
          "Set it up on another node with its recovery key, on the dashboard's Backup page.",
          ...forget,
        ],
      });
    }
    const inDashboard = report.node && "Open the dashboard's Backup page to see what to fix.";
    const fault = lastFault(report, now);
    if (fault !== undefined) {
      const what = fault.state === "done" ? "completed, but a later step failed" : "has failed";
      return problem("backup_failed", {
        id,
        message: `The last backup to ${target} ${what}. ${
          fault.error ?? "No reason was reported"
        }.`,
        action: inDashboard ?? ["Fix the cause, and run the backup again.", ...forget],
      });
    }
    if (conditionOf(report, now) !== "overdue") return [];
    const last = hasSucceeded
      ? `The last one was ${sinceText(now - since)} ago`
      : "None has completed since it was set up";
    return problem("backup_overdue", {
      id,
      message: `A backup to ${target} is due every ${sinceText(everyMs)}. ${last}.`,
      action: inDashboard ??
        ["Check `skyring service status` on the computer that runs the backup.", ...forget],
    });
  });
}
