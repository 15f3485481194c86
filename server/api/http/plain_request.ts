// Requests as apps get them. The platform's own class copies headers and body. That takes longer
// than the answer of a small request.

import { nothing } from "../../../shared/base/bytes.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import type { Chunks } from "./body_chunks.ts";
import type { MemoryShare } from "./request_memory.ts";
import type { RequestUrl } from "./target.ts";

/** The parts of a request that code of this project uses. */
type RequestParts = Pick<
  Request,
  "url" | "method" | "headers" | "signal" | "body" | "arrayBuffer" | "formData" | "json" | "text"
>;

interface Received extends Pick<Request, "method" | "headers"> {
  readonly target: RequestUrl;
  readonly peer?: string;
  readonly chunks: Chunks | null;
  /** Called when code asks for the signal. */
  readonly signal: () => AbortSignal;
  readonly share?: MemoryShare | undefined;
}

/** A request with these parts. @throws never */
export function plainRequest(parts: Received): Request {
  return new PlainRequest(parts) as Partial<Request> as Request;
}

/** The URL of a request, which is parsed once. @throws never */
export function urlOf(request: Request): RequestUrl {
  return request instanceof PlainRequest ? request.parts.target : new URL(request.url);
}

/** The IP address of the client or its proxy; "" for an internal request. @throws never */
export function peerOf(request: Request): string {
  return request instanceof PlainRequest ? request.parts.peer ?? "" : "";
}

/** A request's share of the memory budget; undefined for an internal request. @throws never */
export function shareOf(request: object): MemoryShare | undefined {
  return request instanceof PlainRequest ? request.parts.share : undefined;
}

/** The bytes of a request's body, which may be none. A stream would cost more. @throws never */
export function chunksOf(
  request: { readonly body: AsyncIterable<Uint8Array> | null },
): AsyncIterable<Uint8Array> {
  return (request instanceof PlainRequest ? request.parts.chunks : request.body) ?? nothing();
}

class PlainRequest implements RequestParts {
  readonly parts: Received;
  #body: Request["body"] | undefined;

  constructor(parts: Received) {
    this.parts = parts;
  }

  get url(): string {
    return this.parts.target.href;
  }

  get method(): string {
    return this.parts.method;
  }

  get headers(): Headers {
    return this.parts.headers;
  }

  get signal(): AbortSignal {
    return this.parts.signal();
  }

  get body(): Request["body"] {
    return this.#body ??= this.parts.chunks && streamOf(this.parts.chunks) as Request["body"];
  }

  arrayBuffer(): Promise<ArrayBuffer> {
    return this.#toRead().arrayBuffer();
  }

  formData(): Promise<FormData> {
    return this.#toRead().formData();
  }

  json(): ReturnType<Request["json"]> {
    return this.#toRead().json();
  }

  text(): Promise<string> {
    return this.#toRead().text();
  }

  #toRead(): Response {
    return new Response(this.body, { headers: [...this.headers] });
  }
}
