// Patterns of policies and of CORS rules. A regular expression could take exponential time.

/** Whether a text fits a pattern in which `*` is any text and `?` is one character. */
export function fitsPattern(text: string, pattern: string): boolean {
  const [have, want] = [Array.from(text), Array.from(pattern)];
  let [at, next, star, resume] = [0, 0, -1, 0];
  while (at < have.length) {
    if (want[next] === "*") [star, resume] = [next++, at];
    else if (want[next] === "?" || want[next] === have[at]) [at, next] = [at + 1, next + 1];
    else if (star === -1) return false;
    else [at, next] = [++resume, star + 1];
  }
  return want.slice(next).every((character) => character === "*");
}
