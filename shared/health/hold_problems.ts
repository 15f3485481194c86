// The problems of mass changes: a warning if the files look encrypted, and otherwise a notice.

import {
  acceptCommand,
  type Hold,
  holdWords,
  isAlarm,
  undoCommand,
  utcText,
  verdictWords,
} from "../undo/hold.ts";
import { type Problem, problem } from "./problem.ts";

/** One problem for each change. */
export function holdProblems(holds: readonly Hold[]): Problem[] {
  return holds.map((hold) => ({
    ...problem("mass_change", {
      files: [hold.folder],
      message: `${holdWords(hold)}.${verdictWords(hold)}`,
      action: `The pool keeps the earlier versions until ${utcText(hold.until)}, even if it gets ` +
        `full. ${adviceOn(hold)}`,
    }),
    ...!isAlarm(hold) && { severity: "info" },
    // A change that 0.5.0 has recorded was posted without an id, and must not be posted again.
    ...hold.grade !== undefined && { id: hold.id },
  }));
}

function adviceOn(hold: Hold): string {
  const [undo, accept] = [undoCommand(hold), acceptCommand(hold)];
  if (hold.undoneAt !== null) {
    return `If the files are correct, release the hold with \`${accept}\`.`;
  }
  return isAlarm(hold)
    ? "Revoke the key that was used (`skyring holds` prints the command), and undo the change " +
      `with \`${undo}\`. If the change was intended, accept it with \`${accept}\`.`
    : `If the change was a mistake, undo it with \`${undo}\`. To release the hold early, run ` +
      `\`${accept}\`.`;
}
