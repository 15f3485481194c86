// /api/parts: a large file in several requests, so that it passes the size limit of a proxy, and a
// broken connection costs only one part. Any node takes any request of an upload.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { partApi } from "../../../../shared/api/endpoints/part_endpoints.ts";
import { keptRangesMax } from "../../../../shared/api/part_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { labelsOfType } from "../../../../shared/files/stored_types.ts";
import {
  type PartSlice,
  PartUploads,
  type SentPart,
} from "../../../engine/files/buckets/part_uploads.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { requestDigests } from "../../http/digests.ts";
import { chunksOf, shareOf } from "../../http/plain_request.ts";
import { callerOf, checkedName, contentLength } from "../../http/requests.ts";
import { jsonResponse } from "../../http/responses.ts";
import { attributesOf, formOf, pushAnswer } from "./file_push.ts";
import { unlessLocked } from "./lock_condition.ts";
import { checkPlainName } from "./name_condition.ts";
import { renameCondition } from "./rename_condition.ts";

/** Adds the routes. */
export function routeParts(app: App, services: Services): void {
  const { pool, caller: { kind, id, keyId } } = services;
  const uploads = new PartUploads({ ...services, owner: [kind, id, keyId].join(" ") });
  serve(app, partApi.startUpload, async ({ query, body, request }) => {
    const { name, ...wish } = body;
    const form = formOf(query);
    const asked = { name: checkedName(name), ...wish, ...form, signal: request.signal };
    await checkPlainName(services, { request, name: asked.name });
    return jsonResponse(
      await unlessLocked(
        { request, now: services.now },
        ({ condition }) => uploads.begin({ ...asked, condition }),
      ),
    );
  });
  serve(app, partApi.getUpload, async ({ params }) => jsonResponse(await uploads.list(params.id)));
  routePartContent(app, uploads);
  serve(app, partApi.completeUpload, async ({ params, query, body, request }) => {
    const attributes = attributesOf(query);
    const asked = { ...callerOf(request), ...attributes, labels: () => labelsOfType(query.type) };
    const { operation } = query;
    const finalCheck = renameCondition(request, services);
    return pushAnswer(
      await unlessLocked(
        { request, now: services.now },
        ({ isFree: _, ...guard }) =>
          uploads.complete(params.id, {
            cids: body.parts,
            signal: request.signal,
            name: (parts, file) =>
              pool.join(parts, { ...file, ...asked, ...guard, operation, finalCheck }),
          }),
      ),
    );
  });
  serve(app, partApi.cancelUpload, ({ params }) => uploads.abort(params.id));
}

function routePartContent(app: App, uploads: PartUploads): void {
  serve(
    app,
    partApi.putPart,
    async ({ params, request }) =>
      jsonResponse(await uploads.put(params.id, partIn(request, params.number))),
  );
  serve(app, partApi.appendToPart, async ({ params, query, request }) => {
    const slice = { ...partIn(request, params.number), after: query.after, base: keptIn(query) };
    return jsonResponse(await uploads.append(params.id, slice));
  });
}

/** `keep` has inclusive byte ranges of the part, as in `0-99,200-299`. @throws {SkyringError} */
function keptIn(
  { base: cid, keep }: Parsed<typeof partApi.appendToPart>["query"],
): PartSlice["base"] {
  if (cid === undefined && keep === undefined) return undefined;
  const texts = keep?.split(",") ?? [""];
  if (
    cid === undefined || texts.length > keptRangesMax ||
    !texts.every((one) => /^\d{1,15}-\d{1,15}$/.test(one))
  ) {
    const text =
      `Cannot use 'keep': it requires 'base' and 1 to ${keptRangesMax} ranges such as 0-1023`;
    throw new SkyringError("bad_request", text);
  }
  const ranges = texts.map((one) => one.split("-").map(Number));
  return { cid, ranges: ranges.map(([start = 0, last = 0]) => ({ start, end: last + 1 })) };
}

/** The part that a request brings. @throws {SkyringError} bad_request */
export function partIn(request: Request, number: number): SentPart {
  return {
    number,
    bytes: chunksOf(request),
    onName: (name) => shareOf(request)?.nameFile(name),
    contentLength: contentLength(request.headers),
    digests: requestDigests(request.headers),
    signal: request.signal,
  };
}
