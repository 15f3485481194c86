// A checkout starts its nodes from one script in `built/`. Deno needs three times as long to load
// the same code from its two thousand files. The script's name holds a stamp of the sources, so one
// of earlier sources is never run. server/apps/package/bundle_main.ts makes it.

import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";

/** Where the script of a checkout's present sources lies, once it is made. @throws system errors */
export function builtNodeOf(checkout: string): string {
  const stamp = stampOf(checkout, ["server", "shared", "web"]).slice(0, 16);
  return join(checkout, "built", `node-${stamp}.js`);
}

/**
 * What a bundle is made of, by size and time of each file: quicker than to read them.
 * @throws system errors
 */
export function stampOf(checkout: string, folders: readonly string[]): string {
  // Every command imports this file, but only a checkout needs node:crypto, which is slow to load.
  const hash = process.getBuiltinModule("node:crypto").createHash("sha256");
  const note = (path: string): void => {
    const { size, mtimeMs } = statSync(join(checkout, path));
    hash.update(`${path} ${size} ${mtimeMs}\n`);
  };
  const walk = (folder: string): void => {
    const entries = readdirSync(join(checkout, folder), { withFileTypes: true });
    for (const entry of entries.sort((one, other) => one.name < other.name ? -1 : 1)) {
      if (entry.isDirectory()) walk(`${folder}/${entry.name}`);
      else if (!entry.name.startsWith(".")) note(`${folder}/${entry.name}`);
    }
  };
  for (const folder of folders) walk(folder);
  for (const path of ["deno.json", "deno.lock", "server/apps/package/bundle_main.ts"]) note(path);
  return hash.digest("hex");
}
