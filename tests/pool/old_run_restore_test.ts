// A pool forgets a revoked key when its tombstone expires, so its own older runs must add no keys.

import assert from "node:assert/strict";
import { restoreBackup } from "../../server/backup/backup_restore.ts";
import { readBackup, storeAt } from "../../server/backup/backup_target.ts";
import { tombstoneAgeMs } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";

/** A pool that may not have these records must not report a complete restore. */
const withheld = /users, keys, links and settings: .* a new pool.*exit [1-9]/s;

/** Restores the whole pool, as if the run were this old. @returns its messages and exit code */
async function restore(
  pool: LocalPool,
  { folder, ageMs, target = "vault", until = undefined },
): Promise<string> {
  const now = Date.now() + ageMs;
  const [lines, ignore] = [[], () => {}];
  const say = (line: string) => void lines.push(line);
  const [name, { signal }] = [`${folder}/${target}`, new AbortController()];
  const encrypted = target === "vault"
    ? { key: `${folder}/key`, store: () => storeAt({ name }, { signal }) }
    : undefined;
  using backup = await readBackup({ name, encrypted }, now);
  const code = await restoreBackup(
    {
      client: new SkyringClient(pool.node(0).url, { token: testToken }),
      signal,
      output: { say, warn: say, remark: say },
      startProgress: () => ({ add: ignore, skip: ignore, label: ignore, end: ignore }),
    },
    { backup, folder: undefined, until, replaces: true, now },
  );
  return [...lines, `exit ${code}`].join("\n");
}

simulatedTest(
  "a run that is older than tombstones gives its keys only to another pool",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const { send, run, read } = operate(pool);
    const { folder } = pool;
    await send("POST /api/access", {
      id: "program",
      secret: "a-long-chosen-secret",
      rights: "read",
    });
    await send("PUT /api/files/plan", "the plan");
    await run("backup --new-key --key-file key vault");
    await run("backup --files-only plain");
    await send("DELETE /api/access/program");
    await send("DELETE /api/files/plan");
    const old = await restore(pool, { folder, ageMs: tombstoneAgeMs });
    assert.match(old, /skipped users, keys, links and settings/);
    assert.doesNotMatch(old, /program/);
    assert.equal(await read("plan"), "the plan");
    assert.match(await restore(pool, { folder, ageMs: 0 }), /skipped .*program: deleted after/);

    const assertSkipped = async () => {
      for (const target of ["vault", "plain"]) {
        assert.match(
          await restore(pool, { folder, ageMs: tombstoneAgeMs, target }),
          target === "vault" ? /skipped users.*exit 0/s : withheld,
        );
      }
    };
    await assertSkipped();
    // A forced removal gives the pool a new lineage.
    const lineage = async () => (await pool.node(0).json("/api/status")).roster.lineage;
    const before = await lineage();
    for (const index of [1, 2]) pool.node(index).kill();
    await until("the pool to be read-only", async () => {
      const { writable } = await pool.node(0).json("/api/status");
      return !writable &&
        pool.node(0).look().nodes.filter(({ state }) => state === "dead").length === 2;
    });
    for (const name of ["n1", "n2"]) await run(`forget --force ${name}`);
    assert.notEqual(await lineage(), before);
    await until("writes", async () => (await pool.node(0).json("/api/status")).writable);
    await assertSkipped();

    const lostAt = Date.now();
    await using other = await LocalPool.start({ nodes: 1 });
    const ageMs = lostAt + tombstoneAgeMs - 50 - Date.now();
    assert.match(await restore(other, { folder, ageMs }), /added .*program/);
    assert.match(await restore(other, { folder, ageMs: tombstoneAgeMs }), withheld);
    // The recovered pool continues the backup. While it is young, it has forgotten no removal.
    await operate(other).run(`backup --force --key-file ${folder}/key ${folder}/vault`);
    for (const target of ["vault", "plain"]) {
      const restoreAt = (now: number) =>
        restore(other, { folder, target, until: lostAt, ageMs: now - Date.now() });
      assert.doesNotMatch(await restoreAt(lostAt + tombstoneAgeMs - 50), /users, keys/);
      assert.match(await restoreAt(Date.now() + tombstoneAgeMs), withheld, target);
    }
  },
);
