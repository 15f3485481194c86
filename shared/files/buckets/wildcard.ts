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

/** Whether some text fits both patterns. */
export function patternsOverlap(one: string, other: string): boolean {
  const [left, right] = [Array.from(one), Array.from(other)];
  // Row by row: whether the rests of both patterns, from these places on, have a text in common.
  let below: boolean[] = [];
  for (let at = left.length; at >= 0; at--) {
    const row: boolean[] = [];
    for (let next = right.length; next >= 0; next--) {
      const [mine, theirs] = [left[at], right[next]];
      row[next] = mine === "*" || theirs === "*"
        ? below[next] === true || row[next + 1] === true
        : mine === undefined || theirs === undefined
        ? mine === theirs
        : (mine === theirs || mine === "?" || theirs === "?") && below[next + 1] === true;
    }
    below = row;
  }
  return below[0] === true;
}
