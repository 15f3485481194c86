// The problem of a top folder whose earlier versions are held after a mass change.

import { type Hold, holdWords, utcText } from "../undo/hold.ts";
import { type Problem, problem } from "./problem.ts";

/** One problem for each hold. */
export function holdProblems(holds: readonly Hold[]): Problem[] {
  return holds.map((hold) => {
    const { folder, since, until, undoneAt } = hold;
    const word = (text: string) =>
      /^[\w./@:-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
    const restore = `skyring restore ${word(`${folder}@${new Date(since - 1).toISOString()}`)}`;
    const accept = `skyring holds --accept ${word(folder)}`;
    return problem("mass_change", {
      files: [folder],
      message: `${holdWords(hold)}.${undoneAt === null ? "" : " That was undone."}`,
      action: `The pool keeps the earlier versions until ${utcText(until)}, even if it gets ` +
        (undoneAt === null
          ? `full. Undo the change with \`${restore}\`, or accept it with \`${accept}\`. If ` +
            "the change also created new files, add `--trash-newer` to the restore."
          : `full. If the files are correct, release the hold with \`${accept}\`.`),
    });
  });
}
