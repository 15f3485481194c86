// Runs the gate's randomized tests with a new seed, to reach cases that its fixed seed does not.

import assert from "node:assert/strict";
import { root } from "../gate/jobs.ts";
import { filesReaching } from "../gate/references.ts";
import { gateFiles } from "../gate/run_suites.ts";
import { testLockPath } from "../gate/lock_files.ts";

Deno.test("the gate's randomized tests pass with a fresh seed", async () => {
  const seed = Deno.env.get("SKYRING_SEED") || String(Math.floor(Math.random() * 2 ** 30));
  const files = filesReaching(gateFiles(["tests"]), { targets: ["tests/seed.ts"], root });
  assert.ok(files.length > 0);
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: ["test", "-A", "--no-check", `--lock=${testLockPath}`, "--reporter=dot", ...files],
    cwd: root,
    env: { SKYRING_SEED: seed },
    stdin: "null",
  }).spawn().status;
  assert.ok(success, `Repeat the failed tests above with SKYRING_SEED=${seed}`);
});
