// The pool remembers each restore and whose changes it took back, for computers that sync the
// folder. A job writes the record before it changes a name, so whoever sees a restored file also
// finds the record.

import * as v from "valibot";
import type { RestoreList } from "../../../shared/api/undo_answers.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { dayMs } from "../../../shared/buckets/lifecycle.ts";
import { ownFolders } from "../../../shared/names/own_names.ts";
import { presentName } from "../folders/rename_records.ts";
import type { OwnRecords } from "../own/own_records.ts";

const shape = v.object({
  folder: v.string(),
  at: v.number(),
  startedAt: v.number(),
  /** When the job last changed a name, to within `refreshMs`. */
  lastAt: v.number(),
  /** Users and keys as `authorOf()` names them. "" is the admin token. */
  authors: v.array(v.string()),
});
type RestoreRecord = v.InferOutput<typeof shape>;

const restoreRecords = { folder: `${ownFolders.records}restores/`, shape, isUrgent: true } as const;

const refreshMs = 600_000;
/** A restore stays in a client's list this long, which covers `refreshMs` and differing clocks. */
const overlapMs = 3_600_000;
/** A computer without a sync state learns only of the restores of this period. */
const firstLookMs = 30 * dayMs;
/** A computer may be switched off for months. Each pass of `sync` reads all records. */
const [keepMs, recordsMax] = [366 * dayMs, 500];
/** With this limit a record always fits. A full list stands for everybody. */
const authorsMax = 500;

/** @returns a function that a job must await before it takes back a change of an author */
export function restoreRecorder(
  { own, now }: { readonly own: OwnRecords; readonly now: () => number },
  restore: Pick<RestoreRecord, "folder" | "at" | "startedAt">,
): (author: string | undefined) => Promise<void> {
  // The id sorts by time, and is the same when another node takes the job over.
  const id = `${restore.startedAt}-${toHex(sha256Text(restore.folder)).slice(0, 16)}`;
  const writes = new Map<string, { readonly at: number; readonly done: Promise<void> }>();
  const write = async (author: string) => {
    if (writes.size === 0) await removeOldRecords(own, now());
    const edit = (known: RestoreRecord | undefined) => {
      const authors = [...new Set([...known?.authors ?? [], author])].slice(0, authorsMax);
      return { ...restore, lastAt: now(), authors };
    };
    await own.change(restoreRecords, { id, edit }).catch((error) => {
      // A full pool must still restore.
      if (!hasCode(error, "full", "metadata_full")) throw error;
    });
  };
  return async (author = "") => {
    const last = writes.get(author);
    if (last !== undefined && now() - last.at < refreshMs) return await last.done;
    const done = write(author);
    writes.set(author, { at: now(), done });
    done.catch(() => writes.delete(author));
    await done;
  };
}

/** The restores since a time that concern a folder. `authors` are the names of the caller. */
export async function listRestores(
  { own, now }: { readonly own: OwnRecords; readonly now: () => number },
  { folder, authors, since = now() - firstLookMs }: {
    readonly folder: string;
    readonly authors: readonly string[];
    readonly since?: number | undefined;
  },
): Promise<Omit<RestoreList, "author">> {
  const items: RestoreList["items"][number][] = [];
  const overlaps = (other: string) => other.startsWith(folder) || folder.startsWith(other);
  let latest = 0;
  for await (const { id, value } of own.all(restoreRecords)) {
    const { at, startedAt, lastAt } = value;
    latest = Math.max(latest, lastAt + 1);
    if (lastAt < since) continue;
    const isYours = value.authors.length === authorsMax ||
      authors.some((author) => value.authors.includes(author));
    const place = isYours && !overlaps(value.folder)
      ? await presentName(own, { folder: value.folder, at: startedAt })
      : value.folder;
    // The caller may not be allowed to know more than the folder that they asked about.
    const shown = place.startsWith(folder) ? place : folder;
    if (overlaps(place)) items.push({ id, folder: shown, at, startedAt, isYours });
  }
  // It changes only after a restore, so that clients rarely have to store it.
  return { items, next: Math.min(latest, now() - overlapMs) };
}

async function removeOldRecords(own: OwnRecords, now: number): Promise<void> {
  const all = await Array.fromAsync(own.all(restoreRecords));
  for (const [index, { id, value }] of all.entries()) {
    const isOld = index <= all.length - recordsMax || now - value.lastAt > keepMs;
    if (isOld) await own.remove(restoreRecords, id);
  }
}
