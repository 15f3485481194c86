// Reads the small text files that people write: settings, tokens, keys, certificates, lists of
// patterns. Editors and shells save them in many ways, and every way gives the same text here.
// What would need a guess is refused. Node.js loads this file, too.

import { Buffer } from "node:buffer";
import { closeSync, openSync, readSync } from "node:fs";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";

/** A larger file was named by mistake. */
const textBytesMax = 4 * 2 ** 20;
const pieceBytes = 2 ** 16;

/**
 * The text of a file in UTF-8 or UTF-16, without a byte order mark, and with "\n" as line end.
 * @returns undefined when there is no such file
 * @throws {SkyringError} bad_setting, with the path and the reason
 */
export function readTextFile(path: string): string | undefined {
  try {
    return decodeText(readBytes(path));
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

/** Reads until the end, because a pipe such as `<(pass show token)` has no size. */
function readBytes(path: string): Buffer {
  const file = openSync(path, "r");
  try {
    const pieces: Buffer[] = [];
    for (let total = 0; total <= textBytesMax;) {
      const piece = Buffer.alloc(pieceBytes);
      const count = readSync(file, piece, 0, pieceBytes, null);
      if (count === 0) return Buffer.concat(pieces);
      pieces.push(piece.subarray(0, count));
      total += count;
    }
    throw new Error(`it has more than ${textBytesMax / 2 ** 20} MiB`);
  } finally {
    closeSync(file);
  }
}

/** The text of such a file by its bytes. @throws an error that names the line which is no text */
export function decodeText(bytes: Uint8Array): string {
  // Files that were joined with `cat` have a byte order mark at the start of each part.
  const decoded = new TextDecoder(encodingOf(bytes)).decode(bytes).replace(/^\uFEFF+/gm, "");
  // Beside line feeds, a lone carriage return is content: macOS has files named "Icon\r".
  const lines = decoded.split(decoded.includes("\n") ? /\r?\n/ : "\r");
  // A comment in another encoding changes no value.
  const bad = lines.findIndex((line) =>
    line.includes("\0") || (line.includes("\uFFFD") && !/^\s*(?:#|\/\/)/.test(line))
  );
  if (bad >= 0) throw new Error(`line ${bad + 1} is not UTF-8 text; save the file as UTF-8`);
  return lines.join("\n");
}

/** Windows PowerShell writes UTF-16. Without its mark, an ASCII character at the start shows it. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe || first !== 0 && second === 0) return "utf-16le";
  if (first === 0xfe && second === 0xff || first === 0 && second !== 0) return "utf-16be";
  return "utf-8";
}
