// Answers of known length. Every small body has Content-Length, so a client can tell a whole answer
// from a broken one.

import { utf8Of } from "../../../shared/base/bytes.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { jsonText } from "../../../shared/base/well_formed.ts";
import { plainHeaders } from "./plain_headers.ts";

/** The size at which a piece of a generated response is sent. */
export const responsePieceBytes = 64 * KiB;

/** Status and headers of an answer. The names are in lower case. */
interface Head {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

/** The bytes of an answer that was made from them: they need no stream. @throws never */
export function wholeBodyOf(response: Response): Uint8Array | undefined {
  const content = response instanceof PlainResponse ? response.content : undefined;
  return content instanceof Uint8Array ? content : undefined;
}

/** The pieces of an answer's body, for one reader; null when it has none. */
export function piecesOf(response: Response): AsyncIterator<Uint8Array> | null {
  const pieces = response instanceof PlainResponse ? response.unreadPieces() : undefined;
  if (pieces !== undefined) return pieces && pieces[Symbol.asyncIterator]();
  // Unlike the stream's own iterator, a reader is cancelled also while it waits.
  const reader = response.body?.getReader();
  return reader === undefined ? null : {
    next: () => reader.read() as Promise<IteratorResult<Uint8Array>>,
    return: () => reader.cancel().then(() => ({ done: true, value: undefined })),
  };
}

/** A whole body with its length. The bytes must stay as they are. @throws never */
export function bytesResponse(bytes: Uint8Array, head: Head): Response {
  const response = new PlainResponse(bytes, head);
  response.headers.set("content-length", String(bytes.length));
  return response as Partial<Response> as Response;
}

/** An answer whose body comes in pieces, or that has none. Its headers stay as they are. */
export function piecesResponse(pieces: AsyncIterable<Uint8Array> | null, head: Head): Response {
  return new PlainResponse(pieces, head) as Partial<Response> as Response;
}

/** The parts of a response that code of this project uses. */
type ResponseParts = Pick<
  Response,
  "status" | "ok" | "headers" | "body" | "arrayBuffer" | "bytes" | "json" | "text" | "clone"
>;

/**
 * A response for the HTTP server, which needs the status, headers and bytes. The platform's own
 * class takes longer than the rest of a small answer, so only code that reads the body gets one.
 */
class PlainResponse implements ResponseParts {
  readonly content: Uint8Array | AsyncIterable<Uint8Array> | null;
  readonly status: number;
  readonly headers: Headers;
  #real: Response | undefined;

  constructor(content: PlainResponse["content"], { status, headers }: Head) {
    this.content = content;
    this.status = status;
    // V8 adds fields slowly to an object that a spread has made, and each answer gets several.
    this.headers = plainHeaders(Object.assign({}, headers));
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300;
  }

  get body(): Response["body"] {
    return this.content && this.#toRead().body;
  }

  /** The pieces, unless code has asked for them as a stream. */
  unreadPieces(): AsyncIterable<Uint8Array> | null | undefined {
    const { content } = this;
    return this.#real !== undefined || content instanceof Uint8Array ? undefined : content;
  }

  arrayBuffer(): ReturnType<Response["arrayBuffer"]> {
    return this.#toRead().arrayBuffer();
  }

  bytes(): ReturnType<Response["bytes"]> {
    return this.#toRead().bytes();
  }

  json(): ReturnType<Response["json"]> {
    return this.#toRead().json();
  }

  text(): ReturnType<Response["text"]> {
    return this.#toRead().text();
  }

  clone(): Response {
    return this.#toRead().clone();
  }

  #toRead(): Response {
    const { content } = this;
    return this.#real ??= new Response(
      content instanceof Uint8Array ? new Uint8Array(content) : content && streamOf(content),
    );
  }
}

declare const bodyType: unique symbol;

/** An answer whose body the type check knows. */
export type JsonResponse<Body> = Response & { readonly [bodyType]: Body };

/** An answer of a JSON route that does not have its shape, since the client asked for another. */
export function inOtherForm(response: Response): JsonResponse<never> {
  return response as JsonResponse<never>;
}

/** `value` as JSON. @throws TypeError on a value that JSON cannot hold */
export function jsonResponse<const Body>(
  value: Body,
  options: { readonly status?: number; readonly headers?: Readonly<Record<string, string>> } = {},
): JsonResponse<Body> {
  return bytesResponse(utf8Of(jsonText(value)), {
    status: options.status ?? 200,
    headers: {
      "content-type": "application/json",
      "cache-control": "no-store",
      ...options.headers,
    },
  }) as JsonResponse<Body>;
}

/** Text of any type. @throws never */
export function textResponse(
  text: string,
  options: {
    readonly type: string;
    readonly status?: number;
    readonly headers?: Readonly<Record<string, string>>;
  },
): Response {
  return bytesResponse(new TextEncoder().encode(text), {
    status: options.status ?? 200,
    headers: { "content-type": options.type, "cache-control": "no-store", ...options.headers },
  });
}

/** Joins short texts into pieces. A text is generated only when its piece is due. */
export function* textPieces(texts: Iterable<string>): Generator<string> {
  let piece = "";
  for (const text of texts) {
    piece += text;
    if (piece.length < responsePieceBytes) continue;
    yield piece;
    piece = "";
  }
  if (piece !== "") yield piece;
}

/** An NDJSON body, with one value per line. If the source fails, the body is interrupted. */
export async function* jsonLines<Line>(lines: AsyncIterable<Line>): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  for await (const line of lines) yield encoder.encode(`${jsonText(line)}\n`);
}

/** Headers that warn of a stale copy: a newer version may exist. @throws never */
export function staleHeader(
  { stale }: { readonly stale?: boolean | undefined },
): Record<string, string> {
  return stale ? { "skyring-stale": "1" } : {};
}
