// Brings a decoded picture to its final size, and turns it upright in the same pass. Deno's own
// resizing takes several times as long, and a buffer of 16 bytes per pixel.
// Source: CIPA DC-008 (Exif), the tag Orientation

import { scaleTiles, type Size } from "./tile_scaling.ts";

/** Rows of red, green, blue and alpha. `data` starts at a multiple of four bytes. */
export interface Pixels extends Size {
  readonly data: Uint8ClampedArray<ArrayBuffer>;
}

/** Two channels of a pixel, with room to multiply each by a weight. */
const evenBytes = 0x00ff00ff;
const halves = 0x00800080;
const weightMax = 256;

/** Interpolates a picture linearly. `to` is its size before `orientation` turns it. */
export function resample(
  source: Pixels,
  { to, orientation }: { readonly to: Size; readonly orientation: number },
): Pixels {
  const { width, height, data } = source.width > 2 * to.width ? averaged(source, to) : source;
  const isTransposed = orientation >= 5 && orientation <= 8;
  const columns = tapsOf({ from: width, to: to.width }, [2, 3, 7, 8].includes(orientation));
  const rows = tapsOf({ from: height, to: to.height }, [3, 4, 6, 7].includes(orientation));
  const words = new Int32Array(data.buffer, data.byteOffset, width * height);
  const result = new Int32Array(to.width * to.height);
  // The extra pixel is the last one's neighbour, whose weight is 0.
  const line = new Int32Array(width + 1);
  const [stepX, stepY] = isTransposed ? [to.height, 1] : [1, to.width];
  for (const [y, row] of rows.entries()) {
    const upper = (row >> 8) * width;
    const lower = Math.min(upper + width, words.length - width);
    for (let x = 0; x < width; x++) {
      line[x] = mix(words[upper + x] ?? 0, words[lower + x] ?? 0, row & 0xff);
    }
    for (let x = 0, at = y * stepY; x < columns.length; x++, at += stepX) {
      const column = columns[x] ?? 0;
      result[at] = mix(line[column >> 8] ?? 0, line[(column >> 8) + 1] ?? 0, column & 0xff);
    }
  }
  const size = isTransposed ? { width: to.height, height: to.width } : to;
  return { ...size, data: new Uint8ClampedArray(result.buffer) };
}

/** Interpolation reads two neighbours, so it would skip pixels of a picture that is much larger. */
function averaged(from: Pixels, to: Size): Pixels {
  const data = new Uint8Array(from.data.buffer, from.data.byteOffset, from.data.length);
  const tile = { ...from, left: 0, top: 0, rowBytes: 4 * from.width, data };
  const twice = { width: 2 * to.width, height: Math.min(from.height, 2 * to.height) };
  return { ...twice, data: scaleTiles([tile], { from, to: twice }) };
}

/** The position in the source of each row or column of the result, in 256ths of a pixel. */
function tapsOf(
  { from, to }: Readonly<Record<"from" | "to", number>>,
  isFlipped: boolean,
): Int32Array {
  const taps = Int32Array.from({ length: to }, (_, index) => {
    const position = (index + 0.5) * from / to - 0.5;
    return Math.round(weightMax * Math.max(0, Math.min(from - 1, position)));
  });
  return isFlipped ? taps.reverse() : taps;
}

/** The weighted mean of two pixels. `weight` is that of the second, in 256ths. */
function mix(one: number, other: number, weight: number): number {
  const rest = weightMax - weight;
  const even = Math.imul(one & evenBytes, rest) + Math.imul(other & evenBytes, weight) + halves | 0;
  const odd = Math.imul(one >> 8 & evenBytes, rest) + Math.imul(other >> 8 & evenBytes, weight) +
      halves | 0;
  return even >> 8 & evenBytes | odd & ~evenBytes;
}
