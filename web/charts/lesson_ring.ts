// A small Chord ring as a picture: all places of the circle, the nodes, the pointers of the
// selected node, and the way of a lookup.

import { counted } from "../../shared/base/words.ts";
import { polar, short } from "./svg.ts";

export interface LessonRing {
  readonly places: number;
  readonly nodes: readonly number[];
  readonly selected: number | null;
  readonly successors: readonly number[];
  readonly fingers: readonly number[];
  /** The nodes that a lookup asked. */
  readonly path: readonly number[];
  readonly key: number | null;
}

const radius = 200;

/** The ring as SVG, with links that select a place. @throws never */
export function lessonRing(ring: LessonRing): string {
  const { places, selected, path } = ring;
  const angle = (at: number) => 2 * Math.PI * at / places;
  const point = (at: number, distance = radius) => polar(distance, angle(at)).map(short).join(" ");
  const curve = (from: number, to: number, look: string) => {
    const [[x, y], [otherX, otherY]] = [polar(radius, angle(from)), polar(radius, angle(to))];
    const bend = `${short((x + otherX) * .2)} ${short((y + otherY) * .2)}`;
    const ends = [point(from, radius - 10), point(to, radius - 10)];
    return `<path class="${look}" pathLength="1" d="M${ends[0]}Q${bend} ${ends[1]}"/>`;
  };
  const from = selected ?? -1;
  const fingers = [...new Set(ring.fingers)].filter((to) => to !== from)
    .map((to) => curve(from, to, "finger"));
  const next = ring.successors.slice(0, 1).filter((to) => to !== from)
    .map((to) => curve(from, to, "finger lesson-next"));
  const hops = path.slice(1).map((to, index) =>
    curve(path[index] ?? to, to, `hop hop-${Math.min(index + 1, 8)}`)
  );
  const nodes = new Set(ring.nodes);
  const stars = Array.from({ length: places }, (_, at) => place(ring, at, nodes.has(at)));
  return `<svg class="lesson-ring" viewBox="-240 -240 480 480" role="group" ` +
    `aria-label="A ring with ${counted(nodes.size, "node")}"><circle class="edge" r="${radius}"/>` +
    [...fingers, ...next, ...hops, ...stars].join("") + "</svg>";
}

/** One place with its number, as a link that selects it. */
function place({ places, selected, key }: LessonRing, at: number, isNode: boolean): string {
  const angle = 2 * Math.PI * at / places;
  const [x, y] = polar(radius, angle).map(short);
  const [textX, textY] = polar(radius + 22, angle).map(short);
  const look = `${isNode ? "lesson-node" : "lesson-place"}${at === selected ? " lesson-on" : ""}`;
  const size = isNode ? 8 : places > 64 ? 2.4 : 4;
  const text = isNode || places <= 32 || at === key
    ? `<text x="${textX}" y="${textY}" dy=".35em" text-anchor="middle">${at}</text>`
    : "";
  return `<a href="/?at=${at}" aria-label="${isNode ? "node" : "free position"} ${at}">` +
    `<circle class="${look}" cx="${x}" cy="${y}" r="${size}"/>${text}</a>`;
}
