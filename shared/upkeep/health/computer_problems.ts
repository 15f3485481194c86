// Computers that have reported for some time that they cannot sync. Silence is no problem, because
// a laptop may be switched off.

import { counted } from "../../base/words.ts";
import { hasLastingTrouble, type TroubleTimes } from "../../team/computers/sync_trouble.ts";
import type { SyncReport } from "../../team/computers/sync_report.ts";
import { type Problem, problem } from "./problem.ts";
import { urlComponent } from "../../base/well_formed.ts";

/** Any member can add computers, which must not crowd out the pool's own notifications. */
const problemsMax = 6;

/** The stored record of a computer. */
export interface ComputerFacts {
  readonly id: string;
  readonly value: TroubleTimes & { readonly report: SyncReport };
}

/** One problem for each computer in trouble, the oldest first. */
export function computerProblems(computers: readonly ComputerFacts[]): Problem[] {
  const troubled = computers.filter(({ value }) => hasLastingTrouble(value))
    .sort((one, other) => (one.value.troubledAt ?? 0) - (other.value.troubledAt ?? 0));
  const problems = troubled.slice(0, problemsMax).map(({ id, value: { report } }) =>
    problem("sync_stopped", {
      id,
      message: describe(report),
      action: adviceOn(report),
      link: ["Show the computer", `/ui/computer?name=${urlComponent(id)}`],
    })
  );
  const more = troubled.length - problems.length;
  return more === 0 ? problems : [
    ...problems,
    problem("sync_stopped", {
      message: `${counted(more, "more computer", "has")} stopped syncing.`,
      action: "Open the dashboard's Computers page to see why.",
    }),
  ];
}

function describe({ computer, failed, isWaiting, details }: SyncReport): string {
  if (isWaiting) {
    return `The computer ${computer} has stopped syncing some changes until its user answers a question.`;
  }
  const state = failed > 0 && !details?.failedFolders
    ? `cannot sync ${counted(failed, "file")}`
    : "has stopped syncing";
  return `The computer ${computer} ${state}.`;
}

function adviceOn({ isWaiting, details }: SyncReport): string {
  if (isWaiting) return "Ask its user to answer it on the dashboard's Computers page.";
  const [error] = details?.errors ?? [];
  const fix = error ? `It reports: ${error.replace(/\.$/, "")}.` : "Check its log.";
  return `${fix} If the computer is retired, remove it on the dashboard's Computers page.`;
}
