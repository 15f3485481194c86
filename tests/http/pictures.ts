// Pictures for tests: four quarters in red, green, blue and white, in reading order.

import { joined } from "../../shared/base/bytes.ts";

const colours = { r: [255, 0, 0], g: [0, 255, 0], b: [0, 0, 255], w: [255, 255, 255] } as const;

/** A picture in that format. */
export async function pictureOf(
  { width = 96, height = 64, type = "image/jpeg" } = {},
): Promise<Uint8Array<ArrayBuffer>> {
  const pixels = new ImageData(width, height);
  const opaque = Uint8Array.from(Object.values(colours).flatMap((colour) => [...colour, 255]));
  const [quarters, words] = [new Uint32Array(opaque.buffer), new Uint32Array(pixels.data.buffer)];
  for (let at = 0; at < words.length; at++) {
    words[at] = quarters[(at % width >= width / 2 ? 1 : 0) + (at >= words.length / 2 ? 2 : 0)];
  }
  const canvas = new OffscreenCanvas(width, height);
  const context = canvas.getContext("bitmaprenderer") as ImageBitmapRenderingContext;
  context.transferFromImageBitmap(await createImageBitmap(pixels));
  return await (await canvas.convertToBlob({ type })).bytes();
}

/** A JPEG file with EXIF data that has only the orientation. */
export function oriented(jpeg: Uint8Array, orientation: number): Uint8Array<ArrayBuffer> {
  const exif = Uint8Array.fromHex(
    `ffe100224578696600004d4d002a000000080001011200030000000100${`0${orientation}`}000000000000`,
  );
  return joined([jpeg.subarray(0, 2), exif, jpeg.subarray(2)]);
}

/** A picture's size and the colours of its quarters, such as `96x64 rgbw`. */
export async function looksOf(bytes: Uint8Array<ArrayBuffer>): Promise<string> {
  const bitmap = await createImageBitmap(new Blob([bytes]));
  const { width, height } = bitmap;
  const data: Uint8Array = Reflect.get(bitmap, Symbol.for("Deno_bitmapData")).call(bitmap);
  return looksOfPixels({ width, height, data });
}

/** Like looksOf(), for a decoded picture. */
export function looksOfPixels(
  { width, height, data }: { width: number; height: number; data: ArrayLike<number> },
): string {
  const quarters = [[1, 1], [3, 1], [1, 3], [3, 3]].map(([x = 0, y = 0]) => {
    const at = ((height * y >> 2) * width + (width * x >> 2)) * data.length / (width * height);
    const isNear = (colour: readonly number[]) =>
      colour.every((value, index) => Math.abs(value - (data[at + index] ?? 0)) < 40);
    return Object.entries(colours).find(([, colour]) => isNear(colour))?.[0];
  });
  return `${width}x${height} ${quarters.join("")}`;
}

/**
 * The same picture in a format that Deno cannot encode:
 * - `with_thumbnail.heic`: 640x480, from `heif-enc -t 320`.
 * - `tiled.heic`: 2000x1500 in 8x6 tiles of 256 pixels, rotated like an iPhone's portrait photo.
 * - `p3.heic`: 96x64 with a Display P3 profile, from `vips icc_transform`.
 * - `cmyk.jpg`: 96x64 in CMYK, from `vips copy`.
 * - `progressive.jpg`: 96x64, from `jpegtran -progressive`.
 * - `clip.webm`: one second of 96x64 in VP8, from ffmpeg.
 */
export function mediaSample(name: string): Uint8Array<ArrayBuffer> {
  return Deno.readFileSync(new URL(`../golden/media/${name}`, import.meta.url));
}
