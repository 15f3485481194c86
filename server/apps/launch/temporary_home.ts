// The home folder of `skyring node --temporary`. Its launcher and its node each erase it, so that
// it goes even if one of them is killed. If both are, a later temporary node erases it. Node.js
// loads this file, too.

import { lstatSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import process from "node:process";
import { messageOf } from "../../../shared/base/errors.ts";

/** Set by the launcher. It is no setting, so that no file or flag can have a real home erased. */
export const temporaryHomeVariable = "SKYRING_TEMPORARY_HOME";

/** The number is the launcher's process ID. */
const homeName = /^skyring-temporary-(\d+)-\w+$/;
/** A launcher keeps touching its folder. In another container, its process ID proves nothing. */
const abandonedAfterMs = 60_000;

/** Creates a folder that only this user can read. @throws system errors */
export function createTemporaryHome(): string {
  return mkdtempSync(join(tmpdir(), `skyring-temporary-${process.pid}-`));
}

/** This process's temporary home; undefined for any other node. */
export function temporaryHome(): string | undefined {
  const folder = process.env[temporaryHomeVariable];
  return folder !== undefined && homeName.test(basename(folder)) ? folder : undefined;
}

/** @throws system errors */
export function eraseHome(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
}

/** Erases this user's temporary homes whose launchers are gone. @throws system errors */
export function eraseAbandonedHomes(): void {
  for (const name of readdirSync(tmpdir())) {
    const pid = homeName.exec(name)?.[1];
    if (pid === undefined || isRunning(Number(pid))) continue;
    const folder = join(tmpdir(), name);
    const info = lstatSync(folder, { throwIfNoEntry: false });
    if (!info?.isDirectory() || info.uid !== (process.getuid?.() ?? info.uid)) continue;
    try {
      if (Date.now() - info.mtimeMs > abandonedAfterMs) eraseHome(folder);
    } catch (error) {
      console.error(`skyring: Cannot erase ${folder}: ${messageOf(error)}`);
    }
  }
}

/** Whether a process of any user has this ID. */
export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return Reflect.get(error as object, "code") !== "ESRCH";
  }
}
