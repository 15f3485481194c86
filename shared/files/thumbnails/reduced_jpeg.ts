// Decodes a JPEG picture at an eighth of its width and height. A JPEG stores blocks of 8 by 8
// pixels, and the first coefficient of each is the block's mean. So those coefficients alone are
// the small picture, and the large one, 180 MiB for 64 megapixels, is never in memory.
// Source: ITU T.81, annexes B, F and G; ITU T.871 (JFIF); CIPA DC-008 (Exif)

import {
  type Component,
  type Frame,
  type HuffmanTable,
  huffmanTable,
  readScan,
} from "./jpeg_scan.ts";

/** Pixels along one side of a block. */
export const blockPixels = 8;
/** A real picture has about ten scans. Each may cost a pass over all blocks. */
const scansMax = 64;

/** Upright rows of red, green, blue and alpha. */
export interface Pixels {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8ClampedArray<ArrayBuffer>;
}

/** What the segments have said so far. */
interface Reading {
  frame?: Frame;
  /** The step of the first coefficient, by the number of a quantization table. */
  readonly steps: number[];
  readonly tables: Map<number, HuffmanTable>;
  restartUnits: number;
  orientation: number;
  isRgb: boolean;
  scans: number;
}

/**
 * The small picture; undefined for a damaged file, and for rare kinds such as CMYK. The caller
 * limits the picture's size: see readPictureHeader().
 */
export function reducedJpeg(bytes: Uint8Array): Pixels | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const tables = new Map<number, HuffmanTable>();
  const reading: Reading = {
    steps: [],
    tables,
    restartUnits: 0,
    orientation: 1,
    isRgb: false,
    scans: 0,
  };
  try {
    for (let at = nextMarker(bytes, 2); at < bytes.length; at = nextMarker(bytes, at)) {
      const marker = view.getUint8(at + 1);
      if (marker === 0xd9) break;
      const end = at + 2 + view.getUint16(at + 2);
      if (end < at + 4 || end > bytes.length) return undefined;
      const segment = new DataView(bytes.buffer, bytes.byteOffset + at + 4, end - at - 4);
      if (marker === 0xda) takeScan(reading, { segment, coded: bytes.subarray(end) });
      else takeSegment(reading, { marker, segment });
      at = end;
    }
  } catch (error) {
    if (error instanceof RangeError) return undefined; // a segment or a scan is not as it must be
    throw error;
  }
  const { frame, isRgb, scans } = reading;
  return frame === undefined || isRgb || scans === 0 ? undefined : pixelsOf(frame, reading);
}

/** Skips coded data, in which 0xff is followed by a zero or a restart marker. */
function nextMarker(bytes: Uint8Array, from: number): number {
  for (let at = bytes.indexOf(0xff, from); at >= 0; at = bytes.indexOf(0xff, at + 1)) {
    const next = bytes[at + 1] ?? 0;
    if (next !== 0 && next !== 0xff && (next & 0xf8) !== 0xd0) return at;
  }
  return bytes.length;
}

function takeSegment(
  reading: Reading,
  { marker, segment }: { readonly marker: number; readonly segment: DataView },
): void {
  const begins = (text: string) =>
    segment.byteLength >= 12 &&
    [...text].every((one, at) => segment.getUint8(at) === one.charCodeAt(0));
  if (marker >= 0xc0 && marker <= 0xc2) {
    if (reading.frame !== undefined) throw new RangeError("a second frame");
    reading.frame = frameOf(segment, marker === 0xc2);
    reading.isRgb ||= String.fromCharCode(...reading.frame.components.map(({ id }) =>
      id
    )) === "RGB";
  } else if (marker === 0xdb) {
    for (let at = 0; at < segment.byteLength;) {
      const [isWide, number] = [segment.getUint8(at) > 15, segment.getUint8(at) & 15];
      reading.steps[number] = isWide ? segment.getUint16(at + 1) : segment.getUint8(at + 1);
      at += isWide ? 129 : 65;
    }
  } else if (marker === 0xc4) {
    for (let at = 0; at < segment.byteLength;) {
      const table = huffmanTable(segment, at + 1);
      reading.tables.set(segment.getUint8(at) & 0x13, table);
      at += 17 + table.symbols.length;
    }
  } else if (marker === 0xdd) reading.restartUnits = segment.getUint16(0);
  else if (marker === 0xe1 && begins("Exif")) reading.orientation = orientationOf(segment);
  else if (marker === 0xee && begins("Adobe")) reading.isRgb ||= segment.getUint8(11) === 0;
}

function frameOf(segment: DataView, isProgressive: boolean): Frame {
  const [height, width, count] = [segment.getUint16(1), segment.getUint16(3), segment.getUint8(5)];
  const parts = Array.from({ length: count }, (_, index) => {
    const [at, sampling] = [6 + 3 * index, segment.getUint8(7 + 3 * index)];
    const [across, down] = count === 1 ? [1, 1] : [sampling >> 4, sampling & 15];
    return { id: segment.getUint8(at), across, down, stepNumber: segment.getUint8(at + 2) & 15 };
  });
  const isUsual = segment.getUint8(0) === 8 && (count === 1 || count === 3) && width * height > 0 &&
    parts.every(({ across, down }) => across * down > 0 && across <= 4 && down <= 4);
  if (!isUsual) throw new RangeError("a rare kind of frame");
  const acrossMax = Math.max(...parts.map(({ across }) => across));
  const downMax = Math.max(...parts.map(({ down }) => down));
  const columns = Math.ceil(width / blockPixels / acrossMax);
  const rows = Math.ceil(height / blockPixels / downMax);
  const components = parts.map((part): Component => ({
    ...part,
    columns: Math.ceil(width * part.across / acrossMax / blockPixels),
    rows: Math.ceil(height * part.down / downMax / blockPixels),
    stride: columns * part.across,
    means: new Int16Array(columns * part.across * rows * part.down),
  }));
  return { width, height, columns, rows, acrossMax, downMax, components, isProgressive };
}

function takeScan(
  reading: Reading,
  { segment, coded }: { readonly segment: DataView; readonly coded: Uint8Array },
): void {
  const { frame, tables, restartUnits } = reading;
  const count = segment.getUint8(0);
  if (frame === undefined || count < 1 || count > 3) throw new RangeError("a scan out of place");
  // Such a scan has only the details inside the blocks.
  if (frame.isProgressive && segment.getUint8(1 + 2 * count) > 0) return;
  if (++reading.scans > scansMax) throw new RangeError("too many scans");
  const parts = Array.from({ length: count }, (_, index) => {
    const component = frame.components.find(({ id }) => id === segment.getUint8(1 + 2 * index));
    if (component === undefined) throw new RangeError("an unknown component");
    const numbers = segment.getUint8(2 + 2 * index);
    return { component, first: tables.get(numbers >> 4), rest: tables.get(0x10 | numbers & 15) };
  });
  const bits = frame.isProgressive ? segment.getUint8(3 + 2 * count) : 0;
  readScan(coded, { frame, parts, restartUnits, isRefinement: bits > 15, shift: bits & 15 });
}

function orientationOf(exif: DataView): number {
  const [start, isLittle] = [6, exif.getUint8(6) === 0x49];
  const list = exif.byteLength < 14 ? Infinity : start + exif.getUint32(start + 4, isLittle);
  const count = list + 2 <= exif.byteLength ? exif.getUint16(list, isLittle) : 0;
  for (let at = list + 2; at < list + 2 + 12 * count && at + 12 <= exif.byteLength; at += 12) {
    if (exif.getUint16(at, isLittle) === 0x112) return exif.getUint16(at + 8, isLittle);
  }
  return 1;
}

function pixelsOf(frame: Frame, { steps, orientation }: Reading): Pixels {
  const columns = Math.ceil(frame.width / blockPixels);
  const rows = Math.ceil(frame.height / blockPixels);
  const isTransposed = orientation >= 5 && orientation <= 8;
  const [flipsX, flipsY] = [[2, 3, 7, 8], [3, 4, 6, 7]].map((some) => some.includes(orientation));
  const data = new Uint8ClampedArray(columns * rows * 4).fill(255);
  const sample = (part: Component | undefined, x: number, y: number) => {
    if (part === undefined) return 0;
    const row = Math.floor(y * part.down / frame.downMax);
    const mean = part.means[row * part.stride + Math.floor(x * part.across / frame.acrossMax)];
    return (mean ?? 0) * (steps[part.stepNumber] ?? 1) / blockPixels;
  };
  const [luma, blueness, redness] = frame.components;
  for (let y = 0; y < rows; y++) {
    for (let x = 0; x < columns; x++) {
      const [left, top] = [flipsX ? columns - 1 - x : x, flipsY ? rows - 1 - y : y];
      const at = 4 * (isTransposed ? left * rows + top : top * columns + left);
      const [light, blue, red] = [
        sample(luma, x, y) + 128,
        sample(blueness, x, y),
        sample(redness, x, y),
      ];
      data[at] = light + 1.402 * red;
      data[at + 1] = light - 0.3441 * blue - 0.7141 * red;
      data[at + 2] = light + 1.772 * blue;
    }
  }
  return isTransposed
    ? { width: rows, height: columns, data }
    : { width: columns, height: rows, data };
}
