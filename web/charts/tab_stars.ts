// Tabs on the ring: stars inside the circle, because they own no slots. The first few have a name
// and their blocks. Their places leave the middle and the circle of the nodes free.

import { counted } from "../../shared/base/words.ts";
import { clipped, escapeMarkup, polar, short } from "./svg.ts";

/** A tab that seeds, or a crowd. `blocks` is undefined if a tab has not reported them. */
export interface RingTab {
  readonly name: string;
  readonly blocks?: number | undefined;
  /** Only a crowd has them. */
  readonly visitors?: number;
}

/** More stars could not be told apart. The number is beside the picture. */
export const tabStarsMax = 24;
const namedPlaces = [[0, -88], [0, 66], [-94, -34], [94, -34]] as const;
/** The others stand on two arcs, between the names. */
const small = { radii: [78, 96, 114], from: 1.85, step: 0.17 } as const;
const nameCharactersMax = 16;

/** The stars of tabs, the one with the most blocks first. @throws never */
export function tabStars(tabs: readonly RingTab[]): string {
  const stars = tabs.slice(0, tabStarsMax).map(({ name, blocks, visitors }, index) => {
    const holds = visitors !== undefined
      ? counted(visitors, "visitor")
      : blocks === undefined
      ? ""
      : counted(blocks, "block");
    const title = `<title>${escapeMarkup(name)}${holds && `: ${holds}`}</title>`;
    const place = namedPlaces[index];
    if (place === undefined) {
      return `<g>${title}${star(smallPlace(index - namedPlaces.length), 5)}</g>`;
    }
    const [x, y] = place;
    const shown = clipped(name, nameCharactersMax);
    // From 8 for an empty tab to 12 for 10,000 blocks.
    const tip = 8 + Math.min(4, Math.log10(1 + (visitors ?? blocks ?? 0)));
    return `<g>${title}${star(place, tip)}` +
      `<text class="tab-name" x="${x}" y="${y + 24}">${escapeMarkup(shown)}</text>` +
      `<text class="ring-note" x="${x}" y="${y + 37}">${holds}</text></g>`;
  });
  return stars.length === 0 ? "" : `<g class="tabs is-tab">${stars.join("")}</g>`;
}

function smallPlace(index: number): readonly [number, number] {
  const row = Math.floor(index / 2);
  const angle = small.from + Math.floor(row / small.radii.length) * small.step;
  return polar(small.radii[row % small.radii.length] ?? 0, index % 2 === 0 ? angle : -angle);
}

function star([x, y]: readonly [number, number], tip: number): string {
  const [far, near] = [short(tip), short(tip / 4)];
  return `<path class="gs" transform="translate(${short(x)} ${short(y)})" d="M0 -${far}` +
    `L${near} -${near}L${far} 0L${near} ${near}L0 ${far}L-${near} ${near}L-${far} 0` +
    `L-${near} -${near}z"/>`;
}
