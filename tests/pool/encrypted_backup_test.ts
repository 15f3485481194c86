// An encrypted backup of a real node to a friend's pool, with a quota, object lock and a key that
// can only add.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { assertAccess, destroy, giveAccess, operate, problemsOf } from "./backup_fixture.ts";
import { inProcess, LocalPool } from "./local_pool.ts";

const textOf = (bytes: number) => randomBytes(bytes / 2).toString("hex");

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
