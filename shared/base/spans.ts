// Joins nearby ranges of a file, so that they share one read.

/** Bytes [offset, offset + length) of a file. `file` is needed only if there are several. */
export interface Extent {
  readonly file?: number;
  readonly offset: number;
  readonly length: number;
}

/** Bytes [start, end) of one file, and the extents in them. */
export interface Span<Member> {
  readonly start: number;
  end: number;
  readonly members: [Member, ...Member[]];
}

/** Groups nearby byte ranges into few reads. A range over `bytesMax` is read alone. */
export function spansOf<Member extends Extent>(
  extents: readonly Member[],
  { gapBytesMax, bytesMax }: Readonly<Record<"gapBytesMax" | "bytesMax", number>>,
): Span<Member>[] {
  const sorted = extents.toSorted((one, other) =>
    (one.file ?? 0) - (other.file ?? 0) || one.offset - other.offset
  );
  const spans: Span<Member>[] = [];
  for (const extent of sorted) {
    const [last, end] = [spans.at(-1), extent.offset + extent.length];
    const isNear = last !== undefined && last.members[0].file === extent.file &&
      extent.offset - last.end <= gapBytesMax && end - last.start <= bytesMax;
    if (isNear) {
      last.end = Math.max(last.end, end);
      last.members.push(extent);
    } else spans.push({ start: extent.offset, end, members: [extent] });
  }
  return spans;
}
