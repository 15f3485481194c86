// Entry of `deno task lock`: updates the tests' lock file, and derives deno.lock from it. Tests
// therefore run the same version of every package as users do.

import { pruneLock, readLock, specifiersIn, testLockPath, testPackageFiles } from "./lock_files.ts";

const files = testPackageFiles();
install([]);
install(["--entrypoint", ...files]);
writePruned(testLockPath, ["deno.json", ...files]);
writePruned("deno.lock", ["deno.json"]);

function install(flags: readonly string[]): void {
  const args = ["install", "--quiet", `--lock=${testLockPath}`, ...flags];
  const { code } = new Deno.Command(Deno.execPath(), { args, stderr: "inherit" }).outputSync();
  if (code !== 0) Deno.exit(code);
}

/** Writes the part of the tests' lock file that these files need. */
function writePruned(path: string, importers: readonly string[]): void {
  const lock = pruneLock(readLock(testLockPath), specifiersIn(importers));
  Deno.writeTextFileSync(path, `${JSON.stringify(lock, undefined, 2)}\n`);
}
