// The files of the manual, which every form of the program carries so that Help works offline.

import { readdirSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isCheckout, programFolder } from "./program.ts";

/** The package's folder for these files. Below it, each has the same path as in a checkout. */
export const packagedManualFolder = "manual";

const folders = ["", "docs/", "docs/files/", "docs/internals/", "web/static/pictures/"];
/** A checkout also contains data folders and secrets, so nothing else may be read. */
const manualPath = new RegExp(
  "^((README|SECURITY|CHANGELOG|ARCHITECTURE|CONTRIBUTING|docs/(internals/)?[\\w-]+)\\.md|" +
    "docs/files/[\\w-]+\\.(yml|json)|web/static/pictures/[\\w-]+\\.(webp|png|gif))$",
);

/** Whether a path, relative to the root of a checkout, belongs to the manual. */
export function isManualPath(path: string): boolean {
  return manualPath.test(path);
}

/** The paths of the manual's files in a checkout. @throws system errors */
export function listManualFiles(checkout: string): string[] {
  return folders
    .flatMap((folder) => readdirSync(join(checkout, folder)).map((name) => folder + name))
    .filter(isManualPath);
}

/** Reads a file of this program's manual; undefined if there is none. @throws system errors */
export async function readManualFile(path: string): Promise<Uint8Array | undefined> {
  if (!isManualPath(path)) return undefined;
  try {
    return await readFile(join(programFolder, isCheckout ? "" : packagedManualFolder, path));
  } catch (error) {
    const code = (error as { readonly code?: string }).code;
    if (code === "ENOENT" || code === "ENAMETOOLONG") return undefined;
    throw error;
  }
}
