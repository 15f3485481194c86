// Turns an error from the operating system into one that names the path and says what to do.

import process from "node:process";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { isDiskFull } from "./disk_errors.ts";

/** A start as root leaves several such files, and each later start fails on only the first. */
const afterRoot = process.platform === "win32"
  ? ""
  : ". If Skyring was ever run as root, restore the owner of its whole folder with chown -R";

/** Advice for known disk errors. Patterns match the message, since SQLite errors have no errno. */
const explanations: readonly (readonly [pattern: RegExp, text: string])[] = [
  [
    /\bEROFS\b|Read-only file system \(/,
    "its disk is mounted read-only. Mount it read-write; if the system log shows disk errors, " +
    "check the file system first",
  ],
  [
    /\bEIO\b|Input\/output error \(|disk I\/O error/,
    "the disk reported an I/O error. Check the system log, the cable and the disk's SMART " +
    "status, and replace the disk if this recurs",
  ],
  [
    /\bEACCES\b|Permission denied \(|Operation not permitted \(|Access is denied/,
    "the current user has no permission to use it. Check its owner and permissions" + afterRoot,
  ],
  [
    /readonly database|unable to open database file/,
    "it cannot be opened for writing. Check its owner and permissions, and that its disk is " +
    "mounted read-write" + afterRoot,
  ],
];

/** The state of the disk and the remedy; undefined if the error is not a known disk error. */
export function explainDiskError(cause: unknown): string | undefined {
  if (isDiskFull(cause)) return "the disk or quota is full. Free some space on this disk";
  return explanations.find(([pattern]) => pattern.test(messageOf(cause)))?.[1];
}

/** A `disk_failed` error that reads "Cannot ACTION PATH: state. Remedy". */
export function diskFailure(
  cause: unknown,
  { action, path }: { readonly action: string; readonly path: string },
): SkyringError {
  const text = explainDiskError(cause) ?? messageOf(cause);
  const options = { cause, data: { path } };
  return new SkyringError("disk_failed", `Cannot ${action} ${path}: ${text}`, options);
}

/**
 * Converts a known operating system disk error into a `disk_failed` error that names the path and a
 * remedy. Any other error is returned unchanged.
 */
export function withDiskAdvice(error: unknown, folder: string): unknown {
  if (error instanceof SkyringError || explainDiskError(error) === undefined) return error;
  // Take the quoted path from Deno's error message. Errors on an already open file have no path, so
  // name the data folder instead.
  const path = /'([^']+)'/.exec(messageOf(error))?.[1] ?? folder;
  return diskFailure(error, { action: "use", path });
}
