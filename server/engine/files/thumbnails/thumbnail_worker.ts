// The thread that decodes pictures. It gets the bytes of a file, and answers with those of its
// thumbnail, or with none. JPEG and HEIC photos are decoded in WebAssembly, other pictures by Deno.

import { MiB } from "../../../../shared/base/limits.ts";
import {
  type PictureHeader,
  readPictureHeader,
} from "../../../../shared/files/thumbnails/picture_header.ts";
import { thumbnailWidth } from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import { growthCollector } from "../../../platform/work/idle_memory.ts";
import { withProfile } from "./colour_profile.ts";
import { decodeHeic, mayBeHeif } from "./heic_picture.ts";
import { decodeJpeg } from "./jpeg_picture.ts";

const jpegQuality = 0.75;
/** A collection costs a quarter as much as a thumbnail, so it waits for the garbage of a few. */
const garbageBytesMax = 24 * MiB;

/** A picture's file, and the most bytes that it may take when it is decoded. */
export interface ThumbnailOrder {
  readonly file: Uint8Array;
  readonly decodedBytes: number;
  /** Of the result, in pixels. */
  readonly shortSide: number;
}

type Limits = Omit<ThumbnailOrder, "file">;

/** V8 would keep the memory of many decoders and bitmaps, which the budget does not allow. */
const collectIfGrown = growthCollector(garbageBytesMax);

const port = self as unknown as {
  onmessage: (event: MessageEvent<ThumbnailOrder>) => void;
  postMessage(thumbnail: Uint8Array): void;
};
port.onmessage = async ({ data }) => {
  port.postMessage(await thumbnailOf(data).catch(() => new Uint8Array(0)));
  collectIfGrown();
};

async function thumbnailOf({ file, ...limits }: ThumbnailOrder): Promise<Uint8Array> {
  if (mayBeHeif(file)) {
    const { pixels, hasAlpha, profile } = await decodeHeic(file, limits);
    return await encode(await createImageBitmap(pixels), { mayBeTransparent: hasAlpha, profile });
  }
  const header = readPictureHeader(file);
  if (header?.jpeg !== undefined) {
    const { data, width, height } = decodeJpeg({ ...header, ...header.jpeg }, limits);
    return await encode(await createImageBitmap(new ImageData(data, width, height)), header);
  }
  const bitmap = header && await whole(header, limits);
  if (header === undefined || bitmap === undefined) return new Uint8Array(0);
  return await encode(bitmap, header);
}

async function encode(
  bitmap: ImageBitmap,
  { mayBeTransparent, profile }: Pick<PictureHeader, "mayBeTransparent" | "profile">,
): Promise<Uint8Array> {
  const canvas = new OffscreenCanvas(bitmap.width, bitmap.height);
  const context = canvas.getContext("bitmaprenderer") as ImageBitmapRenderingContext;
  context.transferFromImageBitmap(bitmap);
  const type = mayBeTransparent ? "image/png" : "image/jpeg";
  const encoded = await canvas.convertToBlob({ type, quality: jpegQuality });
  return withProfile(await encoded.bytes(), profile);
}

function whole(header: PictureHeader, limits: Limits): Promise<ImageBitmap> | undefined {
  const resizeWidth = thumbnailWidth(header, limits);
  if (resizeWidth === undefined) return undefined;
  return createImageBitmap(new Blob([header.bytes as Uint8Array<ArrayBuffer>]), {
    resizeWidth,
    resizeQuality: "low",
    // A colour profile would go to a parser in C, inside the node's process.
    colorSpaceConversion: "none",
  });
}
