// POST /api/uploads: several small files in one request (shared/api/upload_batch.ts). Each file
// becomes a request for the handler of PUT /api/files/{name}, so no rule exists twice.
//
// Invariant: a body that is broken or short stores nothing. Else each file has a result of its own.

import { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import {
  batchBytesMax,
  type BatchedFile,
  batchList,
  type uploadsAnswer,
} from "../../../../shared/api/upload_batch.ts";
import { only } from "../../../../shared/base/bytes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { encodeName } from "../../../../shared/base/name.ts";
import { createKeyedTurns } from "../../../platform/work/keyed_turns.ts";
import { serve } from "../../app/serve.ts";
import { parseParameters, refuseUnknown } from "../../http/parameter_values.ts";
import { plainHeaders } from "../../http/plain_headers.ts";
import { plainRequest } from "../../http/plain_request.ts";
import { problemResponse } from "../../http/problems.ts";
import { parsedJson, readSmall } from "../../http/requests.ts";
import { type JsonResponse, jsonResponse, wholeBodyOf } from "../../http/responses.ts";
import { pushFile } from "./file_push.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

type Results = Shaped<typeof uploadsAnswer>;
type Upload = BatchedFile & { readonly bytes: Uint8Array };

const listBytesMax = MiB;
const newline = 0x0a;

/** Adds the route. */
export function routeUploads(app: App, services: Services): void {
  serve(app, fileApi.uploadFiles, ({ request }) => storeAll(request, services));
}

async function storeAll(request: Request, services: Services): Promise<JsonResponse<Results>> {
  const uploads = uploadsIn(await readSmall(request, batchBytesMax));
  // Files of one name are stored in order.
  const turns = createKeyedTurns<string>();
  const results = uploads.map((upload) =>
    turns.run(upload.name.normalize("NFC"), () => resultOf(upload, { request, services }))
  );
  // A bug fails the request, but only when nothing of it runs any more.
  await Promise.allSettled(results);
  return jsonResponse({ items: await Promise.all(results) });
}

function uploadsIn(body: Uint8Array): Upload[] {
  const listBytes = body.subarray(0, listBytesMax).indexOf(newline);
  if (listBytes < 0) {
    throw new SkyringError("bad_request", "Cannot read body: expected a line of JSON first");
  }
  const { files } = parsedJson(body.subarray(0, listBytes), batchList, listBytesMax);
  let end = listBytes + 1;
  const uploads = files.map((file) => ({ ...file, bytes: body.subarray(end, end += file.size) }));
  if (end === body.length) return uploads;
  const [listed, came] = [end - listBytes - 1, body.length - listBytes - 1];
  const text =
    `Cannot read body: the listed file sizes total ${listed} bytes, but the content has ${came}`;
  throw new SkyringError("bad_request", text);
}

async function resultOf(
  upload: Upload,
  { request, services }: { readonly request: Request; readonly services: Services },
): Promise<Results["items"][number]> {
  let response: Response;
  try {
    const one = requestOf(upload, request);
    const given = Object.entries(upload.query);
    refuseUnknown(fileApi.uploadFile.query, given);
    const query = parseParameters(fileApi.uploadFile.query, given);
    response = await pushFile({ params: { name: upload.name }, query, request: one }, services);
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
    response = problemResponse(error);
  }
  const { status } = response;
  const value = JSON.parse(new TextDecoder().decode(wholeBodyOf(response)));
  return response.ok ? { status, file: value } : { status, problem: value };
}

function requestOf({ name, headers, bytes }: Upload, batch: Request): Request {
  if (!name.isWellFormed()) {
    throw new SkyringError("bad_name", "Cannot use name: it is not valid Unicode");
  }
  const fields = Object.entries(headers).map(([field, value]) => [field.toLowerCase(), value]);
  const searchParams = new URLSearchParams();
  // The URL parser would resolve `..`, which the rules for names must see and refuse.
  const pathname = `/api/files/${encodeName(name)}`;
  const place = { protocol: "http:", host: "batch", pathname, search: "", searchParams };
  return plainRequest({
    method: "PUT",
    target: { ...place, href: `http://batch${pathname}` },
    headers: plainHeaders({ ...Object.fromEntries(fields), "content-length": `${bytes.length}` }),
    chunks: bytes.length === 0 ? null : only(bytes),
    signal: () => batch.signal,
  });
}
