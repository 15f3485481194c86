// The ring, the main picture of the dashboard. The circle is all slots, grouped by their first
// owner. From outside to inside it has labels, ticks (slots), bands, stars, and edges to the
// successors. A band's length is the node's share and its thickness is how full the node is, so its
// area shows bytes.
//
// The same state gives the same text, so that a poll changes only a few paths.

import { glyphShape, toneOf } from "./glyph.ts";
import {
  bands,
  edges,
  type Flow,
  flowCurves,
  graticule,
  type LayerSizes,
  lookupPin,
  ticks,
} from "./ring_layers.ts";
import {
  placeArcs,
  type PlacedArc,
  placeLabels,
  type RingArc,
  type RingLabel,
  uprightLabelsMax,
} from "./ring_layout.ts";
import { clipped, escapeMarkup, polar, short } from "./svg.ts";
import { type RingTab, tabStars } from "./tab_stars.ts";

export interface RingOptions {
  /** What the picture shows, in words. */
  readonly title: string;
  readonly mini?: boolean;
  readonly flows?: readonly Flow[];
  /** A large word and up to two small lines in the middle. */
  readonly centre?: readonly string[];
  /** Index of the node that serves the page. */
  readonly here?: number;
  /** A place on the circle inside the n-th arc, and the owners as indexes. */
  readonly lookup?: {
    readonly arc: number;
    readonly part: number;
    readonly owners: readonly number[];
  };
  /** Curves to the nodes that the selected node knows. */
  readonly fingers?: readonly Hop[];
  /** The way of a lookup, drawn hop by hop. */
  readonly hops?: readonly Hop[];
  /** The tabs that seed. */
  readonly tabs?: readonly RingTab[];
  /** The link of a star; without it, there are no links. */
  readonly hrefOf?: (arc: RingArc) => string;
}

const usual: LayerSizes = { inner: 170, band: 22, star: 146, mini: false };
const crowded: LayerSizes = { inner: 170, band: 22, star: 156, mini: false };
const small: LayerSizes = { inner: 150, band: 44, star: 118, mini: true };

/** The ring as SVG; `arcs` in ring order, at least one. @throws never */
export function ring(arcs: readonly RingArc[], options: RingOptions): string {
  const mini = options.mini === true;
  const many = arcs.length > uprightLabelsMax;
  const sizes = mini ? small : many ? crowded : usual;
  const placed = placeArcs(arcs, mini);
  const box = mini ? "-206 -206 412 412" : many ? "-282 -282 564 564" : "-300 -252 600 504";
  const role = options.hrefOf === undefined ? "img" : "group";
  const arc = options.lookup === undefined ? undefined : placed[options.lookup.arc];
  return `<svg class="ring${mini ? " ring-mini" : ""}${many ? " ring-many" : ""}" ` +
    `viewBox="${box}" role="${role}" aria-label="${escapeMarkup(options.title)}">` +
    (mini ? "" : graticule()) + bands(placed, sizes) +
    (mini ? "" : ticks(placed)) + edges(placed, sizes) +
    (mini ? "" : tabStars(options.tabs ?? [])) +
    (options.flows === undefined ? "" : flowCurves(placed, options.flows, sizes)) +
    fingerCurves(placed, options.fingers ?? [], sizes.star) +
    hopCurves(placed, options.hops ?? [], sizes.star) +
    (options.lookup === undefined || arc === undefined ? "" : lookupPin(placed, {
      angle: arc.from + (arc.to - arc.from) * options.lookup.part,
      owners: options.lookup.owners,
    }, sizes)) +
    stars(placed, { ...options, sizes, many }) + centre(options.centre ?? []) + "</svg>";
}

type StarOptions = RingOptions & { readonly sizes: LayerSizes; readonly many: boolean };

function stars(arcs: readonly PlacedArc[], options: StarOptions): string {
  const labels = options.sizes.mini ? [] : placeLabels(arcs);
  const drawn = arcs.map((arc, index) => {
    const inside = star(arc, { ...options, isHere: options.here === index }) +
      label(arc, labels[index] ?? null, options.many ? 12 : 18);
    if (options.hrefOf === undefined) return `<g>${inside}</g>`;
    return `<a href="${escapeMarkup(options.hrefOf(arc))}">${inside}</a>`;
  });
  return `<g class="stars">${drawn.join("")}</g>`;
}

function star(arc: PlacedArc, options: StarOptions & { readonly isHere: boolean }): string {
  const [x, y] = polar(options.sizes.star, arc.middle).map(short);
  const scale = options.sizes.mini ? " scale(2)" : options.many ? " scale(.82)" : "";
  const mark = options.isHere ? `<circle class="mark" r="9.4"/>` : "";
  const shape = `<g class="star is-${toneOf[arc.sign]}" transform="translate(${x} ${y})${scale}">` +
    `${mark}${glyphShape(arc.sign)}</g>`;
  if (options.sizes.mini) return shape;
  const words = `${arc.name}: ${arc.note === "" ? arc.sign : arc.note}, ` +
    `${Math.round(arc.full * 100)} % full`;
  return `<title>${escapeMarkup(words)}</title><circle class="hit" r="13" cx="${x}" cy="${y}"/>` +
    shape;
}

function label(arc: PlacedArc, place: RingLabel | null, lengthMax: number): string {
  if (place === null) return "";
  const loud = arc.sign !== "seeding";
  const leader = place.leader === null ? "" : `<path class="lead" d="${place.leader}"/>`;
  const name = `<text class="ring-name${loud ? " loud" : ""}" ${place.name}>` +
    `${escapeMarkup(clipped(arc.name, lengthMax))}</text>`;
  if (place.note === null) return leader + name;
  const tone = loud ? toneOf[arc.sign] : "quiet";
  const note = arc.note === "" ? `${Math.round(arc.full * 100)} % full` : arc.note;
  return `${leader}${name}<text class="ring-note is-${tone}" ${place.note}>` +
    `${escapeMarkup(note)}</text>`;
}

function centre(lines: readonly string[]): string {
  const [big, ...rest] = lines;
  if (big === undefined) return "";
  const below = rest.map((line, index) =>
    `<text class="centre-small" y="${22 + index * 15}">${escapeMarkup(line)}</text>`
  );
  return `<g class="centre"><text class="centre-big" y="2">${escapeMarkup(big)}</text>` +
    `${below.join("")}</g>`;
}

/** A curve between two nodes, by their indexes on the ring; -1 is a node that is not shown. */
export interface Hop {
  readonly from: number;
  readonly to: number;
}

/** Delays of the style sheet; later hops appear with the last one. */
const delaysMax = 8;

/** Thin curves to the nodes that one node knows. @throws never */
export function fingerCurves(arcs: readonly PlacedArc[], hops: readonly Hop[], radius: number) {
  return group("fingers", hops.map((hop) => curve(arcs, hop, { radius, look: "finger" })));
}

/** The way of a lookup. @throws never */
export function hopCurves(arcs: readonly PlacedArc[], hops: readonly Hop[], radius: number) {
  const looks = hops.map((_, index) => `hop hop-${Math.min(index + 1, delaysMax)}`);
  return group(
    "hops",
    hops.map((hop, index) => {
      return curve(arcs, hop, { radius, look: looks[index] ?? "hop" });
    }),
  );
}

function group(name: string, curves: readonly string[]): string {
  const drawn = curves.join("");
  return drawn === "" ? "" : `<g class="${name}" aria-hidden="true">${drawn}</g>`;
}

function curve(
  arcs: readonly PlacedArc[],
  { from, to }: Hop,
  { radius, look }: { readonly radius: number; readonly look: string },
): string {
  const [start, end] = [arcs[from], arcs[to]];
  if (start === undefined || end === undefined || start === end) return "";
  const at = (angle: number) => polar(radius - 10, angle).map(short).join(" ");
  const [[x, y], [otherX, otherY]] = [polar(radius, start.middle), polar(radius, end.middle)];
  // Neighbours are bent towards the middle, so that the curve leaves the circle of stars.
  const bend = `${short((x + otherX) * .22)} ${short((y + otherY) * .22)}`;
  return `<path class="${look}" pathLength="1" d="M${at(start.middle)}Q${bend} ${
    at(end.middle)
  }"/>`;
}

/** The few rules that a separate file needs, with the values of ring.css and the theme. */
const rules = `
svg{--track:#dfe2e8;--ink:#171e33;--ink-2:#444d66;--ink-3:#5d667d;--line:#777e8f;--chart:#dadfe8;
--sky:#edeff3;--held:#12836a;--wanted:#b47200;--risk:#cc3d14;--off:#747c8e;background:var(--sky);
font-family:system-ui,sans-serif}
@media (prefers-color-scheme:dark){svg{--track:#1d2638;--ink:#e9ecf4;--ink-2:#b3bbcf;
--ink-3:#8f99b3;--line:#6b7795;--chart:#161e30;--sky:#090d17;--held:#3cb99a;--wanted:#e5b04a;
--risk:#ff7d57;--off:#69748f}}
.is-held{--tone:var(--held)}.is-wanted{--tone:var(--wanted)}.is-risk{--tone:var(--risk)}
.is-off{--tone:var(--off)}.gs{fill:var(--tone)}
.gl{fill:none;stroke:var(--tone);stroke-width:1.7;stroke-linecap:round;stroke-linejoin:round}
.gdot{stroke-dasharray:.1 3.2;stroke-width:2}.gdash{stroke-dasharray:3 2.2}.gx{stroke-width:2.4}
.chart{fill:none;stroke:var(--chart)}.band{fill:none;stroke:var(--track)}
.fill{fill:none;stroke:var(--held)}.fill.is-off{stroke:var(--off)}
.fill-away{stroke-dasharray:2 2.4}.fill-away.is-risk{stroke:var(--risk)}
.fill-wanted{stroke:var(--wanted);stroke-dasharray:1.6 1.6}
.t{fill:none;stroke-dasharray:.46 .54;stroke-dashoffset:-.27}
.t3{stroke:var(--held);stroke-width:5}.t2{stroke:var(--wanted);stroke-width:9}
.t1{stroke:var(--risk);stroke-width:13}
.t0{stroke:var(--risk);stroke-width:17;stroke-dasharray:.16 .14 .16 .54}
.edge,.stem,.lead{fill:none;stroke:var(--line)}.edge-cut{stroke-dasharray:2 4}.lead{stroke-width:.8}
.hit{fill:none}.mark{fill:none;stroke:var(--ink);stroke-width:1.3}
text{fill:var(--ink);font-variant-numeric:tabular-nums}.ring-name{font-size:13px;font-weight:550}
.ring-note{font-size:11px;fill:var(--tone,var(--ink-3))}.centre text{text-anchor:middle}
.ring-many .ring-name{font-size:10px}.centre-big{font-size:31px;font-weight:600}
.centre-small{font-size:12px;fill:var(--ink-2)}`;

/** A drawn ring as a whole SVG document. @throws never */
export function standalone(ring: string): string {
  const open = ring.indexOf(">") + 1;
  const head = ring.slice(0, open).replace("<svg", `<svg xmlns="http://www.w3.org/2000/svg"`);
  return `${head}<style>${rules}</style>${ring.slice(open)}`;
}
