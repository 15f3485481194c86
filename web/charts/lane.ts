// The blocks of one node or tab as a row of marks, each for one block or one range of the ring. The
// held part of a mark is solid. The wanted part is above it and dashed, so colour is not the only
// sign. The words beside a lane say the same, so it is hidden from screen readers.

/** One mark. Its parts are fractions of the lane's height, and add up to at most 1. */
export interface LaneMark {
  readonly held: number;
  readonly wanted: number;
  /** Whether the node holds it without owning it. */
  readonly isSurplus?: boolean;
}

/** The colour of held blocks; `away` is for those of a node that does not respond. */
export type LaneTone = "held" | "away" | "tab";

const height = 18;
/** The smallest part that is still visible. */
const partMin = 2;
/** With fewer columns, the marks would be wider than they are high. */
const columnsMin = 32;

/** The lane as SVG. @throws never */
export function lane(marks: readonly LaneMark[], tone: LaneTone): string {
  const paths = { track: "", [tone]: "", surplus: "", wanted: "" };
  const sizeOf = (part: number) => part > 0 ? Math.max(partMin, Math.round(part * height)) : 0;
  marks.forEach((mark, x) => {
    const wanted = Math.min(sizeOf(mark.wanted), height - (mark.held > 0 ? partMin : 0));
    const held = Math.min(sizeOf(mark.held), height - wanted);
    if (held > 0) paths[mark.isSurplus ? "surplus" : tone] += `M${x} 0v-${held}`;
    if (wanted > 0) paths.wanted += `M${x} ${-held}v-${wanted}`;
  });
  const columns = Math.max(columnsMin, marks.length);
  paths.track = `M-.5 ${-height / 2}h${columns}`;
  const drawn = Object.entries(paths).filter(([, path]) => path !== "")
    .map(([name, path]) => `<path class="l-${name}" d="${path}"/>`);
  return `<svg class="lane" viewBox="-.5 ${-height} ${columns} ${height}" ` +
    `preserveAspectRatio="none" aria-hidden="true">${drawn.join("")}</svg>`;
}
