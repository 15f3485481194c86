import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { objectNameBytesMax } from "../../../../shared/base/limits.ts";
import { afterPrefix, beforePrefix } from "../../../../shared/names/prefix_bounds.ts";

const edges = ["\0", "/", "0", "\uD7FF", "\uE000", "\uFFFF", "\u{10000}", "\u{10FFFF}"];
const precedes = (one, other) => Buffer.compare(Buffer.from(one), Buffer.from(other)) < 0;

Deno.test("exactly the names with a prefix lie between its bounds", () => {
  const prefixes = ["", ...edges, ...edges.flatMap((first) => edges.map((next) => first + next))];
  const longest = (start) =>
    start + "\u{10FFFF}".repeat((objectNameBytesMax - Buffer.byteLength(start)) / 4);
  const names = prefixes.flatMap((start) => [start, `${start}a`, longest(start)]).slice(1);
  for (const prefix of prefixes) {
    const [before, after] = [beforePrefix(prefix), afterPrefix(prefix)];
    for (const name of names) {
      const isBetween = precedes(before, name) && precedes(name, after);
      assert.equal(isBetween, name.startsWith(prefix), JSON.stringify({ prefix, name }));
    }
  }
});
