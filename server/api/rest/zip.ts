// Writes a ZIP archive as a stream, without compression: stored files are mostly packed already,
// and so the length is known before the first byte.
// Source: APPNOTE.TXT 6.3.10, sections 4.3 and 4.5.3 (ZIP64)
//
//   (local header, bytes, data descriptor) for each file, central directory, end records

import { crc32 } from "node:zlib";

/** A file of the archive. `changedAt` in ms since the epoch. */
export interface ZipEntry {
  readonly name: string;
  readonly size: number;
  readonly changedAt: number;
}

/** An entry that has been written: its place and the CRC-32 of its bytes. */
interface Written extends ZipEntry {
  readonly offset: number;
  readonly crc: number;
}

const version = 45;
/** The checksum follows the bytes, and names are UTF-8. */
const flags = 0x0808;
const most16 = 0xffff;
const most32 = 0xffffffff;

/** Little-endian numbers: pairs of a width in bytes and a value. */
function record(...fields: readonly (readonly [number, number])[]): Uint8Array {
  const bytes = new Uint8Array(fields.reduce((sum, [width]) => sum + width, 0));
  const view = new DataView(bytes.buffer);
  let at = 0;
  for (const [width, value] of fields) {
    if (width === 2) view.setUint16(at, value, true);
    else if (width === 4) view.setUint32(at, value, true);
    else view.setBigUint64(at, BigInt(value), true);
    at += width;
  }
  return bytes;
}

/** Date and time as MS-DOS writes them, in UTC. It begins in 1980. */
function dosTime(changedAt: number): readonly [time: number, date: number] {
  const at = new Date(Math.max(changedAt, Date.UTC(1980, 0, 1)));
  const time = (at.getUTCHours() << 11) | (at.getUTCMinutes() << 5) | (at.getUTCSeconds() >> 1);
  const years = Math.min(127, at.getUTCFullYear() - 1980);
  return [time, (years << 9) | ((at.getUTCMonth() + 1) << 5) | at.getUTCDate()];
}

function localHeader({ size, changedAt }: ZipEntry, name: Uint8Array): Uint8Array {
  const [time, date] = dosTime(changedAt);
  const isLarge = size >= most32;
  const unknown = isLarge ? most32 : 0;
  // deno-fmt-ignore
  return record(
    [4, 0x04034b50], [2, version], [2, flags], [2, 0], [2, time], [2, date],
    [4, 0], [4, unknown], [4, unknown], [2, name.length], [2, isLarge ? 20 : 0],
  );
}

/** In a local header, the sizes of a large file are still unknown. */
const largeExtra = record([2, 1], [2, 16], [8, 0], [8, 0]);

function descriptor({ size }: ZipEntry, crc: number): Uint8Array {
  const width = size >= most32 ? 8 : 4;
  return record([4, 0x08074b50], [4, crc], [width, size], [width, size]);
}

function directoryEntry({ size, changedAt, offset, crc }: Written, name: Uint8Array): Uint8Array[] {
  const [time, date] = dosTime(changedAt);
  const large = [...(size >= most32 ? [size, size] : []), ...(offset >= most32 ? [offset] : [])];
  const extra = large.length === 0
    ? new Uint8Array(0)
    : record([2, 1], [2, 8 * large.length], ...large.map((value) => [8, value] as const));
  // deno-fmt-ignore
  const head = record(
    [4, 0x02014b50], [2, version], [2, version], [2, flags], [2, 0], [2, time],
    [2, date], [4, crc], [4, Math.min(size, most32)], [4, Math.min(size, most32)],
    [2, name.length], [2, extra.length], [2, 0], [2, 0], [2, 0], [4, 0],
    [4, Math.min(offset, most32)],
  );
  return [head, name, extra];
}

/** The end records. The ZIP64 ones are always there, because all readers skip what they can. */
function ending(count: number, { start, size }: { start: number; size: number }): Uint8Array[] {
  return [
    // deno-fmt-ignore
    record(
      [4, 0x06064b50], [8, 44], [2, version], [2, version], [4, 0], [4, 0],
      [8, count], [8, count], [8, size], [8, start],
    ),
    record([4, 0x07064b50], [4, 0], [8, start + size], [4, 1]),
    // deno-fmt-ignore
    record(
      [4, 0x06054b50], [2, 0], [2, 0], [2, Math.min(count, most16)],
      [2, Math.min(count, most16)], [4, Math.min(size, most32)],
      [4, Math.min(start, most32)], [2, 0],
    ),
  ];
}

/** The archive's length in bytes. @throws never */
export function zipLength(entries: readonly ZipEntry[]): number {
  let length = 0;
  const written = entries.map((entry): Written => {
    const offset = length;
    const name = new TextEncoder().encode(entry.name);
    const extra = entry.size >= most32 ? largeExtra.length : 0;
    length += localHeader(entry, name).length + name.length + extra + entry.size +
      descriptor(entry, 0).length;
    return { ...entry, offset, crc: 0 };
  });
  return length + directory(written, length).reduce((sum, part) => sum + part.length, 0);
}

function directory(written: readonly Written[], start: number): Uint8Array[] {
  const parts = written.flatMap((entry) =>
    directoryEntry(entry, new TextEncoder().encode(entry.name))
  );
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  return [...parts, ...ending(written.length, { start, size })];
}

/**
 * The archive, piece by piece. `read` must give exactly `size` bytes of an entry. @throws as `read`
 */
export async function* zipOf<Entry extends ZipEntry>(
  entries: readonly Entry[],
  read: (entry: Entry) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const written: Written[] = [];
  let offset = 0;
  for (const entry of entries) {
    const { name: text, size, changedAt } = entry;
    const name = new TextEncoder().encode(text);
    let crc = 0;
    const extra = size >= most32 ? [largeExtra] : [];
    for (const part of [localHeader(entry, name), name, ...extra]) yield part;
    for await (const part of read(entry)) {
      crc = crc32(part, crc);
      yield part;
    }
    yield descriptor(entry, crc);
    written.push({ name: text, size, changedAt, offset, crc });
    offset += localHeader(entry, name).length + name.length +
      (extra.length > 0 ? largeExtra.length : 0) + size + descriptor(entry, crc).length;
  }
  yield* directory(written, offset);
}
