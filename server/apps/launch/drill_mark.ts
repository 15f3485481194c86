// How a killed node tells its next start about the failure drill. The process must really exit, so
// it leaves a file in its data folder. Node.js loads this file, too.

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { readTextFile } from "../../platform/disk/text_file.ts";

/** With this exit code (EX_TEMPFAIL), a node asks its launcher or service to start it again. */
export const drillExitCode = 75;

/** What a killed node leaves for its next start. */
export interface Drill {
  /** The node's ID. */
  readonly id: string;
  /** The port at which the other nodes last reached it. */
  readonly p2pPort: number;
  /** The address on which it listened, which the dashboard may have set. Old marks lack it. */
  readonly host?: string;
  /** Absent if the node does not start by itself. */
  readonly downtimeMs?: number;
}

/** The path of the file, which holds a Drill as JSON. */
export function killMarkOf(folder: string): string {
  return join(folder, "killed");
}

/** The drill that has just killed this folder's node, if there is one. */
export function readDrill(folder: string): Drill | undefined {
  try {
    return JSON.parse(readTextFile(killMarkOf(folder)) ?? "");
  } catch {
    return undefined; // The file is missing, empty or incomplete.
  }
}

/** The N of the default data folder `node-N` whose node is about to restart after a drill. */
export function findDrillFolder(dataRoot: string): number | undefined {
  for (const name of existsSync(dataRoot) ? readdirSync(dataRoot) : []) {
    const number = /^node-(\d+)$/.exec(name)?.[1];
    if (number !== undefined && readDrill(join(dataRoot, name))) return Number(number);
  }
  return undefined;
}
