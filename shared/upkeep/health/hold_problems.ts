// Reports mass changes of files as health problems. Suspected ransomware is a warning until its
// changes are undone. Every other mass change is only informational.

import {
  acceptCommand,
  culpritOf,
  type Hold,
  holdWords,
  isAlarm,
  isUrgent,
  undoCommand,
  utcText,
  verdictWords,
} from "../../jobs/undo/hold.ts";
import { type Problem, problem } from "./problem.ts";
import { isoTime } from "../../base/times.ts";
import { byButton, type Link } from "./remedy.ts";
import { urlComponent } from "../../base/well_formed.ts";

/** One problem for each change. */
export function holdProblems(holds: readonly Hold[]): Problem[] {
  return holds.map((hold) => ({
    ...problem("mass_change", {
      files: [hold.folder],
      message: `${holdWords(hold)}.${verdictWords(hold)}`,
      action: [
        `The pool keeps the earlier versions until ${utcText(hold.until)}, even if it gets full.`,
        byButton(` ${adviceOn(hold)}`),
      ],
      link: linkTo(hold),
    }),
    ...!isUrgent(hold) && { severity: "info" },
    // A change without a grade was posted without an id, and must not be posted again.
    ...hold.grade && { id: hold.id },
  }));
}

function linkTo(hold: Hold): Link {
  const change = hold.grade ? `&change=${urlComponent(hold.id)}` : "";
  const query = `folder=${urlComponent(hold.folder)}${change}`;
  return [isUrgent(hold) ? "Recover…" : "Review…", `/ui/undo?${query}`];
}

function adviceOn(hold: Hold): string {
  const accept = acceptCommand(hold);
  if (hold.undoneAt !== null) {
    return `If the files are correct, release the hold with \`${accept}\`.`;
  }
  if (isAlarm(hold)) {
    return 'Choose "Recover…" on the Files page, or run `skyring holds` for the commands that ' +
      `revoke the key and undo the change. If it was intended, accept it with \`${accept}\`.`;
  }
  const at = isoTime(hold.since - 1);
  // Omit the undo command if it would contain the ID of a user's key or session, because everyone
  // who can read the folder sees this advice.
  const undo = hold.keyId === undefined
    ? `undo it with \`${undoCommand(hold, { by: culpritOf(hold), at })}\``
    : "`skyring holds` shows how to undo it";
  return `If the change was a mistake, ${undo}. To release the hold early, run \`${accept}\`.`;
}
