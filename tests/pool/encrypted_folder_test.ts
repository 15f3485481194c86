// Encrypted backups to a folder: their key, damage, pruning, and the pool's watch over them.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { randomBytes } from "../../server/platform/work/random.ts";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { destroy, filesIn, flipByte, operate, problemsOf } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";

const textOf = (bytes: number) => randomBytes(bytes / 2).toString("hex");

/** What can happen to the larger of two objects, by the words that tell it. */
const harms: Record<string, (large: string, other: string) => void> = {
  "was modified": flipByte,
  "(was modified|is not in any pack)": (one, other) => {
    const bytes = Deno.readFileSync(one);
    Deno.copyFileSync(other, one);
    Deno.writeFileSync(other, bytes);
  },
  "is missing": (path) => Deno.removeSync(path),
};

function bytesIn(folder: string): number {
  return filesIn(folder).reduce((sum, path) => sum + Deno.statSync(path).size, 0);
}

simulatedTest(
  "an encrypted folder tells damage, is repaired and pruned, and is watched by the pool",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const ours = operate(pool);
    const { run, send } = ours;
    const at = (name: string) => join(pool.folder, name);
    const texts = { small: textOf(200_000), large: textOf(2_500_000), later: textOf(200_000) };
    await send("PUT /api/files/small", texts.small);
    await send("PUT /api/files/large", texts.large);
    await run("backup --new-key --key-file key vault");
    await send("PUT /api/files/later", texts.later);
    await run("backup --key-file key vault");

    await test.step("only its key opens it", async () => {
      await run("backup --new-key --key-file other elsewhere");
      for (const line of ["backup", "backup --restore", "backup --list", "rescue --list"]) {
        assert.match(await run(`${line} --key-file other vault`, 1), /key does not match/);
        assert.match(await run(`${line} vault`, 2), /without a key/);
      }
      assert.match(await run("backup --new-key --key-file third vault", 1), /key does not match/);
      assert.throws(() => Deno.statSync(at("third")), Deno.errors.NotFound);
      assert.match(await run("backup --new-key --key-file key new", 2), /key exists/);
      assert.match(await run("backup --keep 1 plain", 2), /only encrypted backups can be pruned/);
      await run("backup --forget vault");
    });

    for (const part of ["packs", "index"]) {
      for (const [index, [words, harm]] of Object.entries(harms).entries()) {
        await test.step(`one of ${part} ${words}`, async () => {
          const copy = `${part}-${index}`;
          cpSync(at("vault"), at(copy), { recursive: true });
          const [large = "", other = ""] = filesIn(at(`${copy}/${part}`))
            .sort((one, next) => Deno.statSync(next).size - Deno.statSync(one).size);
          harm(large, other);
          const said = await run(`rescue --key-file key ${copy} --to ${copy}-out`, 4);
          assert.match(said, new RegExp(words));
          for (const [name, text] of Object.entries(texts)) {
            const path = at(`${copy}-out/${name}`);
            if (!filesIn(at(`${copy}-out`)).includes(path)) continue;
            assert.equal(Deno.readTextFileSync(path), text);
          }
          // The list of the first run may be lost for good. All that the pool has comes back.
          await run(`backup --check --keep 1 --key-file key ${copy}`, [0, 4]);
          assert.match(await run(`rescue --list --key-file key ${copy}`), /rescued: 3 files/);
          await run(`backup --check --key-file key ${copy}`);
        });
      }
    }

    await test.step("a prune gives space back, and keeps what the last run needs", async () => {
      await destroy(ours, "large");
      assert.match(await run("backup --keep 2 --key-file key vault"), /pruned 1 run/);
      assert.ok(bytesIn(at("vault")) > 2_900_000);
      assert.match(await run("backup --prune --keep 7d --key-file key vault"), /pruned 1 run/);
      assert.ok(bytesIn(at("vault")) < 420_000);
      await run("rescue --key-file key vault --to pruned");
      assert.equal(Deno.readTextFileSync(at("pruned/small")), texts.small);
    });

    await test.step("a backup that stays away is overdue, until it is forgotten", async () => {
      const { items: [{ target, condition }] } = await send("GET /api/backups");
      assert.equal(condition, "ok");
      await send("POST /api/backups", { target, everyMs: 1 });
      await until("a warning", async () => (await problemsOf(ours)).includes("backup_overdue"));
      await run(`backup --forget ${target}`);
      assert.deepEqual(await problemsOf(ours), []);
    });
  },
);

simulatedTest("nothing is pruned while the pool holds a mass change", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { run, send } = operate(pool);
  const fill = (text: string) =>
    forEachConcurrent(Array(120).keys(), 8, (at) => send(`PUT /api/files/docs/${at}`, text + at));
  await fill("good ");
  await run("backup --new-key --key-file key vault");
  await fill("encrypted ");
  await until(
    "a hold",
    async () => /mass_change/.test(JSON.stringify(await send("GET /api/health"))),
  );
  for (const flags of ["", "--prune --force "]) {
    assert.match(
      await run(`backup ${flags}--keep 1 --key-file key vault`, 1),
      /has a hold after a mass change/,
    );
  }
  assert.equal(
    JSON.parse(await run("backup --list --json --key-file key vault")).items.length,
    2,
  );
  assert.equal((await send("GET /api/backups")).items[0].condition, "ok");
  assert.match(await run("backup --keep 9 --key-file key vault"), /is postponed/);
  await run("holds --accept docs");
  assert.match(await run("backup --prune --keep 1 --key-file key vault"), /pruned 2 runs/);
});
