// Reads the small text files that people write: settings, tokens, keys, certificates, lists of
// patterns. Editors and shells save them in many ways, and every way gives the same text here.
// Beside Unicode, only Western text is recognised. Node.js loads this file, too.

import { Buffer, isUtf8 } from "node:buffer";
import { closeSync, openSync, readSync } from "node:fs";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";

/** A larger file was named by mistake. */
const textBytesMax = 4 * 2 ** 20;
const pieceBytes = 2 ** 16;
const lineFeed = 0x0a;
/** Russian or Japanese, read as Windows-1252, gives runs of accented letters, or rare signs. */
const notWestern = /[^\t -~]{3}|[^\t -~À-ÖØ-öø-ÿŒœ€£§°¡¿]|^[^!-~]*$/;

/**
 * The text of a file, as decodeText() gives it.
 * @returns undefined when there is no such file
 * @throws {SkyringError} bad_setting, with the path and the reason
 */
export function readTextFile(path: string, onGuess?: () => void): string | undefined {
  try {
    const bytes = readStart(path, textBytesMax);
    if (bytes.length <= textBytesMax) return decodeText(bytes, onGuess);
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
 * Text in UTF-8, UTF-16 or Windows-1252, without a byte order mark, and with "\n" as line end.
 * `onGuess` hears of each line that is taken for Windows-1252.
 * @throws an error that names the line which is no such text
 */
export function decodeText(bytes: Uint8Array, onGuess?: () => void): string {
  return decodeLines(bytes).map((line, at) => {
    const isUnicode = typeof line === "string";
    const text = isUnicode ? line : new TextDecoder("windows-1252").decode(line);
    if (!isUnicode) onGuess?.();
    const isDoubtful = isUnicode ? text.includes("\uFFFD") : notWestern.test(text);
    if (!isDoubtful && !text.includes("\0")) return text;
    // A comment in another encoding changes no value.
    if (/^\s*(?:#|\/\/)[^\0]*$/.test(text)) return text.replace(/[^\t -~]/g, "\uFFFD");
    throw new Error(`line ${at + 1} is not UTF-8 text; save the file as UTF-8`);
  }).join("\n");
}

/** The lines of a text file. One that is neither UTF-8 nor UTF-16 stays bytes. @throws never */
export function decodeLines(bytes: Uint8Array): (string | Uint8Array)[] {
  // Latin-1 gives one character for each byte, so that nothing is lost.
  const whole = Buffer.concat(partsInUtf8(bytes)).toString("latin1");
  // Beside line feeds, a lone carriage return is content: macOS has files named "Icon\r".
  return whole.split(whole.includes("\n") ? /\r?\n/ : "\r").map((line) => {
    // Files that were joined with `cat` have a byte order mark at the start of each part.
    const raw = Buffer.from(line.replace(/^(?:\xEF\xBB\xBF)+/, ""), "latin1");
    return isUtf8(raw) ? raw.toString("utf8") : raw;
  });
}

/** Windows PowerShell's `>>` appends UTF-16 to any file, and other shells append UTF-8 to it. */
function partsInUtf8(bytes: Uint8Array): Uint8Array[] {
  const zero = bytes.indexOf(0);
  const isWide = wideEncodingOf(bytes) !== undefined;
  const start = isWide || zero === -1 ? 0 : bytes.lastIndexOf(lineFeed, zero) + 1;
  const encoding = wideEncodingOf(bytes.subarray(start));
  if (encoding === undefined) return [bytes];
  const last = bytes.lastIndexOf(0);
  const isAppended = encoding === "utf-16le" && bytes[last - 1] === lineFeed &&
    bytes.at(-1) === lineFeed;
  const end = isAppended ? last + 1 : bytes.length;
  const wide = new TextDecoder(encoding).decode(bytes.subarray(start, end));
  return [bytes.subarray(0, start), Buffer.from(wide), bytes.subarray(end)];
}

/** Without the mark of UTF-16, an ASCII character at the start shows it. */
export function wideEncodingOf([first, second]: Uint8Array): "utf-16le" | "utf-16be" | undefined {
  if (first === 0xff && second === 0xfe || first !== 0 && second === 0) return "utf-16le";
  if (first === 0xfe && second === 0xff || first === 0 && second !== 0) return "utf-16be";
  return undefined;
}
