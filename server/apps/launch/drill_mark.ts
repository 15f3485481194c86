// How a killed node tells its next start about the failure drill. The process must really exit, so
// it leaves a file in its data folder. Node.js loads this file, too.

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { readTextFile } from "../../platform/disk/text_file.ts";

/** With this exit code (EX_TEMPFAIL), a node asks its launcher or service to start it again. */
export const drillExitCode = 75;

/** The file holds the downtime in milliseconds. It is empty if the node stays down. */
export function killMarkOf(folder: string): string {
  return join(folder, "killed");
}

/** The downtime of the timed drill that has just killed this folder's node, if there is one. */
export function readDowntimeMs(folder: string): number | undefined {
  const mark = killMarkOf(folder);
  return existsSync(mark) && Number(readTextFile(mark)) || undefined;
}

/** The N of the default data folder `node-N` whose node is about to return from a timed drill. */
export function findDrillFolder(dataRoot: string): number | undefined {
  for (const name of existsSync(dataRoot) ? readdirSync(dataRoot) : []) {
    const number = /^node-(\d+)$/.exec(name)?.[1];
    if (number !== undefined && readDowntimeMs(join(dataRoot, name))) return Number(number);
  }
  return undefined;
}
