// Answers of WebDAV in XML: the outcome for each of several resources, and errors with the name of
// the condition that was not met. Source: RFC 4918, 13 and 16

import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { within } from "../../platform/work/until_aborted.ts";
import type { Log } from "../../platform/work/log.ts";
import { statusOf } from "../http/problems.ts";
import { bytesResponse } from "../http/responses.ts";
import { element, text } from "../http/xml.ts";

/** A refusal for which the API has no code. */
export class DavError extends Error {
  override readonly name = "DavError";
  readonly status: number;
  /** The condition of RFC 4918 that was not met, as XML. */
  readonly condition: string;

  constructor(status: number, message: string, condition = "") {
    super(message);
    this.status = status;
    this.condition = condition;
  }
}

/** The longest time that a response may send no data. davfs2 times out after 30 s. */
const silentMsMax = 25_000;
const head = '<?xml version="1.0" encoding="utf-8"?>\n';
const xmlType = { "content-type": "application/xml; charset=utf-8" };

/** 207 with the responses as they come. @throws never */
export function multistatusOf(responses: readonly string[] | AsyncIterable<string>): Response {
  if (Array.isArray(responses)) {
    return davDocument("multistatus", responses.join(""), { status: 207 });
  }
  const encoder = new TextEncoder();
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield encoder.encode(`${head}<D:multistatus xmlns:D="DAV:">`);
    for await (const response of responses) yield encoder.encode(response);
    yield encoder.encode("</D:multistatus>");
  }
  return new Response(streamOf(bytes()), { status: 207, headers: xmlType });
}

/** What came of a change of one or many files. */
export interface Outcome {
  /** The status when nothing failed. */
  readonly status: 201 | 204;
  /** The responses of what failed. */
  readonly failures: readonly string[];
}

/**
 * Answers a change that may take minutes. Clients and proxies give up on a silent server. So after
 * a beat a 207 begins, and it grows by an empty line with each further beat.
 * @throws what the change throws within the first beat
 */
export async function answerInTime(
  change: Promise<Outcome>,
  { href, log, beatMs = silentMsMax }: {
    readonly href: string;
    readonly log: Log;
    readonly beatMs?: number;
  },
): Promise<Response> {
  const outcome = await within(change, beatMs);
  if (outcome !== undefined) {
    const { status, failures } = outcome;
    return failures.length > 0 ? multistatusOf(failures) : new Response(null, { status });
  }
  const told = change.then(
    ({ status, failures }) =>
      failures.length > 0
        ? failures
        : [element("D:response", text("D:href", href), statusText(status))],
    (error) => [failureOf(href, error)],
  );
  // The client may have left, so a broken answer alone would tell nobody.
  told.catch((error) => log.error("dav_change_failed", { href, error }));
  async function* responses(): AsyncGenerator<string> {
    let ended: readonly string[] | undefined;
    while (ended === undefined) {
      yield "\n";
      ended = await within(told, beatMs);
    }
    yield* ended;
  }
  return multistatusOf(responses());
}

/** A status line as text. @throws never */
export function statusText(status: number): string {
  const phrases: Readonly<Record<number, string>> = {
    200: "OK",
    201: "Created",
    204: "No Content",
    403: "Forbidden",
    404: "Not Found",
    409: "Conflict",
    423: "Locked",
    424: "Failed Dependency",
    507: "Insufficient Storage",
  };
  return text("D:status", `HTTP/1.1 ${status} ${phrases[status] ?? "Failed"}`);
}

/** The response of one resource with which something failed. @throws when it is a bug */
export function failureOf(href: string, thrown: unknown): string {
  if (!(thrown instanceof SkyringError || thrown instanceof DavError)) throw thrown;
  const status = thrown instanceof DavError ? thrown.status : statusOf(thrown.code);
  const description = text("D:responsedescription", messageOf(thrown));
  return element("D:response", text("D:href", href), statusText(status), description);
}

/** A document with one element of RFC 4918 as its root. @throws never */
export function davDocument(
  name: string,
  inner: string,
  { status, headers }: { readonly status: number; readonly headers?: Record<string, string> },
): Response {
  const body = `${head}<D:${name} xmlns:D="DAV:">${inner}</D:${name}>`;
  return bytesResponse(new TextEncoder().encode(body), {
    status,
    headers: { ...xmlType, ...headers },
  });
}

/** The document of a refusal. @throws never */
export function errorAnswer({ status, message, condition }: DavError): Response {
  const told = `<S:message xmlns:S="urn:skyring">${text("S:text", message)}</S:message>`;
  return davDocument("error", condition + told, { status });
}
