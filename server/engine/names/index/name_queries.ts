// Index queries that find names by words or by content, and read quota usage.

import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import { folderOf } from "../../../../shared/base/paths.ts";
import { hiddenFrom, isUnlistedName } from "../../../../shared/names/own_names.ts";
import { createPathReader, walkFolders } from "./folder_paths.ts";
import { type IndexTables, prefixRange, segmentOf, type Tree, trees } from "./index_tables.ts";
import { contentHash, type IndexedRecord } from "./record_facts.ts";
import {
  fixedLengthPiecesOf,
  foldForSearch,
  spellingsOf,
} from "../../../../shared/names/search_fold.ts";
import {
  createMatcher,
  literalsOf,
  type SearchWord,
} from "../../../../shared/names/search_words.ts";

/** A search for the names whose paths contain all the words, as foldForSearch() folds them. */
export interface WordQuery {
  readonly table: "names" | "folders";
  readonly tree: Tree;
  /** The prefixes to search, sorted in byte order. They must not overlap. */
  readonly prefixes: readonly string[];
  readonly words: readonly SearchWord[];
  readonly after?: string | undefined;
}

/** One batch of search results. `next` is where to continue, or undefined after the last batch. */
export interface SearchSlice<Cursor> {
  readonly names: string[];
  readonly next: Cursor | undefined;
}

/**
 * The result of one SQL search query: a JSON array of the names or folder IDs that may match, the
 * number of rows examined, and the position of the last row.
 */
interface Candidates<Cursor> {
  readonly names: string;
  readonly count: number;
  readonly last: Cursor;
}

/** The limit on trigrams per search. More would cost index lookups but rarely narrow the result. */
const trigramsMax = 24;
/** The same for pieces of one or two characters, each of which costs many lookups. */
const shortPiecesMax = 8;
/**
 * The limit on the alternatives for one piece of a word. A short piece with more is so common that
 * a plain scan finds it quickly. A trigram with more spellings consists of punctuation.
 */
const alternativesMax = 200;
/** The fewest names that are sampled to find out which trigrams most names contain. */
const sampledNamesMin = 8;
/**
 * The most candidate names for which a search skips very common trigrams. Checking this many names
 * costs about as much as reading the index entries of one trigram that a million names contain.
 */
const candidatesMax = 2_000;

/** The search, lookup and quota queries that the index worker can run, by name. */
export const nameQueries = {
  scanNames,
  compileSearch,
  matchNames,
  readFiles,
  readByContent,
  readUsage,
  isSharedByRename,
};

/** Searches the next `rows` names in byte order. */
function scanNames(
  tables: IndexTables,
  query: WordQuery & { readonly rows: number },
): SearchSlice<string> {
  if (query.table === "folders") return scanFolders(tables, query);
  const { tree, prefixes, after = "" } = query;
  // Prefilter the names with SQL LIKE, which is much faster than matching in JavaScript. LIKE
  // ignores case only for ASCII, so all non-ASCII names pass. A `%` or `_` in the search word needs
  // no escaping, since it only lets more names through to the exact check.
  const [longest = ""] = literalsOf(query.words).sort((one, other) => other.length - one.length);
  const pattern = `%${longest.replaceAll("-", "-%")}%`; // A hyphen matches several.
  const mayMatch = "tree = ?5 AND (name LIKE ?6 OR length(name) < octet_length(name))";
  const sql = `SELECT json_group_array(name) FILTER (WHERE ${mayMatch}) AS names, count(*) AS count,
    max(name) AS last FROM (SELECT name, tree FROM names INDEXED BY names_path
      WHERE name >= max(?1, ?3) AND name < ?2 AND name <> ?3 ORDER BY name LIMIT ?4)`;
  const names: string[] = [];
  let { rows } = query;
  for (const prefix of prefixes) {
    const params = [...prefixRange(prefix), after, rows, tree, pattern];
    const read = tables.get<Candidates<string>>(sql, ...params);
    if (!read?.count) continue;
    names.push(...filterMatches(parseNames(read), query));
    rows -= read.count;
    if (rows > 0) continue;
    // The next batch begins after this name, but a displaced file may be in a further row of it.
    if (tree === trees.trash && !names.includes(read.last)) {
      const rest = `SELECT json_group_array(name) AS names FROM names WHERE name = ? AND tree = ?`;
      names.push(...filterMatches(parseNames(tables.get(rest, read.last, tree)), query));
    }
    const [hidden, afterHidden] = prefixRange(hiddenFrom(prefix));
    return { names, next: read.last.startsWith(hidden) ? afterHidden : read.last };
  }
  return { names, next: undefined };
}

function scanFolders(
  tables: IndexTables,
  query: WordQuery & { readonly rows: number },
): SearchSlice<string> {
  const { tree, prefixes, after = "", rows } = query;
  const read = prefixes.values().flatMap((prefix) => walkFolders(tables, { tree, prefix, after }))
    .take(rows).toArray();
  return { names: filterMatches(read, query), next: read[rows - 1] };
}

/**
 * Translates words into a query for the trigram index. A word of one or two characters matches
 * every indexed trigram that begins with it. @returns "" if no word narrows the search
 */
function compileSearch(
  tables: IndexTables,
  { table, words }: Pick<WordQuery, "table" | "words">,
): string {
  const literals = literalsOf(words);
  if (table === "names") return compileLiterals(tables, table, literals);
  // Only a folder's own segment is indexed, and a match needs the end of just one word in it.
  const options = literals.map((text) => compileLiterals(tables, table, [segmentOf(text)]));
  return options.includes("") ? "" : options.map((option) => `(${option})`).join(" OR ");
}

/** Matches the texts that contain all the literals. @returns "" if none narrows the search */
function compileLiterals(
  tables: IndexTables,
  table: WordQuery["table"],
  literals: readonly string[],
): string {
  const pieces = [...new Set(literals.flatMap(fixedLengthPiecesOf))];
  const trigrams = pieces.flatMap((piece) => [...piece.matchAll(/(?=(\P{C}{3}))/gu)])
    .map(([, trigram = ""]) => trigram)
    .filter((trigram) => spellingsOf(trigram).length <= alternativesMax);
  const step = Math.ceil(trigrams.length / trigramsMax);
  const alternatives = pieces.filter((piece) => /^\P{C}{1,2}$/u.test(piece)).slice(
    0,
    shortPiecesMax,
  )
    .flatMap((piece) => anyTrigramStartingWith(tables, table, piece) ?? []);
  const required = omitCommonTrigrams(tables, table, trigrams.filter((_, at) => at % step === 0));
  return [...required.map(anySpelling), ...alternatives].join(" AND ");
}

/** Matches the indexed trigrams that begin with a short text. Undefined if there are too many. */
function anyTrigramStartingWith(
  tables: IndexTables,
  table: WordQuery["table"],
  text: string,
): string | undefined {
  const nextTerm = `SELECT term FROM ${table}_terms WHERE term >= ? LIMIT 1`;
  // Always include one term, the text padded to three characters. Otherwise, if no indexed trigram
  // began with it, the OR list would be empty, which is a syntax error.
  const terms = [[...text, "/", "/"].slice(0, 3).join("")];
  for (const start of spellingsOf(text)) {
    for (let from = start;;) {
      const term = tables.get<{ term: string }>(nextTerm, from)?.term;
      if (!term?.startsWith(start)) break;
      if (terms.push(term) > alternativesMax) return undefined;
      from = `${term}\x01`;
    }
  }
  return anyOf(terms);
}

/**
 * Omits the trigrams that most names contain, such as "jpg", if the others leave few candidates.
 * FTS5 reads such a trigram's list of names, which grows with the pool, and rules out almost
 * nothing. Results are unaffected, because every candidate is checked against the search words.
 */
function omitCommonTrigrams(
  tables: IndexTables,
  table: WordQuery["table"],
  trigrams: readonly string[],
): readonly string[] {
  const sample = trigrams.length > 1 ? sampleNames(tables, table) : [];
  const rare = trigrams.filter((trigram) =>
    sample.filter((name) => name.includes(trigram)).length <= sample.length / 2
  );
  if (rare.length === 0 || rare.length === trigrams.length) return trigrams;
  const sql = `SELECT rowid FROM ${table}_text WHERE ${table}_text MATCH ? LIMIT 1 OFFSET ?`;
  return tables.get(sql, rare.map(anySpelling).join(" AND "), candidatesMax) ? trigrams : rare;
}

/** Reads evenly spaced names, folded for search. */
function sampleNames(tables: IndexTables, table: WordQuery["table"]): string[] {
  const last = tables.get<{ id: number }>(`SELECT id FROM ${table} ORDER BY id DESC LIMIT 1`);
  if (last === undefined || last.id < sampledNamesMin) return [];
  // With a power of two, the same rows are sampled as files are added, so they stay cached.
  const stride = 2 ** Math.floor(Math.log2(last.id / sampledNamesMin));
  const sql = `SELECT ${table === "names" ? "name" : "segment"} AS name FROM ${table}
    WHERE id >= ? ORDER BY id LIMIT 1`;
  return Array.from(
    { length: Math.floor(last.id / stride) },
    (_, at) => foldForSearch(tables.get<{ name: string }>(sql, (at + 1) * stride)?.name ?? ""),
  );
}

function anySpelling(trigram: string): string {
  return anyOf(spellingsOf(trigram));
}

function anyOf(trigrams: readonly string[]): string {
  return `(${trigrams.map((trigram) => `"${trigram.replaceAll('"', '""')}"`).join(" OR ")})`;
}

/** Searches the next `rows` candidates of the trigram index, which are not in name order. */
function matchNames(
  tables: IndexTables,
  query: WordQuery & {
    readonly rows: number;
    /** The search expression for the trigram index, as built by compileSearch(). */
    readonly match: string;
    readonly afterId: number;
    /** Return only names that sort before this one. Set once the caller has a full result page. */
    readonly before: string | undefined;
  },
): SearchSlice<number> {
  const { table, tree, prefixes, match, after = "", afterId, rows } = query;
  const before = query.before ?? prefixRange(prefixes.at(-1) ?? "")[1];
  const select = (
    column: string,
    filter: string,
  ) => `SELECT json_group_array(${column}) FILTER (WHERE tree = ? ${filter}) AS names,
      count(*) AS count, max(id) AS last
    FROM ${table} WHERE id IN (
      SELECT rowid FROM ${table}_text WHERE ${table}_text MATCH ? AND rowid > ? LIMIT ?)`;
  const [sql, range] = table === "names"
    ? [select("name", "AND name >= ? AND name < ? AND name > ?"), [
      prefixes[0] ?? "",
      before,
      after,
    ]]
    : [select("id", ""), []];
  const read = tables.get<Candidates<number>>(sql, tree, ...range, match, afterId, rows);
  const names = table === "names" ? parseNames(read) : parseNames<number>(read)
    .map(createPathReader(tables))
    .filter((name) => compareAsListed(name, after) > 0 && compareAsListed(name, before) < 0);
  return { names: filterMatches(names, query), next: read?.count === rows ? read.last : undefined };
}

function parseNames<Name = string>(candidates: Candidates<unknown> | undefined): Name[] {
  return JSON.parse(candidates?.names ?? "[]");
}

function filterMatches(names: readonly string[], { table, prefixes, words }: WordQuery): string[] {
  const folded = literalsOf(words);
  const matches = createMatcher(words);
  return names.filter((name) => {
    const prefix = prefixes.find((one) => name.startsWith(one));
    if (prefix === undefined || name.startsWith(hiddenFrom(prefix))) return false;
    if (isUnlistedName(name) || !matches(name)) return false;
    if (table === "names") return true;
    const path = foldForSearch(name);
    // For a folder, require a match that ends in the last path segment. Otherwise all subfolders of
    // a matching folder would match too.
    const start = folderOf(path.slice(0, -1)).length;
    return folded.some((word) => path.includes(word, start - word.length + 1));
  });
}

/** Reads the records of the given names, skipping missing and deleted files. */
function readFiles(
  tables: IndexTables,
  names: readonly string[],
): { readonly name: string; readonly changedAt: number; readonly body: Uint8Array }[] {
  const sql = "SELECT name, stamp AS changedAt, body FROM names WHERE name = ? AND deleted = 0";
  return names.flatMap((name) => tables.all(sql, name));
}

/** A page of the records below some prefixes that may reference a root CID or other lookup key. */
function readByContent(tables: IndexTables, { key, prefixes, afterId }: {
  readonly key: string;
  readonly prefixes: readonly string[];
  readonly afterId: number;
}): (Omit<IndexedRecord, "mark"> & { readonly id: number })[] {
  const sql = `SELECT id, name, stamp, deleted, body FROM contents CROSS JOIN names ON id = file
    WHERE hash = ? AND file > ?
      AND EXISTS (SELECT 1 FROM json_each(?) WHERE substr(name, 1, length(value)) = value)
    ORDER BY file LIMIT 100`;
  return tables.all(sql, contentHash(key), afterId, JSON.stringify(prefixes));
}

/** Reads the quota usage below a prefix, and the size of its earlier versions and trash. */
function readUsage(
  tables: IndexTables,
  prefix: string,
): { readonly bytes: number; readonly spareBytes: number } {
  const sql = "SELECT bytes, spare AS spareBytes FROM usage WHERE prefix = ?";
  return { bytes: 0, spareBytes: 0, ...tables.get<object>(sql, prefix) };
}

/** Whether a rename has left several references to the content `cid` below a quota's folder. */
function isSharedByRename(
  tables: IndexTables,
  { prefix, cid }: { readonly prefix: string; readonly cid: string },
): boolean {
  const sql = "SELECT 1 FROM renamed WHERE prefix = ? AND cid = ? AND count > 1";
  return tables.get(sql, prefix, cid) !== undefined;
}
