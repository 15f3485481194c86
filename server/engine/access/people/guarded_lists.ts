// The lists of a member. A list above their folders is made from the lists of those folders, one
// after the other. Nothing is filtered afterwards, so no cursor, count or date is of a foreign
// file.
//
// A list of a foreign folder is refused and not empty: programs delete what a list does not show.

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  addToFolder,
  type FolderRow,
  type LevelPage,
  type LevelQuery,
  sortLevel,
  totalOf,
} from "../../../../shared/names/folder_level.ts";
import {
  allowedBelow,
  type Caller,
  compareAsListed,
  may,
} from "../../../../shared/access/people/rights.ts";
import type { EntryPage, EntryQuery } from "../../files/read_results.ts";
import type {
  DeletedFile,
  KeptVersions,
  TrashPage,
  TrashViews,
  VersionList,
  VersionQuery,
} from "../../files/version_queries.ts";
import type { Pool } from "../../files/pool.ts";
import type { IndexedReads } from "../../files/indexed_reads.ts";
import { entryPages } from "../../files/pool_reads.ts";

/** Methods of Pool; `keptList` is KeptVersions.list(). */
export type GuardedLists =
  & Pick<Pool, "list" | "entries" | "deleted">
  & IndexedReads
  & TrashViews
  & { readonly keptList: KeptVersions["list"] };

/** The lists of the names with which a caller may do an action. They also throw `forbidden`. */
export function guardedLists(pool: Pool, caller: Caller, action: "list" | "read"): GuardedLists {
  const below = async (prefix: string): Promise<readonly string[]> => {
    const hasPattern = !prefix.includes("/") && caller.grants.some(({ isPattern }) => isPattern);
    const topFolders = hasPattern ? await topFoldersOf(pool) : [];
    const folders = allowedBelow(caller, { action, prefix, topFolders });
    if (folders.length > 0 || prefix === "") return folders;
    const text = `Cannot list ${prefix}: you have no access there`;
    throw new SkyringError("forbidden", text, { data: { name: prefix } });
  };
  const lists = (name: string) => may(caller, action, name);
  return {
    async list(query) {
      if (query.names) return await pool.list({ ...query, names: query.names.filter(lists) });
      if (lists(query.prefix)) return await pool.list(query);
      const allowed = await Promise.all((query.within ?? [query.prefix]).map(below));
      return await pool.list({ ...query, within: allowed.flat() });
    },
    async entries(query) {
      if (lists(query.prefix)) return await pool.entries(query);
      return await entries(pool, query, await below(query.prefix));
    },
    async keptList(query) {
      if (lists(query.prefix)) return await pool.kept.list(query);
      const folders = await below(query.prefix);
      return await versions(pool, query, query.isExact ? [] : folders);
    },
    async deleted(query) {
      const { prefix = "" } = query;
      return await (lists(prefix) ? pool.deleted(query) : trash(pool, query, await below(prefix)));
    },
    ...guardedIndex(pool, { below, lists }),
  };
}

async function topFoldersOf(pool: Pool): Promise<string[]> {
  const pages = await Array.fromAsync(entryPages(pool, { prefix: "", delimiter: "/" }));
  return pages.flat().flatMap((entry) => entry.kind === "prefix" ? entry.prefix : []);
}

function guardedIndex(pool: Pool, { below, lists }: {
  readonly below: (prefix: string) => Promise<readonly string[]>;
  readonly lists: (name: string) => boolean;
}): IndexedReads & TrashViews {
  const allowed = async (prefixes: readonly string[]): Promise<string[]> =>
    (await Promise.all(prefixes.map(below))).flat();
  return {
    async level(prefix, query) {
      if (lists(prefix)) return await pool.level(prefix, query);
      return await level(pool, { ...query, above: prefix }, await below(prefix));
    },
    totals: async (prefix) => await sumOf(pool, prefix, await below(prefix)),
    async frozenTally(dataSet) {
      await below(dataSet.root);
      return await pool.frozenTally(dataSet);
    },
    hasFrozenFiles: async (folder) =>
      (await Promise.all((await below(folder)).map(pool.hasFrozenFiles))).includes(true),
    recent: async (prefixes, query) => await pool.recent(await allowed(prefixes), query),
    findFolders: async (prefixes, query) => await pool.findFolders(await allowed(prefixes), query),
    async adjacentPictures(name) {
      const isListed = lists(name.replace(/[^/]*$/, ""));
      return isListed
        ? await pool.adjacentPictures(name)
        : { previous: undefined, next: undefined };
    },
    async *filesByContent(prefixes, key) {
      yield* pool.filesByContent(await allowed(prefixes), key);
    },
    async trashSize(prefix, options) {
      const folders = await below(prefix);
      return totalOf(await Promise.all(folders.map((one) => pool.trashSize(one, options))));
    },
    trashLevel: async (prefixes, query) => await pool.trashLevel(await allowed(prefixes), query),
    recentDeletions: async (prefixes, query) =>
      await pool.recentDeletions(await allowed(prefixes), query),
    async space(folder) {
      if (lists(folder)) return await pool.space(folder);
      const text = `Cannot measure ${folder || "the pool"}: you do not have access to all of it`;
      throw new SkyringError("forbidden", text, { data: { name: folder } });
    },
  };
}

/** The folders that have names after a cursor. A common prefix stands for all below it. */
function foldersAfter(
  folders: readonly string[],
  { prefix, delimiter = "", after }: Pick<EntryQuery, "prefix" | "delimiter" | "after">,
): readonly { readonly folder: string; readonly common: string | undefined }[] {
  return folders.map((folder) => {
    const at = delimiter === "" ? -1 : folder.indexOf(delimiter, prefix.length);
    return { folder, common: at === -1 ? undefined : folder.slice(0, at + delimiter.length) };
  }).filter(({ folder, common }) =>
    after === undefined || compareAsListed(common ?? folder, after) > 0 ||
    (common === undefined && after.startsWith(folder))
  );
}

function within(folder: string, after: string | undefined): string | undefined {
  return after?.startsWith(folder) ? after : undefined;
}

async function entries(
  pool: Pool,
  query: EntryQuery,
  folders: readonly string[],
): Promise<EntryPage> {
  const { limit, fresh = false } = query;
  const all: EntryPage["items"][number][] = [];
  const nameOf = (entry?: typeof all[number]) =>
    entry?.kind === "file" ? entry.info.name : entry?.prefix;
  let stale = false;
  // One entry more than the limit tells whether a page follows.
  for (const { folder: prefix, common } of foldersAfter(folders, query)) {
    if (all.length > limit) break;
    if (common !== undefined && common === nameOf(all.at(-1))) continue;
    const after = within(prefix, query.after);
    const page = await pool.entries(
      common === undefined
        ? { ...query, prefix, after, limit: limit + 1 - all.length }
        : { prefix, limit: 1, fresh },
    );
    stale ||= page.stale;
    for (const entry of page.items) {
      const isCommon = common !== undefined && entry.kind === "file";
      all.push(isCommon ? { kind: "prefix", prefix: common, first: entry.info } : entry);
    }
  }
  const items = all.slice(0, limit);
  return { items, next: all.length > limit ? nameOf(items.at(-1)) ?? null : null, stale };
}

async function versions(
  pool: Pool,
  query: VersionQuery,
  folders: readonly string[],
): Promise<VersionList> {
  const { limit, fresh = false } = query;
  const all: VersionList["items"][number][] = [];
  let stale = false;
  const cursor = { ...query, after: query.after?.name };
  for (const { folder: prefix, common } of foldersAfter(folders, cursor)) {
    if (all.length > limit) break;
    if (all.some((item) => item.kind === "prefix" && item.prefix === common)) continue;
    const after = within(prefix, cursor.after) === undefined ? undefined : query.after;
    const page = await pool.kept.list(
      common === undefined
        ? { ...query, prefix, after, limit: limit + 1 - all.length }
        : { prefix, limit: 1, fresh },
    );
    stale ||= page.stale;
    if (common === undefined) all.push(...page.items);
    else if (page.items.length > 0) all.push({ kind: "prefix", prefix: common });
  }
  const items = all.slice(0, limit);
  const last = all.length > limit ? items.at(-1) : undefined;
  if (last?.kind !== "version") return { items, next: last ? { name: last.prefix } : null, stale };
  return { items, next: { name: last.version.name, versionId: last.version.versionId }, stale };
}

async function sumOf(pool: Pool, prefix: string, parts: readonly string[]): Promise<FolderRow> {
  const totals = await Promise.all(parts.map((part) => pool.totals(part)));
  return totals.reduce(addToFolder, { prefix, files: 0, bytes: 0, changedAt: 0 });
}

async function level(
  pool: Pool,
  { above, order = "name", from = 0, limit }: LevelQuery & { readonly above: string },
  granted: readonly string[],
): Promise<LevelPage> {
  const byRow = Map.groupBy(granted, (one) => one.slice(0, one.indexOf("/", above.length) + 1));
  // A permitted prefix can end in the middle of a name: `docs/re` matches both `docs/readme` and
  // `docs/reports/`. Such a prefix is not one subfolder, so list each file and folder it matches.
  const pages = await Promise.all(
    (byRow.get("") ?? []).map((prefix) => pool.level(prefix, { order, limit: from + limit })),
  );
  byRow.delete("");
  const rows = await Promise.all([...byRow].map(([prefix, parts]) => sumOf(pool, prefix, parts)));
  const { folders, files, isWhole } = sortLevel({
    folders: [...rows, ...pages.flatMap((page) => page.folders)],
    files: pages.flatMap((page) => page.files),
    isWhole: pages.every((page) => page.isWhole) && !rows.some((row) => row.isPartial),
  }, order);
  const folderCount = pages.reduce((sum, page) => sum + page.folderCount, rows.length);
  return {
    folders: folders.slice(from, from + limit),
    files: files.slice(Math.max(0, from - folderCount), Math.max(0, from + limit - folderCount)),
    isWhole,
    folderCount,
    fileCount: pages.reduce((sum, page) => sum + page.fileCount, 0),
    total: totalOf([...rows, ...pages.map((page) => page.total)]),
  };
}

/** Folder by folder. Within a page, the last deleted file is first. */
async function trash(
  pool: Pool,
  { after, limit, fresh = false }: Parameters<Pool["deleted"]>[0],
  folders: readonly string[],
): Promise<TrashPage> {
  const items: DeletedFile[] = [];
  let next: TrashPage["next"] = null;
  let stale = false;
  for (const { folder: prefix } of foldersAfter(folders, { prefix: "", after: after?.[1] })) {
    const goesOn = after?.[1].startsWith(prefix) ? { after } : {};
    const page = await pool.deleted({ prefix, limit: limit - items.length, fresh, ...goesOn });
    items.push(...page.items);
    stale ||= page.stale === true;
    // A full page always has a cursor.
    next = page.next;
    if (next !== null) break;
  }
  items.sort((one, other) => other.deletedAt - one.deletedAt);
  return { items, next, ...stale && { stale } };
}
