// Finds files by prefix, and by words in their names. The file index answers searches for words.
// While it is being built, a request scans a limited number of names instead, and `next` says where
// to continue.

import { searchNamesAtOnce, searchNamesMax } from "../../../shared/base/limits.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { compareAsListed } from "../../../shared/access/people/rights.ts";
import type { Catalog } from "./catalog.ts";
import type { LevelRow, NamePage } from "./catalog_lists.ts";
import { trees } from "./index/index_tables.ts";
import { searchWords } from "./index/word_search.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { pastUnlisted } from "../../../shared/names/own_names.ts";
import { foldForSearch } from "../../../shared/names/search_fold.ts";
import { createMatcher, type SearchWord } from "../../../shared/names/search_words.ts";

/** Records that a list reads or decodes in one turn: a thousand would delay all else by 10 ms. */
export const namesInTurn = 200;

const whole = { delimiter: "" } as const;

/** What to search for. `after` is the last name of the page before. */
export interface NameQuery {
  readonly prefix: string;
  /** Restricts the search to these prefixes below `prefix`, which are sorted and disjoint. */
  readonly within?: readonly string[];
  readonly words: readonly SearchWord[];
  readonly after: string | undefined;
  readonly limit: number;
}

/** A live file as its row in the catalog has it. */
export type ListedName = Omit<LevelRow, "common">;

/** Those of the names that are live files. @throws never */
export function listedNames(
  catalog: Pick<Catalog, "get">,
  names: readonly string[],
): ListedName[] {
  return names.flatMap((name) => {
    const value = catalog.get(fileKey(name))?.value;
    return value === undefined ? [] : [{ name, changedAt: value.stamp[0], body: value.body }];
  });
}

type Source = Pick<Catalog, "level" | "whenCached" | "namesOnly" | "get" | "index">;

interface Search extends NameQuery, Pick<NamePage, "hidden"> {
  readonly skips: (entry: ListedName) => boolean;
}

interface FoundNames {
  readonly entries: readonly ListedName[];
  readonly next: string | null;
}

/** A page of live files in byte order of their names; `next` is null at the end. @throws never */
export async function findNames(
  catalog: Source,
  query: NameQuery & Partial<Search>,
): Promise<FoundNames> {
  const { within, after, limit, skips = () => false } = query;
  const words = query.words.filter((word) =>
    typeof word !== "string" || foldForSearch(word) !== ""
  );
  const search = { ...query, words, skips };
  const indexed = words.length > 0 && await searchIndex(catalog, search);
  if (indexed) return indexed;
  const read = words.length > 0 ? searchCatalog : listCatalog;
  if (within === undefined) return await read(catalog, search);
  const entries: ListedName[] = [];
  for (const prefix of within) {
    const start = after?.startsWith(prefix) ? after : undefined;
    if (start === undefined && after !== undefined && compareAsListed(prefix, after) < 0) continue;
    if (entries.length === limit) return { entries, next: entries.at(-1)?.name ?? null };
    const page = await read(catalog, {
      ...search,
      prefix,
      after: start,
      limit: limit - entries.length,
    });
    entries.push(...page.entries);
    if (page.next !== null) return { entries, next: page.next };
  }
  return { entries, next: null };
}

async function listCatalog(
  catalog: Source,
  { prefix, after, limit, hidden, skips }: Search,
): Promise<FoundNames> {
  const entries: ListedName[] = [];
  for (let last = after; entries.length <= limit;) {
    const asked = Math.min(namesInTurn, limit + 1 - entries.length);
    const page = await catalog.whenCached(() =>
      catalog.level("file", { ...whole, prefix, after: last, limit: asked, hidden })
    );
    entries.push(...page.filter((entry) => !skips(entry)));
    last = page.at(-1)?.name;
    if (page.length < asked) break;
    if (entries.length <= limit) await nextTurn();
  }
  const shown = entries.slice(0, limit);
  return { entries: shown, next: entries.length > limit ? shown.at(-1)?.name ?? null : null };
}

/** Searches names in the file index. Returns undefined if the index is incomplete or has failed. */
function searchIndex(
  { index }: Source,
  { prefix, within: prefixes = [prefix], words, after, limit, skips }: Search,
): Promise<FoundNames | undefined> {
  return index.tryRead(prefixes, async (call) => {
    const search = { table: "names", tree: trees.live, prefixes, words } as const;
    const entries: ListedName[] = [];
    for (let last = after;;) {
      const wanted = limit - entries.length;
      const names = await searchWords(call, { ...search, after: last, limit: wanted });
      const files = names.length > 0 ? await call("readFiles", names) : [];
      entries.push(...files.filter((entry) => !skips(entry)));
      last = names[wanted - 1];
      if (last === undefined || entries.length === limit) return { entries, next: last ?? null };
    }
  });
}

async function searchCatalog(
  catalog: Source,
  { prefix, words, after, limit, hidden, skips }: Search,
): Promise<FoundNames> {
  const found: ListedName[] = [];
  const matches = createMatcher(words);
  let last = after && pastUnlisted(after);
  for (let looked = 0; looked < searchNamesMax; looked += searchNamesAtOnce) {
    const names = await catalog.whenCached(() =>
      catalog.namesOnly("file", {
        prefix,
        after: last,
        limit: searchNamesAtOnce,
        hidden,
      })
    );
    for (const name of names) {
      last = name;
      if (!matches(name)) continue;
      found.push(...listedNames(catalog, [name]).filter((entry) => !skips(entry)));
      if (found.length === limit) return { entries: found, next: name };
    }
    if (names.length < searchNamesAtOnce) return { entries: found, next: null };
    await waitFor(0);
  }
  return { entries: found, next: last === undefined ? null : pastUnlisted(last) };
}
