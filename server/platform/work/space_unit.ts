// Finds the unit in which a file system counts its space. Deno's statfs() reports the preferred
// write size instead. The two differ on shared folders of virtual machines: 1 MiB and 4 KiB with
// Docker Desktop. ZFS and NFS really have large units, so no rule of thumb works, but `df` knows.
//
// A node may not start programs, so its launcher measures for it. Node.js runs this file, too.

import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { dirname } from "node:path";
import process from "node:process";

/** The launcher's measurements as JSON: bytes per unit, by device number. */
const unitsVariable = "SKYRING_SPACE_UNITS";
/** A reported size up to this is the true unit. */
const usualBytesMax = 4_096;
const dfMsMax = 5_000;
const measured = new Map<number, number>();

interface Counts {
  readonly bsize: number;
  readonly blocks: number;
}

/** Bytes per unit of the counts that statfs() returned for `path`. @throws if it does not exist */
export function spaceUnitOf(path: string, counts: Counts): number {
  if (counts.bsize <= usualBytesMax || process.platform === "win32") return counts.bsize;
  const { dev } = fs.statSync(path);
  const unit = measured.get(dev) ?? inheritedUnit(dev) ?? measureUnit(path, counts) ?? counts.bsize;
  measured.set(dev, unit);
  return unit;
}

/** The variables that tell a child process the units of these paths, which need not exist. */
export function spaceUnitVariables(paths: readonly string[]): Record<string, string> {
  for (let path of paths) {
    while (!fs.existsSync(path) && dirname(path) !== path) path = dirname(path);
    try {
      spaceUnitOf(path, fs.statfsSync(path));
    } catch {
      // The node reports what is wrong with its folder.
    }
  }
  return { [unitsVariable]: JSON.stringify(Object.fromEntries(measured)) };
}

function inheritedUnit(device: number): number | undefined {
  return JSON.parse(process.env[unitsVariable] ?? "{}")[device];
}

function measureUnit(path: string, { blocks, bsize }: Counts): number | undefined {
  if ("Deno" in globalThis && Deno.permissions.querySync({ name: "run" }).state !== "granted") {
    return undefined;
  }
  const { stdout } = spawnSync("df", ["-Pk", "--", path], { encoding: "utf8", timeout: dfMsMax });
  const totalKibibytes = Number(/\s(\d+)\s+\d+\s+-?\d+\s+\d+%/.exec(stdout ?? "")?.[1]);
  if (!(totalKibibytes > 0 && blocks > 0)) return undefined;
  // Units are powers of two, and the total of a ZFS dataset can change between the two readings.
  return Math.min(bsize, 2 ** Math.round(Math.log2(totalKibibytes * 1_024 / blocks)));
}
