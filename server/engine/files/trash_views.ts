// The trash as totals, as pages by folder, and as recent deletions.
//
// The file index knows nothing of permissions. It answers for a prefix if the caller sees every
// deleted file there, which is the usual case. A prefix that reuses the name of a renamed folder
// can hide some files from the caller, so its deleted files are read one by one.

import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { seesAllVersions } from "../../../shared/files/moved_trash.ts";
import {
  joinTrashRows,
  trashFilter,
  type TrashRow,
  trashRowName,
  trashRows,
} from "../../../shared/files/trash_level.ts";
import { newestFirst, RecentChanges } from "../../../shared/names/recent_changes.ts";
import type { IndexCall } from "../file_index/index_build.ts";
import { folderPart, trees } from "../file_index/index_tables.ts";
import { searchWords } from "../file_index/word_search.ts";
import { cutoffsOf, deletedFileOf, listTrash, type PastFilesPorts } from "./past_files.ts";
import type {
  DeletedFile,
  TrashCursor,
  TrashLevel,
  TrashLevelQuery,
  TrashViews,
  Viewer,
} from "./pool.ts";

type Ports = PastFilesPorts & {
  readonly trashMoves: { tryToFollow(prefix: string): Promise<void> };
};

/** A row that may end up on the page. Its details are loaded only if it does. */
interface Candidate {
  readonly name: string;
  readonly deletedAt: number;
  readonly row?: TrashRow<DeletedFile>;
}

/** What one prefix contributes to a page: its newest rows, and the number of older ones. */
interface Share {
  readonly rows: readonly Candidate[];
  readonly omitted: number;
}

/** Search results are sorted in memory. */
const resultsMax = 10_000;
const pageFiles = 500;

/** Creates the reads. They throw as Pool. */
export function createTrashViews(ports: Ports): TrashViews {
  return {
    async trashSize(prefix, { mayRead, ...selection } = {}) {
      await ports.assertReadable();
      await ports.trashMoves.tryToFollow(prefix);
      return await readIndex(ports, { prefixes: [prefix], mayRead }, async (index) => {
        if (index.isWhole && index.seesAll(prefix)) {
          return await index.call("readTrashSize", { ...selection, prefix });
        }
        const [size, isSelected] = [{ files: 0, bytes: 0 }, trashFilter(selection)];
        for await (const file of deletedFiles(ports, { prefix, mayRead })) {
          if (isSelected(file)) [size.files, size.bytes] = [size.files + 1, size.bytes + file.size];
        }
        return size;
      });
    },

    async trashLevel(prefixes, query) {
      await ports.assertReadable();
      const isFresh = await ports.freshCatalog();
      for (const prefix of prefixes) await ports.trashMoves.tryToFollow(prefix);
      const scope = { ...query, prefixes };
      const level = await readIndex(ports, scope, (index) => readLevel({ ...index, ports }, scope));
      return isFresh ? level : { ...level, gap: level.gap ?? "stale" };
    },

    async recentDeletions(prefixes, { mayRead } = {}) {
      await ports.assertReadable();
      return await readIndex(ports, { prefixes, mayRead }, async ({ call, seesAll }) => {
        const filtered = new RecentChanges();
        for (const prefix of prefixes.filter((one) => !seesAll(one))) {
          const { items } = await listTrash(ports, { prefix, mayRead, limit: pageFiles });
          for (const { name, deletedAt: at, deletedBy: by } of items) {
            if (!name.endsWith("/")) filtered.add({ name, at, by });
          }
        }
        const query = { prefixes: prefixes.filter(seesAll), kind: "deletions" } as const;
        return newestFirst([...filtered.result(), ...await call("readRecent", query)]);
      });
    },
  };
}

interface OpenIndex {
  readonly call: IndexCall;
  readonly isWhole: boolean;
  readonly seesAll: (prefix: string) => boolean;
}

async function readIndex<Result>(
  ports: Ports,
  { prefixes, mayRead }: Viewer & { readonly prefixes: readonly string[] },
  query: (index: OpenIndex) => Promise<Result>,
): Promise<Result> {
  const viewer = mayRead && { mayRead, lineage: await ports.renames.lineage() };
  const seesAll = (prefix: string) => viewer === undefined || seesAllVersions(prefix, viewer);
  return await ports.catalog.index.read(prefixes, async (call, isWhole) => {
    await call("expire", cutoffsOf(ports));
    return await query({ call, isWhole, seesAll });
  });
}

async function readLevel(
  index: OpenIndex & { readonly ports: Ports },
  { prefixes, ...query }: TrashLevelQuery & { readonly prefixes: readonly string[] },
): Promise<TrashLevel> {
  const shares = await Promise.all(prefixes.map((prefix) => readShare(index, prefix, query)));
  // Several shared folders can be below one row.
  const groups = Map.groupBy(
    shares.flatMap(({ rows }) => rows),
    ({ name }) => trashRowName(name, query),
  );
  const newest = (parts: readonly Candidate[]) => Math.max(...parts.map((one) => one.deletedAt));
  const page = [...groups].sort(([, one], [, other]) => newest(other) - newest(one))
    .slice(query.from, query.from + query.limit);
  const rows = await Promise.all(page.map(async ([name, parts]) => {
    const loaded = await Promise.all(parts.map((part) => part.row ?? loadRow(index, part.name)));
    return joinTrashRows(name, loaded.flat());
  }));
  const isCut = query.words.length > 0 && shares.some(({ rows }) => rows.length === resultsMax);
  return {
    rows: rows.flat(),
    rowCount: shares.reduce((sum, { omitted }) => sum + omitted, groups.size),
    gap: !index.isWhole ? "indexing" : isCut ? "too many results" : undefined,
  };
}

async function readShare(
  index: OpenIndex & { readonly ports: Ports },
  prefix: string,
  query: TrashLevelQuery,
): Promise<Share> {
  const { call, seesAll, ports } = index;
  const { words, folder, home, mayRead } = query;
  const whole = (rows: readonly TrashRow<DeletedFile>[]): Share => (
    { rows: rows.map((row) => ({ ...row, row })), omitted: 0 }
  );
  if (!seesAll(prefix) || prefix !== folderPart(prefix)) {
    return whole(trashRows(await Array.fromAsync(deletedFiles(ports, { prefix, mayRead })), query));
  }
  if (words.length > 0) {
    const search = { table: "names", tree: trees.trash, prefix, words, limit: resultsMax } as const;
    return { rows: await call("readDeletionTimes", await searchWords(call, search)), omitted: 0 };
  }
  if (prefix !== folder && prefix !== home) return whole(await loadRow(index, prefix));
  const except = prefix === "" ? home : undefined;
  const limit = query.from + query.limit;
  const share = await call("readTrashChildren", { folder: prefix, except, limit });
  if (except === undefined) return share;
  const inHome = await readShare(index, except, query);
  return { rows: [...share.rows, ...inHome.rows], omitted: share.omitted + inHome.omitted };
}

async function loadRow(
  { call, ports }: OpenIndex & { readonly ports: Ports },
  name: string,
): Promise<TrashRow<DeletedFile>[]> {
  const row = await call("readTrashRow", name);
  if (row === undefined) return [];
  const entry = decodeEntry(row.file && { body: row.file.body, deleted: true });
  return [{ ...row, file: row.file && await deletedFileOf(ports, { name: row.file.name, entry }) }];
}

async function* deletedFiles(
  ports: Ports,
  query: Viewer & { readonly prefix: string },
): AsyncGenerator<DeletedFile> {
  let after: TrashCursor | null | undefined;
  while (after !== null) {
    const page = await listTrash(ports, { ...query, limit: pageFiles, after });
    yield* page.items;
    after = page.next;
    await ports.clock.sleep(0);
  }
}
