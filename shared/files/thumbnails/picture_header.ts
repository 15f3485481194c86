// Reads from a picture's header what decoding it would cost. A few bytes can describe billions of
// pixels, and the decoder has no limit of its own.
// Source: ITU T.81 annex B (JPEG), CIPA DC-008 (Exif), W3C PNG, GIF89a, RFC 9649 (WebP),
// BITMAPINFOHEADER (BMP)

import { joined } from "../../base/bytes.ts";

/** A picture as it is stored, before EXIF turns it. */
export interface PictureHeader {
  readonly width: number;
  readonly height: number;
  /** The decoder's memory for each pixel. It is 0 if the decoder scales, and limits itself. */
  readonly pixelBytes: number;
  readonly mayBeTransparent: boolean;
  /** What to give to the decoder. */
  readonly bytes: Uint8Array;
  readonly jpeg?: JpegHeader;
  readonly profile?: EmbeddedProfile | undefined;
}

/** An ICC colour profile, as its picture stores it. */
export interface EmbeddedProfile {
  readonly bytes: Uint8Array;
  readonly isDeflated?: boolean;
}

/** What only a JPEG file's header has. */
export interface JpegHeader {
  readonly isProgressive: boolean;
  readonly isCmyk: boolean;
  /** The EXIF tag, from 1 to 8 if it is valid. */
  readonly orientation: number;
}

/** Begins the JPEG segment that has a whole profile: part 1 of 1. */
export const jpegProfileTag = "ICC_PROFILE\0\x01\x01";
/** What fits into that segment. The profiles of phones and cameras have less than 4 KiB. */
export const profileBytesMax: number = 0xffff - 2 - jpegProfileTag.length;

/** Other chunks, such as texts and colour profiles, may be compressed and of any size. */
const pngChunks: ReadonlySet<string> = new Set(["IHDR", "PLTE", "tRNS", "eXIf", "IDAT", "IEND"]);

/** The header of a JPEG, PNG, GIF, WebP or BMP file; undefined for anything else. */
export function readPictureHeader(bytes: Uint8Array): PictureHeader | undefined {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  try {
    const found = readerOf(textAt(view, 0, 12))?.(view);
    if (found === undefined || found.width < 1 || found.height < 1) return undefined;
    return { bytes, ...found };
  } catch (error) {
    if (error instanceof RangeError) return undefined; // the file ends inside its header
    throw error;
  }
}

type Found = Omit<PictureHeader, "bytes"> & { readonly bytes?: Uint8Array } | undefined;

function readerOf(start: string): ((view: DataView) => Found) | undefined {
  if (start.startsWith("\xff\xd8\xff")) return readJpeg;
  if (start.startsWith("\x89PNG")) return readPng;
  if (start.startsWith("GIF8")) return readGif;
  if (start.startsWith("RIFF") && start.endsWith("WEBP")) return readWebp;
  return start.startsWith("BM") ? readBmp : undefined;
}

function readJpeg(view: DataView): Found {
  let orientation: number | undefined;
  let profile: EmbeddedProfile | undefined;
  for (let at = 2;;) {
    const marker = view.getUint8(at + 1);
    // Like libjpeg, skip padding and stray bytes between segments.
    if (view.getUint8(at) !== 0xff || marker === 0xff || marker === 0) at += 1;
    else if (marker >= 0xc0 && marker <= 0xc2) {
      const [height, width] = [view.getUint16(at + 5), view.getUint16(at + 7)];
      const [isProgressive, isCmyk] = [marker === 0xc2, view.getUint8(at + 9) === 4];
      const jpeg = { isProgressive, isCmyk, orientation: orientation ?? 1 };
      return { width, height, pixelBytes: 0, mayBeTransparent: false, jpeg, profile };
    } else if (marker === 0xc4 || marker >= 0xdb) {
      const end = at + 2 + view.getUint16(at + 2);
      if (marker === 0xe1 && textAt(view, at + 4, 4) === "Exif") {
        orientation ??= readOrientation(view, { start: at + 10, end });
      }
      if (marker === 0xe2 && textAt(view, at + 4, jpegProfileTag.length) === jpegProfileTag) {
        profile = { bytes: bytesOf(view).subarray(at + 4 + jpegProfileTag.length, end) };
      }
      at = end;
    } else return undefined;
  }
}

/** Damaged EXIF data has no orientation, but its picture may be intact. */
function readOrientation(
  view: DataView,
  { start, end }: Readonly<Record<"start" | "end", number>>,
): number | undefined {
  if (start + 8 > end) return undefined;
  const isLittle = view.getUint8(start) === 0x49;
  const list = start + view.getUint32(start + 4, isLittle);
  const count = list + 2 <= end ? view.getUint16(list, isLittle) : 0;
  for (let at = list + 2; at < list + 2 + 12 * count && at + 12 <= end; at += 12) {
    if (view.getUint16(at, isLittle) === 0x112) return view.getUint16(at + 8, isLittle);
  }
  return undefined;
}

function readPng(view: DataView): Found {
  if (textAt(view, 12, 4) !== "IHDR") return undefined;
  const all = bytesOf(view);
  let profile: EmbeddedProfile | undefined;
  const kept: Uint8Array[] = [];
  let mayBeTransparent = (view.getUint8(25) & 4) !== 0;
  let keptFrom = 0;
  for (let at = 8; at + 12 <= all.length;) {
    const type = textAt(view, at + 4, 4);
    const end = at + 12 + view.getUint32(at);
    if (type === "tRNS") mayBeTransparent = true;
    if (type === "iCCP") {
      const chunk = all.subarray(at + 8, end - 4);
      // A name and the method of compression come first.
      profile = { bytes: chunk.subarray(chunk.indexOf(0) + 2), isDeflated: true };
    }
    if (!pngChunks.has(type)) {
      if (at > keptFrom) kept.push(all.subarray(keptFrom, at));
      keptFrom = end;
    }
    at = end;
  }
  return {
    width: view.getUint32(16),
    height: view.getUint32(20),
    pixelBytes: view.getUint8(24) === 16 ? 8 : 4,
    mayBeTransparent,
    profile,
    bytes: keptFrom === 0 ? all : joined([...kept, all.subarray(keptFrom)]),
  };
}

function readGif(view: DataView): Found {
  const [width, height] = [view.getUint16(6, true), view.getUint16(8, true)];
  const flags = view.getUint8(10);
  let at = 13 + (flags & 0x80 ? 6 << (flags & 7) : 0);
  while (view.getUint8(at) === 0x21) {
    for (at += 2; view.getUint8(at) > 0;) at += 1 + view.getUint8(at);
    at += 1;
  }
  // The first frame has a size of its own.
  const framePixels = view.getUint16(at + 5, true) * view.getUint16(at + 7, true);
  if (view.getUint8(at) !== 0x2c || framePixels > width * height) return undefined;
  return { width, height, pixelBytes: 8, mayBeTransparent: true };
}

function readWebp(view: DataView): Found {
  const threeBytes = (at: number) => view.getUint32(at, true) & 0xffffff;
  switch (textAt(view, 12, 4)) {
    case "VP8 ": {
      const [width, height] = [threeBytes(26) & 0x3fff, threeBytes(28) & 0x3fff];
      return { width, height, pixelBytes: 5, mayBeTransparent: false };
    }
    case "VP8L": {
      const bits = view.getUint32(21, true);
      const [width, height] = [(bits & 0x3fff) + 1, (bits >>> 14 & 0x3fff) + 1];
      return { width, height, pixelBytes: 8, mayBeTransparent: (bits >>> 28 & 1) === 1 };
    }
    case "VP8X": {
      const [width, height] = [threeBytes(24) + 1, threeBytes(27) + 1];
      const mayBeTransparent = (view.getUint8(20) & 0x10) !== 0;
      const profile = textAt(view, 30, 4) === "ICCP"
        ? { bytes: bytesOf(view).subarray(38, 38 + view.getUint32(34, true)) }
        : undefined;
      return { width, height, pixelBytes: 12, mayBeTransparent, profile };
    }
    default:
      return undefined;
  }
}

function readBmp(view: DataView): Found {
  if (view.getUint32(14, true) < 40) return undefined; // the header of OS/2 has other fields
  const [width, height] = [view.getInt32(18, true), Math.abs(view.getInt32(22, true))];
  return { width, height, pixelBytes: 4, mayBeTransparent: view.getUint16(28, true) === 32 };
}

function bytesOf(view: DataView): Uint8Array {
  return new Uint8Array(view.buffer, view.byteOffset, view.byteLength);
}

function textAt(view: DataView, at: number, length: number): string {
  let text = "";
  for (let index = 0; index < length; index++) {
    text += String.fromCharCode(view.getUint8(at + index));
  }
  return text;
}
