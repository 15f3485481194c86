// Questions before something is replaced or deleted. Only a person at a terminal is asked. Scripts
// say by flags what they want.

import { printable } from "../../shared/base/visible.ts";
import { isYes } from "../platform/work/question.ts";
import type { Command } from "./command.ts";

const namesShown = 3;

/** The answer; undefined when nobody can be asked. Only `y` or `yes` agrees. */
export async function agrees(
  { terminal, signal }: Pick<Command, "terminal" | "signal">,
  question: string,
): Promise<boolean | undefined> {
  const answer = await terminal.ask(`${printable(question)} [y/N] `, signal);
  return answer === undefined ? undefined : isYes(answer);
}

/** The first names and how many others there are. @throws never */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, namesShown).join(", ");
  const more = names.length - namesShown;
  return more > 0 ? `${shown} and ${more} more` : shown;
}
