// A pool that was put back to an earlier state, and deletions that only look like that.

import assert from "node:assert/strict";
import { join } from "node:path";
import { status } from "../../../http/app_fixture.ts";
import { createFixturePool } from "../../../http/fixture_pool.ts";
import { change, storedNames, syncBoth, textsOf } from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";

interface Bench extends VerbBench {
  readonly one: string;
  readonly two: string;
  /** Restarts the node. Unless `keepsFeed` is set, the next cursor that it receives has expired. */
  restart(options?: { keepsFeed: boolean }): void;
}

/** A bench whose folders `one` and `two` have synced the files `edited` and `kept`. */
function inStep(test: (bench: Bench) => Promise<void>): Promise<void> {
  const now = Date.now();
  let boots = 0;
  let isCursorExpired = false;
  const restart = ({ keepsFeed = false } = {}) => {
    boots++;
    isCursorExpired = !keepsFeed;
  };
  return withVerbs(async (bench) => {
    const [one = "", two = ""] = ["one", "two"].map((side) => join(bench.folder, side));
    for (const name of ["edited", "kept"]) change(one, name, `first ${name}`);
    await syncBoth(bench);
    await test({ ...bench, one, two, restart });
  }, ({ url }) => {
    if (isCursorExpired && /api\/changes.*cursor=/.test(url)) {
      isCursorExpired = false;
      return Response.json(
        { code: "cursor_expired", status: 410, detail: "expired" },
        { status: 410 },
      );
    }
    const isStatus = new URL(url).pathname === "/api/status";
    return isStatus ? Response.json({ ...status, bootId: `boot ${boots}` }) : undefined;
  }, { services: { pool: createFixturePool(() => now) } });
}

/** The clock of the pool in memory stands still, so a test dates a write itself. */
async function shiftWrite({ pool }: Bench, { name, ms }: { name: string; ms: number }) {
  await pool.redate(name, (await pool.stat(name)).modifiedAt + ms);
}

Deno.test("sync sends again what the pool has lost when it was put back to a snapshot", () =>
  inStep(async (bench) => {
    const { one, two, pool } = bench;
    await shiftWrite(bench, { name: "shared/edited", ms: -1 });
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
    bench.restart(); // The rollback has invalidated the other computer's cursor, too.
    await syncBoth(bench);
    const texts = ["first edited", "first kept", "only here", "only here, edited", "second"];
    assert.deepEqual([...new Set(Object.values(textsOf(one)))].sort(), texts);
    assert.deepEqual(textsOf(two), textsOf(one));
  }));

/** Replaces `edited` and deletes `gone` in the pool, and leaves no trace of the synced content. */
async function vanish(bench: Bench): Promise<void> {
  const { one, two, pool, run } = bench;
  change(one, "sub/gone", "first gone");
  await syncBoth(bench);
  const cids = [];
  for (const name of ["shared/edited", "shared/sub/gone"]) {
    const { cid, modifiedAt } = await pool.stat(name);
    cids.push(cid);
    await pool.write(name, { deleted: true, body: new Uint8Array(0), stamp: [modifiedAt + 1, 0] });
  }
  await pool.lose(cids);
  change(two, "edited", "second");
  await run("sync", "--once", "two", "shared");
}

Deno.test("sync trusts the change feed after a restart, even if the trash has expired", () =>
  inStep(async (bench) => {
    await vanish(bench);
    bench.restart({ keepsFeed: true });
    await bench.run("sync", "--once", "one", "shared");
    assert.deepEqual(textsOf(bench.one), textsOf(bench.two));
    assert.equal(textsOf(bench.one)["sub/gone"], undefined);
  }));

Deno.test("sync holds files and asks if it cannot tell a deletion from a rollback", async () => {
  for (const answer of ["discard", "upload"]) {
    await inStep(async (bench) => {
      const { one, two, run } = bench;
      await vanish(bench);
      bench.restart();
      change(one, "offline", "written offline");
      const local = textsOf(one);
      const stored = storedNames(bench);
      for (const flags of [[], ["--force"]]) {
        await assert.rejects(
          run("sync", "--once", ...flags, "one", "shared"),
          /content of 2 files/,
        );
        assert.deepEqual(textsOf(one), local);
        assert.equal(storedNames(bench).length, stored.length + 1);
      }
      bench.answers.push(...answer === "upload" ? ["y"] : ["n", "y"]);
      await syncBoth(bench);
      assert.deepEqual(textsOf(two), textsOf(one));
      const texts = Object.values(textsOf(one));
      assert.ok(texts.includes("second"));
      for (const old of ["first edited", "first gone"]) {
        assert.equal(texts.includes(old), answer === "upload", old);
      }
    });
  }
});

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

Deno.test("sync asks before it uploads a folder whose files were all purged", () =>
  inStep(async (bench) => {
    for (const name of storedNames(bench)) {
      const stamp = [(await bench.pool.stat(name)).modifiedAt + 1, 0];
      await bench.pool.write(name, { deleted: true, body: new Uint8Array(0), stamp });
    }
    await bench.pool.lose();
    await assert.rejects(bench.run("sync", "--once", "one", "shared"), /content of 2 files/);
    bench.answers.push("n", "y");
    await bench.run("sync", "--once", "--force", "one", "shared");
    assert.deepEqual([textsOf(bench.one), storedNames(bench)], [{}, []]);
  }));
