// Validates one B-tree page of a SQLite file by itself, and extracts its links to other pages.
// Source: https://sqlite.org/fileformat2.html, sections 1.6 and 2.1

/** The size that database_worker.ts sets. A damaged header cannot change it. */
export const pageBytes = 4_096;
/** The size of SQLite's file header, which precedes the B-tree header on the first page. */
export const fileHeaderBytes = 100;
/** The page at 1 GiB holds no data. */
export const lockPage = 2 ** 30 / pageBytes + 1;
/** The first byte of each kind of B-tree page. */
export const pageKinds = { innerIndex: 2, innerTable: 5, leafIndex: 10, leafTable: 13 } as const;
/** A set of storage classes has these four bits for each of a record's first columns. */
export const classBits = { null: 1, number: 2, text: 4, blob: 8 } as const;
export const classColumnsMax = 8;

const { innerIndex, innerTable, leafIndex, leafTable } = pageKinds;
const fixedColumnBytes = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0];
const cellBytesMin = 4;

/** A position in a page or a record. */
export interface Cursor {
  readonly view: DataView;
  at: number;
}

/** The overflow pages of one cell. */
export interface OverflowChain {
  readonly first: number;
  readonly pages: number;
}

export interface BtreePage {
  readonly kind: number;
  readonly cells: number;
  /** The child pages of an inner page, in order. */
  readonly children: number[];
  /** The rowids of a table's page, ascending. Those beyond 2^53 are rounded. */
  readonly rowids: number[];
  readonly overflows: OverflowChain[];
  /** The set of storage classes in its records. */
  classes: number;
}

/** Parses pages one at a time. */
export class BtreePageParser {
  /** The size of the cell or free block that starts at each offset of the current page. */
  readonly #sizes = new Uint16Array(pageBytes);

  /** Returns undefined unless the page, whose header is at `start`, is a valid B-tree page. */
  parse(view: DataView, start: number): BtreePage | undefined {
    const kind = view.getUint8(start);
    const isInner = kind === innerIndex || kind === innerTable;
    if (!isInner && kind !== leafIndex && kind !== leafTable) return undefined;
    const cells = view.getUint16(start + 3);
    const page: BtreePage = { kind, cells, children: [], rowids: [], overflows: [], classes: 0 };
    const pointers = start + (isInner ? 12 : 8);
    if (pointers + 2 * cells > view.getUint16(start + 5)) return undefined;
    this.#sizes.fill(0);
    try {
      for (let cell = 0; cell < cells; cell++) {
        const at = view.getUint16(pointers + 2 * cell);
        const cursor = { view, at };
        takeCell(cursor, page);
        this.#sizes[at] = Math.max(cellBytesMin, cursor.at - at);
      }
      if (isInner) page.children.push(view.getUint32(start + 8));
      return this.#isEachByteUsedOnce({ view, at: start }, cells) ? page : undefined;
    } catch (error) {
      if (error instanceof RangeError) return undefined;
      throw error;
    }
  }

  /** Whether cells, free blocks and the declared fragments exactly fill the content area. */
  #isEachByteUsedOnce({ view, at: header }: Cursor, cells: number): boolean {
    let areas = cells;
    for (let free = view.getUint16(header + 1); free !== 0; areas++) {
      const next = view.getUint16(free);
      const size = view.getUint16(free + 2);
      if (next !== 0 && next < free + size + cellBytesMin) return false;
      this.#sizes[free] = size;
      free = next;
    }
    let fragmentBytes = 0;
    let at = view.getUint16(header + 5);
    while (at < pageBytes) {
      const size = this.#sizes[at] ?? 0;
      if (size === 0) fragmentBytes++;
      else areas--;
      at += Math.max(1, size);
    }
    return at === pageBytes && areas === 0 && fragmentBytes === view.getUint8(header + 7);
  }
}

/** Whether one rowid can precede another, given that large ones are rounded. */
export function precedes(rowid: number, next: number): boolean {
  return rowid < next || rowid === next && !Number.isSafeInteger(rowid);
}

/** How many bytes of a record are stored in its cell. The rest is on overflow pages. */
export function localBytesOf(
  { kind, recordBytes }: { readonly kind: number; readonly recordBytes: number },
): number {
  const most = kind === leafTable ? pageBytes - 35 : Math.floor((pageBytes - 12) * 64 / 255) - 23;
  if (recordBytes <= most) return recordBytes;
  const least = Math.floor((pageBytes - 12) * 32 / 255) - 23;
  const fitted = least + (recordBytes - least) % (pageBytes - 4);
  return fitted <= most ? fitted : least;
}

/** The size of a column with this serial type. */
export function columnBytesOf(type: number): number {
  return type >= 12 ? Math.floor((type - 12) / 2) : fixedColumnBytes[type] ?? 0;
}

/** Reads an unsigned variable-length integer. @throws {RangeError} at the end of the view */
export function takeVarint(cursor: Cursor): number {
  let value = 0;
  for (let index = 0; index < 8; index++) {
    const byte = cursor.view.getUint8(cursor.at++);
    value = value * 128 + (byte & 127);
    if (byte < 128) return value;
  }
  return value * 256 + cursor.view.getUint8(cursor.at++);
}

/** Adds a cell's links and rowid to `page`. @throws {RangeError} if the cell is invalid */
function takeCell(cursor: Cursor, page: BtreePage): void {
  const { kind } = page;
  if (kind === innerIndex || kind === innerTable) page.children.push(takePageNumber(cursor));
  const recordBytes = kind === innerTable ? 0 : takeVarint(cursor);
  if (kind === innerTable || kind === leafTable) {
    const rowid = takeRowid(cursor);
    if (!precedes(page.rowids.at(-1) ?? -Infinity, rowid)) throw new RangeError("unsorted rowids");
    page.rowids.push(rowid);
  }
  if (kind === innerTable) return;
  const start = cursor.at;
  const headerBytes = takeVarint(cursor);
  let bytes = headerBytes;
  for (let column = 0; cursor.at < start + headerBytes; column++) {
    const type = takeVarint(cursor);
    bytes += columnBytesOf(type);
    if (column < classColumnsMax) page.classes |= classOf(type) << 4 * column;
  }
  if (headerBytes < 2 || cursor.at > start + headerBytes) throw new RangeError("wrong header size");
  if (bytes !== recordBytes) throw new RangeError("wrong column sizes");
  const localBytes = localBytesOf({ kind, recordBytes });
  cursor.at = start + localBytes;
  if (localBytes === recordBytes) return;
  const pages = Math.ceil((recordBytes - localBytes) / (pageBytes - 4));
  page.overflows.push({ first: takePageNumber(cursor), pages });
}

function classOf(type: number): number {
  if (type >= 12) return type % 2 === 0 ? classBits.blob : classBits.text;
  return type >= 1 && type <= 9 ? classBits.number : classBits.null;
}

function takePageNumber(cursor: Cursor): number {
  cursor.at += 4;
  return cursor.view.getUint32(cursor.at - 4);
}

function takeRowid(cursor: Cursor): number {
  const { view, at } = cursor;
  const unsigned = takeVarint(cursor);
  if (cursor.at - at < 9) return unsigned;
  // A rowid of nine bytes may be negative, which needs all 64 bits.
  let bits = 0n;
  for (let index = 0; index < 8; index++) {
    bits = bits << 7n | BigInt(view.getUint8(at + index) & 127);
  }
  return Number(BigInt.asIntN(64, bits << 8n | BigInt(view.getUint8(at + 8))));
}
