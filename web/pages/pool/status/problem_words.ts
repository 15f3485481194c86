// The health report is worded for commands and programs. Where that names IDs which mean nothing on
// a page, the dashboard has its own sentences.

import type { Problem, ProblemCode } from "../../../../shared/upkeep/health/problem.ts";

const pageWords: Readonly<Partial<Record<ProblemCode, Pick<Problem, "message" | "action">>>> = {
  revocation_open: {
    message: "The revocation is not finished.",
    action: "Review the credentials that a lost machine or a former admin may still know.",
  },
};

/** The report with its problems as the dashboard words them. */
export function withPageWords<Report extends { readonly problems: readonly Problem[] }>(
  report: Report,
): Report {
  return {
    ...report,
    problems: report.problems.map((one) => ({ ...one, ...pageWords[one.code] })),
  };
}
