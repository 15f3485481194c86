// One page of a folder as it was at a time. Files that have not changed since then come from the
// file index, so only the histories of the changed ones are read.

import { folderOf } from "../../../../shared/base/paths.ts";
import { isFinderFile } from "../../../../shared/files/file_kind.ts";
import {
  addToFolder,
  type FolderLevel,
  type FolderRow,
  LevelCount,
  type LevelPage,
  sortLevel,
  totalOf,
} from "../../../../shared/names/folder_level.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { PastFolder, type PastPorts } from "./past_folder.ts";
import { type Looking, viewpointOf } from "./past_pool.ts";

/** A page of a folder at a past time. `unknown` counts files whose state then is not recorded. */
export type PastLevel = LevelPage & { readonly unknown: number };

/** Which rows to return, in name order. Folders come before files. */
export interface RowRange {
  readonly from: number;
  readonly limit: number;
}

/**
 * A listing of some of a folder's files, to be merged with other such listings into one page. Its
 * rows may be truncated, but its totals also count the omitted rows.
 */
type Part = PastLevel;

/** A past listing is marked as partial once it has read the histories of this many files. */
const historiesMax = 100_000;

/** The folders and files directly below a folder. `prefixes` are its readable parts. */
export async function pastLevel(
  ports: PastPorts,
  { folder, prefixes, from, limit, ...looking }: Looking & RowRange & {
    readonly folder: string;
    readonly prefixes: readonly string[];
  },
): Promise<PastLevel> {
  await ports.assertReadable();
  await ports.freshCatalog();
  const parts: Part[] = [];
  // The file index also has internal records, whose names can contain the pool's whole ID.
  for (const prefix of prefixes.filter((one) => !isOwnName(one))) {
    const past = await PastFolder.open(ports, viewpointOf(looking, prefix));
    const indexed = await readIndexed(ports, past, { folder, limit: from + limit });
    parts.push(...indexed ?? [await readHistories(past, { folder, isChanged: false })]);
  }
  const sum = (of: (part: Part) => number) => parts.reduce((all, part) => all + of(part), 0);
  const rows = Map.groupBy(parts.flatMap(({ folders }) => folders), ({ prefix }) => prefix);
  const { folders, files, isWhole } = sortLevel({
    folders: [...rows.values()].map((same) => same.reduce(addToFolder)),
    files: parts.flatMap(({ files }) => files),
    isWhole: parts.every(({ isWhole }) => isWhole),
  }, "name");
  const folderCount = rows.size + sum((part) => part.folderCount - part.folders.length);
  return {
    folders: folders.slice(from, from + limit),
    files: files.slice(Math.max(0, from - folderCount), Math.max(0, from + limit - folderCount)),
    folderCount,
    fileCount: sum((part) => part.fileCount),
    total: totalOf(parts.map(({ total }) => total)),
    unknown: sum((part) => part.unknown),
    isWhole,
  };
}

/**
 * Lists a past folder in two parts: files changed since then, from their histories, and unchanged
 * files, from the index. Returns undefined if the index cannot be used.
 */
async function readIndexed(
  { catalog }: PastPorts,
  past: PastFolder,
  { folder, limit }: { readonly folder: string; readonly limit: number },
): Promise<Part[] | undefined> {
  const { folder: prefix, changedSince: since } = past;
  if (prefix !== folderOf(prefix)) return undefined;
  return await catalog.index.tryRead(prefix, async (call) => {
    const changed = await readHistories(past, { folder, isChanged: true });
    if (prefix === folder) {
      const including = changed.folders.map((row) => row.prefix);
      const level = await call("readUnchangedLevel", { prefix, since, limit, including });
      return [changed, { ...level, isWhole: true, unknown: 0 }];
    }
    const { self } = await call("readUnchangedLevel", { prefix, since, limit: 0, including: [] });
    const child = prefix.slice(0, prefix.indexOf("/", folder.length) + 1);
    const folders: FolderRow[] = self ? [{ ...self, prefix: child }] : [];
    return [changed, partOf({ folders, files: [], isWhole: true }, 0)];
  });
}

async function readHistories(
  past: PastFolder,
  { folder, isChanged }: { readonly folder: string; readonly isChanged: boolean },
): Promise<Part> {
  const count = new LevelCount(folder);
  let [files, unknown] = [0, 0];
  for await (const named of past.names(past.folder, { isChanged })) {
    if (files >= historiesMax) return partOf(count.result(false), unknown);
    const { name, entry } = named;
    // When listing only changed files, skip unchanged ones: the caller gets those from the file
    // index. The scan can return an unchanged file after two folders were merged, because the
    // record at the file's former path has changed.
    if (isChanged && entry.current && entry.changedAt < past.changedSince) continue;
    const state = await past.stateOf(named);
    if (state.kind === "unknown") unknown++;
    if (state.kind !== "file") continue;
    count.add({ name, size: state.file.size, changedAt: state.file.mtime ?? state.from });
    files++;
  }
  return partOf(count.result(true), unknown);
}

function partOf({ folders, isWhole, ...level }: FolderLevel, unknown: number): Part {
  const files = level.files.filter((file) => !isFinderFile(file));
  const total = totalOf([...folders, ...files.map(({ size }) => ({ files: 1, bytes: size }))]);
  const counts = { folderCount: folders.length, fileCount: files.length };
  return { folders, files, ...counts, total, isWhole, unknown };
}
