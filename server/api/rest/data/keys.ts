// /api/kv: keys with small values, for programs. A value's entity tag is its version.

import { bytesType, type Parsed } from "../../../../shared/api/endpoint.ts";
import { kvApi } from "../../../../shared/api/endpoints/kv_endpoints.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { keyBytesMax, valueBytesMax } from "../../../../shared/base/limits.ts";
import { keyTypeCharactersMax } from "../../../../shared/names/key_record.ts";
import type { keyAnswer, keyListAnswer } from "../../../../shared/api/key_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { KeyInfo, Keys } from "../../../engine/files/keys/keys.ts";
import { type Asked, serve } from "../../app/serve.ts";
import { etagOf, isNotModified, keyCondition, keyValidators } from "../../http/conditions.ts";
import { contentHeaders } from "../../../../shared/files/media_types.ts";
import { httpDate } from "../../../../shared/base/times.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";
import {
  callerOf,
  checkedPrefix,
  encodeCursor,
  pageIn,
  readSmall,
  refuseServiceWorker,
} from "../../http/requests.ts";
import {
  bytesResponse,
  type JsonResponse,
  jsonResponse,
  staleHeader,
} from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

type ShownKey = Shaped<typeof keyAnswer>;

const prefixPath = "/api/kv/";
/** The type of a value that is given as text. */
export const textType = "text/plain; charset=utf-8";

/** Adds the routes. */
export function routeKeys(app: App, { keys }: Pick<Services, "keys">): void {
  serve(app, kvApi.listKeys, ({ query }) => listKeys(query, keys));
  serve(app, kvApi.createKey, (asked) => createKey(asked, keys));
  // The framework routes HEAD to GET.
  serve(app, kvApi.getKey, (asked) => readKey(asked, keys));
  serve(app, kvApi.setKey, async ({ params, request }) => {
    const caller = callerOf(request);
    const { created, info } = await keys.put({
      signal: caller.signal,
      request: caller.request,
      key: params.key,
      type: typeOf(request.headers),
      condition: keyCondition(request.headers),
      bytes: await readSmall(request, valueBytesMax),
    });
    return written(info, created ? 201 : 200);
  });
  serve(app, kvApi.deleteKey, async ({ params, request }) => {
    const condition = keyCondition(request.headers);
    await keys.remove(params.key, { ...callerOf(request), condition });
  });
}

async function listKeys(
  query: Parsed<typeof kvApi.listKeys>["query"],
  keys: Keys,
): Promise<JsonResponse<Shaped<typeof keyListAnswer>>> {
  const { limit, after } = pageIn(query);
  const prefix = checkedPrefix(query.prefix, keyBytesMax);
  const page = await keys.list({ prefix, after, limit });
  const items = page.items.map(shown);
  return jsonResponse({ items, next: encodeCursor(page.next) }, { headers: staleHeader(page) });
}

async function createKey(
  { body: { key, value }, request }: Asked<typeof kvApi.createKey>,
  keys: Keys,
): Promise<JsonResponse<ShownKey>> {
  const bytes = new TextEncoder().encode(value);
  try {
    const condition = { kind: "absent" } as const;
    const put = { ...callerOf(request), key, bytes, type: textType, condition };
    return written((await keys.put(put)).info, 201);
  } catch (error) {
    if (!hasCode(error, "precondition_failed")) throw error;
    const text = `Cannot create key ${key}: it already exists`;
    throw new SkyringError("conflict", text, { data: error.data, cause: error });
  }
}

async function readKey(
  { params: { key }, query: { stale }, request }: Asked<typeof kvApi.getKey>,
  keys: Keys,
): Promise<Response> {
  refuseServiceWorker(request.headers);
  const value = await keys.get(key, { stale, signal: request.signal });
  const headers = contentHeaders(key, { type: value.type });
  headers["last-modified"] = httpDate(value.modifiedAt);
  headers["etag"] = etagOf(value.version);
  if (value.stale) Object.assign(headers, staleHeader(value));
  const current = { ...keyValidators(value), data: { version: value.version } };
  if (!value.stale && isNotModified(request.headers, current)) {
    return new Response(null, { status: 304, headers });
  }
  return bytesResponse(value.bytes, { status: 200, headers });
}

function written(info: KeyInfo, status: 200 | 201): JsonResponse<ShownKey> {
  const headers: Record<string, string> = {};
  if (info.version !== undefined) headers["etag"] = etagOf(info.version);
  if (status === 201) headers["location"] = prefixPath + urlComponent(info.key);
  return jsonResponse(shown(info), { status, headers });
}

function shown({ key, type, size, modifiedAt, version }: KeyInfo): ShownKey {
  return { key, type, size, modifiedAt, etag: version === undefined ? null : etagOf(version) };
}

function typeOf(headers: Headers): string {
  const type = headers.get("content-type") ?? bytesType;
  if (type.length <= keyTypeCharactersMax) return type;
  const data = { limit: keyTypeCharactersMax };
  const text = `Cannot use Content-Type: it has over ${keyTypeCharactersMax} characters`;
  throw new SkyringError("bad_setting", text, { data });
}
