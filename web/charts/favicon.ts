// The favicon while the pool has news: a disc in the colour of its state, with a mark so that
// colour is not the only sign. A favicon has no style sheet, so the colours are repeated here.

import type { Tone } from "./glyph.ts";

const exclamation = "M0-6v7M0 5.5v1";
const looks: Partial<Record<Tone, readonly [colour: string, mark: string]>> = {
  held: ["#12836a", "M-5 0l3.5 4l6.5-8"],
  risk: ["#cc3d14", "M-4.5-4.5l9 9M4.5-4.5l-9 9"],
};

/** The icon as a data URL. @throws never */
export function favicon(tone: Tone): string {
  const [colour, mark] = looks[tone] ?? ["#b47200", exclamation];
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="-12 -12 24 24">` +
    `<circle r="11.5" fill="${colour}"/><path d="${mark}" fill="none" stroke="#fff" ` +
    `stroke-width="3" stroke-linecap="round" stroke-linejoin="round"/></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(svg)}`;
}
