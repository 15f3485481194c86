// Writes, lists and deletes the files of services. It touches only those that it has made.

import { Buffer } from "node:buffer";
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { removeIfThere, writeDurably } from "../../platform/disk/durable_file.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { misuse } from "../../command/cli_failure.ts";
import { madeMark, type ServiceFile, type ServiceManager } from "./service_manager.ts";
import { flushNames } from "../../platform/disk/flush.ts";

/** The names of the services that `service install` has made, sorted. */
export function installedIn({ folder, ending }: ServiceManager): string[] {
  const files = existsSync(folder) ? readdirSync(folder) : [];
  return files.filter((file) => file.startsWith("skyring") && file.endsWith(ending))
    .filter((file) => isOurs(join(folder, file)))
    .map((file) => file.slice(0, -ending.length)).sort();
}

function isOurs(path: string): boolean {
  try {
    return readTextFile(path)?.includes(madeMark) === true;
  } catch {
    return false; // a folder, or a file that this user may not read
  }
}

/** Refuses to replace a file that somebody else wrote. @throws {CliFailure} usage */
export function requireOwnFiles(files: readonly ServiceFile[]): void {
  const foreign = files.find(({ path }) => existsSync(path) && !isOurs(path));
  if (foreign !== undefined) {
    const advice = "move the file elsewhere, or choose another name with --service";
    throw misuse(`Cannot replace ${foreign.path}: this command did not create it; ${advice}`);
  }
}

/** Writes the files of a service. @throws {SkyringError} bad_setting, disk_failed */
export async function writeFiles(files: readonly ServiceFile[]): Promise<void> {
  requireOwnFiles(files);
  // The definition comes last, so that it never lacks its other files.
  for (const { path, text, isPrivate, isUtf16 } of files.toReversed()) {
    await Deno.mkdir(dirname(path), { recursive: true });
    const bytes = isUtf16 ? Buffer.from(`\uFEFF${text}`, "utf16le") : Buffer.from(text);
    await writeDurably(path, bytes, { mode: isPrivate ? 0o600 : 0o644 });
    await flushNames([path]);
  }
}

/** Deletes the files of a service. @throws system errors */
export async function removeFiles(manager: ServiceManager, name: string): Promise<void> {
  const paths = [join(manager.folder, name + manager.ending), ...manager.otherPaths(name)];
  for (const path of paths) await removeIfThere(path);
  await flushNames(paths);
}
