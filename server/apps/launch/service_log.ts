// Limits the size of a service's log file on macOS and Windows, whose service managers do not. A
// full log is copied to NAME.log.1 and then truncated, because launchd's descriptor would follow a
// renamed file. Lines written between the two steps are lost. Node.js loads this file, too.

import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  copyFileSync,
  fstatSync,
  readdirSync,
  statSync,
  truncateSync,
} from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setInterval } from "node:timers";

/** The size at which a log is rotated. */
export const logBytesMax = 10 * 2 ** 20;
const checkMs = 60_000;

/** Keeps rotating the file to which standard error appends, if it is in `folder`. @throws never */
export function limitOwnLog(folder: string): void {
  try {
    const own = fstatSync(2);
    if (!own.isFile()) return;
    for (const name of readdirSync(folder)) {
      const path = join(folder, name);
      const { dev, ino } = statSync(path);
      if (dev !== own.dev || ino !== own.ino) continue;
      rotateIfFull(path);
      setInterval(() => rotateIfFull(path), checkMs).unref();
    }
  } catch {
    // Without that folder, this process is not a service.
  }
}

/**
 * Runs this program's executable, and appends its output to a rotated log. Windows needs this extra
 * process, because cmd.exe locks a file to which it redirects. @returns the exit code
 */
export async function runWithLog(args: readonly string[], path: string): Promise<number> {
  const child = spawn(process.execPath, [...args], { stdio: ["ignore", "pipe", "pipe"] });
  const append = (bytes: Uint8Array): void => {
    rotateIfFull(path);
    try {
      appendFileSync(path, bytes);
    } catch {
      // A full disk or a locked log must not stop the service.
    }
  };
  child.stdout.on("data", append);
  child.stderr.on("data", append);
  const [code] = await once(child, "close");
  return code ?? 1;
}

function rotateIfFull(path: string): void {
  try {
    if (statSync(path).size < logBytesMax) return;
    try {
      copyFileSync(path, `${path}.1`);
    } finally {
      truncateSync(path); // A disk that has no space for the copy needs this most.
    }
  } catch {
    // The log is missing or locked, and the next check tries again.
  }
}
