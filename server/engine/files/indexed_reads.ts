// Implements the Pool methods that query the file index. They use only this node's catalog.

import type { Cid } from "../../../shared/base/ids.ts";
import { folderOf } from "../../../shared/base/paths.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import type { FrozenFolder } from "../../../shared/files/frozen.ts";
import type { FolderRow, LevelPage, LevelQuery } from "../../../shared/names/folder_level.ts";
import type {
  RecentChange,
  RecentPage,
  RecentQuery,
} from "../../../shared/names/recent_changes.ts";
import { compareAsListed } from "../../../shared/access/people/rights.ts";
import type { FileIndex } from "../names/index/file_index.ts";
import type { FrozenTally } from "../names/index/frozen_totals.ts";
import { trees } from "../names/index/index_tables.ts";
import { deepFilesKey, type IndexedRecord } from "../names/index/record_facts.ts";
import { searchWords } from "../names/index/word_search.ts";
import { isOwnName, pastUnlisted } from "../../../shared/names/own_names.ts";
import type { SearchWord } from "../../../shared/names/search_words.ts";

/** The results of an index query. `isWhole` is false if some may be missing, as during a build. */
export interface IndexedList<Item> {
  readonly items: readonly Item[];
  readonly isWhole: boolean;
}

/** The Pool methods that query the file index. Prefixes passed to one call must not overlap. */
export interface IndexedReads {
  /** A sorted page of the folders and files directly below a prefix, without Finder's files. */
  level(prefix: string, query: LevelQuery): Promise<LevelPage>;
  /** The totals of everything below a prefix. */
  totals(prefix: string): Promise<FolderRow>;
  /** Counts what a data set's folder has now. */
  frozenTally(dataSet: FrozenFolder): Promise<FrozenTally>;
  /** Whether a folder is a data set, contains one, or is a part of one. */
  hasFrozenFiles(folder: string): Promise<boolean>;
  /** Lists a page of the newest uploads. */
  recent(
    prefixes: readonly string[],
    query: RecentQuery,
  ): Promise<RecentPage<RecentChange> & { readonly isWhole: boolean }>;
  /**
   * Finds up to `limit` folders whose paths contain all the search words. At least one word must be
   * in the last path segment.
   */
  findFolders(
    prefixes: readonly string[],
    query: { readonly words: readonly SearchWord[]; readonly limit: number },
  ): Promise<IndexedList<FolderRow>>;
  /** The nearest pictures before and after a file in its folder. */
  adjacentPictures(name: string): Promise<Record<"previous" | "next", string | undefined>>;
  /**
   * Finds the current files whose root CID is `key`. With `deepFilesKey`, it finds all files whose
   * block tree has intermediate blocks between the root and the data.
   */
  filesByContent(
    prefixes: readonly string[],
    key: Cid | typeof deepFilesKey,
  ): AsyncIterable<FileRecord & { readonly name: string }>;
}

/** Creates the file index queries of a Pool. They throw the same errors as its other methods. */
export function createIndexedReads({ catalog: { index }, frozen, assertReadable }: {
  readonly catalog: { readonly index: FileIndex };
  readonly frozen?: { isOn(): boolean };
  readonly assertReadable: () => Promise<void>;
}): IndexedReads {
  const read: FileIndex["read"] = async (prefixes, query) => {
    await assertReadable();
    return await index.read(prefixes, query);
  };
  const readComplete: FileIndex["readComplete"] = async (prefixes, query) => {
    await assertReadable();
    return await index.readComplete(prefixes, query);
  };
  return {
    level: (prefix, query) =>
      read([prefix], async (call, isWhole) => {
        if (!isWhole) await index.addChildren(prefix);
        const level = await call("readLevel", { ...query, prefix: pastUnlisted(prefix) });
        return { ...level, folders: level.folders.map((row) => marked(row, isWhole)), isWhole };
      }),
    totals: (prefix) =>
      read(
        [prefix],
        async (call, isWhole) => marked(await call("readTotals", pastUnlisted(prefix)), isWhole),
      ),
    frozenTally: (dataSet) =>
      readComplete([dataSet.root], (call) => call("readFrozenTally", dataSet)),
    // A pool that has never frozen a folder need not wait for its index.
    hasFrozenFiles: async (folder) =>
      frozen?.isOn() === true &&
      (await readComplete([folder], (call) => call("readFrozenRoots", folder))).length > 0,
    recent: (prefixes, query) =>
      read(prefixes, async (call, isWhole) => {
        const [isBackfilled, page] = await Promise.all([
          call("backfill", undefined),
          call("readRecent", { ...query, prefixes, tree: trees.live }),
        ]);
        return { ...page, isWhole: isWhole && isBackfilled };
      }),
    findFolders: (prefixes, query) =>
      read(prefixes, async (call, isWhole) => {
        const search = { ...query, table: "folders", tree: trees.live } as const;
        const names = await searchWords(call, {
          ...search,
          prefixes: prefixes.toSorted(compareAsListed),
        });
        const rows = await Promise.all(names.map((name) => call("readTotals", name)));
        return { items: rows.map((row) => marked(row, isWhole)), isWhole };
      }),
    adjacentPictures: (name) =>
      read([folderOf(name)], (call) => call("readAdjacentPictures", name)),
    async *filesByContent(prefixes, key) {
      await assertReadable();
      for await (const { name, deleted, body } of recordsByContent(index, { prefixes, key })) {
        const file = deleted || isOwnName(name) ? undefined : decodeCurrent(body);
        if (file !== undefined && (key === deepFilesKey || file.cid === key)) {
          yield { ...file, name };
        }
      }
    },
  };
}

/** Yields all records indexed under a root CID or other key. Hash collisions can add others. */
export async function* recordsByContent(
  index: FileIndex,
  query: { readonly prefixes: readonly string[]; readonly key: string },
  waitMs?: number,
): AsyncGenerator<Omit<IndexedRecord, "mark">> {
  const pageAfter = (afterId: number) =>
    index.readComplete(
      query.prefixes,
      (call) => call("readByContent", { ...query, afterId }),
      waitMs,
    );
  for (let page = await pageAfter(0); page.length > 0;) {
    yield* page;
    page = await pageAfter(page.at(-1)?.id ?? 0);
  }
}

function marked(row: FolderRow, isWhole: boolean): FolderRow {
  return isWhole ? row : { ...row, isPartial: true };
}
