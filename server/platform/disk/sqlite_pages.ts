// Reads the rows of a SQLite file page by page, without SQLite and without writing anything. SQLite
// stops at the first bad page, and reads nothing when its schema is damaged. Here a bad page costs
// only its own rows. The reader follows no tree, so it cannot tell the table of a row: callers
// know rows by their columns. Entries of indexes come as rows, too.
//
// Invariants: committed pages of the write-ahead log replace those of the file. Free pages are
// skipped, because they hold rows that were deleted.
// Source: https://sqlite.org/fileformat2.html

import {
  columnBytesOf,
  fileHeaderBytes,
  localBytesOf,
  lockPage,
  pageBytes,
  pageKinds,
  takeVarint,
} from "./btree_page.ts";
import { ifExists } from "./disk_errors.ts";
import { readAt } from "./durable_file.ts";

/** A column. Integers beyond 2^53 lose their last digits. */
export type Column = null | number | string | Uint8Array;

/** Pages of a file, counted while it is read. `bad` is final after the last row. */
export interface PageCount {
  pages: number;
  bad: number;
}

interface Pages {
  readonly count: number;
  /** Zeros for a page that is missing, or that the disk cannot read. */
  read(page: number): DataView;
  /** One for each page whose purpose is known. */
  readonly known: Uint8Array;
}

const [logHeaderBytes, frameHeaderBytes] = [32, 24];
const logMagic = 0x377f0682;
/** No row of a node is longer, so a greater length is damage. */
const rowBytesMax = 4 * 2 ** 20;
const { innerIndex, innerTable, leafTable } = pageKinds;
const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Every readable row of the database at `path`. @throws system errors when it cannot be opened */
export function* rowsOfPages(path: string, counted: PageCount): Generator<readonly Column[]> {
  using file = Deno.openSync(path);
  using log = ifExists(() => Deno.openSync(`${path}-wal`));
  const pages = pagesOf(file, log);
  markFreePages(pages);
  const free = pages.known.slice();
  let torn = 0;
  for (let page = 1; page <= pages.count; page++) {
    if (free[page] === 1) continue;
    const { rows, isWhole } = rowsOfPage(pages, page);
    if (!isWhole) torn++;
    yield* rows;
  }
  counted.pages = pages.count;
  const unknown = pages.known.subarray(1).reduce((sum, known) => sum + 1 - known, 0);
  counted.bad = Math.min(pages.count, unknown + torn);
}

function viewAt(file: Deno.FsFile, offset: number, length: number): DataView {
  try {
    return new DataView(readAt(file, offset, length).buffer);
  } catch {
    return new DataView(new ArrayBuffer(length)); // a bad sector is damage like any other
  }
}

function pagesOf(file: Deno.FsFile, log: Deno.FsFile | undefined): Pages {
  const logged = log === undefined ? undefined : committedFrames(log);
  const read = (page: number) => {
    const at = logged?.offsets.get(page);
    return log === undefined || at === undefined
      ? viewAt(file, (page - 1) * pageBytes, pageBytes)
      : viewAt(log, at, pageBytes);
  };
  const present = Math.ceil(file.statSync().size / pageBytes);
  // A file that was cut short has fewer pages than its header says. One missing page shows that.
  const isCut = read(1).getUint32(28) > present;
  const count = logged?.pages || present + (isCut ? 1 : 0);
  const known = new Uint8Array(count + 1);
  if (lockPage <= count) known[lockPage] = 1;
  return { count, read, known };
}

/** Where the log has each page, up to its last commit with a right checksum. */
function committedFrames(log: Deno.FsFile): { offsets: Map<number, number>; pages: number } {
  const result = { offsets: new Map<number, number>(), pages: 0 };
  const header = viewAt(log, 0, logHeaderBytes);
  if ((header.getUint32(0) & ~1) !== logMagic) return result;
  const isLittle = header.getUint32(0) === logMagic;
  let [first, second] = [header.getUint32(24), header.getUint32(28)];
  const pending = new Map<number, number>();
  const frameBytes = frameHeaderBytes + pageBytes;
  const { size } = log.statSync();
  for (let at = logHeaderBytes; at + frameBytes <= size; at += frameBytes) {
    const frame = viewAt(log, at, frameBytes);
    if (frame.getBigUint64(8) !== header.getBigUint64(16)) break;
    for (let word = 0; word < frameBytes; word += word === 0 ? frameHeaderBytes : 8) {
      first = (first + frame.getUint32(word, isLittle) + second) >>> 0;
      second = (second + frame.getUint32(word + 4, isLittle) + first) >>> 0;
    }
    if (first !== frame.getUint32(16) || second !== frame.getUint32(20)) break;
    pending.set(frame.getUint32(0), at + frameHeaderBytes);
    if (frame.getUint32(4) === 0) continue;
    for (const [page, offset] of pending) result.offsets.set(page, offset);
    pending.clear();
    result.pages = frame.getUint32(4);
  }
  return result;
}

/** Marks nothing unless the list is as long as the header says: it could name pages in use. */
function markFreePages({ count, read, known }: Pages): void {
  const free = new Set<number>();
  const header = read(1);
  for (let trunk = header.getUint32(32); trunk > 0 && trunk <= count && !free.has(trunk);) {
    const list = read(trunk);
    const leaves = list.getUint32(4);
    if (leaves > pageBytes / 4 - 2) return;
    free.add(trunk);
    for (let leaf = 0; leaf < leaves; leaf++) free.add(list.getUint32(8 + 4 * leaf));
    trunk = list.getUint32(0);
  }
  if (free.size !== header.getUint32(36)) return;
  for (const page of free) if (page <= count) known[page] = 1;
}

function rowsOfPage(pages: Pages, page: number): { rows: Column[][]; isWhole: boolean } {
  const view = pages.read(page);
  const start = page === 1 ? fileHeaderBytes : 0;
  const kind = view.getUint8(start);
  const result = { rows: [] as Column[][], isWhole: true };
  if (!Object.values<number>(pageKinds).includes(kind)) return result;
  pages.known[page] = 1;
  if (kind === innerTable) return result;
  const pointers = start + (kind === innerIndex ? 12 : 8);
  const cells = Math.min(view.getUint16(start + 3), (pageBytes - pointers) >> 1);
  for (let cell = 0; cell < cells; cell++) {
    try {
      const at = view.getUint16(pointers + 2 * cell);
      result.rows.push(columnsOf(payloadOf(pages, { view, kind, at })));
    } catch (error) {
      if (!(error instanceof RangeError || error instanceof TypeError)) throw error;
      result.isWhole = false;
    }
  }
  return result;
}

/** The bytes of a cell, with those on its overflow pages. @throws {RangeError} */
function payloadOf(
  { count, read, known }: Pages,
  { view, kind, at }: { readonly view: DataView; readonly kind: number; readonly at: number },
): Uint8Array {
  const cursor = { view, at: kind === innerIndex ? at + 4 : at };
  const length = takeVarint(cursor);
  if (length > rowBytesMax) throw new RangeError("the row is too long");
  if (kind === leafTable) takeVarint(cursor);
  const local = localBytesOf({ kind, recordBytes: length });
  const payload = new Uint8Array(length);
  payload.set(new Uint8Array(view.buffer, cursor.at, local));
  let next = local === length ? 0 : view.getUint32(cursor.at + local);
  for (let filled = local; filled < length; filled += pageBytes - 4) {
    if (next === 0 || next > count) throw new RangeError("an overflow page is missing");
    const overflow = read(next);
    const part = new Uint8Array(overflow.buffer, 4, Math.min(pageBytes - 4, length - filled));
    // Zeros may be a value's own bytes or a lost page, so the page counts as bad.
    if (part.length < 64 || part.some((byte) => byte !== 0)) known[next] = 1;
    payload.set(part, filled);
    next = overflow.getUint32(0);
  }
  if (next !== 0) throw new RangeError("an overflow page is damaged");
  return payload;
}

/** @throws {RangeError} on other bytes than a record's, {TypeError} on text that is not UTF-8 */
function columnsOf(payload: Uint8Array): Column[] {
  const cursor = { view: new DataView(payload.buffer), at: 0 };
  const headerBytes = takeVarint(cursor);
  const columns: Column[] = [];
  let at = headerBytes;
  while (cursor.at < headerBytes) {
    const type = takeVarint(cursor);
    const bytes = new Uint8Array(payload.buffer, at, columnBytesOf(type));
    columns.push(columnOf(type, bytes));
    at += bytes.length;
  }
  if (at !== payload.length) throw new RangeError("the column sizes do not add up to the row size");
  return columns;
}

function columnOf(type: number, bytes: Uint8Array): Column {
  if (type === 0) return null;
  if (type >= 12) return type % 2 === 0 ? bytes : utf8.decode(bytes);
  if (type === 8 || type === 9) return type - 8;
  if (type === 7) return new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0);
  return bytes.reduce((sum, byte) => sum * 256 + byte, (bytes[0] ?? 0) > 127 ? -1 : 0);
}
