// Quotes the commands that Skyring prints for people to paste. They contain names that other users
// chose, so no part of a name may be expanded or executed.

/**
 * Matches words that need no shell quotes. A word that starts with `=` or `%` does not match,
 * because zsh or fish would expand it.
 */
const plainWord = /^[\w./:@+,-][\w./:@+,=%-]*$/;

/** Quotes `text` as one argument for sh, bash, zsh and fish, unless it needs no quotes. */
export function shellWord(text: string): string {
  // Backslashes go outside the quotes, because fish treats them as escapes inside.
  return plainWord.test(text) ? text : `'${text.replace(/['\\]/g, "'\\$&'")}'`;
}

/**
 * Quotes `text` as one argument for cmd.exe and PowerShell. They have no escape character in
 * common, so text that either could expand is replaced by a placeholder for the user to fill in.
 */
export function windowsWord(text: string): string {
  if (/^[\w./:-]+$/.test(text)) return text;
  // PowerShell also treats typographic quotes as quotes.
  if (/["“”„%`\p{Cc}]|\$(?![\\/ ]|$)/u.test(text)) return "<NAME>";
  // Unless they are doubled, trailing backslashes escape the closing quote.
  return `"${text.replace(/\\+$/, "$&$&")}"`;
}

/**
 * Builds a command for this computer's shell from trusted text and quoted arguments. If an operand
 * looks like a flag, the flags come first and `--` precedes the operands.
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
  const { navigator } = globalThis as { navigator?: { platform?: string } };
  const quote = navigator?.platform === "Win32" ? windowsWord : shellWord;
  return [command, ...words.map(quote)].join(" ");
}

/**
 * Splits a command into its program and arguments. Quotes group words, and nothing is expanded. A
 * backslash is an ordinary character, as in a path of Windows.
 * @returns undefined if a quote is not closed, or if it has an operator that only a shell obeys
 */
export function splitCommand(text: string): string[] | undefined {
  const quoted = /'([^']*)'|"([^"]*)"/g;
  if (/['"|&;<>`$]/.test(text.replace(quoted, ""))) return undefined;
  return text.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g)?.map((word) => word.replace(quoted, "$1$2"));
}
