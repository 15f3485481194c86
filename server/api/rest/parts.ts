// /api/parts: a large file in several requests, so that it passes the size limit of a proxy, and a
// broken connection costs only one part. Any node takes any request of an upload.

import type * as v from "valibot";
import { text, whole } from "../../../shared/api/fields.ts";
import { fileAnswer } from "../../../shared/api/file_answers.ts";
import {
  keptRangesMax,
  partAnswer,
  partsList,
  partsMax,
  partsWish,
  partUploadAnswer,
} from "../../../shared/api/part_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  type PartSlice,
  PartUploads,
  type SentPart,
} from "../../engine/files/buckets/part_uploads.ts";
import { type App, bytesType, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { writeCondition } from "../http/conditions.ts";
import { requestDigests } from "../http/digests.ts";
import { chunksOf, urlOf } from "../http/plain_request.ts";
import {
  callerOf,
  checkedName,
  contentLength,
  operationIn,
  queryInteger,
  readJson,
} from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { attributesIn, formIn, formQuery, pushAnswer } from "./file_push.ts";
import { renameCondition } from "./rename_condition.ts";

/** A CID with its quotes and a comma, and room for spaces. */
const listBytesMax = partsMax * 80;

/** The number of a part in a path. */
export const partParams: Readonly<Record<"number", v.GenericSchema>> = {
  number: whole(1, partsMax),
};

/** The query of a request that appends to a part. */
export const sliceQuery: Readonly<Record<"after", v.GenericSchema>> = { after: text };

/** Adds the routes. */
export function routeParts(app: App, services: Services): void {
  const { pool, caller: { kind, id, keyId } } = services;
  const uploads = new PartUploads({ ...services, owner: [kind, id, keyId].join(" ") });
  route(app, "POST /api/parts", {
    summary: "Starts a multipart upload, or returns the unfinished one with the same `key`",
    access: "member",
    query: formQuery,
    body: partsWish,
    gives: partUploadAnswer,
    handle: async ({ req: { raw } }) => {
      const { name, ...wish } = await readJson(raw, partsWish);
      const form = formIn(urlOf(raw).searchParams);
      const asked = { condition: writeCondition(raw.headers), signal: raw.signal };
      return jsonResponse(
        await uploads.begin({ name: checkedName(name), ...wish, ...form, ...asked }),
      );
    },
  });
  route(app, "GET /api/parts/:id", {
    summary: "An unfinished upload, and the parts received so far",
    access: "member",
    gives: partUploadAnswer,
    handle: async ({ req }) => jsonResponse(await uploads.list(req.param("id"))),
  });
  routePartContent(app, uploads);
  route(app, "POST /api/parts/:id", {
    summary: "Completes an upload: its parts become the file",
    access: "member",
    query: { mtime: text, mode: text, operation: text },
    body: partsList,
    gives: fileAnswer,
    statuses: [200, 201],
    handle: async ({ req }) => {
      const { raw } = req;
      const attributes = attributesIn(urlOf(raw).searchParams);
      const asked = { ...callerOf(raw), ...attributes, condition: writeCondition(raw.headers) };
      const operation = operationIn(raw);
      const finalCheck = renameCondition(raw, services);
      return pushAnswer(
        await uploads.complete(req.param("id"), {
          cids: await cidsIn(raw),
          signal: raw.signal,
          name: (parts, file) => pool.join(parts, { ...file, ...asked, operation, finalCheck }),
        }),
      );
    },
  });
  routeAction(app, "DELETE /api/parts/:id", {
    summary: "Cancels an upload, and deletes its parts",
    access: "member",
    handle: ({ req }) => uploads.abort(req.param("id")),
  });
}

function routePartContent(app: App, uploads: PartUploads): void {
  route(app, "PUT /api/parts/:id/:number", {
    summary: "Stores one part of an upload",
    access: "member",
    params: partParams,
    takes: bytesType,
    gives: partAnswer,
    handle: async ({ req }) =>
      jsonResponse(await uploads.put(req.param("id"), partIn(req.raw, req.param("number")))),
  });
  route(app, "PATCH /api/parts/:id/:number", {
    summary: "Starts or appends to a part, optionally reusing byte ranges of the current version",
    access: "member",
    params: partParams,
    query: { ...sliceQuery, base: text, keep: text },
    takes: bytesType,
    gives: partAnswer,
    handle: async ({ req }) => {
      const slice = { ...sliceIn(req.raw, req.param("number")), base: keptIn(req.raw) };
      return jsonResponse(await uploads.append(req.param("id"), slice));
    },
  });
}

/** `keep` has inclusive byte ranges of the part, as in `0-99,200-299`. @throws {SkyringError} */
function keptIn(request: Request): PartSlice["base"] {
  const query = urlOf(request).searchParams;
  const [cid, keep] = [query.get("base"), query.get("keep")];
  if (cid === null && keep === null) return undefined;
  const texts = keep?.split(",") ?? [""];
  if (
    cid === null || texts.length > keptRangesMax ||
    !texts.every((one) => /^\d{1,15}-\d{1,15}$/.test(one))
  ) {
    const text =
      `Cannot use 'keep': it requires 'base' and 1 to ${keptRangesMax} ranges such as 0-1023`;
    throw new SkyringError("bad_request", text);
  }
  const ranges = texts.map((one) => one.split("-").map(Number));
  return { cid, ranges: ranges.map(([start = 0, last = 0]) => ({ start, end: last + 1 })) };
}

/** The bytes that a request appends to a part. @throws as partIn() */
export function sliceIn(request: Request, number: string): PartSlice {
  return {
    ...partIn(request, number),
    after: urlOf(request).searchParams.get("after") ?? undefined,
  };
}

/** The part that a request brings. @throws {SkyringError} bad_setting, bad_request */
export function partIn(request: Request, number: string): SentPart {
  return {
    number: queryInteger(number, { name: "the part number", min: 1, max: partsMax }),
    bytes: chunksOf(request),
    contentLength: contentLength(request.headers),
    digests: requestDigests(request.headers),
    signal: request.signal,
  };
}

/** The parts that a request names. @throws as readJson() */
export async function cidsIn(request: Request): Promise<readonly string[]> {
  return (await readJson(request, partsList, listBytesMax)).parts;
}
