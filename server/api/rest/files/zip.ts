// Writes a ZIP archive as a stream, without compression: stored files are mostly packed already,
// and so the length is known before the first byte. The bytes lie in the uncompressed blocks of
// Deflate. The checksum of a file follows it, and readers of streams, such as Java's, find the end
// of a file only by those blocks.
// Source: APPNOTE.TXT 6.3.10, sections 4.3 and 4.5.3 (ZIP64); RFC 1951, 3.2.4; Info-ZIP's
// extrafld.txt (extended timestamp)
//
//   (local header, blocks, data descriptor) for each file, central directory, end records

import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { kindOf, modeOf } from "../../../../shared/files/file_attributes.ts";

/** A file of the archive; a slash ends the name of a folder. `changedAt` in ms since the epoch. */
export interface ZipEntry {
  readonly name: string;
  readonly size: number;
  readonly changedAt: number;
  readonly mode?: number | undefined;
}

/** An entry with its place in the archive. */
interface Placed<Entry extends ZipEntry = ZipEntry> {
  readonly entry: Entry;
  readonly name: Uint8Array;
  readonly offset: number;
  /** Bytes of its blocks. */
  readonly packed: number;
  /** The offset after its descriptor. */
  readonly end: number;
}

/** A little-endian number: its width in bytes, and its value. */
type Field = readonly [width: 1 | 2 | 4 | 8, value: number];

const version = 45;
/** unzip reads names as UTF-8 only if the archive says that it was made on Unix. */
const madeOnUnix = (3 << 8) | version;
const utf8Flag = 0x0800;
const descriptorFlag = 0x0008;
const deflate = 8;
const blockHeadBytes = 5;
/** The lengths of an entry's headers without its name and extra fields. */
const [localFixedBytes, directoryFixedBytes] = [30, 46];
const most16 = 0xffff;
const most32 = 0xffffffff;
/** Smaller files and records are sent together, because a write costs more than their copy. */
const gatheredBytesMin = 64 * 1024;

/** The archive's length in bytes. */
export function zipLength(entries: readonly ZipEntry[]): number {
  let [count, size, end] = [0, 0, 0];
  for (const one of layOut(entries)) {
    count++;
    size += directoryFixedBytes + one.name.length + widthOf(directoryExtra(one));
    end = one.end;
  }
  return end + size + widthOf(endFields({ count, size, end }));
}

/**
 * The archive, piece by piece. `read` must give exactly `size` bytes of an entry. @throws as `read`
 */
export async function* zipOf<Entry extends ZipEntry>(
  entries: readonly Entry[],
  read: (entry: Entry) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const crcs: number[] = [];
  const gathered = new Gathered();
  for (const one of layOut(entries)) {
    const { size } = one.entry;
    addLocalHeader(gathered, one);
    let [crc, at] = [0, 0];
    for await (const piece of size === 0 ? [] : read(one.entry)) {
      crc = crc32(piece, crc);
      const parts = inBlocks(piece, { at, size });
      if (size < gatheredBytesMin) parts.forEach((part) => gathered.addBytes(part));
      else yield* at === 0 ? [gathered.take(), ...parts] : parts;
      at += piece.length;
    }
    if (size > 0) gathered.add(descriptorFields(one, crc));
    crcs.push(crc);
    if (gathered.length >= gatheredBytesMin) yield gathered.take();
  }
  let [count, size, end] = [0, 0, 0];
  for (const one of layOut(entries)) {
    const before = gathered.length;
    addDirectoryEntry(gathered, one, crcs[count++] ?? 0);
    size += gathered.length - before;
    end = one.end;
    if (gathered.length >= gatheredBytesMin) yield gathered.take();
  }
  gathered.add(endFields({ count, size, end }));
  yield gathered.take();
}

/** Small files and records that await their write. They need no array of their own. */
class Gathered {
  length = 0;
  #buffer: Uint8Array = new Uint8Array(0);

  add(fields: readonly Field[]): void {
    this.#reserve(widthOf(fields));
    this.length = writeFields(this.#buffer, this.length, fields);
  }

  addBytes(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** Removes all bytes. The rest of the buffer stays in use. */
  take(): Uint8Array {
    const bytes = this.#buffer.subarray(0, this.length);
    [this.#buffer, this.length] = [this.#buffer.subarray(this.length), 0];
    return bytes;
  }

  #reserve(bytes: number): void {
    if (this.length + bytes <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafeSlow(this.length + bytes + 1.5 * gatheredBytesMin);
    larger.set(this.#buffer.subarray(0, this.length));
    this.#buffer = larger;
  }
}

/** Places one entry at a time, so that a download does not keep a second list of its files. */
function* layOut<Entry extends ZipEntry>(entries: readonly Entry[]): Generator<Placed<Entry>> {
  let end = 0;
  for (const entry of entries) {
    const name = utf8Of(safeName(entry.name));
    if (name.length === 0) continue; // the folder that the archive itself stands for
    const packed = entry.size + blockHeadBytes * Math.ceil(entry.size / most16);
    const one = { entry, name, offset: end, packed, end };
    end = one.end = endOf(one);
    yield one;
  }
}

function endOf(one: Placed): number {
  const { offset, name, packed } = one;
  const descriptorBytes = packed > 0 ? widthOf(descriptorFields(one, 0)) : 0;
  return offset + localFixedBytes + name.length + widthOf(localExtra(one)) + packed +
    descriptorBytes;
}

/** A name that stays in the folder into which it is unpacked, also where `\` divides folders. */
function safeName(name: string): string {
  const escaped = (text: string) =>
    [...text].map((one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`).join("");
  return name.replace(/^\/+/, "").replace(/\\|(?<=^[A-Za-z]):|(?<=^|\/)\.[. ]*(?=\/|$)/g, escaped);
}

/** A piece that begins `at` a byte of its file, with the heads of the blocks that begin in it. */
function inBlocks(piece: Uint8Array, { at, size }: { at: number; size: number }): Uint8Array[] {
  const parts: Uint8Array[] = [];
  for (let done = 0; done < piece.length;) {
    const [inBlock, left] = [(at + done) % most16, size - at - done];
    const length = Math.min(most16, left);
    if (inBlock === 0) {
      parts.push(record([1, left <= most16 ? 1 : 0], [2, length], [2, most16 - length]));
    }
    parts.push(piece.subarray(done, done + most16 - inBlock));
    done += most16 - inBlock;
  }
  return parts;
}

function widthOf(fields: readonly Field[]): number {
  return fields.reduce((sum, field) => sum + field[0], 0);
}

function record(...fields: readonly Field[]): Uint8Array {
  const bytes = new Uint8Array(widthOf(fields));
  writeFields(bytes, 0, fields);
  return bytes;
}

/** @returns the offset after the fields */
function writeFields(bytes: Uint8Array, at: number, fields: readonly Field[]): number {
  for (let { 0: width, 1: value } of fields) {
    for (; width > 0; width--, value = Math.floor(value / 256)) bytes[at++] = value % 256;
  }
  return at;
}

/** What both headers of an entry have: version, flags, method, and the time of MS-DOS. */
function commonFields({ size, changedAt }: ZipEntry): Field[] {
  // This time has no zone. Readers that know nothing better take it for their own.
  const at = new Date(Math.min(Math.max(changedAt, Date.UTC(1980, 0, 2)), Date.UTC(2107, 0)));
  return [
    [2, version],
    [2, size === 0 ? utf8Flag : utf8Flag | descriptorFlag],
    [2, size === 0 ? 0 : deflate],
    [2, (at.getHours() << 11) | (at.getMinutes() << 5) | (at.getSeconds() >> 1)],
    [2, ((at.getFullYear() - 1980) << 9) | ((at.getMonth() + 1) << 5) | at.getDate()],
  ];
}

/** The time in UTC, if 31 bits hold it, and the numbers that are too large for their fields. */
function extraOf({ changedAt }: ZipEntry, large: readonly number[]): Field[] {
  const seconds = Math.floor(changedAt / 1_000);
  const fields: Field[] = [];
  if (large.length > 0) fields.push([2, 1], [2, 8 * large.length]);
  for (const value of large) fields.push([8, value]);
  if (seconds >= 0 && seconds < 2 ** 31) fields.push([2, 0x5455], [2, 5], [1, 1], [4, seconds]);
  return fields;
}

function localExtra({ entry, packed }: Placed): Field[] {
  return extraOf(entry, packed >= most32 ? [0, 0] : []);
}

function directoryExtra({ entry, offset, packed }: Placed): Field[] {
  const sizes = packed >= most32 ? [entry.size, packed] : [];
  return extraOf(entry, offset >= most32 ? [...sizes, offset] : sizes);
}

function addLocalHeader(to: Gathered, one: Placed): void {
  const { entry, name, packed } = one;
  const unknown = packed >= most32 ? most32 : 0;
  const extra = localExtra(one);
  to.add([[4, 0x04034b50], ...commonFields(entry)]);
  to.add([[4, 0], [4, unknown], [4, unknown], [2, name.length], [2, widthOf(extra)]]);
  to.addBytes(name);
  to.add(extra);
}

function descriptorFields({ entry, packed }: Placed, crc: number): Field[] {
  const width = packed >= most32 ? 8 : 4;
  return [[4, 0x08074b50], [4, crc], [width, packed], [width, entry.size]];
}

function addDirectoryEntry(to: Gathered, one: Placed, crc: number): void {
  const { entry, name, offset, packed } = one;
  const isLarge = packed >= most32;
  const extra = directoryExtra(one);
  // The mode of Unix lies above the attributes of MS-DOS, of which 0x10 means a folder.
  const attributes = unixModeOf(entry) * 0x10000 + (entry.name.endsWith("/") ? 0x10 : 0);
  to.add([[4, 0x02014b50], [2, madeOnUnix], ...commonFields(entry), [4, crc]]);
  to.add([[4, isLarge ? most32 : packed], [4, isLarge ? most32 : entry.size]]);
  to.add([[2, name.length], [2, widthOf(extra)], [2, 0], [2, 0], [2, 0]]);
  to.add([[4, attributes], [4, Math.min(offset, most32)]]);
  to.addBytes(name);
  to.add(extra);
}

/**
 * An entry's type and permission bits, without setuid and setgid. A symbolic link becomes a regular
 * file, because a later entry could be extracted through it to any path.
 */
function unixModeOf({ name, mode }: ZipEntry): number {
  // The owner must be able to extract files into a folder.
  if (name.endsWith("/")) return modeOf("folder", (mode ?? 0o755) | 0o700);
  return modeOf("file", mode !== undefined && kindOf({ mode }) === "file" ? mode : 0o644);
}

/** The end records, for a directory of `count` entries and `size` bytes that begins at `end`. */
function endFields({ count, size, end }: Record<"count" | "size" | "end", number>): Field[] {
  const fields: Field[] = [];
  if (count >= most16 || end + size >= most32) {
    fields.push([4, 0x06064b50], [8, 44], [2, version], [2, version], [4, 0], [4, 0]);
    fields.push([8, count], [8, count], [8, size], [8, end]);
    fields.push([4, 0x07064b50], [4, 0], [8, end + size], [4, 1]);
  }
  const few = Math.min(count, most16);
  fields.push([4, 0x06054b50], [2, 0], [2, 0], [2, few], [2, few]);
  fields.push([4, Math.min(size, most32)], [4, Math.min(end, most32)], [2, 0]);
  return fields;
}
