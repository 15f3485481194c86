// Scales a picture down one tile at a time, so that it is never in memory at its full size.

/** In pixels. */
export interface Size {
  readonly width: number;
  readonly height: number;
}

/** A rectangle of RGBA pixels. It may extend beyond any edge of its picture. */
export interface Tile extends Size {
  readonly left: number;
  readonly top: number;
  readonly rowBytes: number;
  readonly data: Uint8Array;
}

/** One row or column of the result, and the range [start, end) of a tile that it covers. */
interface Span {
  readonly index: number;
  readonly start: number;
  readonly end: number;
}

/**
 * Returns the RGBA pixels of the smaller picture. Each is the mean of the pixels that it covers,
 * within the tile that contains its top left corner.
 */
export function scaleTiles(
  tiles: Iterable<Tile>,
  { from, to }: Readonly<Record<"from" | "to", Size>>,
): Uint8ClampedArray<ArrayBuffer> {
  const pixels = new Uint8ClampedArray(to.width * to.height * 4);
  for (const { left, top, width, height, rowBytes, data } of tiles) {
    const columns = spansOf({ offset: left, length: width, from: from.width, to: to.width });
    for (const row of spansOf({ offset: top, length: height, from: from.height, to: to.height })) {
      for (const column of columns) {
        const count = (row.end - row.start) * (column.end - column.start);
        for (let channel = 0; channel < 4; channel++) {
          let sum = 0;
          for (let y = row.start; y < row.end; y++) {
            for (let x = column.start; x < column.end; x++) {
              sum += data[y * rowBytes + x * 4 + channel] ?? 0;
            }
          }
          pixels[(row.index * to.width + column.index) * 4 + channel] = sum / count;
        }
      }
    }
  }
  return pixels;
}

function spansOf(
  { offset, length, from, to }: Readonly<Record<"offset" | "length" | "from" | "to", number>>,
): Span[] {
  const startOf = (index: number): number => Math.floor(index * from / to) - offset;
  const spans: Span[] = [];
  const first = Math.max(0, Math.ceil(offset * to / from));
  for (let index = first; index < to && startOf(index) < length; index++) {
    spans.push({ index, start: startOf(index), end: Math.min(length, startOf(index + 1)) });
  }
  return spans;
}
