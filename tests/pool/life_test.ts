// One pool of five through the life of its files. A member stores by S3 into a locked bucket in the
// code 2+1. A node stops for good, repair replaces its shards, and another node leaves. At last a
// backup fills a new pool. After each of these, every byte of every version is compared.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { sdkClient } from "./fetch_sdk.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { runVerb } from "./local_verbs.ts";

const Bucket = "vault";
/** With the same secret, the keys of users work in the restored pool. */
const flags = ["--secret=the-secret-of-one-life", "--capacity=1GiB", "--zone=here"];

interface Key {
  readonly id: string;
  readonly secret: string;
}

/** A version that the pool has acknowledged. */
interface Version {
  readonly Key: string;
  readonly VersionId: string;
  readonly bytes: Uint8Array;
}

/** Anna may write the bucket, and Bob may not read it. */
interface Story {
  readonly anna: Key;
  readonly bob: Key;
  readonly versions: readonly Version[];
}

simulatedTest("locked versions in 2+1 outlive a lost node, a leave and a restore", async (test) => {
  await using pool = await LocalPool.start({ nodes: 5, flags });
  const first = pool.node(0);
  const people = await furnish(pool);
  const story = { ...people, versions: await storeVersions(pool.node(1), people.anna) };

  await test.step("each leaf has three shards", () => untilWhole(pool));
  await test.step("rights and locks hold", () => assertGuarded(pool.node(2), story));
  await test.step("a node stops, and repair replaces its shards", async () => {
    const lost = await holderOfShards(pool);
    await lost.stop();
    await assertBytes(first, story);
    await first.json(`/api/nodes/${lost.name}/forget`, { method: "POST" });
    await untilWhole(pool);
  });
  await test.step("a node leaves, and any two of the others have everything", async () => {
    const leaver = await holderOfShards(pool);
    await run(pool, "leave", leaver.name);
    assert.equal(await leaver.running.exited, 0);
    await leaver.stop();
    await untilWhole(pool);
    for (const away of pool.running.slice(1)) {
      await away.stop();
      await assertBytes(first, story);
      await away.start();
      await pool.settled({ membersOnly: true });
    }
  });
  await test.step("a backup fills a new pool", async () => {
    await run(pool, "backup", "--files-only", "saved");
    await Promise.all(pool.running.map((node) => node.stop()));
    await using next = await LocalPool.start({ nodes: 3, flags });
    await run(next, "backup", "--restore", join(pool.folder, "saved"));
    await untilWhole(next);
    await assertGuarded(next.node(1), story);
  });
});

function admin({ url }: LocalNode) {
  return asking(url, { authorization: `Bearer ${testToken}` });
}

/** Runs a verb that must succeed at the pool's first node. */
async function run(pool: LocalPool, ...words: string[]): Promise<void> {
  const { code, text } = await runVerb(words, {
    url: pool.node(0).url,
    token: testToken,
    folder: pool.folder,
  });
  assert.equal(code, 0, text);
}

/** Makes the users, and the bucket with its lock and its code. */
async function furnish(pool: LocalPool): Promise<Pick<Story, "anna" | "bob">> {
  const ask = async (request: string, body: object) => {
    const { status, text, json } = await admin(pool.node(0))(request, { body });
    assert.ok(status < 300, `${request}: ${text}`);
    return json;
  };
  const addUser = async (name: string): Promise<Key> => {
    await ask("POST /api/users", { name });
    const { id, secret } = await ask(`POST /api/users/${name}/keys`, { label: "laptop" });
    return { id, secret };
  };
  const people = { anna: await addUser("anna"), bob: await addUser("bob") };
  await ask(`PUT /api/buckets/${Bucket}`, {});
  const lock = { retention: { mode: "COMPLIANCE", days: 1 } };
  await ask(`PATCH /api/buckets/${Bucket}`, { lock });
  const grants = [{ folder: Bucket, access: "write" }];
  await ask("PATCH /api/groups/keepers", { add: ["anna"], grants });
  await run(pool, "policy", Bucket, "2+1", "--force");
  // A list brings the policy to its node. Without it, the first upload there could be copies.
  for (const node of pool.nodes) assert.equal((await node.json("/api/policies")).items.length, 1);
  return people;
}

/** Stores `film` in parts, and three versions of `report`. The first is too small for shards. */
async function storeVersions({ url }: LocalNode, key: Key): Promise<Version[]> {
  const s3 = sdkClient({ endpoint: url, ...key });
  const versions: Version[] = [];
  for (const [seed, size] of [900, 2 * MiB + 1, 3 * MiB + 777].entries()) {
    const [Key, bytes] = ["report", bytesOf(seed, size)];
    const { VersionId = "" } = await s3.send(
      new sdk.PutObjectCommand({ Bucket, Key, Body: bytes }),
    );
    versions.push({ Key, VersionId, bytes });
  }
  const [Key, bytes] = ["film", bytesOf(9, 7 * MiB)];
  const { UploadId } = await s3.send(new sdk.CreateMultipartUploadCommand({ Bucket, Key }));
  const upload = { Bucket, Key, UploadId };
  const Parts = [];
  for (const [at, Body] of [bytes.subarray(0, 5 * MiB), bytes.subarray(5 * MiB)].entries()) {
    const { ETag } = await s3.send(
      new sdk.UploadPartCommand({ ...upload, PartNumber: at + 1, Body }),
    );
    Parts.push({ PartNumber: at + 1, ETag });
  }
  const { VersionId = "" } = await s3.send(
    new sdk.CompleteMultipartUploadCommand({ ...upload, MultipartUpload: { Parts } }),
  );
  s3.destroy();
  return [...versions, { Key, VersionId, bytes }];
}

async function assertBytes({ url }: LocalNode, { anna, versions }: Story): Promise<void> {
  const s3 = sdkClient({ endpoint: url, ...anna });
  for (const { Key, VersionId, bytes } of versions) {
    const { Body } = await s3.send(new sdk.GetObjectCommand({ Bucket, Key, VersionId }));
    assertSameBytes(await Body?.transformToByteArray() ?? assert.fail(), bytes, Key);
  }
  s3.destroy();
}

/** Bob neither reads nor writes, nobody removes a version, and all versions are as they were. */
async function assertGuarded(node: LocalNode, story: Story): Promise<void> {
  const { anna, bob, versions } = story;
  const asBob = asking(node.url, { authorization: `Bearer ${bob.secret}` });
  for (const path of [`/api/files/${Bucket}/report`, `/dav/${Bucket}/report`]) {
    assert.equal((await asBob(`GET ${path}`)).status, 403, path);
    assert.equal((await asBob(`PUT ${path}`, { body: "mine" })).status, 403, path);
  }
  const s3 = {
    anna: sdkClient({ endpoint: node.url, ...anna }),
    bob: sdkClient({ endpoint: node.url, ...bob }),
  };
  for (const { Key, VersionId } of versions) {
    const version = { Bucket, Key, VersionId };
    await assert.rejects(s3.bob.send(new sdk.GetObjectCommand(version)), /AccessDenied/);
    await assert.rejects(s3.anna.send(new sdk.DeleteObjectCommand(version)), /AccessDenied/);
    const removal = `DELETE /api/versions?name=${Bucket}/${Key}&id=${VersionId}&bypass=1`;
    assert.match((await admin(node)(removal)).text, /locked until/);
  }
  for (const client of Object.values(s3)) client.destroy();
  await assertBytes(node, story);
}

/** For each leaf of the present files, the ids of the nodes that have a shard of it. */
async function holdersOfLeaves(node: LocalNode): Promise<string[][]> {
  const holders = [];
  for (const name of ["report", "film"]) {
    const path = `/api/files/${Bucket}/${name}`;
    assert.equal((await node.json(`${path}?view=info`)).need, 2, name);
    const { items } = await node.json(`${path}?view=blocks`);
    for (const leaf of items) holders.push(leaf.holders);
  }
  assert.ok(holders.length > 0);
  return holders;
}

/** A node other than the first that has shards. The nodes' random ids decide which ones do. */
async function holderOfShards(pool: LocalPool): Promise<LocalNode> {
  const holders = (await holdersOfLeaves(pool.node(0))).flat();
  return pool.running.slice(1).find(({ running }) => holders.includes(running.id)) ?? assert.fail();
}

/** Waits until running nodes have three shards of each leaf, and none of them lacks a block. */
async function untilWhole(pool: LocalPool): Promise<void> {
  const ids = pool.running.map(({ running }) => running.id);
  let seen: unknown;
  const whole = until("three shards of each leaf", async () => {
    const leaves = await holdersOfLeaves(pool.node(0));
    const statuses = await Promise.all(pool.running.map((node) => node.json("/api/status")));
    seen = [leaves.map(({ length }) => length), statuses.map(({ phase }) => phase)];
    return leaves.every((holders) => holders.filter((id) => ids.includes(id)).length >= 3) &&
      statuses.every(({ phase, blocks }) => phase.phase === "seeding" && blocks.wanted === 0);
  }, { detail: () => JSON.stringify(seen) });
  await within(2 * reactionMs, whole);
}
