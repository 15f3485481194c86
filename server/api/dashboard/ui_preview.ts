// /ui/preview: stored bytes in a form that a frame of the dashboard can show. Any text, also source
// code and markup, is sent as plain text in a sandbox, and only its first part. A PDF is sent
// without a sandbox, because browsers do not show it in one. Pictures, sound and film need no
// frame: their elements run no scripts.
//
// Invariant: no answer has a type that can run scripts in the dashboard's origin.

import { isUtf8 } from "node:buffer";
import { joined } from "../../../shared/base/bytes.ts";
import { endingOf, isShownPicture } from "../../../web/pages/file_kind.ts";
import type { OpenFile } from "../../engine/files/pool.ts";
import { streamOf } from "../http/responses.ts";
import type { PreviewKind } from "../../../web/pages/file_view.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { sendFile, staleHeader } from "../rest/file_pull.ts";
import { dispositionOf, typeOfName } from "../http/media_types.ts";
import { nameFromPath, refuseServiceWorker } from "../http/requests.ts";
import type { App } from "../rest/routes.ts";
import type { Services } from "../rest/services.ts";

/** The longest text that is shown whole, or edited. */
export const textBytesMax: number = 256 * 1_024;
/** Files with these endings are shown as text. */
const textEndings: ReadonlySet<string> = new Set((
  "txt log md csv tsv json jsonl yaml yml toml ini conf xml html htm xhtml css js mjs " +
  "cjs jsx ts tsx mts cts py rb rs go c h cc cpp hpp java kt swift sh bash zsh fish ps1 " +
  "sql lua php pl r tex diff patch srt vtt dot lock env properties gitignore"
).split(" "));

/** Sound and films that browsers play. */
const playedTypes =
  /^(audio\/(mpeg|mp4|ogg|flac|wav|webm)|video\/(mp4|webm|ogg|x-matroska|quicktime))$/;

/** How a file is previewed, by its name. @throws never */
export function previewKind(name: string, size: number): PreviewKind {
  if (size === 0) return "none";
  if (isText(name)) return "text";
  if (isShownPicture({ name, size })) return "image";
  const type = typeOfName(name);
  if (type === "application/pdf") return "pdf";
  if (!playedTypes.test(type)) return "none";
  return type.startsWith("audio/") ? "audio" : "video";
}

/** Whether a file is a text, by its name. */
export function isText(name: string): boolean {
  return textEndings.has(endingOf(name)) || typeOfName(name).startsWith("text/");
}

/** A whole small text, with its byte order mark; undefined if it is long, binary or no UTF-8. */
export async function readText(file: OpenFile, signal?: AbortSignal): Promise<string | undefined> {
  const { size } = file.info;
  if (size > textBytesMax) return undefined;
  const pieces = size === 0
    ? []
    : await Array.fromAsync(file.read({ start: 0, end: size }, signal));
  const bytes = joined(pieces);
  if (bytes.includes(0) || !isUtf8(bytes)) return undefined;
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

/** Adds the route. @throws never */
export function routePreview(app: App, services: Services): void {
  app.get("/ui/preview/*", async (context) => {
    const request = context.req.raw;
    refuseServiceWorker(request.headers);
    const name = nameFromPath(request.url, 2);
    const file = await services.pool.open(name);
    const common = {
      "content-disposition": dispositionOf("inline", name),
      "cross-origin-resource-policy": "same-origin",
      "cache-control": "private, no-cache",
      "x-content-type-options": "nosniff",
    };
    switch (previewKind(name, file.info.size)) {
      case "pdf":
        return await sendFile(file, {
          request,
          headers: {
            ...common,
            "content-type": "application/pdf",
            "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'; " +
              "frame-ancestors 'self'; base-uri 'none'; form-action 'none'",
          },
        });
      case "text": {
        const end = Math.min(file.info.size, textBytesMax);
        await file.load(request.signal);
        return new Response(streamOf(file.read({ start: 0, end }, request.signal)), {
          headers: {
            ...common,
            ...staleHeader(file.info),
            "content-type": "text/plain; charset=utf-8",
            "content-length": String(end),
            "content-security-policy": "sandbox; default-src 'none'; frame-ancestors 'self'",
          },
        });
      }
      default:
        throw new SkyringError("not_found", "Cannot preview that kind of file");
    }
  });
}
