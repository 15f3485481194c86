// The files of a renewal: a node whose database or identity is damaged or lost starts as a new node
// in the same folder. The old files move to `damaged/`, and nothing there is ever replaced. The
// file `renewing` names that folder until the new node is in a pool and has all its names.
//
// Invariant: `renewing` is on disk before anything moves. So after a crash the next start goes on
// with the renewal, and never takes the folder for a new one.

import { join } from "node:path";
import * as v from "valibot";
import { undefinedIf } from "../../../shared/base/errors.ts";
import { parseJsonAs } from "../work/json.ts";
import { isMissingFile } from "./disk_errors.ts";
import { readIfThere, removeIfThere, statIfThere, writeDurably } from "./durable_file.ts";
import { diskFailure } from "./disk_failure.ts";
import { syncFolder } from "../work/system.ts";

/** The database of a data folder. */
export const databaseFile = "skyring.db";

const renewingFile = "renewing";
const setAside = ["identity", `${databaseFile}-wal`, `${databaseFile}-shm`, databaseFile];
const markSchema = v.object({ kept: v.pipe(v.string(), v.regex(/^damaged/)), moved: v.boolean() });

type Mark = v.InferOutput<typeof markSchema>;

/** The advice at the end of a message about a damaged file. */
export const damageAdvice =
  "Start the node again with --renew. The node keeps its blocks, and recovers file names from " +
  "its snapshots, the other nodes or the readable parts of its database";

/** Whether a node ran in this folder before. @throws system errors */
export async function holdsDatabase(folder: string): Promise<boolean> {
  return ((await statIfThere(join(folder, databaseFile)))?.size ?? 0) > 0;
}

/**
 * Moves database and identity aside. The caller holds the folder's lock.
 * @returns the folder that has them now @throws {SkyringError} disk_failed
 */
export async function beginRenewal(folder: string): Promise<string> {
  let kept = "damaged";
  for (let count = 2; await statIfThere(join(folder, kept)); count++) kept = `damaged-${count}`;
  await writeMark(folder, { kept, moved: false });
  await moveAside(folder, kept);
  return join(folder, kept);
}

/** Ends a move that a crash has interrupted. @throws {SkyringError} disk_failed */
export async function resumeRenewal(folder: string): Promise<void> {
  const mark = await readMark(folder);
  if (mark?.moved === false) await moveAside(folder, mark.kept);
}

/** The folder of the old files; undefined without a renewal. @throws {SkyringError} disk_failed */
export async function renewalIn(folder: string): Promise<string | undefined> {
  const mark = await readMark(folder);
  return mark && join(folder, mark.kept);
}

/** Notes that the new node needs the old files no more. They stay. @throws system errors */
export async function endRenewal(folder: string): Promise<void> {
  if (await removeIfThere(join(folder, renewingFile))) await syncFolder(folder);
}

async function readMark(folder: string): Promise<Mark | undefined> {
  const bytes = await readIfThere(join(folder, renewingFile));
  return bytes && (parseJsonAs(markSchema, bytes) ?? { kept: "damaged", moved: true });
}

function writeMark(folder: string, mark: Mark): Promise<void> {
  return writeDurably(join(folder, renewingFile), `${JSON.stringify(mark)}\n`);
}

async function moveAside(folder: string, kept: string): Promise<void> {
  try {
    await Deno.mkdir(join(folder, kept), { recursive: true, mode: 0o700 });
    for (const name of setAside) {
      await undefinedIf(isMissingFile, Deno.rename(join(folder, name), join(folder, kept, name)));
    }
    await syncFolder(join(folder, kept));
  } catch (cause) {
    throw diskFailure(cause, { action: "set aside the damaged files in", path: folder });
  }
  await writeMark(folder, { kept, moved: true });
}
