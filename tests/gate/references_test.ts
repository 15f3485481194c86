import assert from "node:assert/strict";
import { inFolder } from "../temp_folder.ts";
import { needing } from "./needs.ts";
import { affectedFiles, changedFiles } from "./references.ts";

Deno.test("affectedFiles() follows imports, workers, programs and pages, but not types", () =>
  inFolder(async (root) => {
    const sources = {
      "imports.ts": 'import "./server/pool.ts";',
      "types.ts": 'import type {\n  Pool,\n} from "./server/pool.ts";',
      "starts.ts": "run(`${checkout}/server/pool.ts --help`);",
      "reads.ts": 'read("docs/pool.md");',
      "server/pool.ts": 'new Worker(new URL("./deleted.ts", import.meta.url));',
    };
    await Deno.mkdir(`${root}/server`);
    for (const [path, text] of Object.entries(sources)) {
      await Deno.writeTextFile(`${root}/${path}`, text);
    }
    const tests = Object.keys(sources).slice(0, -1);
    const affectedBy = (...changed: string[]) => affectedFiles(tests, { changed, root });
    assert.deepEqual(affectedBy("server/deleted.ts"), ["imports.ts", "starts.ts"]);
    assert.deepEqual(affectedBy("docs/pool.md", "types.ts"), ["types.ts", "reads.ts"]);
    assert.deepEqual(affectedBy("deno.json"), tests);
    assert.deepEqual(affectedBy(), []);
  }));

Deno.test(
  needing(["git"], "changedFiles() lists new files, and both names of a rename"),
  () =>
    inFolder(async (root) => {
      const commit = "git -c user.name=t -c user.email=t@example.org commit -qm t";
      const script = `git init -q; echo a >a; git add a; ${commit}; git mv a b; ${commit}; echo >c`;
      await new Deno.Command("sh", { args: ["-c", script], cwd: root }).output();
      assert.deepEqual(changedFiles("HEAD", root), ["c"]);
      assert.deepEqual(changedFiles("HEAD~", root), ["a", "b", "c"]);
      assert.throws(() => changedFiles("missing", root), /Cannot list the changes since missing/);
    }),
);
