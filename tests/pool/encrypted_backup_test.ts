// Encrypted backups of a real node: to a friend's pool with a quota, object lock and a key that can
// only add, and to a folder.

import * as sdk from "@aws-sdk/client-s3";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import {
  assertAccess,
  destroy,
  filesIn,
  flipByte,
  giveAccess,
  operate,
  problemsOf,
} from "./backup_fixture.ts";
import { inProcess, LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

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

Deno.test({
  ...inProcess,
  name: "a friend's pool keeps a backup that it cannot read, and that our key cannot destroy",
  async fn() {
    await using friendPool = await LocalPool.start({ nodes: 1 });
    await using pool = await LocalPool.start({ nodes: 1, flags: ["--secret=the-first-secret"] });
    const [friend, ours] = [operate(friendPool), operate(pool)];
    const at = (name: string) => join(pool.folder, name);
    await friend.run("bucket anna --create --lock compliance:1 --quota 12MB");
    const key = JSON.parse(await friend.run("access --append-only anna --json"));
    const admin = await friend.send("POST /api/access", { rights: "admin" });
    const s3 = sdkClient({ endpoint: friend.url, ...admin });
    Deno.writeTextFileSync(at("secret"), key.secret);
    const target = `--key-file key --id ${key.id} --secret-file secret ${friend.url}/anna/pool`;
    const access = await giveAccess(ours);
    const large = textOf(3_000_000);
    const { cid } = await ours.send("PUT /api/files/private-diary", large);

    assert.match(await ours.run(`backup --new-key ${target}`), /Keep a copy elsewhere/);
    assert.equal((Deno.statSync(at("key")).mode ?? 0) & 0o077, 0);
    const Bucket = "anna";
    const { Contents = [] } = await s3.send(new sdk.ListObjectsV2Command({ Bucket }));
    for (const { Key } of Contents) {
      const { Body } = await s3.send(new sdk.GetObjectCommand({ Bucket, Key }));
      const seen = Key + Buffer.from(await Body?.transformToByteArray() ?? []).toString("latin1");
      for (const text of [large.slice(0, 32), "private-diary", cid, "anna", "bafk"]) {
        assert.ok(!seen.includes(text), `${Key} shows ${text}`);
      }
    }

    // With a longer default, the packs of the first run are locked too briefly for the second.
    await friend.run("bucket anna --lock compliance:3");
    const second = await ours.run(`backup --keep 1 ${target}`);
    assert.match(second, /: 0 new blocks.*pruned 0 runs.*object lock still keeps 1 more/s);
    const packs = Contents.filter(({ Key }) => /packs|index/.test(Key ?? ""));
    for (const { Key } of packs) {
      const head = await s3.send(new sdk.HeadObjectCommand({ Bucket, Key }));
      assert.ok(Number(head.ObjectLockRetainUntilDate) > Date.now() + 3 * 86_400_000, Key);
    }

    await ours.send("PUT /api/files/too-much", textOf(14_000_000));
    assert.match(await ours.run(`backup ${target}`, 4), /it is full.*Earlier runs are intact/);
    assert.deepEqual(await problemsOf(ours), ["backup_failed"]);
    assert.match(await (await pool.node(0).fetch("/ui/backup")).text(), /A backup has failed/);
    const reports = JSON.stringify(await ours.send("GET /api/backups"));
    assert.ok(!reports.includes(key.secret) && reports.includes("/anna/pool"));
    await destroy(ours, "too-much");
    await ours.run(`backup ${target}`);
    assert.deepEqual(await problemsOf(ours), []);

    // A stolen key of the friend hides and overwrites, which object lock allows.
    for (const { Key } of Contents) {
      await s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body: "encrypted" }));
      await s3.send(new sdk.DeleteObjectCommand({ Bucket, Key }));
    }
    s3.destroy();
    await pool.node(0).stop();
    await using next = await LocalPool.start({ nodes: 1, flags: ["--secret=the-second-secret"] });
    const fresh = operate(next, pool.folder);
    await fresh.run(`backup --restore ${target}`);
    await assertAccess(fresh, access);
    assert.equal(await fresh.read("private-diary"), large);
    await fresh.run(`rescue ${target} --to saved`);
    assert.equal(Deno.readTextFileSync(at("saved/private-diary")), large);
  },
});

Deno.test({
  ...inProcess,
  name: "an encrypted folder tells damage, is repaired and pruned, and is watched by the pool",
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 1 });
    const ours = operate(pool);
    const { run, send } = ours;
    const at = (name: string) => join(pool.folder, name);
    const step = (name: string, fn: () => Promise<void>) => test.step({ ...inProcess, name, fn });
    const texts = { small: textOf(200_000), large: textOf(2_500_000), later: textOf(200_000) };
    await send("PUT /api/files/small", texts.small);
    await send("PUT /api/files/large", texts.large);
    await run("backup --new-key --key-file key vault");
    await send("PUT /api/files/later", texts.later);
    await run("backup --key-file key vault");

    await step("only its key opens it", async () => {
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
        await step(`one of ${part} ${words}`, async () => {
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

    await step("a prune gives space back, and keeps what the last run needs", async () => {
      await destroy(ours, "large");
      assert.match(await run("backup --keep 2 --key-file key vault"), /pruned 1 run/);
      assert.ok(bytesIn(at("vault")) > 2_900_000);
      assert.match(await run("backup --prune --keep 7d --key-file key vault"), /pruned 1 run/);
      assert.ok(bytesIn(at("vault")) < 420_000);
      await run("rescue --key-file key vault --to pruned");
      assert.equal(Deno.readTextFileSync(at("pruned/small")), texts.small);
    });

    await step("a backup that stays away is overdue, until it is forgotten", async () => {
      const { items: [{ target, condition }] } = await send("GET /api/backups");
      assert.equal(condition, "ok");
      await send("POST /api/backups", { target, everyMs: 1 });
      await until("a warning", async () => (await problemsOf(ours)).includes("backup_overdue"));
      await run(`backup --forget ${target}`);
      assert.deepEqual(await problemsOf(ours), []);
    });
  },
});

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
