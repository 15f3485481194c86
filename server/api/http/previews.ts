// Which files a page can show, for the dashboard and for the pages of links.

import { joined } from "../../../shared/base/bytes.ts";
import { endingOf, iconOf, isShownPicture } from "../../../shared/files/file_kind.ts";
import type { PreviewKind } from "../../../web/pages/base/file_view.ts";
import type { OpenFile } from "../../engine/files/read_results.ts";
import { isPlayedType, typeOfName } from "../../../shared/files/media_types.ts";
import { decodeStored, type Reading, type StoredText } from "./stored_text.ts";

/** The longest text that is shown whole, or edited. */
export const textBytesMax: number = 256 * 1_024;
/** A form takes six bytes for a line end. The rest is room for a text that has grown too long. */
export const editFormBytesMax: number = 16 * textBytesMax;
/** Files with these endings are shown as text. */
const textEndings: ReadonlySet<string> = new Set((
  "txt log md csv tsv json jsonl yaml yml toml ini conf xml html htm xhtml css js mjs " +
  "cjs jsx ts tsx mts cts py rb rs go c h cc cpp hpp java kt swift sh bash zsh fish ps1 " +
  "sql lua php pl r tex diff patch srt vtt dot lock env properties gitignore"
).split(" "));

type TextOptions = Pick<Reading, "encoding"> & { readonly signal?: AbortSignal };

/** How a file is previewed, by its name. @throws never */
export function previewKind(name: string, size: number): PreviewKind {
  if (size === 0) return "none";
  if (isText(name)) return "text";
  if (isShownPicture({ name, size })) return "image";
  const type = typeOfName(name);
  if (type === "application/pdf") return "pdf";
  if (!isPlayedType(type)) return "none";
  return type.startsWith("audio/") ? "audio" : "video";
}

/** Whether a file is a text, by its name. */
function isText(name: string): boolean {
  return textEndings.has(endingOf(name)) || typeOfName(name).startsWith("text/");
}

/** Whether only its content can tell, as with README, Makefile or .bashrc. */
export function mayBeText(name: string): boolean {
  return isText(name) ||
    typeOfName(name) === "application/octet-stream" && iconOf(name) === "other";
}

/** The bytes of a file that a page shows as text. */
export async function readStart(file: OpenFile, signal?: AbortSignal): Promise<Uint8Array> {
  const end = Math.min(file.info.size, textBytesMax);
  return joined(end === 0 ? [] : await Array.fromAsync(file.read({ start: 0, end }, signal)));
}

/** The text at the start of a file; undefined if it is binary. */
export async function readTextStart(
  file: OpenFile,
  { signal, encoding }: TextOptions = {},
): Promise<StoredText | undefined> {
  const bytes = await readStart(file, signal);
  return await decodeStored(bytes, { isStart: file.info.size > bytes.length, encoding });
}

/** A whole small text; undefined if it is long or binary. */
export async function readText(
  file: OpenFile,
  options: TextOptions = {},
): Promise<StoredText | undefined> {
  return file.info.size > textBytesMax ? undefined : await readTextStart(file, options);
}
