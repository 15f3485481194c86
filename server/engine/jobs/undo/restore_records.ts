// The pool remembers each restore and whose changes it took back, for computers that sync the
// folder. A job writes the record before it changes a name, so whoever sees a restored file also
// finds the record.

import * as v from "valibot";
import type { RestoreList } from "../../../../shared/api/undo_answers.ts";
import { isOutOfSpace } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { dayMs } from "../../../../shared/files/buckets/lifecycle.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import { keyAuthor } from "../../../../shared/jobs/undo/authors.ts";
import { presentName } from "../folders/rename_records.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { storedField, type UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { hasElapsed, type StrictTime } from "../../../../shared/base/trusted_time.ts";
import { overlaps } from "../../../../shared/base/paths.ts";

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

/** The recent restores of folders. */
export const restoreRecords = {
  folder: `${ownFolders.records}restores/`,
  shape,
  isUrgent: true,
} as const;

const refreshMs = 600_000;
/** A restore stays in a client's list this long, which covers `refreshMs` and differing clocks. */
const overlapMs = 3_600_000;
/** A computer without a sync state learns only of the restores of this period. */
const firstLookMs = 30 * dayMs;
/** A computer may be switched off for months. Each pass of `sync` reads all records. */
const [keepMs, recordsMax] = [366 * dayMs, 500];
/** With this limit a record always fits. A full list stands for everybody. */
const authorsMax = 500;

/** Writes the record of one restore. */
export interface RestoreRecorder {
  /** A job must await this before it takes back a change of an author. */
  record(author: string | undefined): Promise<void>;
  /** The authors that the record lacks, because the pool had no space for it. */
  readonly missing: Set<string>;
  /** Tries to record those authors again. */
  recordMissing(): Promise<void>;
}

/** The recorder of a job. */
export function restoreRecorder(
  { own, now }: { readonly own: OwnRecords; readonly now: () => number },
  restore: Pick<RestoreRecord, "folder" | "at" | "startedAt">,
): RestoreRecorder {
  // The id sorts by time, and is the same when another node takes the job over.
  const id = `${restore.startedAt}-${toHex(sha256Text(restore.folder)).slice(0, 16)}`;
  const writes = new Map<string, { readonly at: number; readonly done: Promise<void> }>();
  const missing = new Set<string>();
  const write = async (author: string) => {
    const isFirst = writes.size === 0;
    const edit = (known: RestoreRecord | undefined) => {
      const authors = [...new Set([...known?.authors ?? [], author])].slice(0, authorsMax);
      return { ...restore, lastAt: now(), authors };
    };
    try {
      if (isFirst) await removeOldRestores(own);
      await own.change(restoreRecords, { id, edit });
      missing.delete(author);
    } catch (error) {
      // A full pool must still restore.
      if (!isOutOfSpace(error)) throw error;
      missing.add(author);
    }
  };
  const record = async (author = "") => {
    const last = writes.get(author);
    if (last !== undefined && now() - last.at < refreshMs) return await last.done;
    const done = write(author);
    writes.set(author, { at: now(), done });
    done.catch(() => writes.delete(author));
    await done;
  };
  const recordMissing = async () => {
    for (const author of [...missing]) await write(author);
  };
  return { record, missing, recordMissing };
}

/**
 * The restores since a time that concern a folder. `author` is the caller, and `former` the author
 * with which their computer synced before. Without it, an access key may have replaced any other.
 */
export async function listRestores(
  { own, now }: { readonly own: OwnRecords; readonly now: () => number },
  { folder, author, former, since = now() - firstLookMs }: {
    readonly folder: string;
    readonly author: string;
    readonly former: string | undefined;
    readonly since?: number | undefined;
  },
): Promise<Omit<RestoreList, "author">> {
  const items: RestoreList["items"][number][] = [];
  const isCaller = (one: string) =>
    one === author || one === former ||
    former === undefined && [one, author].every((name) => name.startsWith(keyAuthor("")));
  let latest = 0;
  // A computer that misses a restore could undo it, so its list fails rather than omit one.
  const tolerate = ({ stored, modifiedAt }: UnreadableRecord): boolean => {
    const restored = storedField(stored, "folder");
    return modifiedAt < since || typeof restored === "string" && !overlaps(restored, folder);
  };
  for await (const { id, value } of own.all(restoreRecords, { tolerate })) {
    const { at, startedAt, lastAt } = value;
    latest = Math.max(latest, lastAt + 1);
    if (lastAt < since) continue;
    const isYours = value.authors.length === authorsMax ||
      value.authors.some(isCaller);
    const place = isYours && !overlaps(value.folder, folder)
      ? await presentName(own, { folder: value.folder, at: startedAt })
      : value.folder;
    // The caller may not be allowed to know more than the folder that they asked about.
    const shown = place.startsWith(folder) ? place : folder;
    if (overlaps(place, folder)) items.push({ id, folder: shown, at, startedAt, isYours });
  }
  // It changes only after a restore, so that clients rarely have to store it.
  return { items, next: Math.min(latest, now() - overlapMs) };
}

/** Deletes the oldest records if there are too many. Given `now`, it also deletes expired ones. */
export async function removeOldRestores(own: OwnRecords, now?: StrictTime): Promise<void> {
  const all = await Array.fromAsync(own.all(restoreRecords, { tolerate: true }));
  for (const [index, { id, value }] of all.entries()) {
    const isOld = index <= all.length - recordsMax ||
      now !== undefined && hasElapsed(now, { since: value.lastAt, ms: keepMs });
    if (isOld) await own.remove(restoreRecords, id);
  }
}
