// Measures how many real bugs the random stories find, by undoing past fixes one at a time. It
// fails if a patch no longer fits or a seed fails without its patch, but not if a bug escapes.
// It takes hours, so its name keeps it out of the nightly run:
//
//   deno task soak tests/soak/undone_fixes_main.ts -- FLAGS
//
//   --seconds=N    CPU time for each fix (600)       --seed=N   the first seed
//   --fix=COMMIT   only this fix; may be repeated

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { type Fix, fixes } from "./undone_fixes.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const options = {
  seconds: { type: "string", default: "600" },
  seed: { type: "string" },
  fix: { type: "string", multiple: true },
} as const;
const { values } = parseArgs({ args: Deno.args, options, strict: false });

Deno.test("count the undone fixes that new seeds find", async (test) => {
  const selected = values.fix?.map((name) =>
    fixes.find(({ commit }) => commit === name) ??
      assert.fail(`Cannot undo ${name}: it is not listed in undone_fixes.ts`)
  ) ?? fixes;
  // loadBroken() cannot copy a whole node, which needs dynamic imports and the JSX settings.
  using cleanup = new DisposableStack();
  const copy = Deno.makeTempDirSync({ prefix: "skyring-undone-" });
  cleanup.defer(() => Deno.removeSync(copy, { recursive: true }));
  for (const name of ["deno.json", "deno.lock", "shared", "server", "web", "tests"]) {
    cpSync(join(root, name), join(copy, name), { recursive: true });
  }
  // Report an outdated patch now, not after hours.
  for (const fix of selected) undo(fix, copy).dispose();
  let found = 0;
  for (const fix of selected) {
    await test.step(`${fix.commit}: ${fix.bug}`, async () => {
      if (await isFound(fix, copy)) found++;
    });
  }
  console.log(`Found ${found} of ${selected.length}, in up to ${values.seconds} CPU s each`);
});

async function isFound(fix: Fix, copy: string): Promise<boolean> {
  const first = Number(values.seed ?? Math.floor(Math.random() * 1e9));
  using patched = undo(fix, copy);
  const { last, failure } = await search(fix, { copy, first, seconds: Number(values.seconds) });
  patched.dispose();
  const tried = `${last - first + 1} runs from seed ${first}`;
  if (failure === undefined) {
    console.log(`${fix.commit}: not found in ${tried}`);
    return false;
  }
  const control = await search(fix, { copy, first: last, seconds: 0 });
  assert.ok(control.failure === undefined, `Seed ${last} fails unpatched:\n${control.failure}`);
  console.log(`${fix.commit}: found by seed ${last}, in ${tried}\n${failure.split("\nAgain:")[0]}`);
  return true;
}

/** Patches the copy until the result is disposed. */
function undo({ commit, patches }: Fix, copy: string): DisposableStack {
  using restore = new DisposableStack();
  for (const { file, from, to } of patches) {
    const path = join(copy, file);
    const text = Deno.readTextFileSync(path);
    const parts = text.split(from);
    assert.equal(parts.length, 2, `Cannot undo ${commit}: expected once in ${file}: ${from}`);
    restore.defer(() => Deno.writeTextFileSync(path, text));
    Deno.writeTextFileSync(path, parts.join(to));
  }
  return restore.move();
}

/** Runs seeds in the copy. @returns the last seed, and its report if it failed */
async function search(
  fix: Fix,
  { copy, first, seconds }: { copy: string; first: number; seconds: number },
): Promise<{ last: number; failure: string | undefined }> {
  const program = ["run", "-A", "--no-check", "tests/soak/seed_search_main.ts"];
  const args = [...program, fix.search ?? "one-node", `${first}`, `${seconds}`];
  const result = await new Deno.Command(Deno.execPath(), { args, cwd: copy }).output();
  const decoder = new TextDecoder();
  const last = decoder.decode(result.stdout).match(/(?<=^trying )\d+$/gm)?.at(-1);
  const errors = decoder.decode(result.stderr);
  assert.ok(last && !result.signal, `Cannot run the seeds: ${result.signal ?? errors}`);
  return { last: Number(last), failure: result.success ? undefined : errors };
}
