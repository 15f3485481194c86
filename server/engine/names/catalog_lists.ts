// The queries that list the catalog's table (catalog_table.ts) by name: pages of a prefix, one
// level of a folder, and the trash. They can skip the folder of internal records.

import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import { afterPrefix } from "../../../shared/names/prefix_bounds.ts";
import type { RecordKind } from "../../../shared/cluster/consensus/value.ts";
import type { Tables } from "../../platform/disk/memory_tables.ts";
import { isIntactEntry, isIntactLiveEntry, summedBytes } from "../cluster/consensus/row_sums.ts";
import { assertIntact, damageError, standInOf } from "./catalog_damage.ts";
import { columns, entryOf, isKept, type Row } from "./catalog_table.ts";

/** A page of names. `after` is the last name of the page before, undefined at the beginning. */
export interface NamePage {
  readonly prefix: string;
  readonly after: string | undefined;
  readonly limit: number;
  /** A folder with its slash whose names are left out. */
  readonly hidden?: string | undefined;
}

const notHidden = "AND NOT (name >= ? AND name < ?)";

/** The names below a folder; none for "". `0` follows the slash. */
function rangeOf(folder: string): readonly [from: string, to: string] {
  return [folder, folder.replace(/\/$/, "0")];
}

/** The parameters ?1 to ?7 of a query that uses visibleRows(). */
function pageParams(kind: RecordKind, page: NamePage): (string | number)[] {
  const { prefix, after = "", limit, hidden = "" } = page;
  return [kind, prefix, afterPrefix(prefix), after, ...rangeOf(hidden), limit];
}

/**
 * Restricts a SELECT to the names that have the requested prefix and sort after `after`, in order.
 * To skip the hidden folder of internal records, it reads the name ranges before and after that
 * folder. A simple filter would have to visit every internal record.
 */
function visibleRows(select: string, after = "?4"): string {
  const rows = `${select} AND kind = ?1 AND name <> ${after}`;
  return `${rows} AND name >= max(?2, ${after}) AND name < min(?3, ?5)
    UNION ALL ${rows} AND name >= max(?2, ${after}, ?6) AND name < ?3 ORDER BY name`;
}

const liveNames = "FROM catalog INDEXED BY catalog_names WHERE deleted = 0";

/**
 * Live entries of a kind by name, in byte order of the names. A node must start and run with a
 * damaged internal record, so that one gets a stand-in, which its readers treat as unreadable.
 */
export function readNames(database: Tables, kind: RecordKind, page: NamePage): CatalogEntry[] {
  if (kind !== "file") {
    const level = { ...page, delimiter: "" };
    return readListed<Row>(database, { kind, page: level, queries: wholeRows }).map(entryOf);
  }
  const rows = visibleRows(`SELECT ${columns} ${liveNames}`);
  return database.read<Row>(`${rows} LIMIT ?7`, ...pageParams(kind, page)).map((row) =>
    isOwnName(row.name) && !isIntactEntry(row) ? standInOf(row) : entryOf(row)
  );
}

/** Live entries of a kind and tombstones with kept versions, in byte order of the names. */
export function readWithVersions(
  database: Tables,
  kind: RecordKind,
  page: NamePage,
): CatalogEntry[] {
  const rows = visibleRows(`SELECT ${columns} FROM catalog WHERE ${isKept}`);
  const found = database.read<Row>(`${rows} LIMIT ?7`, ...pageParams(kind, page)).map(entryOf);
  // A damaged name that sorts after a range ends its scan, and hides all names behind it.
  const { prefix, after = "", hidden = "" } = page;
  const [[hiddenFrom, hiddenTo], end] = [rangeOf(hidden), afterPrefix(prefix)];
  const before = found.filter(({ key }) => key.name < hiddenFrom);
  const ranges = [[before, "", hiddenFrom], [found, hiddenTo, end]] as const;
  for (const [read, from, to] of ranges.filter(([read]) => read.length < page.limit)) {
    const last = read.at(-1)?.key.name ?? after;
    const next = database.readOne<Row>(rowAfterRange, kind, prefix, last, from, to, end);
    if (next !== undefined) assertIntact(next);
  }
  return found;
}

/** The row that ends a scan from the largest of ?2 to ?4 to the smaller of ?5 and ?6. */
const rowAfterRange = `SELECT ${columns} FROM catalog NOT INDEXED
  WHERE max(?2, ?3, ?4) < min(?5, ?6) AND (kind, name) >= (?1, max(?2, ?3, ?4))
    AND (+kind <> ?1 OR +name >= min(?5, ?6)) ORDER BY kind, name LIMIT 1`;

/** Live names of a kind in byte order. They have an index of their own. */
export function readNamesOnly(database: Tables, kind: RecordKind, page: NamePage): string[] {
  const sql = `${visibleRows(`SELECT name ${liveNames}`)} LIMIT ?7`;
  return database.read<{ name: string }>(sql, ...pageParams(kind, page)).map(({ name }) => name);
}

/** One level of names. Without a delimiter, every name is an entry. */
export interface LevelPage extends NamePage {
  readonly delimiter: string;
}

/** A name with what lists say of it, or the first of all names that begin with `common`. */
export interface LevelRow {
  readonly name: string;
  readonly common: string | null;
  readonly changedAt: number;
  readonly body: Uint8Array;
}

/** A plain join would skip a name that is damaged in the index or in the table. */
const withRows = "LEFT JOIN catalog ON kind = ?1 AND name = listed";
const allNames = (
  selected: string,
) => `WITH found (listed) AS (${visibleRows(`SELECT name ${liveNames}`)} LIMIT ?7)
  SELECT ${selected}, listed, NULL AS common FROM found ${withRows}`;

/** `name` up to and with the first delimiter after the prefix; NULL without one. */
const commonOf = (name: string) => `substr(${name}, 1, length(?2) + length(?8) - 1
     + nullif(instr(substr(${name}, length(?2) + 1), ?8), 0))`;
/** SQL for the cursor after a file, or after a whole folder. ?9 is the suffix of afterPrefix(). */
const endOf = (name: string) => `ifnull(${commonOf(name)} || ?9, ${name})`;
const nameAfter = (name: string) =>
  `${visibleRows(`SELECT name ${liveNames}`, endOf(name))} LIMIT 1`;
/** Each entry costs one search in the index, however many names are below it. */
const oneLevel = (selected: string) => `
  WITH RECURSIVE found (listed) AS (
    SELECT (${nameAfter("?4")})
    UNION ALL
    SELECT (${nameAfter("listed")})
      FROM found WHERE listed IS NOT NULL LIMIT ?7
  )
  SELECT ${selected}, listed, ${commonOf("name")} AS common
  FROM found ${withRows} WHERE listed IS NOT NULL`;
const queriesOf = (selected: string) => ({ all: allNames(selected), level: oneLevel(selected) });
const wholeRows = queriesOf(columns);
/** One flipped bit can turn a blob into text, of which length() would count characters. */
const packedRows = queriesOf(
  `stamp_ms, sum, ${summedBytes} AS summed, octet_length(body) AS bodyBytes`,
);
/** The index entry that follows a key, if the table has no row for it. */
const strayAfter = `SELECT name AS listed FROM (SELECT kind, name ${liveNames}
    AND (kind, name) > (?, ?) ORDER BY kind, name LIMIT 1) AS next
  WHERE NOT EXISTS (SELECT 1 FROM catalog WHERE kind = next.kind AND name = next.name)`;

/** Live names and common prefixes below a prefix, in byte order. */
export function readLevel(database: Tables, kind: RecordKind, page: LevelPage): LevelRow[] {
  type Packed = Pick<Row, "stamp_ms" | "sum"> & { summed: Uint8Array; bodyBytes: number };
  return readListed<Packed>(database, { kind, page, queries: packedRows }).map((row) => {
    const { listed: name, common, stamp_ms: changedAt, summed, sum, bodyBytes } = row;
    if (!isIntactLiveEntry(summed, sum)) throw damageError({ kind, name });
    return { name, common, changedAt, body: summed.subarray(summed.length - bodyBytes) };
  });
}

/** The rows of a page, unchecked. @throws {SkyringError} record_damaged if a name is misplaced */
function readListed<Selected extends Pick<Row, "stamp_ms">>(
  database: Tables,
  { kind, page, queries }: { kind: RecordKind; page: LevelPage; queries: typeof wholeRows },
) {
  const [{ delimiter, prefix, after = prefix }, params] = [page, pageParams(kind, page)];
  type Found = Selected & Pick<LevelRow, "common"> & { readonly listed: string };
  const rows = delimiter === ""
    ? database.read<Found>(queries.all, ...params)
    : database.read<Found>(queries.level, ...params, delimiter, afterPrefix(""));
  const last = rows.at(-1);
  const end = last?.common ? afterPrefix(last.common) : last?.listed ?? after;
  // An indexed name without a row has NULL in every column. A damaged name that sorts after the
  // prefix ends the scan, and hides all names behind it.
  const stray = rows.find((row) => row.stamp_ms === null) ??
    (rows.length < page.limit ? database.readOne<Found>(strayAfter, kind, end) : undefined);
  if (stray !== undefined) throw damageError({ kind, name: stray.listed });
  return rows;
}

/** How many live entries of a kind have a prefix, and the bytes of all their bodies. */
export function readBodyBytes(
  database: Tables,
  kind: RecordKind,
  prefix: string,
): { readonly count: number; readonly bytes: number } {
  const row = database.readOne<{ readonly count: number; readonly bytes: number }>(
    `SELECT count(*) AS count, coalesce(sum(length(body)), 0) AS bytes FROM catalog
       WHERE kind = ? AND name >= ? AND name < ? AND deleted = 0`,
    kind,
    prefix,
    afterPrefix(prefix),
  );
  return row ?? { count: 0, bytes: 0 };
}

/** Which tombstones to read: those below a prefix, and made after a wall time. */
export interface DeletedPage extends Pick<NamePage, "hidden"> {
  readonly prefix: string;
  readonly afterMs: number;
  /** The stamp and name of the last one of the page before. */
  readonly after: readonly [stampMs: number, name: string] | undefined;
  readonly limit: number;
}

/** Tombstones of a kind that have a body, newest first. */
export function readDeleted(
  database: Tables,
  kind: RecordKind,
  { prefix, afterMs, after, limit, hidden = "" }: DeletedPage,
): CatalogEntry[] {
  const [beforeMs, name] = after ?? [Number.MAX_SAFE_INTEGER, ""];
  const rows = database.read<Row>(
    `SELECT ${columns} FROM catalog INDEXED BY catalog_deleted
       WHERE deleted = 1 AND stamp_ms > ? AND (stamp_ms, name) < (?, ?) AND kind = ?
       AND name >= ? AND name < ? AND length(body) > 0 ${notHidden}
       ORDER BY stamp_ms DESC, name DESC LIMIT ?`,
    afterMs,
    beforeMs,
    name,
    kind,
    prefix,
    afterPrefix(prefix),
    ...rangeOf(hidden),
    limit,
  );
  return rows.map(entryOf);
}
