// Decodes a HEIC photo at a reduced size. Phones store a photo as tiles of about 512 pixels, so its
// decoder needs little memory.

import {
  canReplaceOriginal,
  resultPixelBytes,
  thumbnailWidth,
} from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import type { EmbeddedProfile } from "../../../../shared/files/thumbnails/picture_header.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { scaleTiles } from "../../../../shared/files/thumbnails/tile_scaling.ts";
import { type HeifFile, type HeifImage, openHeif } from "./libheif.ts";

/** A machine with a smaller budget cannot spare the memory to compile the library. */
const decodedBytesMin = 24 * MiB;

/** The pixels of a reduced picture. */
interface Decoded {
  readonly pixels: ImageData;
  readonly hasAlpha: boolean;
  readonly profile: EmbeddedProfile | undefined;
}

/** Whether the bytes begin as a HEIF container does. libheif checks the rest. */
export function mayBeHeif(bytes: Uint8Array): boolean {
  return String.fromCharCode(...bytes.subarray(4, 8)) === "ftyp";
}

/** Uses an embedded thumbnail if it suffices. @throws if the file is damaged or over a limit */
export async function decodeHeic(
  bytes: Uint8Array,
  limits: Readonly<Record<"shortSide" | "decodedBytes", number>>,
): Promise<Decoded> {
  if (limits.decodedBytes < decodedBytesMin) {
    throw new RangeError("Cannot decode the picture: this machine has too little memory");
  }
  const file = await openHeif(bytes, bytes.length + limits.decodedBytes);
  const { shortSide } = limits;
  try {
    const embedded = file.thumbnails()
      .find((image) => canReplaceOriginal(image, { original: file.primary, shortSide }));
    if (embedded !== undefined) return reduce(file, { ...limits, image: embedded });
  } catch {
    // The photo may be intact although its thumbnail is damaged.
  }
  return reduce(file, { ...limits, image: file.primary });
}

function reduce(
  file: HeifFile,
  { image, shortSide, decodedBytes }: {
    readonly image: HeifImage;
    readonly shortSide: number;
    readonly decodedBytes: number;
  },
): Decoded {
  const wanted = thumbnailWidth({ ...image, pixelBytes: 0 }, { shortSide });
  if (wanted === undefined) throw new RangeError("Cannot decode the picture: it is too large");
  // Most browsers cannot show the original, so a small machine makes a smaller preview, not none.
  const pixelsMax = decodedBytes / resultPixelBytes;
  const width = Math.min(wanted, Math.ceil(Math.sqrt(pixelsMax * image.width / image.height)));
  const height = Math.max(1, Math.round(image.height * width / image.width));
  const data = scaleTiles(file.tiles(image), { from: image, to: { width, height } });
  const profile = file.profileOf(image) ?? file.profileOf(file.primary);
  return { pixels: new ImageData(data, width, height), hasAlpha: image.hasAlpha, profile };
}
