// Sentences about what an operation on many files has done. Each addition begins with a space.

import { holderLine } from "../../../../shared/jobs/folders/attachment.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";

/** The folder's page lists all that has moved with it. */
const linesTold = 5;

/** How many files were changed, such as "3 files were moved.", and which were not. */
export function changeWords(change: Outcome, verb: string, picks: readonly string[]): string {
  const isEmpty = change.files === 0 && change.stayed.length === 0;
  const folders = picks.filter(isFolder).length;
  const what = !isEmpty
    ? counted(change.files, "file", "was")
    : folders === 0
    ? "Nothing was"
    : counted(folders, "empty folder", "was");
  return `${what} ${verb}.${restWords(change, verb)}`;
}

/** The files that an operation has left as they were; "" if there are none. */
export function restWords(
  { stayed: [first], failed }: Pick<Outcome, "stayed" | "failed">,
  verb: string,
): string {
  if (first === undefined) return "";
  const others = failed > 1 ? ` and ${counted(failed - 1, "other file")} were` : " was";
  return ` ${first.name}${others} not ${verb}. ${first.detail}.`;
}

/** The access that a restore has not resumed; "" if there is none. */
export function stillPausedWords({ paused }: Outcome): string {
  return sentence("Still paused, because the folder's name was reused", paused?.map(holderLine));
}

/** A label with the first lines; "" if there are none. */
export function sentence(label: string, lines: readonly string[] = []): string {
  const more = lines.length > linesTold ? ` and ${lines.length - linesTold} more` : "";
  return lines.length === 0 ? "" : ` ${label}: ${lines.slice(0, linesTold).join(", ")}${more}.`;
}
