// Serves an offline file to the browser, with the same headers and ranges as a node would.

import { MiB } from "../../shared/base/limits.ts";
import { chooseRange } from "../../shared/files/byte_ranges.ts";
import { contentHeaders } from "../../shared/files/media_types.ts";
import { streamOf } from "../../shared/peer/byte_stream.ts";
import type { OfflineFile, OfflineState, OfflineStore } from "../tab/offline_store.ts";

/** Only the service worker serves this path. */
export const filePath = "/ui/offline/file";

/** The most that a player receives at once, where responses cannot be streamed. */
const playedBytesMax = 2 * MiB;

/**
 * Whether a service worker can stream a response. Firefox stops the worker 30 seconds after its
 * last event, and reports the truncated download as complete. No feature test reveals that.
 */
export function canWorkerStream(): boolean {
  return !isFirefox();
}

/** Collects content in a blob that the browser can keep on disk, and that no script must feed. */
export async function blobOf(content: AsyncIterable<Uint8Array>): Promise<Blob> {
  // A blob URL has the dashboard's origin, so its type must never let a script run.
  const type = "application/octet-stream";
  // Firefox moves a blob to disk only if it comes from a response.
  if (isFirefox()) {
    return await new Response(streamOf(content), { headers: { "content-type": type } }).blob();
  }
  const parts: Blob[] = [];
  for await (const bytes of content) parts.push(new Blob([bytes as BlobPart]));
  return new Blob(parts, { type });
}

/** The URL of a file. It names the version, so that a player never mixes ranges of two. */
export function fileUrl({ name, stored }: OfflineFile, { secret }: OfflineState): string {
  return `${filePath}?${new URLSearchParams({ name, cid: stored?.cid ?? "", secret })}`;
}

/** Responds to a request for fileUrl(). */
export async function fileResponse(request: Request, store: OfflineStore): Promise<Response> {
  const { name = "", cid, secret, download } = Object.fromEntries(
    new URL(request.url).searchParams,
  );
  const state = await store.state();
  const isAllowed = state !== undefined && !state.isLoggedOut && state.secret === secret;
  const stored = isAllowed ? (await store.file(name))?.stored : undefined;
  // WebKit keeps the partial file of a failed download, so check all blocks before sending any.
  if (stored === undefined || stored.cid !== cid || !await store.hasBlocks(stored.blocks.keys())) {
    const text = "Cannot open the file: this version is no longer stored in this browser";
    return new Response(text, { status: 404 });
  }
  const { size } = stored;
  const range = chooseRange(request.headers.get("range"), size);
  if (range.kind === "unsatisfiable") {
    return new Response(null, { status: 416, headers: { "content-range": `bytes */${size}` } });
  }
  const { start, end: requestedEnd } = range.kind === "part" ? range : { start: 0, end: size };
  const isStreamed = canWorkerStream();
  // A player requests the rest of a shortened range, so it need not wait for the whole file.
  const isPlayed = range.kind === "part" && ["audio", "video"].includes(request.destination);
  const end = isPlayed && !isStreamed
    ? Math.min(requestedEnd, start + playedBytesMax)
    : requestedEnd;
  const content = store.read({ ...stored, start, end });
  return new Response(isStreamed ? streamOf(content) : await blobOf(content), {
    status: range.kind === "part" ? 206 : 200,
    headers: {
      ...contentHeaders(name, { download: download !== undefined }),
      "accept-ranges": "bytes",
      "cache-control": "no-store",
      "content-length": String(end - start),
      ...range.kind === "part" && { "content-range": `bytes ${start}-${end - 1}/${size}` },
    },
  });
}

function isFirefox(): boolean {
  return navigator.userAgent.includes("Gecko/");
}
