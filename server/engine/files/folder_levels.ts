// Reads one level of folders from the catalog. That requires reading all names below it, so the
// last results are cached. A slow result is not read again after each change: the changes are
// applied to it, so that users see them at once.
//
// The work has a limit. Beyond it, the remaining folders are still listed, so that one large folder
// hides no other, and each of them is counted only in part.

import { Buffer } from "node:buffer";
import {
  applyChanges,
  type FolderLevel,
  type LevelChange,
  LevelCount,
  type NamedFile,
} from "../../../shared/names/folder_level.ts";
import { decodeCurrent } from "../../../shared/files/file_entry.ts";
import { hiddenFrom } from "../../../shared/names/own_names.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Catalog, CatalogChange } from "../names/catalog.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import type { LevelRow } from "../names/catalog_table.ts";
import type { Pool } from "./pool.ts";

export interface FolderLevelsPorts {
  readonly catalog: Pick<Catalog, "level" | "onChange">;
  readonly assertReadable: () => Promise<void>;
  readonly now: () => number;
}

interface Kept {
  level: Promise<FolderLevel>;
  /** After this time, an outdated level is read again. */
  keptUntil: number;
  /** Whether any file has changed since the read began. */
  isOutdated: boolean;
  /** The changes below the prefix that `level` lacks. */
  readonly pending: LevelChange[];
  /** The last name of a read in progress. That read will itself find changes of later names. */
  readonly cursor: { name?: string | undefined };
}

/** Counting 50,000 names takes about a second. */
const namesMax = 50_000;
/** Beyond those: the further rows of a level, and the names that their folders share. */
const [furtherRowsMax, furtherNamesMax] = [2_000, 10_000];
const pageNames = 500;
const keptLevelsMax = 16;
/** A result serves at least this many times as long as it took. */
const keepFactor = 20;
/** With more changes than this, a level is read again. */
const pendingMax = 10_000;

/** The reader. @throws as Pool */
export function createFolderLevels(
  { catalog, assertReadable, now }: FolderLevelsPorts,
): Pick<Pool, "level"> {
  const kept = new RecentMap<string, Kept>(keptLevelsMax);
  const isUsable = ({ isOutdated, keptUntil, pending }: Kept) =>
    !isOutdated || now() < keptUntil && pending.length <= pendingMax;
  const onChange = (changes: readonly CatalogChange[]) => {
    const ofFiles = changes.filter(({ entry }) => entry.key.kind === "file");
    for (const [prefix, known] of ofFiles.length > 0 ? kept.entries() : []) {
      known.isOutdated = true;
      if (isUsable(known)) noteChanges(known, { prefix, changes: ofFiles });
      else kept.delete(prefix);
    }
  };
  const start = (prefix: string): Kept => {
    const [at, cursor] = [now(), {} as Kept["cursor"]];
    const level = read(catalog, { prefix, cursor }).finally(() => {
      fresh.keptUntil = at + keepFactor * (now() - at);
    });
    const fresh: Kept = { level, keptUntil: Infinity, isOutdated: false, pending: [], cursor };
    kept.set(prefix, fresh);
    return fresh;
  };
  const hasNames = (prefix: string) =>
    catalog.level("file", { prefix, after: undefined, limit: 1, delimiter: "" }).length > 0;
  let listens = false;
  return {
    async level(prefix) {
      await assertReadable();
      // Writes cost nothing extra until somebody looks at a folder.
      if (!listens) catalog.onChange(onChange);
      listens = true;
      const cached = kept.get(prefix);
      const known = cached !== undefined && isUsable(cached) ? cached : start(prefix);
      const changes = known.pending.splice(0);
      if (changes.length > 0) {
        known.level = known.level.then((level) =>
          applyChanges(level, { prefix, changes, hasNames })
        );
      }
      try {
        return await known.level;
      } catch (error) {
        kept.delete(prefix);
        throw error;
      }
    },
  };
}

function noteChanges(
  { pending, cursor }: Kept,
  { prefix, changes }: { readonly prefix: string; readonly changes: readonly CatalogChange[] },
): void {
  const hidden = hiddenFrom(prefix);
  for (const { entry, before } of changes) {
    const { name } = entry.key;
    if (!name.startsWith(prefix) || name.startsWith(hidden)) continue;
    // The catalog sorts by UTF-8 bytes, unlike JavaScript.
    if (cursor.name && Buffer.compare(Buffer.from(name), Buffer.from(cursor.name)) > 0) continue;
    pending.push({ name, before: before && fileOfEntry(before), after: fileOfEntry(entry) });
  }
}

async function read(
  catalog: Pick<Catalog, "level">,
  { prefix, cursor }: Pick<Kept, "cursor"> & { readonly prefix: string },
): Promise<FolderLevel> {
  const count = new LevelCount(prefix);
  const hidden = hiddenFrom(prefix);
  const after = await countBelow(catalog, count, { prefix, hidden, most: namesMax, cursor });
  cursor.name = undefined;
  if (after === undefined) return count.result(true);
  count.leaveOpen(after);
  const further = { prefix, after, hidden, limit: furtherRowsMax, delimiter: "/" };
  const rows = catalog.level("file", further);
  const most = Math.floor(furtherNamesMax / rows.filter(({ common }) => common !== null).length);
  for (const [at, row] of rows.entries()) {
    const { common } = row;
    if (common === null) addRow(count, row);
    const last = common && await countBelow(catalog, count, { prefix: common, hidden, most });
    if (last) count.leaveOpen(last);
    if (at % 100 === 0) await waitFor(0);
  }
  return count.result(false);
}

/** Counts up to `most` names below a prefix. @returns the last one, if more may follow */
async function countBelow(
  catalog: Pick<Catalog, "level">,
  count: LevelCount,
  { most, cursor = {}, ...scope }: {
    readonly prefix: string;
    readonly hidden: string | undefined;
    readonly most: number;
    readonly cursor?: Kept["cursor"];
  },
): Promise<string | undefined> {
  let after: string | undefined;
  for (let left = most; left > 0; left -= pageNames) {
    if (after !== undefined) await waitFor(0);
    const limit = Math.min(left, pageNames);
    const page = catalog.level("file", { ...scope, after, limit, delimiter: "" });
    for (const row of page) addRow(count, row);
    if (page.length < limit) return undefined;
    after = cursor.name = page.at(-1)?.name;
  }
  return after;
}

function addRow(count: LevelCount, row: LevelRow): void {
  const file = fileOfRow(row);
  if (file !== undefined) count.add(file);
}

function fileOfEntry({ key: { name }, value }: CatalogEntry): NamedFile | undefined {
  const { deleted, body, stamp: [changedAt] } = value;
  return deleted ? undefined : fileOfRow({ name, changedAt, body });
}

function fileOfRow({ name, changedAt, body }: Omit<LevelRow, "common">): NamedFile | undefined {
  const file = decodeCurrent(body);
  if (file === undefined) return undefined;
  const { size, mtime = changedAt, writtenAt: storedAt = changedAt, by } = file;
  return { name, size, changedAt: mtime, storedAt, by };
}
