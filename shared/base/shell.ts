// Quotes the commands that Skyring prints for people to paste. They contain names that other users
// chose, so no part of a name may be expanded or executed. The output means the same in sh, bash,
// zsh and fish.

/** zsh expands a leading `=`, and fish a leading `%`. */
const plainWord = /^[\w./:@+,-][\w./:@+,=%-]*$/;

/** Quotes `text` as one argument, unless it needs no quotes. */
export function shellWord(text: string): string {
  // Backslashes go outside the quotes, because fish treats them as escapes inside.
  return plainWord.test(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`;
}

/**
 * Builds a command from trusted text and quoted arguments. If an operand looks like a flag, the
 * flags come first and `--` precedes the operands.
 * @example shellCommand("skyring mv", ["a b", "c"], ["--force"]) // skyring mv 'a b' c --force
 */
export function shellCommand(
  command: string,
  operands: readonly string[],
  flags: readonly string[] = [],
): string {
  const words = operands.some((operand) => operand.startsWith("-"))
    ? [...flags, "--", ...operands]
    : [...operands, ...flags];
  return [command, ...words.map(shellWord)].join(" ");
}
