// Recognizes file formats and text encodings from a few samples of a file. Ransomware often leaves
// the signature intact, so the most common formats also have checks for their header and their end.
// deno-lint-ignore-file no-control-regex

/** Excerpts from a file's start, middle and end, as Latin-1 text. They overlap in a small file. */
export interface Sample {
  readonly size: number;
  readonly head: string;
  readonly middle: string;
  readonly tail: string;
}

/** A file's format signature and validity checks. Checks that the format lacks are undefined. */
export interface Structure {
  readonly signature: string;
  readonly hasValidHeader: boolean | undefined;
  readonly hasValidEnd: boolean | undefined;
}

type Check = (sample: Sample) => boolean;

const windowBytes = 4_096;

/** The signatures of common formats, as Latin-1 text. */
const signatures = [
  "\xff\xd8\xff|\x89PNG|GIF8|II[*U]\0|IIRO|MM\0\\*|BM....\0\0\0\0|8BPS|\0\0\x01\0|FUJIFILM", // images
  "RIFF|FORM|....(?:ftyp|moov|mdat|jP  |JXL )|\x1aE\xdf\xa3|OggS|fLaC|ID3|\xff[\xf3\xfb]", // media
  "%PDF|\xd0\xcf\x11\xe0|SQLite format|PAR1|\x89HDF|\x93NUMPY|!BDN|AC10|bplist", // documents
  "PK[\x03\x05]|\x1f\x8b|BZh|\xfd7zXZ|\\(\xb5/\xfd|7z\xbc\xaf|Rar!|\x04\x22M\x18|PACK", // archives
  "\x7fELF|MZ|\xcf\xfa\xed\xfe|\xca\xfe\xba\xbe|\0asm|wOF[F2]|OTTO|\0\x01\0\0", // programs, fonts
  "\xff[\n\xf1\xf9\xfa]|\x0bw|G.{187}G.{187}G|\0\0\x01[\xb3\xba]|qoif|LZIP", // raw streams
];
const knownFormat = new RegExp(`^(?:${signatures.join("|")})`, "s");

const starts = (pattern: RegExp): Check => ({ head }) => pattern.test(head);
const ends = (pattern: RegExp): Check => ({ tail }) => pattern.test(tail);
const hasWholeSectors: Check = ({ size }) => size % 512 === 0;

const checks: Readonly<Record<string, readonly [header: Check, end?: Check]>> = {
  "\xff\xd8\xff": [hasJpegSegments, ends(/\xff\xd9[\0\xff]*$/)],
  "\x89PNG": [starts(/^.{4}\r\n\x1a\n\0\0\0/s), ends(/IEND\xaeB`\x82$/)],
  "GIF8": [starts(/^GIF8[79]a/), ends(/\0;$/)],
  "%PDF": [starts(/^%PDF-\d\.\d/), ends(/%%EOF[\s\0]*$/)],
  "PK\x03": [starts(/^PK\x03\x04.[\0-\x14]...\0/s), hasZipDirectory],
  "\xd0\xcf\x11\xe0": [starts(/^.{4}\xa1\xb1\x1a\xe1/s), hasWholeSectors],
  "SQLite format": [starts(/^.{13} 3\0/), hasWholeSectors],
  "RIFF": [
    starts(/^.{8}[\w ]{8}/s),
    ({ head, size }) => Math.abs(size - 8 - littleEndian(head.slice(4, 8))) <= 1,
  ],
};

/** Reads a file's start, middle and end. Offsets are multiples of four, to keep UTF-32 aligned. */
export async function takeSample(
  size: number,
  read: (range: { readonly start: number; readonly end: number }) => Promise<Uint8Array>,
): Promise<Sample> {
  const window = async (start: number) =>
    String.fromCharCode(...await read({ start, end: Math.min(size, start + windowBytes) }));
  const head = size === 0 ? "" : await window(0);
  if (size <= windowBytes) return { size, head, middle: head, tail: head };
  const last = 4 * Math.ceil((size - windowBytes) / 4);
  return { size, head, middle: await window(4 * Math.floor(last / 8)), tail: await window(last) };
}

/** Checks the structure of a file; undefined if it has no known signature. */
export function structureOf(sample: Sample): Structure | undefined {
  const [signature] = knownFormat.exec(sample.head) ?? [];
  if (signature === undefined) return undefined;
  const [header, end] = checks[signature] ?? [];
  return { signature, hasValidHeader: header?.(sample), hasValidEnd: end?.(sample) };
}

/** Whether a file excerpt is text in an 8-bit or multibyte encoding, EBCDIC, UTF-16 or UTF-32. */
export function isText(window: string): boolean {
  if (!/[\0-\x06\x10-\x19\x1c-\x1f]/.test(window) || /^[\x05\r\x15%@-\xfe]{32,}$/.test(window)) {
    return true;
  }
  return [/../gs, /..../gs].some((unit) => {
    const units = window.match(unit) ?? [];
    return isWideText(units.map(littleEndian)) || isWideText(units.map(bigEndian));
  });
}

function isWideText(units: readonly number[]): boolean {
  if (units.some((unit) => unit < 9 || unit > 0x10ffff)) return false;
  const text = String.fromCodePoint(...units);
  // Reject lone surrogates, which are common in random bytes. Allow them at either end, where the
  // excerpt may have split a valid pair.
  return !/\p{Cs}/u.test(text.replace(/^\p{Cs}|\p{Cs}$/gu, "")) &&
    (units.length >= 512 || /[ \n\ufeff]/.test(text));
}

/** Whether a JPEG's segment chain is valid up to the image data or the end of the sampled bytes. */
function hasJpegSegments({ head }: Sample): boolean {
  if (/^...[\xe0\xe1]..(?![A-Za-z]{3})/s.test(head)) return false;
  for (let at = 2; at + 4 <= head.length; at += 2 + bigEndian(head.slice(at + 2, at + 4))) {
    if (head[at] !== "\xff") return false;
    if (head[at + 1] === "\xda" || head[at + 1] === "\xff") break;
  }
  return true;
}

/** A ZIP file ends with a record of 22 bytes and a comment whose length that record gives. */
function hasZipDirectory({ tail }: Sample): boolean {
  const at = tail.lastIndexOf("PK\x05\x06");
  return at >= 0 && at + 22 + littleEndian(tail.slice(at + 20, at + 22)) === tail.length;
}

function bigEndian(bytes: string): number {
  return [...bytes].reduce((sum, byte) => 256 * sum + byte.charCodeAt(0), 0);
}

function littleEndian(bytes: string): number {
  return bigEndian([...bytes].reverse().join(""));
}
