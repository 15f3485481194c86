// Computers that have reported for some time that they cannot sync. Silence is no problem, because
// a laptop may be switched off.
//
// Any member can write a report, and a problem is posted in the pool's name. It therefore quotes
// only the computer's name, reduced to what a host name may contain.

import { counted } from "../../base/words.ts";
import {
  countTroubledFiles,
  hasLastingTrouble,
  type TroubleTimes,
} from "../../team/computers/sync_trouble.ts";
import type { SyncReport } from "../../team/computers/sync_report.ts";
import { type Problem, problem } from "./problem.ts";
import { urlComponent } from "../../base/well_formed.ts";

/** Any member can add computers, which must not crowd out the pool's own notifications. */
const problemsMax = 6;
const nameCharsMax = 63;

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

function describe(report: SyncReport): string {
  const { isWaiting, details } = report;
  const computer = `The computer ${
    report.computer.replace(/[^\p{L}\p{N}._-]+/gu, "-").slice(0, nameCharsMax)
  }`;
  if (details?.hasCrashed) {
    return `${computer} has stopped syncing, because sync exited with an error.`;
  }
  if (isWaiting) {
    return `${computer} has stopped syncing some changes until its user answers a question.`;
  }
  const failed = countTroubledFiles(report);
  const state = failed > 0 && !details?.failedFolders
    ? `cannot sync ${counted(failed, "file")}`
    : "has stopped syncing";
  return `${computer} ${state}${details?.isDiskFull ? ", because its disk is full" : ""}.`;
}

function adviceOn({ isWaiting, details }: SyncReport): string {
  if (isWaiting && !details?.hasCrashed) {
    return "Ask its user to answer it on the dashboard's Computers page.";
  }
  return details?.isDiskFull
    ? "Free up space on it, or deselect some of its folders on the dashboard's Computers page."
    : "The dashboard's Computers page shows its errors. If the computer is retired, remove it there.";
}
