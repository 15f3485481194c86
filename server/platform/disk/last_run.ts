// What a start knows about the run before it, from the file `last-run.json`: whether the database
// needs a check, and whether it is exactly as that run left it. Only then may the start use what
// that run saved to spare it a walk over all names.
//
//   the last run        the machine        check of a large database      saved state
//   stopped in order    any                none                           used
//   was killed          has run since      beside all work                used
//   was killed          started again      before this node votes         not used
//
// A killed process leaves all that it wrote in the system's cache, so it cannot damage the file. A
// loss of power can, if the disk has lied about a sync. A copy of a folder in use can, too.
//
// Invariant: a check that was due stays due until it has passed, however the runs end. Releases
// that do not know this file count their starts and change the database's time, which shows.

import { join } from "node:path";
import * as v from "valibot";
import { parseJsonAs } from "../work/json.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";
import { databaseFile } from "./renewal.ts";

const lastRunFile = "last-run.json";
/** The system tells its uptime in whole seconds, and the clock is adjusted a little. */
const bootSlackMs = 3_000;

const checks = ["none", "beside work", "before votes", "before start"] as const;

/** When a database must be checked. Later ones are stricter. */
export type DueCheck = typeof checks[number];

const noteSchema = v.object({
  /** The node's id and the number of its start. */
  run: v.string(),
  due: v.picklist(checks),
  /** The machine during that run, and which file the database was. */
  bootAt: v.nullable(v.number()),
  at: v.number(),
  file: v.string(),
  /** After a stop in order: size and time of the database. */
  stoppedAs: v.optional(v.string()),
});

/** What a run has noted. */
export type RunNote = v.InferOutput<typeof noteSchema>;

/** The machine and the database file, now. `bootAt` is null if the system does not tell it. */
export type RunFacts = Required<Omit<RunNote, "run" | "due">>;

/** The run that was the last to change the database. */
export interface LastRun {
  readonly run: string;
  /** Whether files that it wrote without a sync are complete. */
  readonly isSameBoot: boolean;
}

/** The name of one start of a node. */
export function runName(id: string, starts: number): string {
  return `${id} ${starts}`;
}

/** The facts of a data folder. Look before its database is opened, or after it was closed. */
export async function runFactsOf(folder: string): Promise<RunFacts> {
  const info = await Deno.stat(join(folder, databaseFile)).catch(() => undefined); // a new folder
  const at = Date.now();
  return {
    at,
    bootAt: bootTime(at),
    file: `${info?.dev} ${info?.ino} ${info?.birthtime?.getTime()}`,
    stoppedAs: `${info?.size} ${info?.mtime?.getTime()}`,
  };
}

/** When the machine started, by the wall clock that shows `now`; null if that is unknown. */
function bootTime(now: number): number | null {
  const ms = uptimeMs();
  return ms === undefined ? null : now - ms;
}

/** How long ago the machine started; undefined if that is unknown. */
export function uptimeMs(): number | undefined {
  try {
    return Deno.osUptime() * 1_000;
  } catch {
    return undefined; // without the permission, each crash counts as a loss of power
  }
}

/** The note of a folder; "unreadable" if it is damaged. @throws {SkyringError} disk_failed */
export async function readRunNote(folder: string): Promise<RunNote | "unreadable" | undefined> {
  const bytes = await readIfThere(join(folder, lastRunFile));
  return bytes && (parseJsonAs(noteSchema, bytes) ?? "unreadable");
}

/** Replaces the note. @throws {SkyringError} disk_failed */
export function writeRunNote(folder: string, note: RunNote): Promise<void> {
  return writeDurably(join(folder, lastRunFile), `${JSON.stringify(note)}\n`);
}

/** Notes damage at once, since the process ends next. It never throws. */
export function noteDamage(folder: string, run: string): void {
  const note: RunNote = { run, due: "before start", bootAt: null, at: 0, file: "" };
  try {
    Deno.writeTextFileSync(join(folder, lastRunFile), JSON.stringify(note), { mode: 0o600 });
  } catch {
    // The disk has failed. The next start finds the log of a crash, and checks for that reason.
  }
}

/** Judges a start. `run` names the start that the node's identity counted last. */
export function judgeStart(
  note: RunNote | "unreadable" | undefined,
  { facts, wasUnclean, run }: {
    readonly facts: RunFacts;
    readonly wasUnclean: boolean;
    readonly run: string;
  },
): { readonly due: DueCheck; readonly last: LastRun | undefined } {
  if (note === "unreadable") return { due: "before votes", last: undefined };
  if (note === undefined) return { due: wasUnclean ? "before votes" : "none", last: undefined };
  // A machine without a battery begins at the same time after each start, so its clock goes back.
  const isSameBoot = note.bootAt !== null && facts.bootAt !== null && note.at <= facts.at &&
    Math.abs(note.bootAt - facts.bootAt) <= bootSlackMs && note.file === facts.file;
  // Whatever opens the database after a crash removes its log, also a start that is refused.
  const hasStopped = !wasUnclean && note.stoppedAs !== undefined;
  const ofStop = hasStopped ? "none" : isSameBoot ? "beside work" : "before votes";
  const due = checks.indexOf(note.due) > checks.indexOf(ofStop) ? note.due : ofStop;
  const isAsLeft = wasUnclean ? isSameBoot : note.stoppedAs === facts.stoppedAs;
  return { due, last: isAsLeft && note.run === run ? { run, isSameBoot } : undefined };
}
