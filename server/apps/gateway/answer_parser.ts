// Reads one answer of HTTP/1.1 from the bytes of a connection. It is strict, because the connection
// carries the answers for other clients next. Source: RFC 9112, 4 to 7

import type { Buffer } from "node:buffer";
import { KiB } from "../../../shared/base/limits.ts";
import { plainHeaders } from "../../api/http/plain_headers.ts";

const textBytesMax = 64 * KiB;
const statusLine = /^HTTP\/1\.([01]) ([1-5]\d\d)(?: |$)/;
const fieldName = /^[\w!#$%&'*+.^`|~-]+$/;
const fieldValue = /^[\t\x20-\x7e\x80-\xff]*$/;

/** Gets the parts of an answer, in this order. */
export interface AnswerParts {
  /** For "100 Continue". */
  consent(): void;
  head(status: number, headers: Headers): void;
  /** A view of the given bytes, or these themselves. */
  piece(bytes: Uint8Array): void;
}

type Place = "head" | "body" | "size" | "chunk" | "chunk end" | "trailer" | "done";

/** The parser of one answer. */
export class AnswerParser {
  readonly #parts: AnswerParts;
  readonly #isHead: boolean;
  #place: Place = "head";
  /** The beginning of the head, or of a line between chunks. */
  #text = "";
  /** Bytes of the body or chunk. Infinity: until the connection ends. */
  #left = 0;
  #mayKeep = false;

  /** `method` is that of the request. */
  constructor(method: string, parts: AnswerParts) {
    this.#parts = parts;
    this.#isHead = method === "HEAD";
  }

  get isDone(): boolean {
    return this.#place === "done";
  }

  /** Whether the connection may carry another request. */
  get mayKeep(): boolean {
    return this.isDone && this.#mayKeep;
  }

  /** Whether the answer is whole if its connection ends here. */
  get mayEnd(): boolean {
    return this.isDone || this.#left === Infinity;
  }

  /** Takes the next bytes. @throws {Error} when they are no answer */
  take(bytes: Buffer): void {
    const { length } = bytes;
    let at = 0;
    while (at < length && !this.isDone) {
      const isData = this.#place === "body" || this.#place === "chunk";
      at = isData ? this.#takeData(bytes, at) : this.#takeText(bytes, at);
    }
    if (at < length) this.#mayKeep = false;
  }

  #takeData(bytes: Buffer, at: number): number {
    const count = Math.min(this.#left, bytes.length - at);
    this.#left -= count;
    if (this.#left === 0) this.#place = this.#place === "body" ? "done" : "chunk end";
    this.#parts.piece(new Uint8Array(bytes.buffer, bytes.byteOffset + at, count));
    return at + count;
  }

  #takeText(bytes: Buffer, at: number): number {
    const mark = this.#place === "head" ? "\r\n\r\n" : "\r\n";
    const before = this.#text.length;
    // Most of the bytes are those of the body.
    const to = Math.min(bytes.length, at + KiB);
    this.#text += bytes.toString("latin1", at, to);
    const end = this.#text.indexOf(mark, Math.max(0, before - mark.length));
    if (end < 0) {
      if (this.#text.length > textBytesMax) throw broken("its headers are too long");
      return to;
    }
    const text = this.#text.slice(0, end);
    this.#text = "";
    if (this.#place === "head") this.#readHead(text);
    else this.#readLine(text);
    return at + end + mark.length - before;
  }

  #readLine(line: string): void {
    if (this.#place === "trailer") {
      if (line === "") this.#place = "done";
    } else if (this.#place === "chunk end") {
      if (line !== "") throw broken("a chunk is longer than its declared size");
      this.#place = "size";
    } else {
      const size = /^([\da-f]{1,12})(?:;|$)/i.exec(line)?.[1];
      if (size === undefined) throw broken("a chunk has no size");
      this.#left = parseInt(size, 16);
      this.#place = this.#left === 0 ? "trailer" : "chunk";
    }
  }

  #readHead(text: string): void {
    const lines = text.split("\r\n");
    const match = statusLine.exec(lines[0] ?? "");
    const status = Number(match?.[2]);
    if (match === null || status === 101) throw broken("it has no status");
    if (status < 200) return status === 100 ? this.#parts.consent() : undefined;
    const headers = plainHeaders({});
    for (let at = 1; at < lines.length; at++) {
      const line = lines[at] ?? "";
      const colon = line.indexOf(":");
      const [name, value] = [line.slice(0, Math.max(0, colon)), line.slice(colon + 1)];
      if (!fieldName.test(name) || !fieldValue.test(value)) throw broken("a header is malformed");
      headers.append(name, trimmed(value));
    }
    const [length, coding] = [headers.get("content-length"), headers.get("transfer-encoding")];
    const isClear = coding === null
      ? length === null || /^\d{1,15}$/.test(length)
      : length === null && coding.toLowerCase() === "chunked";
    if (!isClear) throw broken("its length is ambiguous");
    const isEmpty = this.#isHead || status === 204 || status === 304;
    this.#left = isEmpty || coding !== null ? 0 : Number(length ?? Infinity);
    this.#place = !isEmpty && coding !== null ? "size" : this.#left === 0 ? "done" : "body";
    this.#mayKeep = match[1] === "1" && !/\bclose\b/i.test(headers.get("connection") ?? "");
    this.#parts.head(status, headers);
  }
}

/** trim() would also cut the last byte of `à`. */
function trimmed(value: string): string {
  let [start, end] = [0, value.length];
  while (start < end && value.charCodeAt(start) <= 32) start++;
  while (end > start && value.charCodeAt(end - 1) <= 32) end--;
  return value.slice(start, end);
}

function broken(why: string): Error {
  return new Error(`its response is not HTTP: ${why}`);
}
