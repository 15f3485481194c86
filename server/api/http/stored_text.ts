// Stored texts in any encoding. Unicode declares itself. For all else a library guesses, so every
// page that shows such a text must name the guess.

import { Buffer } from "node:buffer";
import { legacyEncodings } from "../../../shared/files/text_encodings.ts";
import { unicodeEncodingOf } from "../../platform/disk/text_file.ts";

/** A text with its byte order mark, if it has one. */
export interface StoredText {
  readonly text: string;
  readonly encoding: string;
  /** False if the bytes themselves prove the encoding. */
  readonly isAssumed: boolean;
}

/** How to read a text. */
export interface Reading {
  /** True if more bytes follow, so that the last character may be cut. */
  readonly isStart?: boolean;
  /** Replaces the guess. It does not apply to Unicode. */
  readonly encoding?: string | undefined;
}

/** The text in these bytes; undefined if they are binary. */
export async function decodeStored(
  bytes: Uint8Array,
  { isStart = false, encoding: chosen }: Reading = {},
): Promise<StoredText | undefined> {
  const declared = unicodeEncodingOf(bytes);
  try {
    const decoder = new TextDecoder(declared, { fatal: true, ignoreBOM: true });
    const text = decoder.decode(bytes, { stream: isStart });
    if (!text.includes("\0")) return { text, encoding: declared, isAssumed: false };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
  }
  const guess = await guessEncoding(bytes);
  if (guess === undefined) return undefined;
  const { default: iconv } = await import("iconv-lite");
  const encoding = chosen ?? guess;
  const decoded = iconv.decode(Buffer.from(bytes), encoding, { stripBOM: false });
  // iconv-lite decodes the unassigned bytes of Windows code pages as invisible control characters.
  // They indicate a wrong encoding, so the reader must see them, and the editor must refuse them.
  const isCodePage = /^(Windows-|CP874)/.test(encoding);
  const text = isCodePage ? decoded.replace(/[\x80-\x9f]/g, "\ufffd") : decoded;
  return { text, encoding, isAssumed: true };
}

/** The bytes of a text, or the first character that its encoding does not have. */
export async function encodeStored(
  { text, encoding }: Pick<StoredText, "text" | "encoding">,
): Promise<Uint8Array | string> {
  if (encoding === "UTF-8") return new TextEncoder().encode(text);
  const { default: iconv } = await import("iconv-lite");
  const isKept = (part: string) =>
    iconv.decode(iconv.encode(part, encoding), encoding, { stripBOM: false }) === part;
  const lost = isKept(text) ? undefined : [...new Set(text)].find((one) => !isKept(one));
  return lost ?? iconv.encode(text, encoding);
}

async function guessEncoding(bytes: Uint8Array): Promise<string | undefined> {
  const { chardet } = await import("jschardet");
  const detectEncodings = Object.keys(legacyEncodings);
  const { encoding } = chardet.detect(bytes, {
    includeEncodings: detectEncodings,
    maxBytes: bytes.length,
  });
  const bare = (name: string) => name.toLowerCase().replaceAll("-", "");
  return detectEncodings.find((name) => bare(name) === bare(encoding ?? ""));
}
