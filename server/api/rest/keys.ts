// /api/kv: keys with small values, for programs. A value's entity tag is its version.

import * as v from "valibot";
import { hasCode, SkyringError } from "../../../shared/base/errors.ts";
import { httpJsonBytesMax, keyBytesMax, valueBytesMax } from "../../../shared/base/limits.ts";
import { keyTypeCharactersMax } from "../../../shared/names/key_record.ts";
import { keyAnswer, keyListAnswer } from "../../../shared/api/key_answers.ts";
import { isOn, type Shaped, text } from "../../../shared/api/fields.ts";
import type { KeyInfo, Keys } from "../../engine/files/keys/keys.ts";
import { etagOf, isNotModified, keyCondition, keyValidators } from "../http/conditions.ts";
import { contentHeaders } from "../../../shared/files/media_types.ts";
import { httpDate } from "../../../shared/base/times.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { callerOf, encodeCursor, pageOf, prefixIn, readJson, readSmall } from "../http/requests.ts";
import { refuseServiceWorker } from "../http/requests.ts";
import { bytesResponse, type JsonResponse, jsonResponse } from "../http/responses.ts";
import { urlOf } from "../http/plain_request.ts";
import { staleHeader } from "./file_pull.ts";
import { type App, bytesType, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

type ShownKey = Shaped<typeof keyAnswer>;

const prefixPath = "/api/kv/";
/** The body of POST: a key with a text. */
const newKey = v.strictObject({ key: v.string(), value: v.string() });
/** JSON may write a byte as six characters. */
const newKeyBytesMax = httpJsonBytesMax + 6 * valueBytesMax;
const textType = "text/plain; charset=utf-8";

/** Adds the routes. */
export function routeKeys(app: App, { keys }: Pick<Services, "keys">): void {
  route(app, "GET /api/kv", {
    summary: "Keys",
    query: { prefix: text, ...pageQuery },
    gives: keyListAnswer,
    handle: (context) => listKeys(context.req.raw, keys),
  });
  route(app, "POST /api/kv", {
    summary: "Creates a key with a text value",
    body: newKey,
    gives: keyAnswer,
    statuses: [201],
    handle: (context) => createKey(context.req.raw, keys),
  });
  // The framework routes HEAD to GET.
  route(app, "GET /api/kv/*", {
    summary: "A key's value",
    path: "/api/kv/{key}",
    query: { stale: isOn },
    answers: bytesType,
    statuses: [200, 304],
    head: true,
    handle: (context) => readKey(context.req.raw, keys),
  });
  route(app, "PUT /api/kv/*", {
    summary: "Sets a key's value",
    path: "/api/kv/{key}",
    takes: bytesType,
    gives: keyAnswer,
    statuses: [200, 201],
    handle: async (context) => {
      const request = context.req.raw;
      const caller = callerOf(request);
      const { created, info } = await keys.put({
        signal: caller.signal,
        request: caller.request,
        key: keyFromPath(request),
        type: typeOf(request.headers),
        condition: keyCondition(request.headers),
        bytes: await readSmall(request, valueBytesMax),
      });
      return written(info, created ? 201 : 200);
    },
  });
  routeAction(app, "DELETE /api/kv/*", {
    summary: "Deletes a key",
    path: "/api/kv/{key}",
    handle: async (context) => {
      const request = context.req.raw;
      const condition = keyCondition(request.headers);
      await keys.remove(keyFromPath(request), { ...callerOf(request), condition });
    },
  });
}

async function listKeys(
  request: Request,
  keys: Keys,
): Promise<JsonResponse<Shaped<typeof keyListAnswer>>> {
  const { limit, after } = pageOf(request.url);
  const prefix = prefixIn(request, keyBytesMax);
  const page = await keys.list({ prefix, after, limit });
  const items = page.items.map(shown);
  return jsonResponse({ items, next: encodeCursor(page.next) }, { headers: staleHeader(page) });
}

async function createKey(request: Request, keys: Keys): Promise<JsonResponse<ShownKey>> {
  const { key, value } = await readJson(request, newKey, newKeyBytesMax);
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

async function readKey(request: Request, keys: Keys): Promise<Response> {
  refuseServiceWorker(request.headers);
  const key = keyFromPath(request);
  const stale = urlOf(request).searchParams.get("stale") === "1";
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

/** The key in a path. `/` may be encoded or not. @throws {SkyringError} bad_request */
function keyFromPath(request: Request): string {
  try {
    return decodeURIComponent(urlOf(request).pathname.slice(prefixPath.length));
  } catch (cause) {
    const text = "Cannot read key: it is not percent-encoded UTF-8";
    throw new SkyringError("bad_request", text, { cause });
  }
}

function typeOf(headers: Headers): string {
  const type = headers.get("content-type") ?? bytesType;
  if (type.length <= keyTypeCharactersMax) return type;
  const data = { limit: keyTypeCharactersMax };
  throw new SkyringError("bad_setting", "Cannot use Content-Type: it is too long", { data });
}
