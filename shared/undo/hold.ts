// The hold on a top folder. It begins with a mass change (mass_change.ts), and ends when an admin
// accepts that change, or after seven days. shared/files/held_versions.ts says what it keeps.

import * as v from "valibot";
import { sha256Text, toHex } from "../base/hash.ts";
import { counted, listed } from "../base/words.ts";
import { ownFolders } from "../names/own_names.ts";
import { tokenAuthor } from "./authors.ts";
import { type MassChange, massWindowMs } from "./mass_change.ts";

/** A mass change whose earlier versions stay. Times in ms since the epoch. */
export interface Hold extends MassChange {
  /** The top folder, with its slash. */
  readonly folder: string;
  /** When the hold ends by itself. */
  readonly until: number;
  /** When the folder was last restored to a time before the change; null if it was not. */
  readonly undoneAt: number | null;
}

const shape = v.object({
  folder: v.string(),
  /** Changes up to this time do not count again. */
  acceptedAt: v.number(),
  /** The oldest first. Each has its own seven days. */
  changes: v.array(v.object({
    since: v.number(),
    lastAt: v.number(),
    until: v.number(),
    undoneAt: v.nullable(v.number()),
    files: v.number(),
    bytes: v.number(),
    replaced: v.number(),
    renamed: v.number(),
    deleted: v.number(),
    by: v.nullable(v.string()),
  })),
});

/** What the pool remembers of the mass changes in one top folder. */
export type HoldRecord = v.InferOutput<typeof shape>;

/** The kind of these records. Every change of a file looks at them. */
export const holdRecords = {
  folder: `${ownFolders.records}holds/`,
  shape,
  isUrgent: true,
} as const;

/** Why a pool with a hold makes no room. It names no folder, since any member may read it. */
export const heldWords = "earlier versions are held after a mass change, until an admin accepts it";

const dayMs = 86_400_000;
const holdMs = 7 * dayMs;
const changesMax = 64;

/** The id of a folder's record. A folder may be as long as a name. */
export function holdId(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 32);
}

/** The hold that a record means now: that of its oldest change which has not run out. */
export function holdOf(record: HoldRecord | undefined, now: number): Hold | undefined {
  const changes = record?.changes.filter(({ until }) => until > now) ?? [];
  const [first] = changes;
  if (record === undefined || first === undefined) return undefined;
  // People must hear of a later change, also if they have undone the first one.
  const told = changes.find(({ undoneAt }) => undoneAt === null) ?? first;
  return { ...told, folder: record.folder };
}

/** From when on replaced versions stay; undefined without a hold. */
export function heldSinceOf(record: HoldRecord | undefined, now: number): number | undefined {
  return record?.changes.find(({ until }) => until > now)?.since;
}

/** The change of a record that may still go on, so that further files add to it. */
export function openChange(record: HoldRecord | undefined, now: number): MassChange | undefined {
  const last = record?.changes.at(-1);
  const isOpen = last?.undoneAt === null && now - last.lastAt < massWindowMs;
  return isOpen && now - last.since < dayMs ? last : undefined;
}

/** From when on changes count for a folder. */
export function countedFrom(record: HoldRecord | undefined, now: number): number {
  const last = record?.changes.at(-1);
  const known = Math.max(record?.acceptedAt ?? 0, last?.lastAt ?? 0);
  return openChange(record, now)?.since ?? Math.max(now - massWindowMs, known + 1);
}

/** The record with a mass change, or with newer figures of the one that goes on. */
export function withChange(
  record: HoldRecord,
  { change, now }: { readonly change: MassChange; readonly now: number },
): HoldRecord {
  if (change.since <= record.acceptedAt) return record;
  const changes = record.changes.filter(({ until }) => until > now);
  const last = changes.at(-1);
  if (last === undefined || change.since > last.lastAt && openChange(record, now) === undefined) {
    const added = { ...change, until: now + holdMs, undoneAt: null };
    // The oldest one keeps the versions of all later ones, too.
    return { ...record, changes: [...changes.slice(0, changesMax - 1), added] };
  }
  if (change.files <= last.files) return record;
  const since = Math.min(last.since, change.since);
  return { ...record, changes: changes.with(-1, { ...last, ...change, since }) };
}

/**
 * The record after an undo of the whole folder to the time `at`, which began at `begunAt`. With
 * `by`, only that author's changes were undone.
 */
export function withUndo(
  record: HoldRecord,
  { at, begunAt, by }: {
    readonly at: number;
    readonly begunAt: number;
    readonly by?: string | undefined;
  },
): HoldRecord {
  const changes = record.changes.map((change) => {
    if (by !== undefined && by !== (change.by ?? tokenAuthor)) return change;
    if (at < change.since && change.lastAt <= begunAt) return { ...change, undoneAt: begunAt };
    // A restore to a time between the change and its undo takes that undo back.
    return at <= (change.undoneAt ?? 0) ? { ...change, undoneAt: null } : change;
  });
  return { ...record, changes };
}

/** Such as "1,240 files in anna/ were replaced or deleted". */
export function changeWords(change: MassChange, folder: string): string {
  const kinds = (["replaced", "renamed", "deleted"] as const).filter((kind) => change[kind] > 0);
  const verb = change.files === 1 ? "was" : "were";
  return `${counted(change.files, "file")} in ${folder} ${verb} ${listed(kinds, "or")}`;
}

/** The same with the time and the author. */
export function holdWords(hold: Hold): string {
  const by = hold.by ?? "the admin token, or anonymously";
  return `${changeWords(hold, hold.folder)} since ${utcText(hold.since)} by ${by}`;
}

/** A time to the second, for texts that people read in any time zone. */
export function utcText(ms: number): string {
  return `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}
