// Turns names of the pool into local paths. Other people chose these names. So a path must stay
// inside the user's folder and must have no special meaning on the local system.

import { posix, win32 } from "node:path";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { printable } from "../../../shared/base/visible.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { reservedPrefix, segmentFault, windowsFault } from "../../../shared/base/local_names.ts";

const partPrefix = `${reservedPrefix}part-`;
const partHashCharacters = 32;

/**
 * The local path of the file `name` under the folder `root`.
 * @throws {CliFailure} failed, when `system` cannot have a file with that name
 */
export function localPath(
  root: string,
  name: string,
  system: typeof Deno.build.os = Deno.build.os,
): string {
  const segments = name.split("/");
  const refuse = (why: string): never => {
    const message =
      `Cannot download ${printable(name)} under its own name: ${why}; download only this file, ` +
      "and choose a local name";
    throw new CliFailure(exitCodes.failed, message);
  };
  for (const segment of segments) {
    const why = segmentFault(segment) ?? (system === "windows" ? windowsFault(segment) : undefined);
    if (why !== undefined) refuse(why);
  }
  return (system === "windows" ? win32 : posix).join(root, ...segments);
}

/** Whether a local name is that of an incomplete file, or of the note beside one. */
export function isPartName(fileName: string): boolean {
  return fileName.startsWith(partPrefix);
}

/** The name of a file while it is incomplete. @throws never */
export function partName(fileName: string): string {
  return partPrefix + toHex(sha256Text(fileName)).slice(0, partHashCharacters);
}

/** Whether a local name belongs to an unfinished pull or to `sync`. @throws never */
export function isOwnName(fileName: string): boolean {
  return fileName.toLowerCase().startsWith(reservedPrefix);
}
