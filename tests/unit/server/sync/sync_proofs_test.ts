// A pool that was put back to an earlier state, and deletions that only look like that.

import assert from "node:assert/strict";
import { join } from "node:path";
import { status } from "../../../http/app_fixture.ts";
import { change, storedNames, syncBoth, textsOf } from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";

interface Bench extends VerbBench {
  readonly one: string;
  readonly two: string;
  restart(): void;
}

/** A bench whose folders `one` and `two` have synced the files `edited` and `kept`. */
function inStep(test: (bench: Bench) => Promise<void>): Promise<void> {
  let boots = 0;
  return withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    for (const name of ["edited", "kept"]) change(one, name, `first ${name}`);
    await syncBoth(bench);
    await test({ ...bench, one, two, restart: () => void boots++ });
  }, ({ url }) => {
    const isStatus = new URL(url).pathname === "/api/status";
    return isStatus ? Response.json({ ...status, bootId: `boot ${boots}` }) : undefined;
  });
}

/** The clock of the pool in memory stands still, so a test dates a write itself. */
async function shiftWrite({ pool }: Bench, { name, ms }: { name: string; ms: number }) {
  await pool.redate(name, (await pool.stat(name)).modifiedAt + ms);
}

Deno.test("sync sends again what the pool has lost when it was put back to a snapshot", () =>
  inStep(async (bench) => {
    const { one, two, pool } = bench;
    const putBack = pool.snapshot();
    const blocks = () => pool.ports.store.list(undefined, 100).map(({ cid }) => cid);
    const held = blocks();
    change(one, "edited", "second");
    change(one, "new", "only here");
    await syncBoth(bench);
    change(one, "new", "only here, edited");
    await bench.run("sync", "--once", "one", "shared");
    await putBack();
    await pool.lose(blocks().filter((cid) => !held.includes(cid)));
    bench.restart();
    const { complaints } = await bench.run("sync", "--once", "two", "shared");
    assert.match(
      complaints,
      /no longer has the last synced content of shared\/edited, shared\/new; /,
    );
    await syncBoth(bench);
    const texts = ["first edited", "first kept", "only here", "only here, edited", "second"];
    assert.deepEqual([...new Set(Object.values(textsOf(one)))].sort(), texts);
    assert.deepEqual(textsOf(two), textsOf(one));
  }));

Deno.test("sync replaces no file with one that the pool got before it", () =>
  inStep(async (bench) => {
    const { one, pool, run } = bench;
    await shiftWrite(bench, { name: "shared/edited", ms: -1 });
    const putBack = pool.snapshot();
    change(one, "edited", "second");
    await run("sync", "--once", "one", "shared");
    await putBack();
    await run("sync", "--once", "one", "shared");
    assert.ok(Object.values(textsOf(one)).includes("second"));
    assert.equal(storedNames(bench).length, 3);
  }));

Deno.test("sync brings back no file that was deleted on purpose", async () => {
  for (const how of ["in the trash", "moved out", "purged", "purged, older than another"]) {
    await inStep(async (bench) => {
      const { one, pool, run } = bench;
      if (how.includes("older")) await shiftWrite(bench, { name: "shared/kept", ms: 3_600_000 });
      await syncBoth(bench);
      await pool.remove("shared/edited", { moved: how !== "in the trash" });
      if (how !== "moved out") await pool.lose();
      if (how !== "purged") bench.restart();
      const told = await run("sync", "--once", "one", "shared");
      assert.deepEqual(told, { said: "deleted edited locally", complaints: "" }, how);
      assert.deepEqual(textsOf(one), { kept: "first kept" }, how);
    });
  }
});
