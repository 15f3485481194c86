// Other versions of Deno, and the files that must name the same versions.

import assert from "node:assert/strict";
import {
  denoVersion,
  knownV8Flags,
  requireNewDeno,
} from "../../../../../server/apps/launch/deno_program.ts";
import { programFolder } from "../../../../../server/platform/program/program.ts";
import { version } from "../../../../../shared/base/version.ts";

function asDeno<T>(deno: string, run: () => T): T {
  const real = Deno.version;
  const set = (value: typeof real) => Object.defineProperty(Deno, "version", { value });
  set({ ...real, deno });
  try {
    return run();
  } finally {
    set(real);
  }
}

Deno.test("requireNewDeno() refuses an old Deno in one sentence", () => {
  const message = 'Skyring needs Deno 2.9 or later, but this is Deno 2.8.3: run "deno upgrade"';
  assert.throws(() => asDeno("2.8.3", requireNewDeno), { message });
  assert.throws(() => asDeno("1.46.3", requireNewDeno), /needs Deno 2\.9/);
  for (const deno of ["2.9.0", "2.10.1", "3.0.0-rc.1"]) asDeno(deno, requireNewDeno);
});

Deno.test("knownV8Flags() leaves out what the V8 of a later Deno does not know", () => {
  const known = ["--max-semi-space-size=4", "--no-parallel-scavenge"];
  const flags = ["--dropped=1", ...known, "--no-longer-there"];
  assert.deepEqual(asDeno("3.0.0", () => knownV8Flags(flags)), known);
});

Deno.test("Deno's echo of a user's task fits one line", () => {
  const { tasks } = JSON.parse(Deno.readTextFileSync(`${programFolder}/deno.json`));
  for (const name of ["node", "cluster", "gateway", "edge", "cli", "install", "package"]) {
    assert.ok(`Task ${name} ${tasks[name].command}`.length <= 80, name);
  }
});

Deno.test("package.json, the image and the gate name the versions of the sources", () => {
  const read = (path: string) => Deno.readTextFileSync(`${programFolder}/${path}`);
  const manifest = JSON.parse(read("package.json"));
  assert.deepEqual([manifest.version, manifest.config.deno], [version, denoVersion]);
  assert.ok(read("Dockerfile").includes(`deno:${denoVersion}\n`));
  assert.ok(read(".ci/run").includes(`deno_version=${denoVersion}\n`));
  // Each `deno task` would download them.
  assert.deepEqual(Object.keys(manifest).filter((key) => /dependencies/i.test(key)), []);
});
