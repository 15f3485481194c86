// Bodies that come in chunks of their own, with signatures or checksums between them.
//
//   chunk = hex size [";chunk-signature=" hex] CRLF data CRLF      the last one is empty: no data
//   end   = { name ":" value CRLF } CRLF
//
// Each signature covers the one before it. So bytes of a signed chunk go on only when the whole
// chunk is verified.
// Source: AWS, "Signature Calculations for the Authorization Header: Transferring Payload in
// Multiple Chunks", and the same with trailing headers

import { createHash } from "node:crypto";
import { uploadShareBytes } from "../../../shared/access/memory/request_shares.ts";
import { appendPiece } from "../../../shared/base/bytes.ts";
import { trailersMax } from "../../../shared/base/request_limits.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import type { MemoryShare } from "../http/request_memory.ts";
import { S3Error } from "./s3_error.ts";
import { type Seal, sign } from "./signature.ts";

const chunkBytesMax = 16 * 1024 * 1024;
/** An upload's share has room for a signed chunk of this size. SDKs send 64 or 128 KiB. */
const chunkBytesUsual = 1024 * 1024;
const lineBytesMax = 4_096;
const emptyHash = createHash("sha256").digest("hex");

export interface FrameOptions {
  /** The signature of the request; undefined when chunks are not signed. */
  readonly seal: Seal | undefined;
  readonly share?: MemoryShare | undefined;
  /** Gets each trailing header, its name in lower case, before the end of the bytes. */
  readonly onTrailer: (name: string, value: string) => void;
}

/** The bytes inside the frames of `body`. @throws {S3Error} when a frame or signature is wrong */
export async function* unframed(
  body: AsyncIterable<Uint8Array>,
  { seal, share, onTrailer }: FrameOptions,
): AsyncGenerator<Uint8Array, void, void> {
  const source = new FrameReader(body);
  let last = seal?.signature ?? "";
  try {
    for (;;) {
      const { size, signature } = headOf(await source.line());
      if (seal === undefined) {
        yield* source.take(size);
      } else {
        if (size > chunkBytesMax) {
          const text = `Cannot accept a signed chunk over ${chunkBytesMax} bytes`;
          throw new S3Error("InvalidRequest", text);
        }
        if (size > chunkBytesUsual) share?.cover(uploadShareBytes + size);
        const pieces: Uint8Array[] = [];
        const hash = createHash("sha256");
        for await (const piece of source.take(size)) {
          hash.update(piece);
          appendPiece(pieces, piece);
        }
        const sum = hash.digest("hex");
        check(seal, { kind: "PAYLOAD", last, signature, rest: `${emptyHash}\n${sum}` });
        yield* pieces;
        last = signature;
      }
      if (size === 0) break;
      if (await source.line() !== "") throw broken("a chunk is longer than its declared size");
    }
    await readTrailer(source, { seal, last, onTrailer });
  } finally {
    await source.stop();
  }
}

function headOf(line: string): { readonly size: number; readonly signature: string } {
  const match = /^([0-9a-f]{1,12})(?:;chunk-signature=([0-9a-f]{64}))?\s*$/i.exec(line);
  if (match === null) throw broken("a chunk has no size");
  return { size: parseInt(match[1] ?? "", 16), signature: match[2] ?? "" };
}

async function readTrailer(
  source: FrameReader,
  { seal, last, onTrailer }: Pick<FrameOptions, "seal" | "onTrailer"> & { readonly last: string },
): Promise<void> {
  let signed = "";
  let signature: string | undefined;
  let count = 0;
  for (let line = await source.line(); line !== ""; line = await source.line()) {
    if (++count > trailersMax) throw broken(`over ${trailersMax} headers follow the last chunk`);
    const colon = line.indexOf(":");
    const name = line.slice(0, colon).trim().toLowerCase();
    const value = line.slice(colon + 1).trim();
    if (name === "x-amz-trailer-signature") {
      signature = value;
    } else {
      signed += `${name}:${value}\n`;
      onTrailer(name, value);
    }
  }
  if (seal === undefined || signed === "") return;
  const rest = createHash("sha256").update(signed).digest("hex");
  check(seal, { kind: "TRAILER", last, signature: signature ?? "", rest });
}

function check(
  { key, date, scope }: Seal,
  { kind, last, signature, rest }: {
    readonly kind: "PAYLOAD" | "TRAILER";
    readonly last: string;
    readonly signature: string;
    readonly rest: string;
  },
): void {
  const text = [`AWS4-HMAC-SHA256-${kind}`, date, scope, last, rest].join("\n");
  if (isSame(signature, sign(key, text))) return;
  throw new S3Error("SignatureDoesNotMatch", "A chunk's signature does not match its bytes");
}

function broken(what: string): S3Error {
  return new S3Error("IncompleteBody", `Cannot read the chunks of this body: ${what}`);
}

/** Reads lines and counted bytes from a stream of pieces, without copying the bytes. */
class FrameReader {
  readonly #pieces: AsyncIterator<Uint8Array>;
  #piece = new Uint8Array(0);
  #ended = false;

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#pieces = body[Symbol.asyncIterator]();
  }

  /** The next line without its end; "" at the end of the stream. */
  async line(): Promise<string> {
    let text = "";
    while (await this.#fill()) {
      const end = this.#piece.indexOf(10);
      const part = this.#piece.subarray(0, end === -1 ? this.#piece.length : end + 1);
      this.#piece = this.#piece.subarray(part.length);
      text += String.fromCharCode(...part.subarray(0, lineBytesMax));
      if (text.length >= lineBytesMax) throw broken("a line is too long");
      if (end !== -1) break;
    }
    return text.replace(/\r?\n$/, "");
  }

  /** Exactly `count` bytes. */
  async *take(count: number): AsyncGenerator<Uint8Array, void, void> {
    for (let left = count; left > 0;) {
      if (!await this.#fill()) throw broken("the body ended early");
      const part = this.#piece.subarray(0, left);
      this.#piece = this.#piece.subarray(part.length);
      left -= part.length;
      yield part;
    }
  }

  async stop(): Promise<void> {
    if (!this.#ended) await this.#pieces.return?.();
  }

  async #fill(): Promise<boolean> {
    while (this.#piece.length === 0 && !this.#ended) {
      const { done, value } = await this.#pieces.next();
      if (done) this.#ended = true;
      else this.#piece = value as Uint8Array<ArrayBuffer>;
    }
    return this.#piece.length > 0;
  }
}
