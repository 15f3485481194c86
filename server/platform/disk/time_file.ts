// Remembers a time over restarts, such as when this node last ended a check of all its blocks.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { readIfThere, writeDurably } from "./durable_file.ts";

export interface TimeFile {
  /** Milliseconds since the epoch; null before the first note. */
  lastAt(): number | null;
  /** Notes a time. If the disk refuses, the time is known until the next start. */
  note(at: number): Promise<void>;
}

/** The mark in a file. @throws {SkyringError} disk_failed */
export async function openTimeFile(path: string): Promise<TimeFile> {
  const saved = Date.parse(new TextDecoder().decode(await readIfThere(path)).trim());
  let lastAt = saved >= 0 ? saved : null;
  let writing = Promise.resolve();
  const write = (at: number) =>
    undefinedIf(isSkyringError, writeDurably(path, `${new Date(at).toISOString()}\n`));
  return {
    lastAt: () => lastAt,
    note: (at) => {
      lastAt = Math.floor(at);
      return writing = writing.then(() => write(at));
    },
  };
}
