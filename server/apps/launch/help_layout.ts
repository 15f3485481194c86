// The layout of every `--help`: no line is wider than a terminal of 80 columns. Node.js also loads
// this file.

const columns = 80;
/** A longer term stands on a line of its own, so that it does not narrow all explanations. */
const termWidthMax = 24;

/** Breaks `text` between words. Its first line follows `lead`, and the others are aligned to it. */
export function wrapped(lead: string, text: string): string {
  const lines: string[] = [];
  let line = "";
  // An optional part of a usage, such as [--to KEYS], stays on one line.
  for (const word of text.match(/\[[^[\]]{1,40}\]\S*|\S+/g) ?? []) {
    const fits = line === "" || lead.length + line.length + 1 + word.length <= columns;
    if (!fits) lines.push(line);
    line = fits && line !== "" ? `${line} ${word}` : word;
  }
  return lead + [...lines, line].join(`\n${" ".repeat(lead.length)}`);
}

/** Terms with their explanations in a second column, which begins after `width` characters. */
export function helpRows(
  rows: Readonly<Record<string, string>>,
  width = Math.max(0, ...Object.keys(rows).map(({ length }) => length > termWidthMax ? 0 : length)),
): string {
  return Object.entries(rows).map(([term, meaning]) =>
    term.length > width
      ? `  ${term}\n${wrapped(" ".repeat(width + 4), meaning)}`
      : wrapped(`  ${term.padEnd(width)}  `, meaning)
  ).join("\n");
}
