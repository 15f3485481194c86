// The thread that decodes pictures. It gets the bytes of a file, and answers with those of its
// thumbnail, or with none. Deno's decoder turns the picture as its EXIF data says.

import { readPictureHeader } from "../../../shared/thumbnails/picture_header.ts";
import { thumbnailWidth } from "../../../shared/thumbnails/thumbnail_rules.ts";

const jpegQuality = 0.75;

const port = self as unknown as {
  onmessage: (event: MessageEvent<Uint8Array>) => void;
  postMessage(thumbnail: Uint8Array): void;
};
port.onmessage = async ({ data }) => {
  port.postMessage(await thumbnailOf(data).catch(() => new Uint8Array(0)));
};

async function thumbnailOf(file: Uint8Array): Promise<Uint8Array> {
  const header = readPictureHeader(file);
  const resizeWidth = header && thumbnailWidth(header);
  if (header === undefined || resizeWidth === undefined) return new Uint8Array(0);
  const bitmap = await createImageBitmap(new Blob([header.bytes as Uint8Array<ArrayBuffer>]), {
    resizeWidth,
    resizeQuality: "low",
    // A colour profile would go to a parser in C, inside the node's process.
    colorSpaceConversion: "none",
  });
  const canvas = new OffscreenCanvas(bitmap.width, bitmap.height);
  const context = canvas.getContext("bitmaprenderer") as ImageBitmapRenderingContext;
  context.transferFromImageBitmap(bitmap);
  const type = header.mayBeTransparent ? "image/png" : "image/jpeg";
  return await (await canvas.convertToBlob({ type, quality: jpegQuality })).bytes();
}
