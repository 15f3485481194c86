// Which pictures get a thumbnail, and how large it is.

import { MiB } from "../../base/limits.ts";
import type { PictureHeader } from "./picture_header.ts";

/** The whole file is in memory while it is decoded. */
export const pictureBytesMax: number = 32 * MiB;
/** Enough for the 50 to 61 megapixels of phones and cameras. */
const pixelsMax = 64e6;
const [decodedBytesMin, decodedBytesMax] = [16 * MiB, 256 * MiB];
/** What a busy node and its system need without thumbnails. */
const otherBytes = 320 * MiB;
/** A tile of the grid on a screen with two pixels for each point. */
const shortSidePixels = 320;
const longSidePixels = 640;

/** Whether a file may have a thumbnail, by its name and size. */
export function mayHaveThumbnail(file: { readonly name: string; readonly size: number }): boolean {
  return file.size > 0 && file.size <= pictureBytesMax &&
    /\.(jpe?g|jpe|jfif|a?png|gif|webp|bmp)$/i.test(file.name);
}

/** What thumbnails may take of a machine with this memory. */
export function thumbnailBudget(
  memoryBytes: number,
): { readonly decodedBytes: number; readonly filesAtOnce: number } {
  // Decoding a picture takes up to twice its decoded size.
  const share = (memoryBytes - otherBytes) / 4;
  const decodedBytes = Math.max(decodedBytesMin, Math.min(decodedBytesMax, share));
  return { decodedBytes, filesAtOnce: share < 3 * pictureBytesMax ? 1 : 3 };
}

/** The thumbnail's width before it is turned; undefined if the picture is over a limit. */
export function thumbnailWidth(
  { width, height, pixelBytes }: Pick<PictureHeader, "width" | "height" | "pixelBytes">,
  decodedBytes: number = decodedBytesMax,
): number | undefined {
  const pixels = width * height;
  if (pixels > pixelsMax || pixels * pixelBytes > decodedBytes) return undefined;
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const scale = Math.min(1, shortSidePixels / short, longSidePixels / long);
  return short * scale < 1 ? undefined : Math.round(width * scale);
}

/** The end of a CID. It gives the thumbnail of each version of a file an address of its own. */
export function versionMarkOf(cid: string): string {
  return cid.slice(-12);
}
