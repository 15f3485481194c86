// Stores a generated file, and creates a link to it.

import assert from "node:assert/strict";
import { partsOf } from "../e2e/content.ts";
import { fetchWithToken } from "../http/token_fetch.ts";

/** Sends JSON with the admin token, and returns the response's JSON. */
export async function post(url: string, json: object) {
  const headers = { "content-type": "application/json" };
  const response = await fetchWithToken(url, {
    method: "POST",
    headers,
    body: JSON.stringify(json),
  });
  const result = await response.json();
  assert.ok(response.ok, JSON.stringify(result));
  return result;
}

/** Returns the link. Further options, such as `password`, apply to it. */
export async function shareFile(
  node: string,
  { seed = 1, size, name = `media/${seed}.bin`, ...options },
) {
  const body = ReadableStream.from(partsOf(seed, size));
  const stored = await fetchWithToken(`${node}/api/files/${name}`, { method: "PUT", body });
  const { cid } = await stored.json();
  const expires = Date.now() + 3_600_000;
  return { ...await post(`${node}/api/links`, { names: [name], expires, ...options }), cid };
}
