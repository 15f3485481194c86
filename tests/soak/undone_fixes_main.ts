// Checks that the random stories find real bugs, by undoing past fixes one at a time. It
// fails if a bug escapes, a patch no longer fits, or a seed fails without its patch.
// It can take hours, so its name keeps it out of the nightly run:
//
//   deno task soak tests/soak/undone_fixes_main.ts -- FLAGS
//
//   --seconds=N    CPU time for each fix (600)       --seed=N   the first seed (that of each fix)
//   --fix=COMMIT   only this fix; may be repeated

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { type Fix, fixes } from "./undone_fixes.ts";
import { testLockPath } from "../gate/lock_files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const options = {
  seconds: { type: "string", default: "600" },
  seed: { type: "string" },
  fix: { type: "string", multiple: true },
} as const;
const { values } = parseArgs({ args: Deno.args, options, strict: false });
/** The results of seeds without a patch. One seed often finds several bugs. */
const controls = new Map<string, { failure: string | undefined }>();

Deno.test("the stories find the bug of every undone fix", async (test) => {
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
  const faulty = new Set<number>();
  for (const fix of selected) {
    await test.step(`${fix.commit}: ${fix.bug}`, async () => {
      assert.ok(await isFound(fix, { copy, faulty }), "the bug has escaped");
      found++;
    });
  }
  console.log(`Found ${found} of ${selected.length}, in up to ${values.seconds} CPU s each`);
  assert.deepEqual([...faulty], [], "these seeds fail without a patch");
});

/** A seed that also fails with the fix is added to `faulty`, and the search continues. */
async function isFound(
  fix: Fix,
  { copy, faulty }: { copy: string; faulty: Set<number> },
): Promise<boolean> {
  const start = Number(values.seed ?? fix.seed);
  let [first, spent] = [start, 0];
  do {
    using patched = undo(fix, copy);
    const { last, seconds, failure } = await search(fix, {
      copy,
      first,
      seconds: Number(values.seconds) - spent,
    });
    patched.dispose();
    [first, spent] = [last + 1, spent + Math.max(1, seconds)];
    if (failure === undefined) break;
    const key = `${fix.search} ${last}`;
    const control = controls.get(key) ?? await search(fix, { copy, first: last, seconds: 0 });
    controls.set(key, control);
    if (control.failure === undefined) {
      const effort = `after ${last - start} other seeds and ${spent} CPU s`;
      console.log(`${fix.commit}: found by seed ${last}, ${effort}\n${failure}`);
      return true;
    }
    console.log(`Seed ${last} fails unpatched:\n${control.failure}`);
    faulty.add(last);
  } while (spent < Number(values.seconds));
  console.log(`${fix.commit}: not found in ${first - start} runs from seed ${start}`);
  return false;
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

/** Runs seeds in the copy. @returns the last seed, the CPU time before it, and any failure */
async function search(
  fix: Fix,
  { copy, first, seconds }: { copy: string; first: number; seconds: number },
): Promise<{ last: number; seconds: number; failure: string | undefined }> {
  const program = ["run", "-A", `--lock=${testLockPath}`, "tests/soak/seed_search_main.ts"];
  const args = [...program, fix.search ?? "one-node", `${first}`, `${seconds}`];
  const result = await new Deno.Command(Deno.execPath(), { args, cwd: copy }).output();
  const decoder = new TextDecoder();
  const [, last, spent] =
    [...decoder.decode(result.stdout).matchAll(/^trying (\d+) after (\d+) s$/gm)].at(-1) ?? [];
  const errors = decoder.decode(result.stderr);
  assert.ok(last && !result.signal, `Cannot run the seeds: ${result.signal ?? errors}`);
  return {
    last: Number(last),
    seconds: Number(spent),
    failure: result.success ? undefined : errors.split("\nAgain:")[0],
  };
}
