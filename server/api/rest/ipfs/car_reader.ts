// Supplies the bytes of a request to the CAR library's decoder. The library's own reader copies
// each block twice, into buffers that only a full garbage collection frees, and it would buffer a
// block of any length that the CAR claims.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { blockBytesMax } from "../../../../shared/base/limits.ts";
import { freeBehind } from "../../../platform/net/sockets/socket_buffers.ts";

/** The `BytesReader` of `@ipld/car`. Every result is a copy. Methods throw as the body does. */
export class CarReader {
  /** Provides the memory for a result, which need not be zeroed. */
  allocate: (bytes: number) => Uint8Array = (bytes) => new Uint8Array(bytes);
  /** The offset of the next byte to read. */
  pos = 0;
  readonly #body: AsyncIterator<Uint8Array>;
  /** Received chunks. The first one begins at `#start`. */
  readonly #chunks: Uint8Array[] = [];
  #start = 0;
  #end = 0;

  constructor(body: AsyncIterable<Uint8Array>) {
    this.#body = body[Symbol.asyncIterator]();
  }

  /** Returns the next bytes without consuming them; fewer than `length` at the end of the body. */
  async upTo(length: number): Promise<Uint8Array> {
    while (this.#end < this.pos + length && await this.#receive());
    const bytes = new Uint8Array(Math.max(0, Math.min(length, this.#end - this.pos)));
    this.#copy(bytes, this.pos);
    return bytes;
  }

  /** Returns the next bytes, and consumes them if `seeks`. @throws {SkyringError} too_large */
  async exactly(length: number, seeks = false): Promise<Uint8Array> {
    if (length > blockBytesMax) {
      const text = `Cannot read CAR: a block has more than ${blockBytesMax} bytes`;
      throw new SkyringError("too_large", text, { data: { limit: blockBytesMax } });
    }
    if (length < 0) throw new Error("a section is shorter than its CID");
    const [bytes, from] = [this.allocate(length), this.pos];
    for (let filled = 0;;) {
      filled += this.#copy(bytes.subarray(filled), from + filled);
      if (seeks) this.seek(from + filled - this.pos);
      if (filled === length) return bytes;
      if (!await this.#receive()) throw new Error("Unexpected end of data");
    }
  }

  /** Skips bytes, even if they have not arrived yet. */
  seek(length: number): void {
    if (!(length >= 0)) throw new Error("its data begins inside its header");
    this.pos += length;
    for (let [first] = this.#chunks; first !== undefined; [first] = this.#chunks) {
      if (this.#start + first.length > this.pos) return;
      this.#start += first.length;
      this.#chunks.shift();
      freeBehind(first);
    }
  }

  /** Discards the rest of the body. */
  async drain(): Promise<void> {
    do this.seek(Math.max(0, this.#end - this.pos)); while (await this.#receive());
  }

  /** @returns false at the end of the body */
  async #receive(): Promise<boolean> {
    const { done, value } = await this.#body.next();
    if (done) return false;
    this.#chunks.push(value);
    this.#end += value.length;
    this.seek(0);
    return true;
  }

  /** Copies the received bytes from the offset `from` on. @returns their number */
  #copy(target: Uint8Array, from: number): number {
    let [copied, start] = [0, this.#start];
    for (const chunk of this.#chunks) {
      const at = from + copied - start;
      start += chunk.length;
      if (at >= chunk.length) continue;
      const part = chunk.subarray(at, at + target.length - copied);
      target.set(part, copied);
      if ((copied += part.length) === target.length) break;
    }
    return copied;
  }
}
