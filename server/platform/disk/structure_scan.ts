// Checks the structure of a SQLite file in one sequential read. SQLite's own check follows the
// trees, which takes a hard disk one seek per page once the file exceeds the page cache.
//
//   read and summarize every page (28 bytes each) -> follow the links in memory
//
// It looks for the damage of lost, torn and misplaced writes, as `PRAGMA quick_check` does: every
// page is valid and used exactly once, trees are balanced, rowids ascend, and each index has as
// many entries as its table. Of the constraints, it checks only NOT NULL and STRICT types.
//
// The scan can only clear a file. If it finds anything unexpected, SQLite decides.
// Source: https://sqlite.org/fileformat2.html

import {
  type BtreePage,
  BtreePageParser,
  classBits,
  classColumnsMax,
  fileHeaderBytes,
  lockPage,
  pageBytes,
  pageKinds,
  precedes,
} from "./btree_page.ts";

/**
 * The storage classes that each column of the table `list` must not have. A table without rowids
 * stores its key first, and one with rowids stores NULL for an integer key.
 */
const columnsSql = `SELECT
    row_number() OVER (ORDER BY iif(wr AND pk, pk, 1e6), cid) - 1 AS position,
    iif("notnull" AND (wr OR NOT pk), ${classBits.null}, 0) + strict * CASE upper(info.type)
      WHEN 'ANY' THEN 0
      WHEN 'TEXT' THEN ${classBits.number | classBits.blob}
      WHEN 'BLOB' THEN ${classBits.number | classBits.text}
      ELSE ${classBits.text | classBits.blob}
    END AS classes
  FROM pragma_table_xinfo(list.name) AS info WHERE hidden <> 2`;

/** Selects a `Tree` for each table and index. */
export const treesSql = `SELECT rootpage AS root, wr IS 0 AS hasRowids,
    iif(tree.type = 'index' AND sql LIKE '%WHERE%', name, tbl_name) AS rowsOf,
    (SELECT total(classes << 4 * position) FROM (${columnsSql})
      WHERE position < ${classColumnsMax}) AS wrongClasses
  FROM sqlite_schema AS tree LEFT JOIN pragma_table_list AS list USING (name) WHERE rootpage > 0`;

const schemaTree: Tree = { root: 1, rowsOf: "sqlite_schema", hasRowids: 1, wrongClasses: 0 };
const pagesPerRead = 1_024;
/** Source: BTCURSOR_MAX_DEPTH in SQLite */
const depthMax = 20;
/** The offsets of fields in the file's header. */
const headerAt = { pages: 28, firstTrunk: 32, freePages: 36 } as const;

/** A B-tree. Trees with the same `rowsOf` must have equally many entries. */
export interface Tree {
  readonly root: number;
  readonly rowsOf: string;
  readonly hasRowids: 0 | 1;
  /** The set of storage classes that its records must not have. */
  readonly wrongClasses: number;
}

/** A file that does not change during the scan. */
export interface ScannedFile {
  readonly bytes: number;
  /** The next call may overwrite the result. */
  read(offset: number, length: number): Uint8Array;
}

/** The state of the in-order walk through one tree. */
interface Walk extends Pick<Tree, "wrongClasses"> {
  readonly isTable: boolean;
  entries: number;
  lastRowid: number;
  leafDepth?: number;
}

/**
 * Yields the share of the file that it has read, after each few megabytes.
 * @returns whether the structure is sound @throws as `file`
 */
export function* scanStructure(
  file: ScannedFile,
  trees: readonly Tree[],
): Generator<number, boolean> {
  const count = readPage(file, 1).getUint32(headerAt.pages);
  if (count * pageBytes > file.bytes) return false;
  const pages = new PageSummaries(count);
  try {
    for (let done = 0; done < count; done += pagesPerRead) {
      const chunk = file.read(done * pageBytes, Math.min(pagesPerRead, count - done) * pageBytes);
      for (let at = 0; at < chunk.length; at += pageBytes) {
        pages.add(
          done + at / pageBytes + 1,
          new DataView(chunk.buffer, chunk.byteOffset + at, pageBytes),
        );
      }
      yield done / count;
    }
    const entries = new Map<string, number>();
    for (const tree of [schemaTree, ...trees]) {
      const found = pages.claimTree(tree);
      if (found === undefined || found !== (entries.get(tree.rowsOf) ?? found)) return false;
      entries.set(tree.rowsOf, found);
    }
    return claimFreePages(file, pages) && pages.areAllClaimed;
  } finally {
    pages.free();
  }
}

function readPage(file: ScannedFile, page: number): DataView {
  const bytes = file.read((page - 1) * pageBytes, pageBytes);
  return new DataView(bytes.buffer, bytes.byteOffset, pageBytes);
}

function claimFreePages(file: ScannedFile, pages: PageSummaries): boolean {
  const header = readPage(file, 1);
  let left = header.getUint32(headerAt.freePages);
  for (let trunk = header.getUint32(headerAt.firstTrunk); trunk !== 0;) {
    if (!pages.claim(trunk)) return false;
    const list = readPage(file, trunk);
    const leaves = list.getUint32(4);
    if (leaves > pageBytes / 4 - 2) return false;
    for (let leaf = 0; leaf < leaves; leaf++) {
      if (!pages.claim(list.getUint32(8 + 4 * leaf))) return false;
    }
    left -= 1 + leaves;
    trunk = list.getUint32(0);
  }
  return left === 0;
}

/**
 * Summarizes each page twice: parsed as a B-tree page, and as an overflow page. Only the link
 * that claims a page says which it is, because a free page keeps its old content.
 */
class PageSummaries {
  readonly #parser = new BtreePageParser();
  readonly #claimed: Uint8Array<ArrayBuffer>;
  /** Zero for anything but a valid B-tree page. */
  readonly #kinds: Uint8Array<ArrayBuffer>;
  readonly #cells: Uint16Array<ArrayBuffer>;
  readonly #classes: Uint32Array<ArrayBuffer>;
  readonly #nextOverflow: Uint32Array<ArrayBuffer>;
  readonly #firstRowids: Float64Array<ArrayBuffer>;
  readonly #lastRowids: Float64Array<ArrayBuffer>;
  /** The few pages that have links. */
  readonly #linking = new Map<number, BtreePage>();

  constructor(count: number) {
    this.#claimed = new Uint8Array(count + 1);
    this.#kinds = new Uint8Array(count + 1);
    this.#cells = new Uint16Array(count + 1);
    this.#classes = new Uint32Array(count + 1);
    this.#nextOverflow = new Uint32Array(count + 1);
    this.#firstRowids = new Float64Array(count + 1);
    this.#lastRowids = new Float64Array(count + 1);
    this.claim(0);
    this.claim(lockPage);
  }

  get areAllClaimed(): boolean {
    return !this.#claimed.includes(0);
  }

  add(number: number, view: DataView): void {
    this.#nextOverflow[number] = view.getUint32(0);
    const page = this.#parser.parse(view, number === 1 ? fileHeaderBytes : 0);
    if (page === undefined) return;
    this.#kinds[number] = page.kind;
    this.#classes[number] = page.classes;
    this.#cells[number] = page.cells;
    this.#firstRowids[number] = page.rowids[0] ?? 0;
    this.#lastRowids[number] = page.rowids.at(-1) ?? 0;
    if (page.children.length + page.overflows.length === 0) return;
    // A copy has none of the spare capacity of an array that grew.
    const { children, rowids, overflows } = page;
    this.#linking.set(number, {
      ...page,
      children: [...children],
      rowids: [...rowids],
      overflows: [...overflows],
    });
  }

  /** Marks a page as used. @returns false if it does not exist, or is already used */
  claim(page: number): boolean {
    if (this.#claimed[page] !== 0) return false;
    this.#claimed[page] = 1;
    return true;
  }

  /** Claims the pages of a tree. @returns its number of entries, or undefined if it is damaged */
  claimTree({ root, hasRowids, wrongClasses }: Tree): number | undefined {
    const walk = { isTable: hasRowids === 1, wrongClasses, entries: 0, lastRowid: -Infinity };
    return this.#claimSubtree(root, walk, 0) ? walk.entries : undefined;
  }

  /** Releases the arrays at once, since an idle thread may never collect them. */
  free(): void {
    const arrays = [this.#claimed, this.#kinds, this.#cells, this.#classes, this.#nextOverflow];
    for (const { buffer } of [...arrays, this.#firstRowids, this.#lastRowids]) buffer.transfer(0);
  }

  #isOfTable(page: number): boolean {
    return this.#kinds[page] === pageKinds.innerTable || this.#kinds[page] === pageKinds.leafTable;
  }

  #claimSubtree(page: number, walk: Walk, depth: number): boolean {
    const cells = this.#cells[page] ?? 0;
    if (!this.claim(page) || this.#kinds[page] === 0 || depth > depthMax) return false;
    if (this.#isOfTable(page) !== walk.isTable || cells === 0 && depth > 0) return false;
    if (((this.#classes[page] ?? 0) & walk.wrongClasses) !== 0) return false;
    const { children = [], rowids = [], overflows = [] } = this.#linking.get(page) ?? {};
    if (!overflows.every((chain) => this.#claimChain(chain))) return false;
    if (this.#kinds[page] !== pageKinds.innerTable) walk.entries += cells;
    if (children.length === 0) {
      if (walk.isTable && !precedes(walk.lastRowid, this.#firstRowids[page] ?? 0)) return false;
      walk.lastRowid = this.#lastRowids[page] ?? 0;
      return (walk.leafDepth ??= depth) === depth;
    }
    for (const [at, child] of children.entries()) {
      if (!this.#claimSubtree(child, walk, depth + 1)) return false;
      const bound = rowids[at] ?? walk.lastRowid;
      if (walk.lastRowid > bound) return false;
      walk.lastRowid = bound;
    }
    return true;
  }

  #claimChain({ first, pages }: BtreePage["overflows"][number]): boolean {
    let page = first;
    for (let left = pages; left > 0; left--) {
      if (!this.claim(page)) return false;
      page = this.#nextOverflow[page] ?? 0;
    }
    return page === 0;
  }
}
