// The last hour as a ribbon: a column a minute, as high as the copies of the weakest block, with
// marks where nodes came and went.

import type { PoolMinute } from "../../shared/cluster/membership/pool_history.ts";
import { boxPath, escapeMarkup, fillPaths } from "./svg.ts";

const minuteMs = 60_000;
const minutesShown = 60;
/** In the picture's units: one column, the ribbon's height, and the space for marks above it. */
const [columnWidth, height, above] = [10, 36, 12];
const lanes = 3;

/** The ribbon up to `now`. @param label what it shows, in words @throws never */
export function ribbon(
  minutes: readonly PoolMinute[],
  { now, label }: { readonly now: number; readonly label: string },
): string {
  const last = Math.floor(now / minuteMs);
  const fills = { track: "", held: "", wanted: "", risk: "" };
  let marks = "";
  for (const { from, least, came, went } of minutes) {
    const column = minutesShown - 1 - (last - Math.floor(from / minuteMs));
    if (column < 0 || column >= minutesShown) continue;
    const x = column * columnWidth;
    if (least !== null) {
      const high = Math.max(2, least / lanes * height);
      const fill = least >= lanes ? "held" : least > 1 ? "wanted" : "risk";
      fills[fill] += boxPath(x, above + height - high, [columnWidth - 1, high]);
    }
    if (came.length > 0) marks += mark(x, "came", came);
    if (went.length > 0) marks += mark(x, "went", went);
  }
  fills.track = boxPath(0, above + height + 1, [minutesShown * columnWidth - 1, 1]);
  return `<svg class="ribbon" viewBox="0 0 ${minutesShown * columnWidth} ${above + height + 2}" ` +
    `role="img" aria-label="${escapeMarkup(label)}">${fillPaths(fills)}${marks}</svg>`;
}

/** A triangle upwards for nodes that came, a cross for those that went. */
function mark(x: number, kind: "came" | "went", names: readonly string[]): string {
  const shape = kind === "came" ? `M${x} 9h8l-4 -7z` : `M${x + 1} 2l6 7M${x + 7} 2l-6 7`;
  return `<path class="mark-${kind}" d="${shape}"><title>` +
    `${escapeMarkup(`${names.join(", ")} ${kind}`)}</title></path>`;
}
