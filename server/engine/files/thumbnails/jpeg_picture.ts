// Decodes a JPEG photo at the fewest eighths of its size that suffice, so that a large one is never
// in memory at its full size.

import type {
  JpegHeader,
  PictureHeader,
} from "../../../../shared/files/thumbnails/picture_header.ts";
import { blockPixels, reducedJpeg } from "../../../../shared/files/thumbnails/reduced_jpeg.ts";
import { type Pixels, resample } from "../../../../shared/files/thumbnails/resampling.ts";
import {
  pictureBytesMax,
  resultPixelBytes,
  thumbnailWidth,
} from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import { decompress } from "./libjpeg.ts";

/** The upright picture at a reduced size. @throws if the file is damaged or over a limit */
export function decodeJpeg(
  picture: PictureHeader & JpegHeader,
  { shortSide, decodedBytes }: Readonly<Record<"shortSide" | "decodedBytes", number>>,
): Pixels {
  const width = thumbnailWidth(picture, { shortSide }) ?? Infinity;
  const height = Math.max(1, Math.round(picture.height * width / picture.width));
  if (width * height * resultPixelBytes > decodedBytes) {
    throw new RangeError("Cannot decode the picture: it is too large");
  }
  const eighths = Math.ceil(blockPixels * width / picture.width);
  const means = eighths === 1 && picture.isProgressive ? reducedJpeg(picture.bytes) : undefined;
  const pixels = means ?? decompress(picture.bytes, {
    to: {
      width: Math.ceil(picture.width * eighths / blockPixels),
      height: Math.ceil(picture.height * eighths / blockPixels),
    },
    format: picture.isCmyk ? "cmyk" : "rgba",
    memoryBytesMax: pictureBytesMax + decodedBytes,
  });
  const result = resample(pixels, { to: { width, height }, orientation: picture.orientation });
  if (picture.isCmyk) convertInks(result.data);
  return result;
}

/** Converts CMYK to RGBA without a colour profile. Files store each ink inverted, as Adobe does. */
function convertInks(data: Uint8ClampedArray): void {
  for (let at = 0; at < data.length; at += 4) {
    const light = (data[at + 3] ?? 0) / 255;
    for (let ink = at; ink < at + 3; ink++) data[ink] = (data[ink] ?? 0) * light;
    data[at + 3] = 255;
  }
}
