// Compares a file before and after a change, to distinguish ransomware from ordinary edits. A
// change is suspicious if it breaks the file's format, or if it appends an extension and replaces
// the content at about the same size. Deliberate client-side encryption is not evidence.

import { isText, type Sample, structureOf } from "./file_formats.ts";
import { extensionOf } from "./mass_change.ts";

/** `intact`: the new content is a readable file. `opaque`: no evidence either way. */
export type Evidence = "encrypted" | "intact" | "opaque";

/** Excerpts of a file's content before and after a change, each with the file's name then. */
export interface Samples {
  readonly before: Sample & { readonly name: string };
  readonly after: Sample & { readonly name: string };
  /** True if `after` is another file that may have replaced it, such as `a.txt.locked`. */
  readonly isGuess: boolean;
}

/** Ransomware adds a header or a wrapped key of at most this size. */
export const overheadBytesMax = 2_048;

type Content = "known format" | "text" | "base64" | "binary" | "sealed" | "empty";

/** The header that Skyring's own clients write when they encrypt a file. */
const sealed = /^age-encryption\.org\//;
const base64 = /^(?:[\w+/=-]{60,}\r?\n)*[\w+/=-]*\s*$/;
const conversionExtensions = new Set([
  "jpg jpeg jxl png gif webp avif heic tif tiff bmp dng svg tga exr",
  "mp3 aac ac3 m4a ogg opus flac wav wma mp4 m4v mov mkv webm avi wmv ts m2ts mpg h264 hevc",
  "pdf docx xlsx pptx odt ods odp rtf epub mobi azw3 djvu txt md html csv json xml parquet avro",
  "zip gz bz2 xz zst br lz lz4 lzma 7z rar tar age bak old orig",
].flatMap((line) => line.split(" ").map((one) => `.${one}`)));

/** Whether a name has an extension that converters, compressors or editors commonly produce. */
export function isConversionName(name: string): boolean {
  return conversionExtensions.has(extensionOf(name).toLowerCase());
}

/** What a change of content says about its cause. */
export function evidenceOf(samples: Samples): Evidence {
  const { before, after, isGuess } = samples;
  const [was, is] = [contentOf(before), contentOf(after)];
  if (is === "sealed" || is === "empty") return "opaque";
  if (is === "known format") return evidenceOfFormat(samples);
  if (is === "text" && was === "text") {
    const isDamaged = isText(before.middle) && isText(before.tail) &&
      [after.middle, after.tail].some((window) =>
        !isText(window) && looksRandom(window.slice(-256))
      );
    return isDamaged ? "encrypted" : "intact";
  }
  if (is === "text" && was !== "known format" || is === "base64" && was === is) return "intact";
  const growth = after.size - before.size;
  const isAppended = after.name.startsWith(`${before.name}.`);
  if (extensionOf(after.name) !== extensionOf(before.name) && isConversionName(after.name)) {
    // Some ransomware appends a harmless extension, such as `.gz`. It also embeds a key in the
    // file, which adds more bytes than gzip's overhead. Treat such growth as a sign of encryption.
    const isDisguised = is === "binary" && isAppended && growth >= 64 && hasSimilarSize(samples);
    return isDisguised ? "encrypted" : "opaque";
  }
  if (is === "binary" && isAppended && hasSimilarSize(samples)) return "encrypted";
  if (!["known format", "text", "base64"].includes(was)) return "opaque";
  if (is === "base64" || !isGuess) return "encrypted";
  // Do not flag a file that has shrunk: an unknown compression format also looks random.
  const isCompressed = !isAppended && after.size < 0.9 * before.size;
  return is === "binary" && !isCompressed && looksRandom(after.head) ? "encrypted" : "opaque";
}

function evidenceOfFormat(samples: Samples): Evidence {
  const { before, after } = samples;
  const [was, is] = [structureOf(before), structureOf(after)];
  if (was === undefined || was.signature !== is?.signature) return "intact";
  if (was.hasValidHeader && !is.hasValidHeader) return "encrypted";
  const hasLostEnd = was.hasValidEnd && !is.hasValidEnd;
  // Flag only files that grew slightly or not at all. Cameras and editors also append data, such as
  // a motion photo's video, but far more than ransomware does.
  if (!hasSimilarSize(samples)) return hasLostEnd ? "opaque" : "intact";
  const isTagged = after.name.startsWith(`${before.name}.`) && !isConversionName(after.name);
  if (hasLostEnd || isTagged) return "encrypted";
  return is.hasValidEnd || after.size === before.size ? "intact" : "opaque";
}

function hasSimilarSize({ before, after }: Samples): boolean {
  return after.size >= before.size && after.size <= before.size + overheadBytesMax;
}

function contentOf(sample: Sample): Content {
  const { head } = sample;
  if (head === "") return "empty";
  if (sealed.test(head)) return "sealed";
  if (structureOf(sample) !== undefined) return "known format";
  if (!isText(head)) return "binary";
  return head.length >= 100 && new Set(head).size > 40 && base64.test(head) ? "base64" : "text";
}

/** Whether there are nearly as many distinct values as in random bytes of that length. */
function looksRandom(bytes: string): boolean {
  return new Set(bytes).size >= 0.75 * 256 * (1 - (255 / 256) ** bytes.length);
}
