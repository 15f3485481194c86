// Which pictures get a thumbnail, and how large it is. A preview is a thumbnail for a whole screen.

import { MiB } from "../../base/limits.ts";
import type { PictureHeader } from "./picture_header.ts";
import type { Size } from "./tile_scaling.ts";

/** The whole file is in memory while it is decoded. */
export const pictureBytesMax: number = 32 * MiB;
/** Enough for the 50 to 61 megapixels of phones and cameras. */
const pixelsMax = 64e6;
const [decodedBytesMin, decodedBytesMax] = [16 * MiB, 256 * MiB];
/** What a busy node and its system need without thumbnails. */
const otherBytes = 320 * MiB;
/** The short side of a thumbnail: a tile of the grid, on a screen with two pixels per point. */
export const tileSide = 320;
/** The short sides of previews: for phones and Full HD, and for larger screens. */
export const previewSides = [1_280, 1_920] as const;
/** A tile shows only the middle of a panorama, which must stay sharp. */
const panoramaSide = 8 * tileSide;
/** Deno resizes through a buffer of the old width and new height, with four floats per pixel. */
const resizePixelBytes = 16;
/** Encoding makes several copies of the result, at four bytes per pixel each. */
export const resultPixelBytes = 12;

/** Whether a file may have a thumbnail, by its name and size. */
export function mayHaveThumbnail(file: { readonly name: string; readonly size: number }): boolean {
  return file.size > 0 && file.size <= pictureBytesMax &&
    /\.(jpe?g|jpe|jfif|a?png|gif|webp|bmp|hei[cf]|hif)$/i.test(file.name);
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
  { decodedBytes = Infinity, shortSide = tileSide }: {
    readonly decodedBytes?: number;
    readonly shortSide?: number;
  } = {},
): number | undefined {
  const pixels = width * height;
  if (pixels > pixelsMax || pixels * pixelBytes > Math.min(decodedBytes, decodedBytesMax)) {
    return undefined;
  }
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const scale = Math.min(1, shortSide / short, Math.max(2 * shortSide, panoramaSide) / long);
  // The budget allows twice the decoded size, which covers resizing only to an ordinary tile.
  const isOrdinary = shortSide <= tileSide && long <= 4 * short;
  const resizeBytes = isOrdinary ? 0 : pixels * scale * resizePixelBytes;
  if (pixels * pixelBytes + resizeBytes / 2 > decodedBytes) return undefined;
  return short * scale < 1 ? undefined : Math.round(width * scale);
}

/** The short side of the preview for a screen with this short side, both in pixels. */
export function previewSideFor(screenSide: number): number {
  const [small, large] = previewSides;
  return screenSide <= 1.15 * small ? small : large;
}

/**
 * Whether an embedded thumbnail is good enough. An iPhone's has three quarters of a tile's size.
 * One with another aspect ratio has black bars, or predates a crop or rotation.
 */
export function canReplaceOriginal(
  { width, height }: Size,
  { original, shortSide }: { readonly original: Size; readonly shortSide: number },
): boolean {
  const distortion = width / height / (original.width / original.height);
  return Math.min(width, height) >= 0.75 * shortSide && Math.abs(distortion - 1) < 0.02;
}

/** The end of a CID. It gives the thumbnail of each version of a file an address of its own. */
export function versionMarkOf(cid: string): string {
  return cid.slice(-12);
}
