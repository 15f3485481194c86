// Sends spaces while a request works through the blocks of a huge file, so that neither its client
// nor a proxy gives up. Only progress causes a space, so a node with a hung disk still times out.
//
// Invariant: no download reports progress, because a late response is buffered as text.

import type { IncomingMessage } from "node:http";
import { type LateResponse, lateType } from "../../../shared/api/late_response.ts";
import { utf8Of } from "../../../shared/base/bytes.ts";
import { watchProgress } from "../../platform/work/work_progress.ts";
import { piecesResponse } from "./responses.ts";

/** How to deliver a response after its status and headers can no longer be sent. */
export interface LateFormat {
  readonly type: string;
  readonly opening: string;
  encode(response: Response): Promise<string>;
}

const silenceMs = 10_000;

const forPrograms: LateFormat = {
  type: lateType,
  opening: " ",
  async encode(response) {
    const { "set-cookie": _cookie, ...headers } = Object.fromEntries(response.headers);
    const late: LateResponse = { status: response.status, headers, body: await response.text() };
    return JSON.stringify(late);
  },
};

const forForms: LateFormat = {
  type: "text/html; charset=utf-8",
  // Safari renders nothing before it has received a kilobyte.
  opening: ('<!doctype html><meta name="viewport" content="width=device-width">' +
    '<meta name="color-scheme" content="light dark"><title>Skyring</title>' +
    "<p>Checking the blocks of a large file. Keep this page open until that has finished.</p>")
    .padEnd(1_024),
  async encode(response) {
    const location = response.headers.get("location");
    if (location !== null) {
      return `<meta http-equiv="refresh" content="0;url=${escaped(location)}">`;
    }
    const text = await response.text();
    return response.headers.get("content-type")?.startsWith("text/html") ? text : escaped(text);
  },
};

const lateHeaders = {
  "cache-control": "no-store",
  "content-security-policy": "default-src 'self'; script-src 'none'; base-uri 'none'; " +
    "form-action 'self'; frame-ancestors 'none'",
  "referrer-policy": "same-origin",
  "x-content-type-options": "nosniff",
  "x-accel-buffering": "no",
} as const;

/** The format that a request's client understands; undefined if it needs the real status. */
export function lateFormatOf({ method, url, headers }: IncomingMessage): LateFormat | undefined {
  if (headers.accept?.includes(lateType)) return forPrograms;
  // Browsers send this header with navigations only, even over plain HTTP.
  const isForm = method === "POST" && headers["upgrade-insecure-requests"] !== undefined;
  return isForm && url?.startsWith("/ui/forms/file/") ? forForms : undefined;
}

/** Returns the response itself if it comes soon, or else one that ends with it. */
export async function withHeartbeat(
  response: Promise<Response>,
  { format, signal }: { readonly format: LateFormat; readonly signal: AbortSignal },
): Promise<Response> {
  let beat = Promise.withResolvers<undefined>();
  let beatAt = performance.now();
  watchProgress(signal, () => {
    if (performance.now() - beatAt < silenceMs) return;
    beatAt = performance.now();
    beat.resolve(undefined);
    beat = Promise.withResolvers();
  });
  const responseOrBeat = (): Promise<Response | undefined> =>
    Promise.race([response, beat.promise]);
  async function* pieces(): AsyncGenerator<Uint8Array> {
    yield utf8Of(format.opening);
    while (await responseOrBeat() === undefined) yield utf8Of(" ");
    yield utf8Of(await format.encode(await response));
  }
  return await responseOrBeat() ??
    piecesResponse(pieces(), {
      status: 200,
      headers: { ...lateHeaders, "content-type": format.type },
    });
}

function escaped(text: string): string {
  return text.replace(/[&<"]/g, (character) => `&#${character.charCodeAt(0)};`);
}
