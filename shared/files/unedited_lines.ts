// Finds the lines that an edit has left alone. An editor shows some different lines alike, such as
// those with another line end or an invalid byte, so a line's position also counts.

/** For each line of the edited text, the index of the old line that it still is. */
export function findUneditedLines(
  { before, after }: Readonly<Record<"before" | "after", readonly string[]>>,
): (number | undefined)[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const places = Map.groupBy(before.keys(), (index) => before[index]);
  let next = 0;
  return after.map((line, index) => {
    if (index >= after.length - tail) return index + before.length - after.length;
    const found = nearestFrom(next, places.get(line) ?? []);
    if (found !== undefined) next = found + 1;
    return found;
  });
}

/** The first of the sorted numbers that is at least `least`, or else the last one. */
function nearestFrom(least: number, sorted: readonly number[]): number | undefined {
  let [low, high] = [0, sorted.length - 1];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] ?? 0) < least) low = middle + 1;
    else high = middle;
  }
  return sorted[low];
}
