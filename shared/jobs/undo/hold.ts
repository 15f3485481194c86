// The hold on a top folder. It lists the mass changes there (mass_change.ts), each with its own
// author, and lasts until each has been accepted or is seven days old.
// shared/files/held_versions.ts says which versions it keeps.

import { sha256Text, toHex } from "../../base/hash.ts";
import { agreeing } from "../../base/plurals.ts";
import { counted, listed } from "../../base/words.ts";
import { ownFolders } from "../../names/own_names.ts";
import { type Caller, owns } from "../../access/people/rights.ts";
import { isMadeBy, sessionIdOf, tokenAuthor } from "./authors.ts";
import { type MassChange, massWindowMs, noAmount } from "./mass_change.ts";
import { shellCommand } from "../../base/shell.ts";
import { isoTime } from "../../base/times.ts";
import type { TrustedTime } from "../../base/trusted_time.ts";
import {
  type ChangeGrade,
  holdFormat,
  type HoldRecord,
  knownPartOf,
} from "../../formats/v0_5/hold_record.ts";

/** A mass change as a scan reports it. */
export interface FoundChange extends MassChange {
  readonly grade: ChangeGrade;
  /**
   * True if this mass change raised an alarm only because the same key or session had raised an
   * alarm in another folder.
   */
  readonly isRelated?: boolean | undefined;
  /** The synced folder, and the number of suspicious files in it that `sync` refused to upload. */
  readonly withheld?: { readonly folder: string; readonly files: number } | undefined;
  /** Ordinary work that the same author did just before this change. */
  readonly earlier?: MassChange;
}

/** A mass change whose earlier versions are kept. Times in ms since the epoch. */
export interface Hold extends Omit<FoundChange, "earlier"> {
  /** Unique within its folder. */
  readonly id: string;
  /** The top folder, with its slash. */
  readonly folder: string;
  /** When it expires. */
  readonly until: number;
  /** When the change was undone; null if it was not. */
  readonly undoneAt: number | null;
  /** The users who have dismissed this change's notice on the Files page. */
  readonly dismissedBy?: string[] | undefined;
}

export type { HoldRecord };

type Recorded = HoldRecord["changes"][number];

interface AuthorAt {
  readonly by: string | null;
  readonly now: number;
}

/** The kind of these records. Every change of a file looks at them. */
export const holdRecords = {
  folder: `${ownFolders.records}holds/`,
  shape: holdFormat,
  isUrgent: true,
} as const;

/** Why a pool with a hold frees no space. It names no folder, since any member may read it. */
export const heldWords =
  "earlier versions are held after a mass change, until the hold is released on the Space page";

const dayMs = 86_400_000;
/** How long a hold lasts after the last change of its record. */
export const holdMs = 7 * dayMs;
const changesMax = 64;

/** The id of a folder's record. A folder may be as long as a name. */
export function holdId(folder: string): string {
  return toHex(sha256Text(folder)).slice(0, 32);
}

/** The unexpired changes of a record: alarms first, undone ones last, and otherwise by age. */
export function holdsOf(record: HoldRecord | undefined, now: TrustedTime): Hold[] {
  const rank = (hold: Hold) => hold.undoneAt !== null ? 2 : isAlarm(hold) ? 0 : 1;
  return record?.changes.filter(({ until }) => until > now)
    .map((change) => ({ ...knownPartOf(change), id: idOf(change), folder: record.folder }))
    .sort((one, other) => rank(one) - rank(other)) ?? [];
}

/** Whether a change may be an attack. One without a grade is treated as one. */
export function isAlarm({ grade }: { readonly grade?: string | null | undefined }): boolean {
  return grade !== "ordinary";
}

/** Whether a mass change has raised an alarm and has not been undone yet. */
export function isUrgent(hold: Hold): boolean {
  return isAlarm(hold) && hold.undoneAt === null;
}

/** The IDs of the keys and sessions that made a mass change, starting with the most active one. */
export function credentialsOf(change: Pick<MassChange, "keyId" | "otherKeyIds">): string[] {
  return [change.keyId ?? [], change.otherKeyIds ?? []].flat();
}

/** The IDs of the keys that made a mass change, excluding browser sessions. */
export function keyIdsOf(change: Pick<MassChange, "keyId" | "otherKeyIds">): string[] {
  return credentialsOf(change).filter((id) => sessionIdOf(id) === undefined);
}

/** Returns the author filter for undoing a mass change: its keys or sessions, or else its user. */
export function culpritOf(change: Pick<MassChange, "by" | "keyId" | "otherKeyIds">): string {
  return change.keyId === undefined
    ? change.by?.replace(/^key /, "") ?? tokenAuthor
    : credentialsOf(change).join();
}

/** Whether any user, key or session in the comma-separated `author` took part in a mass change. */
export function involves(change: MassChange, author: string): boolean {
  return [undefined, ...credentialsOf(change)].some((keyId) =>
    isMadeBy({ by: change.by ?? undefined, keyId }, author)
  );
}

/** From when on replaced versions are kept; undefined without a hold. */
export function heldSinceOf(record: HoldRecord | undefined, now: TrustedTime): number | undefined {
  return record?.changes.find(({ until }) => until > now)?.since;
}

/** The change of an author that may still be in progress, so that further files add to it. */
export function openChange(
  record: HoldRecord | undefined,
  { by, now }: AuthorAt,
): Recorded | undefined {
  const last = record?.changes.findLast((change) => change.by === by);
  const isOpen = last?.undoneAt === null && now - last.lastAt < massWindowMs &&
    last.since > acceptedUntil(record, by);
  return isOpen && now - last.since < dayMs ? last : undefined;
}

/** From when on the changes of an author count. */
export function countedFrom(record: HoldRecord | undefined, { by, now }: AuthorAt): number {
  const last = record?.changes.findLast((change) => change.by === by);
  const known = Math.max(acceptedUntil(record, by), last?.lastAt ?? 0);
  return openChange(record, { by, now })?.since ?? Math.max(now - massWindowMs, known + 1);
}

/** `now` dates a hold, and `trusted` ends earlier ones. */
interface HoldTimes {
  readonly now: number;
  readonly trusted: TrustedTime;
}

/** The record with a new mass change, or with newer figures for one in progress. */
export function withChange(
  record: HoldRecord,
  { change: { earlier, ...change }, now, trusted }: HoldTimes & { readonly change: FoundChange },
): HoldRecord {
  const { by } = change;
  if (change.since <= acceptedUntil(record, by)) return record;
  let changes = record.changes.filter(({ until }) => until > trusted);
  const last = changes.findLast((one) => one.by === by);
  const known = last && change.since <= last.lastAt ? last : openChange(record, { by, now });
  const add = (one: FoundChange) => {
    const until = Math.max(now + holdMs, ...changes.map((other) => other.until + 1));
    changes.push({ ...one, until, undoneAt: null });
  };
  const isSeparate = known?.undoneAt === null && known.grade !== "encrypted" &&
    (change.grade === "encrypted" || earlier !== undefined && known.since < change.since);
  if (known === undefined || isSeparate) {
    // It gets a new id, so that it is reported again and an outdated page cannot accept it.
    changes = changes.filter((one) => one !== known);
    if (known && known.since < change.since) {
      const lastAt = Math.min(known.lastAt, change.since - 1);
      const recounted = earlier &&
        { otherKeyIds: undefined, ...earlier, grade: "ordinary" as const };
      changes.push({ ...known, lastAt, ...recounted });
    } else if (earlier) add({ ...earlier, grade: "ordinary" });
    add(change);
  } else if (change.files > known.files && isAlarm(known) === isAlarm(change)) {
    const since = Math.min(known.since, change.since);
    changes = changes.map((one) => one === known ? { ...known, ...change, since } : one);
  } else return record;
  changes.sort((one, other) => one.since - other.since);
  // The oldest change also keeps the versions of all later ones, so it is never the one to go.
  while (changes.length > changesMax) {
    changes.splice(Math.max(1, changes.findIndex((one, at) => at > 0 && !isAlarm(one))), 1);
  }
  return { ...record, changes };
}

/**
 * Records a ransomware alarm for suspicious files that `sync` refused to upload. If the user
 * already has an ongoing alarm, updates that alarm instead.
 */
export function withWithheld(
  record: HoldRecord,
  { by, keyId, withheld, now, trusted }:
    & AuthorAt
    & HoldTimes
    & Pick<FoundChange, "keyId" | "withheld">,
): HoldRecord {
  const open = openChange(record, { by, now });
  if (open?.grade !== "encrypted") {
    const counts = { ...noAmount, replaced: 0, renamed: 0, deleted: 0, since: now, lastAt: now };
    return withChange(record, {
      change: { ...counts, by, keyId, withheld, grade: "encrypted" },
      now,
      trusted,
    });
  }
  const isNewKey = keyId !== undefined && !credentialsOf(open).includes(keyId);
  const keys = isNewKey && { otherKeyIds: [...open.otherKeyIds ?? [], keyId] };
  return withFields(record, { id: idOf(open), edit: () => ({ withheld, ...keys }) });
}

/** Returns the record with some fields of one mass change replaced. */
export function withFields(
  record: HoldRecord,
  { id, edit }: { readonly id: string; readonly edit: (change: Recorded) => Partial<Recorded> },
): HoldRecord {
  return {
    ...record,
    changes: record.changes.map((one) => idOf(one) === id ? { ...one, ...edit(one) } : one),
  };
}

/** The record without one change. The files of that change do not count again. */
export function withoutChange(
  record: HoldRecord,
  { id, now }: { readonly id: string; readonly now: number },
): HoldRecord {
  const change = record.changes.find((one) => idOf(one) === id);
  if (change === undefined) return record;
  const { by } = change;
  const others = record.accepted?.filter((one) => one.by !== by && now - one.at < dayMs) ?? [];
  const at = Math.max(change.lastAt, acceptedUntil(record, by));
  const changes = record.changes.filter((one) => one !== change);
  return { ...record, changes, accepted: [...others.slice(-changesMax), { by, at }] };
}

/**
 * The record after a restore of the whole folder to the time `at`, which began at `begunAt`. With
 * `by`, only the changes of that author were undone, and with `keyId` only those of that key.
 */
export function withUndo(
  record: HoldRecord,
  { at, begunAt, by, keyId }: {
    readonly at: number;
    readonly begunAt: number;
    readonly by?: string | undefined;
    readonly keyId?: string | undefined;
  },
): HoldRecord {
  const changes = record.changes.map((change) => {
    if (by !== undefined && by !== (change.by ?? tokenAuthor)) return change;
    if (keyId !== undefined && credentialsOf(change).join() !== keyId) return change;
    if (at < change.since && change.lastAt <= begunAt) return { ...change, undoneAt: begunAt };
    // A restore to a time between the change and its undo takes that undo back.
    return at <= (change.undoneAt ?? 0) ? { ...change, undoneAt: null } : change;
  });
  return { ...record, changes };
}

/**
 * Why a caller may not accept a change; undefined if they may. Ransomware finds keys on the
 * computers that it infects, so a member needs a browser login.
 */
export function whyNotAccept(
  caller: Caller,
  { folder, by }: Pick<Hold, "folder" | "by">,
): string | undefined {
  if (caller.role === "admin") return caller.mayWrite ? undefined : "this key is read-only";
  if (!owns(caller, folder) || by !== caller.name) {
    return "members can accept only their own changes in their own folder. Ask an admin";
  }
  if (caller.keyId === undefined) return undefined;
  return 'a key cannot do that. Log in to the dashboard and choose "That was me"';
}

function acceptedUntil(record: HoldRecord | undefined, by: string | null): number {
  return Math.max(record?.acceptedAt ?? 0, record?.accepted?.find((one) => one.by === by)?.at ?? 0);
}

function idOf({ until }: Recorded): string {
  return Math.floor(until).toString(36);
}

/** Such as "1,240 files in anna/ were replaced or deleted". */
export function changeWords(change: MassChange & Pick<Hold, "withheld">, folder: string): string {
  const { withheld } = change;
  if (withheld !== undefined && withheld.files > change.files) {
    return `${counted(withheld.files, "file")} in a synced copy of ${withheld.folder} changed`;
  }
  const kinds = (["replaced", "renamed", "deleted"] as const).filter((kind) => change[kind] > 0);
  const verb = change.files === 1 ? "was" : "were";
  return `${counted(change.files, "file")} in ${folder} ${verb} ${listed(kinds, "or")}`;
}

/** The same with the time and the author. */
export function holdWords(hold: Hold): string {
  const by = hold.by ?? "the admin token, or anonymously";
  return `${changeWords(hold, hold.folder)} since ${utcText(hold.since)} by ${by}`;
}

/** The sentence that follows holdWords(), with a space before it; empty without a grade. */
export function verdictWords({ grade, undoneAt, isRelated, withheld, files }: Hold): string {
  if (undoneAt !== null) return " That was undone.";
  if (!grade) return "";
  if (withheld && withheld.files > files) {
    return " Sync suspects ransomware, and has held the new files back.";
  }
  if (isRelated) return " The same key or session has raised an alarm in another folder.";
  return grade === "encrypted"
    ? " The files look encrypted, possibly by ransomware."
    : " A sample of the files showed nothing unusual.";
}

/** What people are told before they purge held files. */
export function purgeHoldWords(files: number): string {
  return `A hold protects ${counted(files, "deleted file")} here after a mass change. Only an ` +
    `admin can purge ${agreeing(files, "it")}, after which the mass change cannot be undone.`;
}

/**
 * Returns the `skyring restore` command that undoes one author's changes to a folder since `at`.
 */
export function undoCommand(
  hold: { readonly folder: string; readonly grade?: string | null | undefined },
  { by, at }: { readonly by: string; readonly at: string },
): string {
  return shellCommand(
    "skyring restore",
    [`${hold.folder}@${at}`],
    ["--by", by, ...isAlarm(hold) ? ["--trash-newer"] : []],
  );
}

/** The command that accepts one change. */
export function acceptCommand(
  { folder, id }: { readonly folder: string; readonly id?: string | undefined },
): string {
  return shellCommand("skyring holds --accept", [folder], id === undefined ? [] : ["--change", id]);
}

/** A time to the second, for texts that people read in any time zone. */
export function utcText(ms: number): string {
  return `${isoTime(ms).slice(0, 19).replace("T", " ")} UTC`;
}
