// The pieces bar: a file's blocks from left to right, one lane per copy, the first at the bottom.
//
//   y 0     cap: more copies than wanted
//   y 3..18 lanes: solid held, thin line on its way, bare track missing; one left in risk
//
// One unit is a block, and the page stretches the bar to its width. So when one block changes, a
// poll changes one number in one path.

import { boxPath, escapeMarkup, fillPaths, fine, runsOf } from "./svg.ts";

/** The state of one block, or of the worst of several. */
export interface Piece {
  readonly copies: number;
  /** Copies that are on their way. */
  readonly coming?: number;
  /** Whether there are more copies than wanted. */
  readonly extra?: boolean;
}

export interface PiecesOptions {
  /** Copies or shards wanted, 1 to 12. */
  readonly replicas: number;
  /** How many of them give a block. By default 1. */
  readonly need?: number;
  readonly label: string;
  /** Blocks between the marks where an inner block begins; 0 for none. */
  readonly seams?: number;
}

const top = 3;
const height = 15;

type Fill = "held" | "wanted" | "risk" | "surplus";

/** The bar as SVG; `pieces` has at least one. @throws never */
export function pieces(cells: readonly Piece[], options: PiecesOptions): string {
  const { replicas, need = 1, seams = 0 } = options;
  const count = cells.length;
  const gap = replicas > 1 ? Math.min(1, 2 / replicas) : 0;
  const lane = (height - gap * (replicas - 1)) / replicas;
  const fills: Record<Fill, string> = { held: "", wanted: "", risk: "", surplus: "" };
  let track = "";
  for (let index = 0; index < replicas; index++) {
    const y = top + height - (index + 1) * lane - index * gap;
    track += boxPath(0, y, [count, lane]);
    paint(cells.map((cell) => laneFill(cell, { index, replicas, need })), (fill, x, width) => {
      if (fill === "wanted") fills.wanted += boxPath(x, y + lane * .3, [width, lane * .4]);
      else fills[fill] += boxPath(x, y, [width, lane]);
    });
  }
  paint(cells.map(({ copies }) => copies < need ? "risk" : ""), (_, x, width) => {
    fills.risk += boxPath(x, top, [width, 1.3]) + boxPath(x, top + height - 1.3, [width, 1.3]);
  });
  paint(cells.map(({ extra }) => extra === true ? "surplus" : ""), (_, x, width) => {
    fills.surplus += boxPath(x, 0, [width, 1.9]);
  });
  const label = escapeMarkup(options.label);
  const box = `viewBox="0 0 ${count} 21.5" preserveAspectRatio="none"`;
  return `<svg class="pieces" ${box} ` +
    `role="img" aria-label="${label}"><title>${label}</title>` +
    `<path class="p-track" d="${track}"/>${fillPaths(fills)}${seamPath(count, seams)}</svg>`;
}

function laneFill(
  cell: Piece,
  lane: { readonly index: number; readonly replicas: number; readonly need: number },
): Fill | "" {
  if (lane.index < cell.copies) {
    return cell.copies <= lane.need && lane.replicas > 1 ? "risk" : "held";
  }
  return lane.index < cell.copies + (cell.coming ?? 0) ? "wanted" : "";
}

function paint(
  cells: readonly (Fill | "")[],
  draw: (fill: Fill, x: number, width: number) => void,
): void {
  let x = 0;
  for (const { cell, count } of runsOf(cells)) {
    if (cell !== "") draw(cell, x, count);
    x += count;
  }
}

function seamPath(count: number, seams: number): string {
  if (seams <= 0) return "";
  let path = "";
  for (let x = seams; x < count; x += seams) path += `M${fine(x)} ${top}v${height}`;
  return path === "" ? "" : `<path class="seams" d="${path}"/>`;
}
