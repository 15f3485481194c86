// What `push` refuses or skips before it sends anything.

import assert from "node:assert/strict";
import { join } from "node:path";
import { partName } from "../../../../../../server/transfer/local/local_name.ts";
import { withVerbs } from "../verb_bench.ts";

Deno.test("push refuses two files that would get one name, and names both", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    for (const name of ["caf\u00e9", "cafe\u0301"]) {
      await Deno.mkdir(join(folder, "dir"), { recursive: true });
      await Deno.writeTextFile(join(folder, "dir", name), name);
    }
    await assert.rejects(run("push", "-r", "dir"), (error: Error) => {
      assert.match(error.message, /dir\/cafe\u0301 and .*dir\/caf\u00e9: .*Unicode form/);
      return true;
    });
    await Deno.mkdir(join(folder, "other"));
    await Deno.writeTextFile(join(folder, "other", "x"), "1");
    await Deno.writeTextFile(join(folder, "x"), "2");
    await assert.rejects(run("push", "x", "other/x"), /\/x and .*other\/x: both .* stored as x$/);
    await assert.rejects(run("push", "x", "x"), /\/x: it was given twice$/);
    assert.equal(pool.files().size, 0);
  });
});

Deno.test("push -r passes unfinished pulls by, and says so", async () => {
  await withVerbs(async ({ folder, pool, run }) => {
    await Deno.mkdir(join(folder, "dir"));
    for (const name of ["film.mp4", partName("other.mp4"), `${partName("other.mp4")}.cid`]) {
      await Deno.writeTextFile(join(folder, "dir", name), "x");
    }
    const { complaints } = await run("push", "-r", "dir");
    assert.deepEqual([...pool.files().keys()], ["dir/film.mp4"]);
    assert.match(complaints, /^skipped .*Skyring's internal files: dir\/\.skyring-part-/);
  });
});

Deno.test("push -r and sync store the others when a name cannot be stored", async () => {
  await withVerbs(async ({ folder, pool, run, warnings }) => {
    const script =
      `mkdir dir && cd dir && touch good "$(printf 'M\\374nchen')" "$(printf 'line\\r')"`;
    await new Deno.Command("sh", { args: ["-c", script], cwd: folder }).output();
    await assert.rejects(run("push", "-r", "dir"), /Cannot upload 2 of 3 files/);
    assert.deepEqual([...pool.files().keys()], ["dir/good"]);
    warnings.length = 0;
    await assert.rejects(run("sync", "--once", "dir", "other"), /Cannot sync 2 of 3 files/);
    assert.match(warnings.join(), /M.nchen: its name is not in UTF-8.*line.*control character/s);
    assert.deepEqual([...pool.files().keys()], ["dir/good", "other/good"]);
  });
});

Deno.test("failures and skipped names of a transfer count no empty folder as a file", async () => {
  await withVerbs(async ({ folder, run }) => {
    const script = `mkdir -p dir/cache/empty && touch dir/cache/a dir/b "dir/$(printf 'line\\r')"`;
    await new Deno.Command("sh", { args: ["-c", script], cwd: folder }).output();
    await assert.rejects(run("push", "-r", "dir"), /Cannot upload 1 of 3 files/);
    const { complaints } = await run("pull", "-r", "--exclude", "cache/", "dir", "back");
    assert.equal(complaints, "skipped by --exclude: 1 file");
  });
});
