// /ui/preview: stored bytes in a form that a frame of the dashboard can show. Any text, also source
// code and markup, is sent as plain UTF-8 in a sandbox, and only its first part. A PDF is sent
// without a sandbox, because browsers do not show it in one. Pictures, sound and film need no
// frame: their elements run no scripts.
//
// Invariant: no answer has a type that can run scripts in the dashboard's origin.

import { staleParameter } from "../../../../shared/api/parameters.ts";
import { atParameter } from "../../../../shared/api/read_parameters.ts";
import { parseParameters } from "../../http/parameter_values.ts";
import { urlOf } from "../../http/plain_request.ts";
import { bytesResponse, staleHeader } from "../../http/responses.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { poolAsked } from "../../rest/files/asked_pool.ts";
import { sendFile } from "../../rest/files/file_pull.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { mayBeText, previewKind, readStart } from "../../http/previews.ts";
import { chosenEncoding, decodeStored } from "../../http/stored_text.ts";
import { nameFromPath, refuseServiceWorker } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the route. @throws never */
export function routePreview(app: App, services: Services): void {
  openTo(app, "member").get("/ui/preview/*", async (context) => {
    const request = context.req.raw;
    refuseServiceWorker(request.headers);
    const name = nameFromPath(request.url, 2);
    const declared = { at: atParameter, stale: staleParameter };
    const { searchParams } = urlOf(request);
    const query = parseParameters(declared, searchParams);
    const encoding = chosenEncoding(searchParams.get("encoding"));
    const file = await poolAsked(services, { request, query }).open(name);
    const common = {
      "content-disposition": dispositionOf("inline", name),
      "cross-origin-resource-policy": "same-origin",
      "x-content-type-options": "nosniff",
    };
    const kind = previewKind(name, file.info.size);
    if (kind === "pdf") {
      return await sendFile(file, {
        request,
        headers: {
          ...common,
          "content-type": "application/pdf",
          "content-security-policy": "default-src 'none'; style-src 'unsafe-inline'; " +
            "frame-ancestors 'self'; base-uri 'none'; form-action 'none'",
          // The reader asks for ranges, and over plain HTTP the login needs a Referer.
          "referrer-policy": "same-origin",
        },
      });
    }
    const bytes = mayBeText(name) ? await readStart(file, request.signal) : undefined;
    const text = bytes &&
      (await decodeStored(bytes, { isStart: file.info.size > bytes.length, encoding }))?.text;
    if (bytes === undefined || text === undefined && kind !== "text") {
      throw new SkyringError("not_found", "Cannot preview that kind of file");
    }
    return bytesResponse(text === undefined ? bytes : new TextEncoder().encode(text), {
      status: 200,
      headers: {
        ...common,
        ...staleHeader(file.info),
        "content-type": "text/plain; charset=utf-8",
        "content-security-policy": "sandbox; default-src 'none'; frame-ancestors 'self'",
      },
    });
  });
}
