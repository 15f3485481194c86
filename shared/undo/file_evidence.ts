// Compares the first bytes of a file before and after a change, to tell ransomware from ordinary
// work. Only a loss of structure is evidence: a file that was unreadable before proves nothing, and
// neither does one that its client has encrypted on purpose.

/** `intact`: the new content is a readable file. `opaque`: no evidence either way. */
export type Evidence = "encrypted" | "intact" | "opaque";

/** The first bytes of a file before and after a change. */
export interface Samples {
  readonly before: Uint8Array;
  readonly after: Uint8Array;
  /** True if `after` is another file that may have replaced it, such as `a.txt.locked`. */
  readonly isGuess: boolean;
}

/** The number of bytes to read from the start of each file. */
export const sampleBytes = 4_096;

type Content = "known format" | "text" | "base64" | "binary" | "sealed" | "empty";

/** The signatures of common formats, as Latin-1 text. */
const signatures = [
  "\xff\xd8\xff|\x89PNG|GIF8|II[*U]\0|IIRO|MM\0\\*|BM....\0\0\0\0|8BPS|\0\0\x01\0|FUJIFILM", // images
  "RIFF|FORM|....(?:ftyp|moov|mdat|jP  |JXL )|\x1aE\xdf\xa3|OggS|fLaC|ID3|\xff[\xf3\xfb]", // media
  "%PDF|\xd0\xcf\x11\xe0|SQLite format|PAR1|\x89HDF|\x93NUMPY|!BDN|AC10|bplist", // documents
  "PK[\x03\x05]|\x1f\x8b|BZh|\xfd7zXZ|\\(\xb5/\xfd|7z\xbc\xaf|Rar!|\x04\x22M\x18|PACK", // archives
  "\x7fELF|MZ|\xcf\xfa\xed\xfe|\xca\xfe\xba\xbe|\0asm|wOF[F2]|OTTO|\0\x01\0\0", // programs, fonts
  "\xff\xfe.\0|\xfe\xff\0", // UTF-16 text
];
const knownFormat = new RegExp(`^(?:${signatures.join("|")})`, "s");
/** The header that Skyring's own clients write when they encrypt a file. */
const sealed = /^age-encryption\.org\//;
// deno-lint-ignore no-control-regex
const controlCharacter = /[\x00-\x06\x0e-\x19\x1c-\x1f]/;
const base64 = /^(?:[\w+/=-]{60,}\r?\n)*[\w+/=-]*\s*$/;

/** What a change of content says about its cause. */
export function evidenceOf({ before, after, isGuess }: Samples): Evidence {
  const [was, is] = [contentOf(before), contentOf(after)];
  if (is === "known format" || is === was && is !== "binary" && is !== "empty") return "intact";
  if (!["known format", "text", "base64"].includes(was)) return is === "text" ? "intact" : "opaque";
  if (is === "sealed" || is === "empty") return "opaque";
  if (is === "base64") return "encrypted";
  // Converting files to another format also deletes them, and stores others with similar names.
  if (isGuess) return is === "binary" && looksRandom(after) ? "encrypted" : "opaque";
  return is === "text" && was === "base64" ? "intact" : "encrypted";
}

function contentOf(bytes: Uint8Array): Content {
  const text = String.fromCharCode(...bytes);
  if (text === "") return "empty";
  if (sealed.test(text)) return "sealed";
  if (knownFormat.test(text)) return "known format";
  if (controlCharacter.test(text)) return "binary";
  return text.length >= 100 && new Set(bytes).size > 40 && base64.test(text) ? "base64" : "text";
}

/** Whether there are nearly as many distinct values as in random bytes of that length. */
function looksRandom(bytes: Uint8Array): boolean {
  return new Set(bytes).size >= 0.75 * 256 * (1 - (255 / 256) ** bytes.length);
}
