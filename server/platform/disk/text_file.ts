// Reads the small text files that people write: settings, tokens, keys, certificates, lists of
// patterns. They must be Unicode: a line is too short for any guess at another encoding, and a
// wrong guess would silently change a password or a path. Node.js loads this file, too.

import { Buffer } from "node:buffer";
import { closeSync, openSync, readSync } from "node:fs";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";

/** A larger file was named by mistake. */
const textBytesMax = 4 * 2 ** 20;
const pieceBytes = 2 ** 16;

/**
 * The text of a file, as decodeText() gives it.
 * @returns undefined when there is no such file
 * @throws {SkyringError} bad_setting, with the path and the reason
 */
export function readTextFile(path: string): string | undefined {
  try {
    const bytes = readStart(path, textBytesMax);
    if (bytes.length <= textBytesMax) return decodeText(bytes);
    throw new Error(`it is larger than ${textBytesMax / 2 ** 20} MiB`);
  } catch (cause) {
    const { code } = cause as { code?: unknown };
    if (code === "ENOENT" || code === "ENOTDIR") return undefined;
    const reason = reasons[String(code)] ?? messageOf(cause);
    throw new SkyringError("bad_setting", `Cannot read ${path}: ${reason}`, { cause });
  }
}

const reasons: Readonly<Record<string, string>> = {
  EISDIR: "it is a folder",
  EACCES: "permission denied",
};

/**
 * Reads until the end, because a pipe such as `<(pass show token)` has no size, or until it has
 * more than `bytesMax`. @throws the system's error
 */
export function readStart(path: string, bytesMax: number): Uint8Array {
  const file = openToRead(path);
  try {
    const pieces: Buffer[] = [];
    for (let total = 0; total <= bytesMax;) {
      const piece = Buffer.alloc(pieceBytes);
      const count = file.readSync(piece);
      if (!count) break;
      pieces.push(piece.subarray(0, count));
      total += count;
    }
    return Buffer.concat(pieces);
  } finally {
    file.close();
  }
}

/** Uses node:fs only in Node.js, because Deno is slow to load it. */
function openToRead(path: string): Pick<Deno.FsFile, "readSync" | "close"> {
  if ("Deno" in globalThis) return Deno.openSync(path);
  const file = openSync(path, "r");
  return { readSync: (buffer) => readSync(file, buffer), close: () => closeSync(file) };
}

/**
 * Text in UTF-8 or UTF-16, without a byte order mark, and with "\n" as line end.
 * @throws an error that names the line which is no such text
 */
export function decodeText(bytes: Uint8Array): string {
  const lines = decodeLines(bytes);
  // A comment in another encoding changes no value.
  const at = lines.findIndex((line) => isMisread(line) && !/^\s*(?:#|\/\/)[^\0]*$/.test(line));
  if (at === -1) return lines.join("\n");
  throw new Error(`line ${at + 1} is not UTF-8 text; save the file as UTF-8`);
}

/** The lines of a text file. Bytes in another encoding become U+FFFD. @throws never */
export function decodeLines(bytes: Uint8Array): string[] {
  const whole = new TextDecoder(unicodeEncodingOf(bytes)).decode(bytes);
  // Beside line feeds, a lone carriage return is content: macOS has files named "Icon\r".
  return whole.split(whole.includes("\n") ? /\r?\n/ : "\r")
    // Files that were joined with `cat` have a byte order mark at the start of each part.
    .map((line) => line.replace(/^\uFEFF+/, ""));
}

/** Whether a line of decodeLines() was in another encoding. */
export function isMisread(line: string): boolean {
  return line.includes("\uFFFD") || line.includes("\0");
}

/** The encoding that a byte order mark declares, or else UTF-8. */
export function unicodeEncodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return "UTF-16LE";
  return first === 0xfe && second === 0xff ? "UTF-16BE" : "UTF-8";
}
