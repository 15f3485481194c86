// The folded legend of the overview's ring and lanes.

import type { Sign } from "../../../charts/glyph.ts";
import { Legend } from "../../base/picture.tsx";
import type { RingSummary } from "../../base/pool_view.ts";

const laneWords = [
  ["held", "held"],
  ["wanted", "wanted"],
  ["surplus", "surplus"],
  ["tab", "extra, in a tab"],
] as const;

const tickWords = [
  [3, "tick-whole", "all copies"],
  [2, "tick-short", "some missing"],
  [1, "tick-last", "one left"],
  [0, "tick-none", "none"],
] as const;

const signWords: readonly (readonly [Sign, string])[] = [
  ["seeding", "online and up to date"],
  ["fetching", "fetching blocks"],
  ["full", "full"],
  ["looking", "looking for peers, not seen yet"],
  ["joining", "joining"],
  ["metadata", "fetching metadata"],
  ["picking", "checking blocks"],
  ["readonly", "read-only"],
  ["leaving", "leaving"],
  ["stopped", "stopped"],
  ["paused", "paused"],
  ["suspect", "not answering"],
  ["dead", "offline"],
  ["tab", "a browser tab with extra copies, or the visitors of a crowd link"],
];

/** Explains the lanes, and the signs that the ring has now. */
export function RingLegend(
  { ring: shape, hasTabs }: { readonly ring: RingSummary | null; readonly hasTabs: boolean },
) {
  if (shape === null) return null;
  const ticks = tickWords.filter(([state]) => shape.arcs.some((arc) => arc.ticks.get(state)));
  const signs = signWords.filter(([sign]) =>
    sign === "tab" ? hasTabs : shape.arcs.some((arc) => arc.sign === sign)
  );
  return (
    <details class="details" id="reading">
      <summary>How to read this</summary>
      <p class="caption">
        Each arc is a node. Its length is the node's share of the ring, and its filled part shows
        how full the node is, so the coloured area is the stored data. Each small tick represents
        1/512 of the blocks. It is longer when one of them has too few copies.
      </p>
      <p class="caption">
        In the lanes, marks in the same column stand for the same block. In a larger pool they stand
        for a range of the ring, and are as high as the node's share of it. A tab's copies are
        extra, and are not counted.
      </p>
      <div class="legends">
        <Legend items={laneWords.map(([key, words]) => [{ key }, words])} />
        {ticks.length > 0 && <Legend items={ticks.map(([, key, words]) => [{ key }, words])} />}
        <Legend items={signs.map(([sign, words]) => [{ sign }, words])} />
      </div>
    </details>
  );
}
