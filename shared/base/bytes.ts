// Bytes that come in pieces, and the bytes of texts.

import { allocUnsafe } from "uint8arrays/alloc";

/** Every runtime has it. The library's conversion would add all multibase codecs to a page. */
declare const TextEncoder: new () => { encode(text: string): Uint8Array };
const encoder = new TextEncoder();

/** From this length on, the platform encodes a text faster than a loop does. */
const loopedCharactersMax = 256;

/** No bytes at all: the content of an empty file. @throws never */
export async function* nothing(): AsyncGenerator<Uint8Array> {}

/** Wraps a byte array as an asynchronous stream with a single chunk. */
export async function* only(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

/**
 * All pieces as one array with a buffer of its own. The platform's `Buffer.concat()` may share a
 * buffer with other data. @throws never
 */
export function joined(pieces: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(pieces.reduce((length, piece) => length + piece.length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}

/** Pieces below this size take more memory for their objects than for their bytes. */
const tinyPieceBytes = 512;

/** Adds a piece of a body to a list. It joins tiny ones, of which a client could send millions. */
export function appendPiece(pieces: Uint8Array[], piece: Uint8Array): void {
  const last = pieces.at(-1);
  if (last === undefined || last.length + piece.length > tinyPieceBytes) pieces.push(piece);
  else pieces[pieces.length - 1] = joined([last, piece]);
}

/**
 * A text in UTF-8. The bytes may share a buffer with others: a buffer of their own costs ten times
 * as much as a short text. @throws never
 */
export function utf8Of(text: string): Uint8Array {
  if (text.length > loopedCharactersMax) return encoder.encode(text);
  const bytes = allocUnsafe(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) return encoder.encode(text);
    bytes[at] = code;
  }
  return bytes;
}
