// Stored texts in any encoding. Flawless Unicode declares itself. For all else a library guesses,
// so every page that shows such a text must name the guess, and offer the other encodings.
//
// Invariant: saving a text in its own encoding keeps the bytes of every unedited line.

import { Buffer } from "node:buffer";
import { joined } from "../../../shared/base/bytes.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { textEncodings } from "../../../shared/files/text_encodings.ts";
import { findUneditedLines } from "../../../shared/files/unedited_lines.ts";
import { unicodeEncodingOf } from "../../platform/disk/text_file.ts";

const byteOrderMark = "\ufeff";
/** Some programs add a mark to a text that already has one. */
const leadingMarks = /^\ufeff+/;
/** Stands for bytes that are not text in the encoding. */
const flaw = "\ufffd";

/** A text with its byte order mark, if it has one. */
export interface StoredText {
  readonly text: string;
  readonly encoding: string;
  /** False if the bytes themselves prove the encoding. */
  readonly isAssumed: boolean;
  /** The bytes from which it was read. */
  readonly bytes: Uint8Array;
}

/** How to read a text. */
export interface Reading {
  /** True if more bytes follow, so that the last character may be cut. */
  readonly isStart?: boolean;
  /** Replaces the guess. It does not apply to flawless Unicode. */
  readonly encoding?: string | undefined;
}

/** Converts between text and the bytes of one encoding. */
interface Codec {
  decode(bytes: Uint8Array): string;
  encode(text: string): Uint8Array;
}

/** A line's bytes without its end, and that end; "" for the last line. */
interface StoredLine {
  readonly bytes: Uint8Array;
  readonly end: string;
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
    if (!text.includes("\0")) return { text, encoding: declared, isAssumed: false, bytes };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
  }
  const guess = await guessEncoding(bytes);
  if (guess === undefined) return undefined;
  const encoding = chosen ?? guess;
  return { text: (await codecOf(encoding)).decode(bytes), encoding, isAssumed: true, bytes };
}

/**
 * The new bytes of a stored text whose `text` was edited. Unedited lines keep their ends, and new
 * ones get the file's first. `isUtf8` converts the whole file.
 * @throws {SkyringError} bad_request, if a character or a byte would be lost
 */
export async function encodeStored(
  { text, encoding, isAssumed, bytes }: StoredText,
  { isUtf8 = false }: { readonly isUtf8?: boolean } = {},
): Promise<Uint8Array> {
  const [from, to] = [await codecOf(encoding), await codecOf(isUtf8 ? "UTF-8" : encoding)];
  const before = from.decode(bytes);
  const marks = leadingMarks.exec(before)?.[0] ?? "";
  const old = linesOf(bytes.subarray(from.encode(marks).length), from);
  const lines = typedOf(text).split("\n");
  const places = findUneditedLines({ before: typedOf(before).split("\n"), after: lines });
  const usualEnd = /\r?\n/.exec(before)?.[0] ?? (old[0]?.end || "\n");
  const hasFlaws = isAssumed && before.includes(flaw);
  const encodeLine = (line: string, index: number): Uint8Array => {
    if (hasFlaws && line.includes(flaw)) {
      throw refusal(
        `line ${index + 1} has bytes that are not valid in ${encoding}, shown as ${flaw}. ` +
          "Choose another encoding, or replace them",
      );
    }
    const encoded = to.encode(line);
    if (to.decode(encoded) === line) return encoded;
    const lost = [...new Set(line)].find((one) => to.decode(to.encode(one)) !== one);
    throw refusal(
      `${encoding} cannot encode “${lost ?? line}” in line ${index + 1}. If the rest of the ` +
        "text is readable, save it as UTF-8",
    );
  };
  const ends = new Map(["", "\n", "\r", "\r\n"].map((end) => [end, to.encode(end)]));
  let end = "";
  const parts = lines.flatMap((line, index) => {
    const kept = old[places[index] ?? -1];
    const wanted = index === lines.length - 1 ? "" : kept?.end || usualEnd;
    // Directly after a CR, an LF would be read as part of that line's end.
    end = end === "\r" && line === "" && wanted === "\n" ? "\r\n" : wanted;
    return [
      kept && !isUtf8 ? kept.bytes : encodeLine(line, index),
      ends.get(end) ?? to.encode(end),
    ];
  });
  // Without the mark, Excel and Notepad would keep reading a converted file in its old encoding.
  const saved = joined([to.encode(isUtf8 ? byteOrderMark : marks), ...parts]);
  if (typedOf(to.decode(saved)) === typedOf(text)) return saved;
  throw refusal(`invalid bytes, shown as ${flaw}, would garble your text. Replace them`);
}

/** A text as an editor shows it. */
export function typedOf(text: string): string {
  return text.replace(leadingMarks, "").replace(/\r\n?/g, "\n");
}

/** The encoding that a visitor has chosen. @throws {SkyringError} bad_request */
export function chosenEncoding(name: string | null | undefined): string | undefined {
  if (typeof name !== "string") return undefined;
  if (Object.hasOwn(textEncodings, name)) return name;
  throw new SkyringError("bad_request", `Cannot use the encoding ${name}: it is not supported`);
}

function refusal(why: string): SkyringError {
  return new SkyringError("bad_request", `Cannot save: ${why}`);
}

/** In all offered encodings, the code unit of a line end is never part of another character. */
function linesOf(bytes: Uint8Array, codec: Codec): StoredLine[] {
  const [cr, lf] = [codec.encode("\r"), codec.encode("\n")];
  const isAt = (at: number, unit: Uint8Array) => unit.every((byte, i) => bytes[at + i] === byte);
  const lines: StoredLine[] = [];
  let start = 0;
  for (let at = 0; at < bytes.length; at = Math.max(start, at + lf.length)) {
    const lead = isAt(at, cr) ? "\r" : "";
    const end = isAt(at + lead.length * lf.length, lf) ? `${lead}\n` : lead;
    if (end === "") continue;
    lines.push({ bytes: bytes.subarray(start, at), end });
    start = at + end.length * lf.length;
  }
  return [...lines, { bytes: bytes.subarray(start), end: "" }];
}

async function codecOf(encoding: string): Promise<Codec> {
  const { default: iconv } = await import("iconv-lite");
  // A page cannot show NUL. iconv-lite decodes the unassigned bytes of Windows code pages as
  // invisible control characters, although they indicate a wrong encoding.
  const unseen = /^(Windows-|CP874)/.test(encoding) ? /[\0\x80-\x9f]/g : /\0/g;
  return {
    decode: (bytes) =>
      iconv.decode(Buffer.from(bytes), encoding, { stripBOM: false }).replace(unseen, flaw),
    encode: (text) => iconv.encode(text, encoding),
  };
}

async function guessEncoding(bytes: Uint8Array): Promise<string | undefined> {
  const { chardet } = await import("jschardet");
  const includeEncodings = Object.keys(textEncodings);
  const { encoding } = chardet.detect(bytes, { includeEncodings, maxBytes: bytes.length });
  const bare = (name: string) => name.toLowerCase().replaceAll("-", "");
  return includeEncodings.find((name) => bare(name) === bare(encoding ?? ""));
}
