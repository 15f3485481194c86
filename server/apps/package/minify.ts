// Shrinks a bundled script, because Deno and V8 keep its text in memory. Names and line breaks
// remain, so stack traces are readable without a source map, which would have to be loaded too.
// `deno bundle --minify` cannot keep the names without adding a call to every closure.
//
// The input must be formatted as `deno bundle` does it: with spaces around each division operator.
// It would damage some rare forms, such as non-ASCII text in String.raw. minified_scripts_test.ts
// therefore compares the syntax trees of all bundled code before and after.

/** The tokens that need attention. The text between them is copied. */
const tokenPattern: RegExp = /\s+|\/\/.*|\/\*[^]*?\*\/|[/{}`"']/g;
/** The rest of a literal, by its first character. A part of a template ends at "`" or "${". */
const literalPatterns: Readonly<Record<string, RegExp>> = {
  '"': /[^"\\\n]*(?:\\.[^"\\\n]*)*"/y,
  "'": /[^'\\\n]*(?:\\.[^'\\\n]*)*'/y,
  "`": /[^`\\$]*(?:(?:\\[^]|\$(?!\{))[^`\\$]*)*(?:`|\$\{)/y,
  "/": /(?:[^/\\[\n]|\\.|\[(?:[^\]\\\n]|\\.)*\])+\//y,
};
/** Matches at a slash that follows an operand, and so starts no regular expression. */
const divisionPattern: RegExp =
  /(?<=(?:[\w$)\]}"'`]|\+\+|--) )(?<![^\w$.#](?:return|case|else|yield|await|typeof) )\/=? /y;
/** Two characters that would become one token without a space between them. */
const joiningPattern: RegExp = /^(?:[\w$\\/][\w$\\/#*]|\+\+|--|\d\.|<!|->)/;

/** Removes comments and spaces, except licence notices. @throws if a literal does not end */
export function minify(script: string): string {
  const parts: string[] = [];
  /** For each open brace, whether it is the "${" of a template. */
  const braces: boolean[] = [];
  let [last, gap, at] = ["", "", 0];
  const copyUpTo = (end: number): void => {
    if (end === at) return;
    if (gap === "\n" || gap === " " && joiningPattern.test(last + script[at])) parts.push(gap);
    parts.push(script.slice(at, end));
    [last, gap, at] = [script.charAt(end - 1), "", end];
  };
  const match = (pattern: RegExp, index: number): RegExpExecArray | null => {
    pattern.lastIndex = index;
    return pattern.exec(script);
  };
  for (let found = match(tokenPattern, 0); found !== null; found = match(tokenPattern, at)) {
    copyUpTo(found.index);
    const token = found[0] === "}" && braces.pop() ? "`" : found[0];
    if (/^(?:\s|\/[/*](?!!))/.test(token)) {
      gap = token.includes("\n") ? "\n" : gap || " ";
      at += token.length;
      continue;
    }
    const literal = match(divisionPattern, at) ? undefined : literalPatterns[token];
    const rest = literal === undefined ? "" : match(literal, at + 1)?.[0];
    if (rest === undefined) throw new Error(`Cannot minify ${script.slice(at, at + 80)}`);
    if (token === "{" || rest.endsWith("${")) braces.push(token !== "{");
    copyUpTo(at + token.length + rest.length);
  }
  copyUpTo(script.length);
  // V8 stores a script with two bytes for each character if a single character needs them.
  const escape = (one: string) => `\\u${one.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return parts.join("").replace(/[\u0080-\uffff]/g, escape);
}
