// Queries the trash: its total size, its contents by folder, and the recent deletions.
//
// The file index ignores permissions, so it is used only if the caller may see every deleted file
// under the requested prefix. That is the usual case. But a folder can have files that were deleted
// before it was shared with the caller, or in an earlier folder of its name. Such a folder's
// deleted files are read and checked one by one.

import { folderOf } from "../../../shared/base/paths.ts";
import { allPages } from "../../../shared/base/paging.ts";
import { seesAllVersions } from "../../../shared/files/scopes.ts";
import {
  joinTrashRows,
  trashFilter,
  type TrashRow,
  trashRowKey,
  trashRows,
} from "../../../shared/files/trash_level.ts";
import {
  joinPages,
  type RecentChange,
  RecentChanges,
  type RecentPage,
  type RecentQuery,
} from "../../../shared/names/recent_changes.ts";
import type { IndexCall } from "../names/index/index_build.ts";
import { trees } from "../names/index/index_tables.ts";
import { searchWords } from "../names/index/word_search.ts";
import { cutoffsOf, deletedFileOf, listTrash } from "./past_files.ts";
import type { Viewer } from "./read_results.ts";
import type {
  DeletedFile,
  TrashCursor,
  TrashLevel,
  TrashLevelQuery,
  TrashViews,
} from "./version_queries.ts";
import type { PoolPorts } from "./pool_ports.ts";
import type { TrashMoves } from "./trash_moves.ts";
import { type FolderSpace, totalSpace } from "../../../shared/files/space_usage.ts";

/** A candidate row for a trash page. Details are loaded only for the rows that are displayed. */
interface Candidate {
  readonly name: string;
  readonly deletedAt: number;
  readonly row?: TrashRow<DeletedFile>;
}

/** The newest trash rows under one name prefix, and the number of older rows left out. */
interface Section {
  readonly rows: readonly Candidate[];
  readonly omitted: number;
  /** Whether the search or scan stopped at its limit, so that the row count may be too low. */
  readonly isCut?: boolean;
}

/** The limit on search results, which are sorted in memory. */
const resultsMax = 10_000;
/** The maximum number of deleted files to scan for a trash page if the index cannot be used. */
const filteredMax = 50_000;
const pageFiles = 500;

/** Creates the trash queries of a Pool. They throw the same errors as its other methods. */
export function createTrashViews(ports: PoolPorts, trashMoves: TrashMoves): TrashViews {
  return {
    async trashSize(prefix, { mayRead, ...selection } = {}) {
      await ports.assertReadable();
      await trashMoves.tryToFollow(prefix);
      const query = { ...selection, prefix };
      const indexed = (await visibilityFor(ports, { prefixes: [prefix], mayRead }))(prefix) &&
        await ports.catalog.index.tryRead(
          prefix,
          (call) => Promise.all([call("expire", cutoffsOf(ports)), call("readTrashSize", query)]),
        );
      if (indexed) return indexed[1];
      const [size, isSelected] = [{ files: 0, bytes: 0 }, trashFilter(selection)];
      for await (const file of deletedFiles(ports, { prefix, mayRead })) {
        if (selection.skipsMarkers && file.name.endsWith("/")) continue;
        if (isSelected(file)) [size.files, size.bytes] = [size.files + 1, size.bytes + file.size];
      }
      return size;
    },

    async trashLevel(prefixes, query) {
      await ports.assertReadable();
      const isFresh = await ports.freshCatalog();
      for (const prefix of prefixes) await trashMoves.tryToFollow(prefix);
      const scope = { ...query, prefixes };
      const level = await readIndex(ports, scope, (index) => readLevel(index, scope));
      return isFresh ? level : { ...level, gap: level.gap ?? "stale" };
    },

    async recentDeletions(prefixes, { mayRead, ...query }) {
      await ports.assertReadable();
      return await readIndex(ports, { prefixes, mayRead }, async ({ call, seesAll }) => {
        const filtered = await Promise.all(
          prefixes.filter((one) => !seesAll(one))
            .map((prefix) => visibleDeletions(ports, { ...query, prefix, mayRead })),
        );
        const scope = { prefixes: prefixes.filter(seesAll), tree: trees.trash };
        const indexed = await call("readRecent", { ...query, ...scope });
        return joinPages([indexed, ...filtered]);
      });
    },

    async space(folder, { mayRead } = {}) {
      await ports.assertReadable();
      return await readIndex(ports, { prefixes: [folder], mayRead }, async (index) => {
        const isWhole = await index.call("backfill", undefined) && index.isWhole;
        const space = await index.call("readSpace", folder);
        const visible = index.seesAll(folder)
          ? space
          : await withVisibleTrash(ports, { space, prefix: folder, mayRead });
        return { ...visible, isWhole };
      });
    },
  };
}

/** A page of the deletions in a folder whose deleted files must be checked one by one. */
async function visibleDeletions(
  ports: PoolPorts,
  { prefix, mayRead, ...query }: Viewer & RecentQuery & { readonly prefix: string },
): Promise<RecentPage<RecentChange>> {
  const after: TrashCursor | undefined = query.before === undefined
    ? undefined
    : [query.before, ""];
  const page = await listTrash(ports, { prefix, mayRead, after, limit: pageFiles });
  const changes = new RecentChanges();
  for (const { name, deletedAt: at, deletedBy: by } of page.items) {
    if (!name.endsWith("/")) changes.add({ name, at, by });
  }
  return { items: changes.result(query), next: page.next?.[0] };
}

/** Recounts a folder's trash without the files that the viewer must not see. */
async function withVisibleTrash(
  ports: PoolPorts,
  { space, ...query }: Viewer & {
    readonly prefix: string;
    readonly space: Omit<FolderSpace, "isWhole">;
  },
): Promise<Omit<FolderSpace, "isWhole">> {
  const bytes = { ...space.bytes, trash: 0 };
  const folders = space.folders.map((row) => ({ ...row, trash: 0 }));
  for await (const { name, size } of deletedFiles(ports, query)) {
    bytes.trash += size;
    for (const row of folders) if (name.startsWith(row.name)) row.trash += size;
  }
  const visible = folders.filter(({ files, trash }) => files + trash > 0)
    .sort((one, other) => totalSpace(other) - totalSpace(one));
  return { ...space, bytes, folders: visible };
}

interface OpenIndex {
  readonly ports: PoolPorts;
  readonly call: IndexCall;
  readonly isWhole: boolean;
  readonly seesAll: (prefix: string) => boolean;
}

async function visibilityFor(
  ports: PoolPorts,
  { prefixes, mayRead }: Viewer & { readonly prefixes: readonly string[] },
): Promise<OpenIndex["seesAll"]> {
  if (mayRead === undefined) return () => true;
  const [lineage, cutoffs] = [await ports.renames.lineage(), cutoffsOf(ports)];
  const seesAll = async (prefix: string): Promise<boolean> => {
    const sees = (since: number) => seesAllVersions(prefix, { lineage, mayRead, since });
    if (sees(0)) return true;
    if (!sees(Infinity)) return false;
    // A version that a bucket has kept enters the trash long after it has ended.
    if (await ports.buckets.mayKeepVersions(prefix)) return false;
    if (sees(cutoffs.live)) return true;
    const floor = mayRead.earliestBelow?.(prefix) ?? 0;
    const first = await ports.catalog.index.tryRead(
      prefix,
      (call) =>
        Promise.all([call("expire", cutoffs), call("readFirstDeletion", { prefix, floor })]),
    );
    return first !== undefined && sees(first[1] ?? Infinity);
  };
  const verdicts = await Promise.all(prefixes.map(seesAll));
  return (prefix) => prefixes.some((one, at) => verdicts[at] && prefix.startsWith(one));
}

async function readIndex<Result>(
  ports: PoolPorts,
  { prefixes, mayRead }: Viewer & { readonly prefixes: readonly string[] },
  query: (index: OpenIndex) => Promise<Result>,
): Promise<Result> {
  const seesAll = await visibilityFor(ports, { prefixes, mayRead });
  return await ports.catalog.index.read(prefixes, async (call, isWhole) => {
    await call("expire", cutoffsOf(ports));
    return await query({ ports, call, isWhole, seesAll });
  });
}

async function readLevel(
  index: OpenIndex,
  { prefixes, ...query }: TrashLevelQuery & { readonly prefixes: readonly string[] },
): Promise<TrashLevel> {
  const sections = await Promise.all(prefixes.map((prefix) => readSection(index, prefix, query)));
  // Merge the results that belong to one row of the page. For example, the shared folders `a/x/`
  // and `a/y/` are queried separately, but are shown as the single row `a/`.
  const groups = Map.groupBy(
    sections.flatMap(({ rows }) => rows),
    (row) => trashRowKey(row, query),
  );
  const newest = (parts: readonly Candidate[]) => Math.max(...parts.map((one) => one.deletedAt));
  const page = [...groups].sort(([, one], [, other]) => newest(other) - newest(one))
    .slice(query.from, query.from + query.limit);
  const rows = await Promise.all(page.map(async ([, parts]) => {
    // Files of one name that were deleted in the same millisecond are loaded together.
    const distinct = parts.filter((part, at) => part.row || part.name !== parts[at - 1]?.name);
    const loaded = await Promise.all(distinct.map((part) => part.row ?? loadRows(index, part)));
    return joinTrashRows(loaded.flat(), query);
  }));
  const isCut = sections.some((one) => one.isCut);
  return {
    rows: rows.flat(),
    rowCount: sections.reduce((sum, { omitted }) => sum + omitted, groups.size),
    gap: !index.isWhole ? "indexing" : isCut ? "too many results" : undefined,
  };
}

async function readSection(
  index: OpenIndex,
  prefix: string,
  query: TrashLevelQuery,
): Promise<Section> {
  const { call, seesAll, ports } = index;
  const { words, folder, home, mayRead } = query;
  const whole = (rows: readonly TrashRow<DeletedFile>[]): Section => (
    { rows: rows.map((row) => ({ ...row, row })), omitted: 0 }
  );
  if (!seesAll(prefix) || prefix !== folderOf(prefix)) {
    const files: DeletedFile[] = [];
    for await (const file of deletedFiles(ports, { prefix, mayRead })) {
      if (files.push(file) === filteredMax) break;
    }
    return { ...whole(trashRows(files, query)), isCut: files.length === filteredMax };
  }
  if (words.length > 0) {
    const search = { table: "names", tree: trees.trash, words, limit: resultsMax } as const;
    const names = await searchWords(call, { ...search, prefixes: [prefix] });
    const isCut = names.length === resultsMax;
    return { rows: await call("readDeletionTimes", [...new Set(names)]), omitted: 0, isCut };
  }
  if (prefix !== folder && prefix !== home) {
    return whole(await loadRows(index, { name: prefix, deletedAt: 0 }));
  }
  const except = prefix === "" ? home : undefined;
  const limit = query.from + query.limit;
  const section = await call("readTrashChildren", { folder: prefix, except, limit });
  if (except === undefined) return section;
  const inHome = await readSection(index, except, query);
  return { rows: [...section.rows, ...inHome.rows], omitted: section.omitted + inHome.omitted };
}

async function loadRows(
  { call, ports }: OpenIndex,
  { name, deletedAt }: Candidate,
): Promise<TrashRow<DeletedFile>[]> {
  const rows = await call("readTrashRows", { name, deletedAt });
  return await Promise.all(
    rows.map(async (row) => ({ ...row, file: row.file && await deletedFileOf(ports, row.file) })),
  );
}

async function* deletedFiles(
  ports: PoolPorts,
  query: Viewer & { readonly prefix: string },
): AsyncGenerator<DeletedFile> {
  const read = (after: TrashCursor | undefined) =>
    listTrash(ports, { ...query, limit: pageFiles, after });
  for await (const page of allPages(read)) {
    yield* page.items;
    await ports.clock.sleep(0);
  }
}
