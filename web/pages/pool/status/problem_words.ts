// The health report is worded for commands and programs. Where that names IDs which mean nothing on
// a page, the problem's row has other sentences for the dashboard.

import { type Problem, problem } from "../../../../shared/upkeep/health/problem.ts";
import { problemKinds } from "../../../../shared/upkeep/health/problem_kinds.ts";

/** The report with its problems as the dashboard words them. */
export function withPageWords<Report extends { readonly problems: readonly Problem[] }>(
  report: Report,
): Report {
  const problems = report.problems.map((one) => {
    const { onPage } = problemKinds[one.code];
    return onPage ? problem(one.code, { ...one, ...onPage }) : one;
  });
  return { ...report, problems };
}
