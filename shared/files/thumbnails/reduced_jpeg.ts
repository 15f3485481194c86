// Decodes a progressive JPEG picture at an eighth of its width and height. libjpeg would keep all
// of its coefficients, 180 MiB for 64 megapixels, which a small machine cannot spare. The first
// coefficient of each block of 8 by 8 pixels is the block's mean, and has scans of its own.
// Source: ITU T.81, annexes B and G; ITU T.871 (JFIF)

import {
  type Component,
  type Frame,
  type HuffmanTable,
  huffmanTable,
  readScan,
} from "./jpeg_scan.ts";
import type { Pixels } from "./resampling.ts";

/** Pixels along one side of a block. */
export const blockPixels = 8;
/** A real picture has about ten scans. Each may cost a pass over all blocks. */
const scansMax = 64;

/** What the segments have said so far. */
interface Reading {
  frame?: Frame;
  /** The step of the first coefficient, by the number of a quantization table. */
  readonly steps: number[];
  readonly tables: Map<number, HuffmanTable>;
  restartUnits: number;
  isRgb: boolean;
  scans: number;
}

/**
 * The small picture; undefined for a damaged file, and for other kinds such as CMYK. The caller
 * limits the picture's size: see readPictureHeader().
 */
export function reducedJpeg(bytes: Uint8Array): Pixels | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const tables = new Map<number, HuffmanTable>();
  const reading: Reading = {
    steps: [],
    tables,
    restartUnits: 0,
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
  if (marker === 0xc2) {
    if (reading.frame !== undefined) throw new RangeError("a second frame");
    reading.frame = frameOf(segment);
    reading.isRgb ||=
      String.fromCharCode(...reading.frame.components.map(({ id }) => id)) === "RGB";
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
  else if (marker === 0xee && begins("Adobe")) reading.isRgb ||= segment.getUint8(11) === 0;
}

function frameOf(segment: DataView): Frame {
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
  return { width, height, columns, rows, acrossMax, downMax, components };
}

function takeScan(
  reading: Reading,
  { segment, coded }: { readonly segment: DataView; readonly coded: Uint8Array },
): void {
  const { frame, tables, restartUnits } = reading;
  const count = segment.getUint8(0);
  if (frame === undefined || count < 1 || count > 3) throw new RangeError("a scan out of place");
  // Such a scan has only the details inside the blocks.
  if (segment.getUint8(1 + 2 * count) > 0) return;
  if (++reading.scans > scansMax) throw new RangeError("too many scans");
  const parts = Array.from({ length: count }, (_, index) => {
    const component = frame.components.find(({ id }) => id === segment.getUint8(1 + 2 * index));
    if (component === undefined) throw new RangeError("an unknown component");
    return { component, table: tables.get(segment.getUint8(2 + 2 * index) >> 4) };
  });
  const bits = segment.getUint8(3 + 2 * count);
  readScan(coded, { frame, parts, restartUnits, isRefinement: bits > 15, shift: bits & 15 });
}

function pixelsOf(frame: Frame, { steps }: Reading): Pixels {
  const columns = Math.ceil(frame.width / blockPixels);
  const rows = Math.ceil(frame.height / blockPixels);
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
      const at = 4 * (y * columns + x);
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
  return { width: columns, height: rows, data };
}
