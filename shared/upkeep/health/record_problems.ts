// The health problem of internal records that a node cannot read.

import { counted } from "../../base/words.ts";
import { type Problem, problem } from "./problem.ts";

const namedMax = 3;

/** One problem for all unreadable records, given their subjects, such as "bucket media". */
export function recordProblems(subjects: readonly string[]): Problem[] {
  if (subjects.length === 0) return [];
  const more = subjects.length > namedMax ? `, and ${subjects.length - namedMax} more` : "";
  return [problem("record_unreadable", {
    message: `The pool cannot read ${counted(subjects.length, "internal record")}: ` +
      `${subjects.slice(0, namedMax).join(", ")}${more}.`,
    action: "Until a record is reset, the operations that depend on it are refused. Run " +
      "`skyring records` to see what a reset would change.",
  })];
}
