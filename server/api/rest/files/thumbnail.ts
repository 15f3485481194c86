// Answers with the thumbnail or preview of a picture, for a file's address and for links.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  previewSideFor,
  tileSide,
  versionMarkOf,
} from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import type { OpenFile } from "../../../engine/files/read_results.ts";
import type { Thumbnails } from "../../../engine/files/thumbnails/thumbnails.ts";
import { lasting } from "../../http/caching.ts";
import { etagOf, isNotModified } from "../../http/conditions.ts";
import { bytesResponse } from "../../http/responses.ts";

/** Whether thumbnailResponse() serves this value of the `view` parameter. */
export function isThumbnailView(view: string | undefined): boolean {
  return view === "thumbnail" || view === "preview";
}

/**
 * 200 or 304 for a file that the caller may read. Browsers keep the answer if `v` in its address is
 * the mark of the file's version. @throws {SkyringError} not_found, busy, and as reading the file
 */
export async function thumbnailResponse(
  file: OpenFile,
  { request, query, thumbnails }: {
    readonly request: Request;
    readonly query: Pick<Parsed<typeof fileApi.getFile>["query"], "screen" | "v"> & {
      readonly view?: string | undefined;
    };
    readonly thumbnails: Pick<Thumbnails, "of">;
  },
): Promise<Response> {
  const { cid } = file.info;
  const isPreview = query.view === "preview";
  const shortSide = isPreview ? previewSideFor(query.screen) : tileSide;
  const tag = isPreview ? `${cid}.preview${shortSide}` : `${cid}.thumbnail`;
  const isLasting = query.v === versionMarkOf(cid);
  const headers = {
    ...isLasting && lasting({ open: false }),
    etag: etagOf(tag),
  };
  if (isNotModified(request.headers, { etag: headers.etag })) {
    return new Response(null, { status: 304, headers });
  }
  const bytes = await thumbnails.of(file, { shortSide, signal: request.signal });
  if (bytes === undefined) {
    throw new SkyringError(
      "not_found",
      "Cannot make a thumbnail: the file is damaged, too large, or not JPEG, HEIC, PNG, GIF, " +
        "WebP or BMP",
    );
  }
  const type = bytes[0] === 0xff ? "image/jpeg" : "image/png";
  return bytesResponse(bytes, { status: 200, headers: { ...headers, "content-type": type } });
}
