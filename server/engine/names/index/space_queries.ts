// The index query of the "Space" page. It reads the rollups, and ignores permissions.

import {
  type FolderSpace,
  noSpace,
  type SpaceBytes,
  spaceCategories,
} from "../../../../shared/files/space_usage.ts";
import { type IndexTables, kinds, trees } from "./index_tables.ts";
import { spaceIdOf, totalBytesSql } from "./rollups.ts";

const foldersMax = 12;
const filesMax = 20;

/** A file, or a folder with the size of the largest file below it. */
interface Sized {
  readonly id: number;
  readonly name: string;
  readonly size: number;
}

/** An item of the search, and its remaining siblings, none of which is larger. */
interface Candidate extends Sized {
  readonly siblings: Iterator<Sized, void>;
}

/** Reads a folder's bytes by category and by author, and its largest subfolders and files. */
export function readSpace(tables: IndexTables, folder: string): Omit<FolderSpace, "isWhole"> {
  const id = spaceIdOf(tables, folder) ?? -1;
  const columns = spaceCategories.join();
  const subfolders = `SELECT ? || segment AS name, ${columns} FROM space
    WHERE parent = ? AND ${totalBytesSql} > 0 ORDER BY ${totalBytesSql} DESC LIMIT ${foldersMax}`;
  const bytes = tables.get<SpaceBytes>(`SELECT ${columns} FROM space WHERE id = ?`, id);
  return {
    bytes: { ...noSpace, ...bytes },
    folders: tables.all(subfolders, folder, id),
    largestFiles: findLargestFiles(tables, { id, name: folder }),
    authors: tables.all(
      "SELECT author, bytes FROM authors WHERE folder = ? ORDER BY bytes DESC",
      id,
    ),
    forms: folder === "" ? tables.all("SELECT * FROM forms") : [],
  };
}

/** A best-first search, which opens only the folders that contain one of the results. */
function findLargestFiles(
  tables: IndexTables,
  root: Omit<Sized, "size">,
): FolderSpace["largestFiles"] {
  const queue: Candidate[] = [];
  const enqueueNext = (siblings: Candidate["siblings"]): void => {
    const { done, value } = siblings.next();
    if (!done) queue.push({ ...value, siblings });
  };
  const subfolders = `SELECT id, ? || segment AS name, largest AS size FROM space
    WHERE parent = ? AND largest > 0 ORDER BY largest DESC`;
  const files = `SELECT id, name, size FROM names
    WHERE parent = ? AND kind = ${kinds.file} AND size > 0 ORDER BY size DESC, sort`;
  const open = ({ id, name }: typeof root): void => {
    enqueueNext(readLazily(tables, subfolders, [name, id]));
    enqueueNext(readLazily(tables, files, [tables.folder(trees.live, name)?.id ?? -1]));
  };
  const found: Omit<Sized, "id">[] = [];
  open(root);
  while (found.length < filesMax) {
    // Among equal sizes, the last one added wins. Otherwise a pool of equally large files would
    // have all its folders opened before the first file is found.
    const next = queue.sort((one, other) => one.size - other.size).pop();
    if (next === undefined) break;
    enqueueNext(next.siblings);
    if (next.name.endsWith("/")) open(next);
    else found.push({ name: next.name, size: next.size });
  }
  return found;
}

/** Yields a query's rows. Most folders supply only one result, so the first batch is small. */
function* readLazily(
  tables: IndexTables,
  sql: string,
  params: readonly (string | number)[],
): Generator<Sized, void> {
  for (let offset = 0, limit = 2;; offset += limit, limit *= 3) {
    const rows = tables.all<Sized>(`${sql} LIMIT ? OFFSET ?`, ...params, limit, offset);
    yield* rows;
    if (rows.length < limit) return;
  }
}
