// Reads one page of changes from this node's log. The request comes from this node's feed or from a
// peer's, so requests and pages are plain JSON. It knows nothing about callers or permissions.

import * as v from "valibot";
import { overlaps } from "../../../../shared/base/paths.ts";
import { changesAnswer } from "../../../../shared/api/change_answers.ts";
import { count, text, texts } from "../../../../shared/api/fields.ts";
import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { knownOf } from "../../files/file_info.ts";
import { isImpliedRecord } from "../../files/folder_marks.ts";
import { renamesBetween } from "../../jobs/folders/rename_records.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { ChangeLog } from "../../names/change_log.ts";
import type { FreshCatalog } from "../../names/fresh_page.ts";
import { listedFile } from "../../files/rename_settlement.ts";

const position = v.object({ epoch: text, seq: count });

/**
 * A request for the change log entries that follow the position `after`. If `after` is omitted, the
 * response contains only the log's current position.
 */
export const sourceRequest = v.object({
  after: v.optional(position),
  prefixes: texts,
  limit: count,
  onlyRenames: v.optional(v.boolean()),
});

/** A page of changes, or null if the log no longer covers the position. */
export const sourcePage = v.nullable(v.object({
  items: v.array(v.object({
    ...changesAnswer.entries.items.item.entries,
    /** Since when a deleted name has had no file. */
    deletedAt: v.optional(v.number()),
    /** Whether no listing has ever shown the name, so that no client can have a file there. */
    wasNeverListed: v.optional(v.boolean()),
  })),
  renames: v.array(v.object({
    from: text,
    to: text,
    movedAt: v.nullable(count),
    /** See RenameEvent. */
    previousAt: v.number(),
  })),
  position,
  more: v.boolean(),
  stale: v.boolean(),
  isRenaming: changesAnswer.entries.isRenaming,
}));

export type SourceRequest = v.InferOutput<typeof sourceRequest>;
export type SourcePage = NonNullable<v.InferOutput<typeof sourcePage>>;

export interface ChangeSourcePorts {
  readonly changeLog: ChangeLog;
  readonly catalog: Pick<Catalog, "isSaved" | "getAny" | "reporting">;
  readonly freshCatalog: FreshCatalog;
  /** Whether an unfinished rename has some of the files of these prefixes under another name. */
  readonly isSplit: (prefixes: readonly string[]) => Promise<boolean>;
  readonly assertReadable: () => Promise<void>;
}

const entriesPerRead = 500;
/** The maximum number of log entries that one request scans, however few of them match. */
const entriesPerRequestMax = 50_000;
/** The limit on the total length of a page's names, so that it fits one message between nodes. */
const pageCharactersMax = 100_000;

/** Reads a page from this node's log. @throws as a listing does */
export async function readChanges(
  ports: ChangeSourcePorts,
  request: SourceRequest,
): Promise<SourcePage | null> {
  const { changeLog, catalog } = ports;
  await ports.assertReadable();
  // Mark the page as stale if this node may lack other nodes' changes, or if it has unsaved
  // changes. On a full disk, those stay in memory and are missing from the change log.
  const stale = !await ports.freshCatalog() || !catalog.isSaved;
  const head = await changeLog.head();
  const { after = head } = request;
  if (!changeLog.covers(after)) return null;
  const end = Math.min(head.seq, after.seq + entriesPerRequestMax);
  const { names, renames, seq } = await scanLog(changeLog, { ...request, start: after.seq, end });
  const items = names.size === 0 ? [] : await readCurrentStates(ports, [...names]);
  // Check the position again, since the log may have been trimmed or reset during the scan.
  if (!changeLog.covers(after)) return null;
  // A file may have left its name since `head`, and its new name is then on the next page.
  const last = items.some(({ file }) => file === null) ? await changeLog.head() : head;
  // The files that have moved look deleted. No release of `sync` acts on a stale page.
  const isRenaming = !request.onlyRenames && await ports.isSplit(request.prefixes);
  const doubts = isRenaming ? { stale: true, isRenaming } : { stale };
  const page = { items, renames, position: { ...head, seq }, more: seq < last.seq, ...doubts };
  if (!request.onlyRenames) await changeLog.syncThrough(head);
  return v.parse(sourcePage, page); // This removes the fields of a file that the API does not have.
}

/** Whether a folder contains any of the prefixes, or is inside one. */
export function overlapsAny(folder: string, prefixes: readonly string[]): boolean {
  return prefixes.some((prefix) => overlaps(folder, prefix));
}

async function scanLog(
  changeLog: ChangeLog,
  { prefixes, limit, onlyRenames = false, start, end }:
    & SourceRequest
    & Readonly<Record<"start" | "end", number>>,
): Promise<{ names: Set<string>; renames: SourcePage["renames"]; seq: number }> {
  const names = new Set<string>();
  const renames: SourcePage["renames"] = [];
  let characters = 0;
  for (let after = start; after < end; after += entriesPerRead) {
    const through = Math.min(end, after + entriesPerRead);
    const entries = await changeLog.read({ after, through }, { onlyRenames });
    for (const { seq, name, oldBody, newBody } of entries) {
      if (newBody !== null) {
        for (const rename of renamesBetween({ oldBody, newBody })) {
          if (!overlapsAny(rename.from, prefixes) && !overlapsAny(rename.to, prefixes)) continue;
          renames.push(rename);
          characters += rename.from.length + rename.to.length;
        }
      } else if (!names.has(name) && prefixes.some((prefix) => name.startsWith(prefix))) {
        names.add(name);
        characters += name.length;
      }
      const isFull = names.size + renames.length >= limit || characters >= pageCharactersMax;
      if (isFull) return { names, renames, seq };
    }
  }
  return { names, renames, seq: end };
}

async function readCurrentStates(
  { changeLog, catalog }: ChangeSourcePorts,
  names: readonly string[],
): Promise<SourcePage["items"]> {
  const rows = new Map((await changeLog.readFiles(names, catalog)).map((row) => [row.name, row]));
  return names.map((name) => {
    const row = rows.get(name);
    if (row?.isDeleted) {
      const entry = decodeEntry({ body: row.body, deleted: true, stamp: [row.changedAt, 0] });
      return { name, file: null, ...deletionOf(name, entry) };
    }
    const file = row && listedFile(catalog, row);
    if (!row || !file || isImpliedRecord(row)) return { name, file: null };
    return { name, file: knownOf(name, { file, value: { stamp: [row.changedAt, 0] } }) };
  });
}

/** Dates a tombstone by its timeline, because a purge or a move of the trash changes its record. */
function deletionOf(
  name: string,
  entry: FileEntry,
): { deletedAt: number; wasNeverListed: boolean } {
  const [last, ...earlier] = timelineOf(entry);
  // Moved trash begins a timeline at the time of the move, although it was deleted before.
  const isMovedTrash = earlier.length === 0 && last?.isRoutine === true;
  const isImpliedMark = earlier.length === 0 && name.endsWith("/");
  const deletedAt = isMovedTrash ? 0 : last?.from ?? 0;
  return { deletedAt, wasNeverListed: isMovedTrash || isImpliedMark };
}
