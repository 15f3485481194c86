// PUT /api/files/{name}: stores the body as a file. With ?from= it gives a name to content that the
// pool already has.

import type { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import type { UploadQuery } from "../../../../shared/api/upload_parameters.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { checkMark, checkName, encodeName } from "../../../../shared/base/name.ts";
import { openIfThere } from "../../../engine/files/pool_reads.ts";
import { type FileAttributes, kindOf } from "../../../../shared/files/file_attributes.ts";
import { labelsOfType } from "../../../../shared/files/stored_types.ts";
import type { FileInfo } from "../../../engine/files/read_results.ts";
import type { NameOptions, PushResult } from "../../../engine/files/write_options.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import type { Asked } from "../../app/serve.ts";
import { etagOf } from "../../http/conditions.ts";
import { requestDigests } from "../../http/digests.ts";
import { callerOf, checkedName, contentLength, parseCid } from "../../http/requests.ts";
import { chunksOf } from "../../http/plain_request.ts";
import { type JsonResponse, jsonResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import { type LockGuard, unlessLocked } from "./lock_condition.ts";
import { checkPlainName } from "./name_condition.ts";
import { renameCondition } from "./rename_condition.ts";
import { notFound } from "../../../../shared/files/entry_changes.ts";

type Upload = Omit<Asked<typeof fileApi.uploadFile>, "body" | "connection">;

/** Stores or links, and answers 201 or 200. @throws {SkyringError} of the request or the pool */
export function pushFile(asked: Upload, services: Services): Promise<JsonResponse<FileInfo>> {
  const { request } = asked;
  return unlessLocked({ request, now: services.now }, (guard) => store(asked, services, guard));
}

async function store(
  asked: Upload,
  services: Services,
  { isFree, ...guard }: LockGuard,
): Promise<JsonResponse<FileInfo>> {
  const { pool } = services;
  const { request, query } = asked;
  const options = {
    ...pushOptions(asked),
    ...guard,
    finalCheck: renameCondition(request, services),
  };
  await checkPlainName(services, { request, name: options.name });
  const { from } = query;
  const length = contentLength(request.headers);
  if (from !== undefined) {
    if (request.body !== null) {
      throw new SkyringError(
        "bad_request",
        "Cannot use a request body together with the 'from' parameter",
      );
    }
    if (query.type !== undefined) {
      throw new SkyringError("bad_request", "Cannot use 'type' together with the 'from' parameter");
    }
    const cid = parseCid(from);
    const { moved, ...result } = await nameContent(pool, { cid, query, options, isFree });
    return pushAnswer({ ...result, info: { ...result.info, ...moved && { moved } } });
  }
  if (request.headers.has("content-range")) {
    throw new SkyringError(
      "bad_request",
      "Cannot store part of a file: Content-Range is not supported",
    );
  }
  const result = await pool.push(chunksOf(request), {
    ...options,
    labels: () => labelsOfType(query.type ?? request.headers.get("content-type")),
    contentLength: length,
    digests: requestDigests(request.headers),
  });
  return pushAnswer(result);
}

/** It is a rename or a copy only if the file that the client names has this content. */
async function nameContent(
  pool: Pool,
  { cid, query, options, isFree }: Pick<LockGuard, "isFree"> & {
    readonly cid: Cid;
    readonly query: Upload["query"];
    readonly options: NameOptions;
  },
): Promise<PushResult & { readonly moved?: boolean }> {
  const { formerly } = query;
  const other = formerly ?? query.like;
  const source = other === undefined ? undefined : (await openIfThere(other, pool))?.info;
  const isMove = formerly !== undefined && query.move;
  if (source === undefined && isMove) {
    // A client repeats its request if the response was lost.
    const { info } = await openIfThere(options.name, pool) ?? {};
    if (info?.cid !== cid) throw notFound(formerly);
    return { created: false, info, moved: true };
  }
  if (source === undefined || source.cid !== cid && !isMove) return await pool.adopt(cid, options);
  if (formerly === undefined) return await pool.copy(source, options);
  const { name } = source;
  // A folder marker needs the checks of a deletion, so its client sends one.
  const moved = isMove && name !== options.name && !name.endsWith("/");
  if (moved) await options.finalCheck?.(name);
  const condition = { kind: "matches", cids: [cid], isFree } as const;
  return { ...await pool.rename({ name, condition }, { ...options, keepsCopy: !moved }), moved };
}

function pushOptions({ params, query, request }: Upload): NameOptions {
  const form = formOf(query);
  const attributes = attributesOf(query);
  const isMark = kindOf(attributes) === "folder" || query.formerly?.endsWith("/") === true;
  return {
    name: checkedName(params.name, isMark ? checkMark : checkName),
    ...callerOf(request),
    ...form,
    operation: query.operation,
    ...attributes,
  };
}

/** How a request wants its file to be stored. */
export function formOf(query: UploadQuery): Pick<NameOptions, "replicas" | "need" | "chunkBytes"> {
  return { replicas: query.replicas, need: query.need, chunkBytes: query["chunk-size"] };
}

/** The attributes that a request gives its file. */
export function attributesOf({ mtime, mode }: UploadQuery): FileAttributes {
  return { ...mtime !== undefined && { mtime }, ...mode !== undefined && { mode } };
}

/** The answer to a write: 201 for a new name, else 200. */
export function pushAnswer(result: PushResult): JsonResponse<FileInfo> {
  const { info, created } = result;
  const headers: Record<string, string> = { etag: etagOf(info.cid) };
  if (created) headers["location"] = `/api/files/${encodeName(info.name)}`;
  return jsonResponse(info, { status: created ? 201 : 200, headers });
}
