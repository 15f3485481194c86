// Answers of known length. Every small body has Content-Length, so a client can tell a whole answer
// from a broken one.

import { utf8Of } from "../../../shared/base/bytes.ts";
import { plainHeaders } from "./plain_headers.ts";

/** The bytes of an answer that was made from them: they need no stream. @throws never */
export function wholeBodyOf(response: Response): Uint8Array | undefined {
  return response instanceof WholeResponse ? response.whole : undefined;
}

/** The same answer as the platform's own class, which Deno.serve() asks for. @throws never */
export function platformResponse(response: Response): Response {
  const whole = wholeBodyOf(response);
  if (whole === undefined) return response;
  const { status, headers } = response;
  const body = whole.length === 0 ? null : new Uint8Array(whole);
  return new Response(body, { status, headers: [...headers] });
}

/** A whole body with its length. The bytes must stay as they are. @throws never */
export function bytesResponse(
  bytes: Uint8Array,
  options: { readonly status: number; readonly headers: Readonly<Record<string, string>> },
): Response {
  return new WholeResponse(bytes, options) as Partial<Response> as Response;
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
class WholeResponse implements ResponseParts {
  readonly whole: Uint8Array;
  readonly status: number;
  readonly headers: Headers;
  #real: Response | undefined;

  constructor(
    whole: Uint8Array,
    { status, headers }: Parameters<typeof bytesResponse>[1],
  ) {
    this.whole = whole;
    this.status = status;
    // V8 adds fields slowly to an object that a spread has made, and each answer gets several.
    this.headers = plainHeaders(Object.assign({}, headers));
    this.headers.set("content-length", String(whole.length));
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300;
  }

  get body(): Response["body"] {
    return this.#toRead().body;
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
    return this.#real ??= new Response(new Uint8Array(this.whole));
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
  return bytesResponse(utf8Of(JSON.stringify(value)), {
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

/** A byte stream that fetches nothing before its first read. @throws never */
export function streamOf(source: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const iterator = source[Symbol.asyncIterator]();
  return new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await iterator.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    async cancel() {
      await iterator.return?.();
    },
  }, { highWaterMark: 0 });
}
