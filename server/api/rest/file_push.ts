// PUT /api/files/{name}: stores the body as a file. With ?from= it gives a name to content that the
// pool already has.

import * as v from "valibot";
import { whole } from "../../../shared/api/fields.ts";
import { needMax } from "../../../shared/base/code_limits.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { chunkBytesDefault, chunkBytesLarge, replicasMax } from "../../../shared/base/limits.ts";
import { encodeName } from "../../../shared/base/name.ts";
import { openIfThere } from "../../engine/files/pool_reads.ts";
import { type FileAttributes, kindOf, modeMax } from "../../../shared/files/file_attributes.ts";
import type { FileInfo, NameOptions, Pool, PushResult } from "../../engine/files/pool.ts";
import { etagOf, writeCondition } from "../http/conditions.ts";
import { requestDigests } from "../http/digests.ts";
import {
  callerOf,
  contentLength,
  newNameFromPath,
  operationIn,
  parseCid,
  queryInteger,
} from "../http/requests.ts";
import { chunksOf, urlOf } from "../http/plain_request.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import type { Services } from "../app/services.ts";
import { renameCondition } from "./rename_condition.ts";
import { notFound } from "../../../shared/files/entry_changes.ts";
import { timeMax } from "../../../shared/base/times.ts";

const chunkSizes: ReadonlyMap<string, number> = new Map([
  ["256KiB", chunkBytesDefault],
  [String(chunkBytesDefault), chunkBytesDefault],
  ["1MiB", chunkBytesLarge],
  [String(chunkBytesLarge), chunkBytesLarge],
]);
const pathSkip = 2;

/** The query that formIn() reads. */
export const formQuery: Readonly<Record<string, v.GenericSchema>> = {
  replicas: whole(1, replicasMax),
  need: whole(1, needMax),
  "chunk-size": v.picklist(["256KiB", "1MiB"]),
};

/** Stores or links, and answers 201 or 200. @throws {SkyringError} of the request or the pool */
export async function pushFile(
  request: Request,
  services: Services,
): Promise<JsonResponse<FileInfo>> {
  const { pool } = services;
  const query = urlOf(request).searchParams;
  const options = {
    ...pushOptions(request, query),
    finalCheck: renameCondition(request, services),
  };
  const from = query.get("from");
  const length = contentLength(request.headers);
  if (from !== null) {
    if (request.body !== null) {
      throw new SkyringError(
        "bad_request",
        "Cannot use a request body together with the 'from' parameter",
      );
    }
    const { moved, ...result } = await nameContent(pool, { cid: parseCid(from), query, options });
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
    contentLength: length,
    digests: requestDigests(request.headers),
  });
  return pushAnswer(result);
}

/** It is a rename or a copy only if the file that the client names has this content. */
async function nameContent(
  pool: Pool,
  { cid, query, options }: {
    readonly cid: Cid;
    readonly query: URLSearchParams;
    readonly options: NameOptions;
  },
): Promise<PushResult & { readonly moved?: boolean }> {
  const formerly = query.get("formerly");
  const other = formerly ?? query.get("like");
  const source = other === null ? undefined : (await openIfThere(other, pool))?.info;
  const isMove = formerly !== null && query.get("move") === "1";
  if (source === undefined && isMove) {
    // A client repeats its request if the response was lost.
    const { info } = await openIfThere(options.name, pool) ?? {};
    if (info?.cid !== cid) throw notFound(formerly);
    return { created: false, info, moved: true };
  }
  if (source === undefined || source.cid !== cid && !isMove) return await pool.adopt(cid, options);
  if (formerly === null) return await pool.copy(source, options);
  const { name } = source;
  // A folder marker needs the checks of a deletion, so its client sends one.
  const moved = isMove && name !== options.name && !name.endsWith("/");
  if (moved) await options.finalCheck?.(name);
  const condition = { kind: "matches", cids: [cid] } as const;
  return { ...await pool.rename({ name, condition }, { ...options, keepsCopy: !moved }), moved };
}

function pushOptions(
  request: Request,
  query: URLSearchParams,
): NameOptions {
  const form = formIn(query);
  const attributes = attributesIn(query);
  const isMark = kindOf(attributes) === "folder" || query.get("formerly")?.endsWith("/") === true;
  return {
    name: newNameFromPath(request.url, { skip: pathSkip, isMark }),
    ...callerOf(request),
    ...form,
    condition: writeCondition(request.headers),
    operation: operationIn(request),
    ...attributes,
  };
}

/** How a request wants its file to be stored. @throws {SkyringError} bad_setting */
export function formIn(
  query: URLSearchParams,
): Pick<NameOptions, "replicas" | "need" | "chunkBytes"> {
  const chunkSize = query.get("chunk-size");
  const chunkBytes = chunkSize === null ? undefined : chunkSizes.get(chunkSize);
  if (chunkSize !== null && chunkBytes === undefined) {
    throw new SkyringError("bad_setting", "Cannot use chunk-size: expected 256KiB or 1MiB");
  }
  return { replicas: replicasIn(query), need: needIn(query), chunkBytes };
}

/** The number of copies; undefined when the pool decides. @throws {SkyringError} bad_setting */
export function replicasIn(query: URLSearchParams): number | undefined {
  const text = query.get("replicas");
  if (text === null) return undefined;
  return queryInteger(text, { name: "replicas", min: 1, max: replicasMax });
}

/** The k of a code, or 1; undefined when the policy decides. @throws {SkyringError} bad_setting */
export function needIn(query: URLSearchParams): number | undefined {
  const text = query.get("need");
  return text === null ? undefined : queryInteger(text, { name: "need", min: 1, max: needMax });
}

/** `mtime` in ms since the epoch, and `mode` in octal digits. @throws {SkyringError} bad_setting */
export function attributesIn(query: URLSearchParams): FileAttributes {
  const [mtime, mode] = [query.get("mtime"), query.get("mode")];
  const [ms, bits] = [Number(mtime ?? 0), /^[0-7]{1,6}$/.test(mode ?? "0") ? mode ?? "0" : "-1"];
  if (mtime === "" || !Number.isInteger(ms) || Math.abs(ms) > timeMax) {
    throw new SkyringError("bad_setting", "Cannot use mtime: expected milliseconds since 1970");
  }
  const number = parseInt(bits, 8);
  if (number < 0 || number > modeMax) {
    throw new SkyringError("bad_setting", "Cannot use mode: expected octal digits such as 100644");
  }
  return { ...(mtime === null ? {} : { mtime: ms }), ...(mode === null ? {} : { mode: number }) };
}

/** The answer to a write: 201 for a new name, else 200. */
export function pushAnswer(result: PushResult): JsonResponse<FileInfo> {
  const { info, created } = result;
  const headers: Record<string, string> = { etag: etagOf(info.cid) };
  if (created) headers["location"] = `/api/files/${encodeName(info.name)}`;
  return jsonResponse(info, { status: created ? 201 : 200, headers });
}
