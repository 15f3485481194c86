// Lists of files. They come from this node's catalog, after it has the changes of the other nodes.

import { fileKey, type FileRecord } from "../../../shared/files/file_record.ts";
import { hiddenFrom, isOwnName, isUnlistedName } from "../../../shared/names/own_names.ts";
import { freshPage } from "../names/fresh_page.ts";
import { findNames, listedNames, namesInTurn } from "../names/name_search.ts";
import type { CopyCounts } from "./copy_counts.ts";
import { infoOf, knownOf, ownersUsable } from "./file_info.ts";
import { isImpliedRecord } from "./folder_marks.ts";
import type { EntryPage, EntryQuery, FilePage, KnownFile } from "./read_results.ts";
import type { Pool } from "./pool.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import type { LevelPage, LevelRow } from "../names/catalog_lists.ts";
import { hasLeft, listedFile } from "./rename_settlement.ts";
import type { PoolPorts } from "./pool_ports.ts";

type ListQuery = Parameters<Pool["list"]>[0];

const noCopies = { least: 0, zones: 0 };
const decodedRecordsMax = 256;

/** The lists of a pool. @throws as Pool */
export function createFileLists(
  ports: PoolPorts,
  copyCounts: CopyCounts,
): Pick<Pool, "list" | "find" | "peek" | "entries"> {
  return {
    async list(query) {
      await ports.assertReadable();
      const { names, after, fresh = false } = query;
      const prefix = names === undefined ? query.prefix : "";
      const scope = { kind: "file", prefix, after, fresh } as const;
      const { catalog, catalog: { mark } } = ports;
      const page = await freshPage(ports, scope, () => filesOf(ports, query, copyCounts));
      const hasChanged = (folder: string) =>
        catalog.changedSince(mark, ({ kind, name }) => kind === "file" && name.startsWith(folder));
      return query.watches ? { ...page, hasChanged } : page;
    },

    async find(names, { fresh } = { fresh: true }) {
      await ports.assertReadable();
      const stale = fresh && !await ports.freshCatalog();
      await ports.catalog.preload(names.map(fileKey));
      return { items: knownFiles(ports, names), stale };
    },

    peek: createPeek(ports),

    async entries(query) {
      await ports.assertReadable();
      const { prefix, after, fresh = false } = query;
      // Drives test each new name for a folder. A list that must be complete runs its query anyway,
      // because only that notices a damaged name.
      if (!fresh && after === undefined && ports.catalog.lacksFolder(prefix)) {
        return { items: [], next: null, stale: false };
      }
      const scope = { kind: "file", prefix, after, fresh } as const;
      const read = () => ports.catalog.whenCached(() => entriesOf(ports, query));
      return await freshPage(ports, scope, read);
    },
  };
}

/** Each request peeks at several internal records, so they stay decoded until one changes. */
function createPeek(ports: PoolPorts): Pool["peek"] {
  const decoded = new Map<string, KnownFile | undefined>();
  let revision = -1;
  return async (name) => {
    const { catalog } = ports;
    await ports.assertReadable();
    if (revision === catalog.ownRevision && decoded.has(name)) return decoded.get(name);
    await catalog.preload([fileKey(name)]);
    const [file] = knownFiles(ports, [name]);
    if (!isOwnName(name)) return file;
    if (revision !== catalog.ownRevision || decoded.size >= decodedRecordsMax) decoded.clear();
    revision = catalog.ownRevision;
    decoded.set(name, file);
    return file;
  };
}

function knownFiles(ports: PoolPorts, names: readonly string[]): KnownFile[] {
  return served(ports, names).flatMap((name) => {
    const value = ports.catalog.get(fileKey(name))?.value;
    const file = value && listedFile(ports.catalog, { name, body: value.body });
    return value && file ? [knownOf(name, { file, value })] : [];
  });
}

async function filesOf(
  ports: PoolPorts,
  { names, pieces = false, counted: asks = true, words = [], ...range }: ListQuery,
  copyCounts: CopyCounts,
): Promise<Omit<FilePage, "stale">> {
  await ports.catalog.preload(names?.map(fileKey) ?? []);
  const { entries, next } = names === undefined
    ? await findNames(ports.catalog, {
      ...range,
      words,
      hidden: hiddenIn(ports, range.prefix),
      skips: (row) =>
        !isServed(ports, row.name) || isImpliedRecord(row) || hasLeft(ports.catalog, row.body),
    })
    : { entries: listedNames(ports.catalog, served(ports, names)), next: null };
  const shown: { readonly name: string; readonly file: FileRecord; readonly at: number }[] = [];
  for (const [index, { name, changedAt: at, body }] of entries.entries()) {
    if (index % namesInTurn === namesInTurn - 1) await nextTurn();
    const file = listedFile(ports.catalog, { name, body });
    if (file !== undefined) shown.push({ name, file, at });
  }
  const known = asks ? await copyCounts(shown.map(({ file }) => file)) : [];
  const counted = shown.map(({ file }, index) =>
    known[index] ?? { ...ownersUsable(ports, file), pieces: [] }
  );
  const items = shown.map(({ name, file, at }, index) => {
    const value = { stamp: [at, 0] as const };
    return infoOf(name, { file, value, stale: false, copies: counted[index] ?? noCopies });
  });
  return { items, next, ...(pieces ? { pieces: counted.map((each) => each.pieces) } : {}) };
}

function entriesOf(
  ports: PoolPorts,
  { prefix, delimiter = "", after, limit }: EntryQuery,
): Omit<EntryPage, "stale"> {
  const page = { prefix, delimiter, after, limit: limit + 1, hidden: hiddenIn(ports, prefix) };
  const rows = limit === 0 ? [] : liveRows(ports, page);
  const shown = rows.slice(0, limit);
  const items = shown.flatMap(({ name, common, changedAt, body }): EntryPage["items"] => {
    const file = listedFile(ports.catalog, { name, body });
    if (file === undefined) return [];
    const value = { stamp: [changedAt, 0] as const };
    const info = infoOf(name, { file, value, stale: false, copies: noCopies });
    return [
      common === null ? { kind: "file", info } : { kind: "prefix", prefix: common, first: info },
    ];
  });
  const last = rows.length > limit ? shown.at(-1) : undefined;
  return { items, next: last?.common ?? last?.name ?? null };
}

/** A full page of rows, without the old names of files whose renames have committed. */
function liveRows(ports: PoolPorts, page: LevelPage): LevelRow[] {
  const { catalog } = ports;
  for (let { limit } = page;; limit *= 2) {
    const rows = catalog.level("file", { ...page, limit });
    const live = rows.filter(({ name, common, body }) =>
      isServed(ports, name) && (common !== null || !hasLeft(catalog, body))
    );
    if (live.length >= page.limit || rows.length < limit) return live;
  }
}

function hiddenIn({ isOwn }: PoolPorts, prefix: string): string | undefined {
  return isOwn ? undefined : hiddenFrom(prefix);
}

function served(ports: PoolPorts, names: readonly string[]): readonly string[] {
  return names.filter((name) => isServed(ports, name));
}

function isServed({ isOwn }: PoolPorts, name: string): boolean {
  return isOwn || !isUnlistedName(name);
}
