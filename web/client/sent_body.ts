// Bodies of uploads. A body with a known size announces it, so that a full node refuses before the
// bytes come. If it can also be read again, another node can get it after a failure.
//
// fetch announces the length of a Blob only, so a stream with a known size is sent as a Blob whose
// bytes come from the stream. Browsers know no such Blob and send no streams over HTTP/1.1. There
// the body is gathered first, and browser_upload.ts sends it.

import { joined } from "../../shared/base/bytes.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { isBrowser, uploadBlob } from "./browser_upload.ts";
import { blobStream } from "./blob_stream.ts";
import { redirect } from "./fetch_rules.ts";
import { labelsOfType, storedTypeOf } from "../../shared/files/stored_types.ts";
import { withFixedLength } from "../../shared/peer/byte_stream.ts";

/** Anything with bytes: a text, bytes, a Blob or File, a stream, or the body of a Response. */
export type Content =
  | Piece
  | BlobLike
  | ReadableStream<Piece>
  | AsyncIterable<Piece>
  | Response
  | Request;

/** Text is encoded as UTF-8. */
type Piece = string | ArrayBuffer | ArrayBufferView;

/** Bytes that can be read more than once, as those of a file on disk. */
export interface BlobLike {
  /** Bytes. */
  readonly size: number;
  stream(): ReadableStream<Uint8Array>;
}

/** How far a transfer came, in bytes. `done` can fall when another node starts again. */
export type Progress = (
  state: {
    readonly done: number;
    readonly total: number | undefined;
    /** The bytes of `done` that were not transferred, because the other side had them. */
    readonly kept?: number | undefined;
  },
) => void;

/** A body on its way. */
export interface SentBody {
  /** Undefined when it is not known before the end. */
  readonly size: number | undefined;
  /** True when its beginning is gone, so that no other node can get it. */
  readonly isSpent: boolean;
  /** The content, if it is a Blob. A browser sends that without reading it first. */
  readonly blob?: Blob;
  /** The bytes from the beginning. */
  open(): ReadableStream<Uint8Array>;
  /** Tells the source that nobody reads it any more. */
  end(): void;
}

/** Prepares a body. `size` may tell the length of a stream. @throws {SkyringError} bad_request */
export function bodyOf(content: Content, size?: number): SentBody {
  const whole = { isSpent: false, end: () => undefined };
  const bytes = bytesOfPiece(content);
  if (bytes !== undefined) return { ...whole, size: bytes.length, open: () => slicesOf(bytes) };
  if (typeof content !== "object" || content === null) throw notContent();
  if ("bodyUsed" in content) return bodyOf(streamOfMessage(content), size);
  if ("stream" in content && "size" in content) {
    const blob = content instanceof Blob && { blob: content };
    const open = () => isBrowser && blob ? blobStream(blob.blob) : content.stream();
    return { ...whole, ...blob, size: content.size, open };
  }
  if ("getReader" in content) return new StreamBody(piecesIn(content), size);
  if (Symbol.asyncIterator in content) return new StreamBody(content[Symbol.asyncIterator](), size);
  throw notContent();
}

/** The bytes of a text, a buffer or a view; undefined for any other value. */
export function bytesOfPiece(value: unknown): Uint8Array | undefined {
  if (typeof value === "string") return new TextEncoder().encode(value);
  if (ArrayBuffer.isView(value)) {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  }
  // instanceof fails for a buffer of another frame, or in a test runner's sandbox.
  const isBuffer = Object.prototype.toString.call(value) === "[object ArrayBuffer]";
  return isBuffer ? new Uint8Array(value as ArrayBuffer) : undefined;
}

/** The media type that a Blob, Response or Request has, if it is worth storing. */
export function typeOfContent(content: Content): string | undefined {
  const isMessage = content instanceof Response || content instanceof Request;
  const given = isMessage ? content.headers.get("content-type") : undefined;
  return storedTypeOf(labelsOfType(content instanceof Blob ? content.type : given));
}

/** An error page, or the rest of a body that was read, must not replace a file. */
function streamOfMessage(message: Response | Request): Content {
  const hasFailed = "ok" in message && !message.ok;
  if (!hasFailed && !message.bodyUsed) return message.body ?? "";
  const why = hasFailed ? `the response has status ${message.status}` : "it was already read";
  throw new SkyringError("bad_request", `Cannot store the body: ${why}`);
}

/** Safari cannot iterate over a stream. */
function piecesIn(stream: ReadableStream<Piece>): AsyncIterator<Piece, unknown> {
  const reader = stream.getReader();
  return {
    next: () => reader.read() as Promise<IteratorResult<Piece>>,
    return: async () => ({ done: true, value: await reader.cancel() }),
  };
}

function notContent(): SkyringError {
  const text = "Cannot read the content: expected text, bytes, a Blob, a stream or a Response";
  return new SkyringError("bad_request", text);
}

/** A node that refuses an upload has taken a few MiB by then, because the system buffers them. */
const keptBytesMax = 8 * 1024 * 1024;

/** A body that can be read once. It keeps its beginning, so that a refusing node costs nothing. */
class StreamBody implements SentBody {
  readonly size: number | undefined;
  readonly #source: AsyncIterator<Piece>;
  /** Pieces by their number. */
  readonly #kept = new Map<number, Uint8Array>();
  #keptBytes = 0;
  #count = 0;
  #ended = false;
  #reading: Promise<void> | undefined;

  constructor(source: AsyncIterator<Piece>, size: number | undefined) {
    this.size = size;
    this.#source = source;
  }

  get isSpent(): boolean {
    return this.#keptBytes > keptBytesMax;
  }

  open(): ReadableStream<Uint8Array> {
    let at = 0;
    return new ReadableStream(
      {
        pull: async (controller) => {
          const piece = await this.#piece(at++);
          if (piece === undefined) controller.close();
          else controller.enqueue(piece);
        },
      },
      { highWaterMark: 0 },
    );
  }

  end(): void {
    this.#source.return?.()?.catch(() => undefined); // nobody needs the source any more
  }

  async #piece(number: number): Promise<Uint8Array | undefined> {
    // An earlier stream may still wait for a piece, which then belongs to this one.
    while (this.#count <= number && !this.#ended) {
      this.#reading ??= this.#read().finally(() => this.#reading = undefined);
      await this.#reading;
    }
    const piece = this.#kept.get(number);
    if (piece === undefined && number < this.#count) {
      throw new SkyringError(
        "bad_request",
        "Cannot resend this stream: its beginning has already been consumed",
      );
    }
    const passed = this.isSpent ? [...this.#kept.keys()].filter((each) => each <= number) : [];
    for (const each of passed) this.#kept.delete(each);
    return piece;
  }

  async #read(): Promise<void> {
    const { done, value: piece } = await this.#source.next();
    const value = bytesOfPiece(piece);
    if (done) this.#ended = true;
    else if (value === undefined) throw notContent();
    else if (value.length > 0) {
      // The source may fill the same buffer again, and a kept piece may be sent much later.
      this.#kept.set(this.#count++, this.isSpent ? value : new Uint8Array(value));
      this.#keptBytes += value.length;
    }
  }
}

const sliceBytes = 256 * 1024;

function slicesOf(bytes: Uint8Array): ReadableStream<Uint8Array> {
  let at = 0;
  return new ReadableStream<Uint8Array>(
    {
      pull(controller) {
        if (at < bytes.length) controller.enqueue(bytes.subarray(at, at += sliceBytes));
        else controller.close();
      },
    },
    { highWaterMark: 0 },
  );
}

/** All bytes of a stream. A Response would do the same, but browsers then hide the error. */
export async function bytesIn(
  stream: ReadableStream<Uint8Array>,
  onPiece?: () => void,
): Promise<Uint8Array> {
  const pieces: Uint8Array[] = [];
  const reader = stream.getReader();
  for (let read = await reader.read(); !read.done; read = await reader.read()) {
    pieces.push(read.value);
    onPiece?.();
  }
  return joined(pieces);
}

interface Sending {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  readonly content: SentBody;
  readonly onProgress: Progress;
}

/** The body itself could not be read, so no other node can get it either. */
export class BodyFailure extends Error {
  override readonly name = "BodyFailure";
}

/** Sends a body and resolves with the answer. @throws {BodyFailure}, or as fetch */
export async function sendBody(url: string, sending: Sending): Promise<Response> {
  const failed: { cause?: unknown } = {};
  const reader = sending.content.open().getReader();
  const stream = counted(reader, { sending, failed });
  try {
    if (isBrowser) {
      const blob = sending.content.blob ?? await new Response(stream).blob();
      return await uploadBlob(url, { ...sending, blob });
    }
    const { method, headers, signal, content: { size } } = sending;
    const body = size === undefined
      ? stream
      : withFixedLength(stream, size) ?? new StreamBlob(size, stream);
    // The types of browsers do not know `duplex`, which Node.js needs for streams.
    const more: { duplex: "half" } = { duplex: "half" };
    return await fetch(url, { method, headers, signal, body, redirect, ...more });
  } catch (error) {
    if ("cause" in failed) throw new BodyFailure("Cannot read the body", failed);
    throw error;
  } finally {
    reader.cancel().catch(() => undefined); // after a failure nobody reads the rest
  }
}

/** A Blob of a known size whose bytes come from a stream. */
class StreamBlob extends Blob {
  readonly #size: number;
  readonly #bytes: ReadableStream<Uint8Array<ArrayBuffer>>;

  constructor(size: number, bytes: ReadableStream<Uint8Array<ArrayBuffer>>) {
    super();
    this.#size = size;
    this.#bytes = bytes;
  }

  override get size(): number {
    return this.#size;
  }

  override stream(): ReadableStream<Uint8Array<ArrayBuffer>> {
    return this.#bytes;
  }
}

/** Passes bytes on and tells how many. A body of another length than announced is an error. */
function counted(
  reader: ReadableStreamDefaultReader<Uint8Array>,
  { sending, failed }: { readonly sending: Sending; readonly failed: { cause?: unknown } },
): ReadableStream<Uint8Array<ArrayBuffer>> {
  const { content: { size: total }, onProgress } = sending;
  let done = 0;
  let isLeft = false;
  return new ReadableStream(
    {
      async pull(controller) {
        const read = await reader.read().catch((cause) => {
          failed.cause = cause;
          throw cause;
        });
        // After a broken connection, the end of the body says nothing about its length.
        if (isLeft) return;
        if (!read.done) {
          done += read.value.length;
          // A browser gathers the body first, and has sent nothing yet.
          onProgress({ done: isBrowser ? 0 : done, total });
        }
        if (total !== undefined && (done > total || (read.done && done < total))) {
          const message = `Cannot send: the body has ${done} bytes, but ${total} were declared`;
          failed.cause = new SkyringError("short_body", message);
          throw failed.cause;
        }
        if (read.done) controller.close();
        else controller.enqueue(read.value as Uint8Array<ArrayBuffer>);
      },
      cancel: (reason) => {
        isLeft = true;
        return reader.cancel(reason);
      },
    },
    { highWaterMark: 0 },
  );
}
