// Keeps a backup's temporary tables from filling their disk, which is often the system's.

import { MiB } from "../../../shared/base/limits.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { measureSpace } from "../../transfer/local/space_budget.ts";

/** Smaller than a cache's reserve, because a restore cannot do without these tables. */
const reserveBytes = 128 * MiB;

/** The error to report if SQLite's temporary folder has no space for `bytes` more. */
export function temporarySpaceFailure(bytes: number): CliFailure | undefined {
  const isWindows = Deno.build.os === "windows";
  const variables = isWindows ? ["TMP", "TEMP"] : ["SQLITE_TMPDIR", "TMPDIR"];
  // This is SQLite's search order. A process that may read none of them is never refused.
  const folders = [
    ...variables.flatMap((name) => Deno.env.get(name) || []),
    ...isWindows ? [] : ["/var/tmp", "/usr/tmp", "/tmp"],
  ];
  const disk = folders.values().map(measureSpace).find(({ total }) => total > 0);
  const free = disk?.free ?? Infinity;
  if (free >= bytes + reserveBytes) return undefined;
  const text = `Cannot index the backup: the temporary folder has ${formatSize(free)} free, and ` +
    `needs at least ${formatSize(bytes + reserveBytes)}. Free some space, or set ` +
    `${variables[0]} to a folder on another disk`;
  return new CliFailure(exitCodes.notEnough, text);
}
