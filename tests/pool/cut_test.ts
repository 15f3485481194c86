// Five nodes on five machines. First two of them lose each other, and the rest reaches both. Then
// all are cut 3/2: the three go on, the two refuse writes and unconfirmed reads, and after the
// cut all is one again without loss.

import { GetObjectCommand } from "../packages/aws_s3.ts";
import { getSignedUrl } from "../packages/aws_presigner.ts";
import assert from "node:assert/strict";
import { changeDeadlineMs, pushStallMs, swimSuspicionMaxMs } from "../../shared/base/limits.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { slotOfKey } from "../../shared/cluster/ring/slot.ts";
import { get, put, store } from "../e2e/content.ts";
import { filePath } from "../e2e/node_child.ts";
import { sdkClient } from "./fetch_sdk.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { detectionMs, joinMs, reactionMs, untilMembers, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const graceMs = 15_000;
const names = Array.from({ length: 30 }, (_, index) => `cut/${index}`);

simulatedTest(
  "five nodes cut 3/2 go on with three, read with two, and heal without loss",
  async () => {
    const flags = ["--secret=cut-secret-0123456789", `--grace=${graceMs / 1_000}s`];
    await using pool = await LocalPool.start({ nodes: 5, flags });
    const before = new Map(names.map((name) => [name, `before the cut ${name}`]));
    for (const [name, text] of before) await store(pool.node(0), name, text);
    for (const node of pool.nodes) {
      assert.equal((await node.json("/api/files?prefix=cut/")).items.length, names.length);
    }
    const key = await pool.node(0).json("/api/access", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: "{}",
    });
    await cutOne(pool);
    const [three, two] = [pool.nodes.slice(0, 3), pool.nodes.slice(3)];
    const theirs = await decidedBy(three);
    const partition = separate(three, two);
    const expelled = within(detectionMs + graceMs + reactionMs, untilMembers(pool.node(0), 3));
    const [early] = await Promise.all([
      within(pushStallMs + changeDeadlineMs, writeEarly(two)),
      // Few nodes can confirm the minority's suspicions, so those last longer.
      within(swimSuspicionMaxMs + reactionMs, readOnly(two)),
    ]);
    await readsOf(two, before);
    const ours = names.filter((name) => !theirs.includes(name));
    const [cutOff, goingOn] = await Promise.all([
      s3Reads({ ...key, endpoint: pool.node(3).url }, theirs),
      s3Reads({ ...key, endpoint: pool.node(0).url }, ours),
    ]);
    assert.deepEqual(cutOff, theirs.map(() => "503 null"), "the three may have changed these");
    assert.deepEqual(goingOn, ours.map(() => "503 null"), "the two may have changed these");
    const possible = new Map([...before].map(([name, text]) => [name, new Set([text])]));
    await goOn(three, { theirs, possible });
    await expelled;
    await goOn(three, { theirs, possible });
    await readOnly(two);
    for (const { log } of three) log.length = 0;
    partition[Symbol.dispose]();
    await within(joinMs, Promise.all(pool.nodes.map((node) => untilMembers(node, 5))));
    await within(joinMs, pool.settled({ membersOnly: true }));
    for (const node of three) {
      const since = node.log.join("\n");
      assert.doesNotMatch(since, /phase=joining/, `${node.name} was expelled by the two: ${since}`);
    }
    for (const node of pool.nodes) {
      await Promise.all(names.map(async (name) => {
        const { status, text } = await get(node, name);
        assert.equal(status, 200, `${name} at ${node.name}: ${text}`);
        assert.ok(possible.get(name)?.has(text), `${name} at ${node.name}: ${text}`);
      }));
      for (const name of early) assert.equal((await get(node, name)).text, "early", name);
      assert.equal((await get(node, "cut/refused")).status, 404);
      await store(node, `after/${node.name}`, "again");
    }
  },
);

function separate(one: readonly LocalNode[], other: readonly LocalNode[]): Disposable {
  const { network } = one[0]?.machine.world ?? assert.fail("no node to separate");
  return network.partition(one.map(({ machine }) => machine), other.map(({ machine }) => machine));
}

/** Two nodes lose only each other. The others tell each of them what the other one wrote. */
async function cutOne(pool: LocalPool): Promise<void> {
  using _partition = separate([pool.node(0)], [pool.node(4)]);
  for (const name of ["apart/1", "apart/2"]) {
    await store(pool.node(4), name, "text");
    const listed = until(`a complete list after ${name}`, async () => {
      const list = await pool.node(0).fetch("/api/files?prefix=apart/");
      const { items } = await list.json();
      if (list.headers.get("skyring-stale") === "1") return false;
      assert.ok(items.some((file: { readonly name: string }) => file.name === name), name);
      return true;
    });
    await within(detectionMs + reactionMs, listed);
  }
}

/**
 * Writes through the two before they know that they are cut off: those of names whose deciders
 * are mostly on their side may succeed, and must be found later. @returns the acknowledged names
 */
async function writeEarly(nodes: readonly LocalNode[]): Promise<string[]> {
  const written: string[] = [];
  await Promise.all(
    names.slice(0, 10).flatMap((name) =>
      nodes.map(async (node) => {
        const early = `early/${node.name}/${name}`;
        const { status, answer } = await put(node, early, { body: "early" });
        assert.ok([201, 503].includes(status), `${status} ${JSON.stringify(answer)}`);
        if (status === 201) written.push(early);
      })
    ),
  );
  return written;
}

/** Writes are refused with 503 at each of them. */
async function readOnly(nodes: readonly LocalNode[]): Promise<void> {
  for (const node of nodes) {
    await until(`${node.name} to be read-only`, async () => {
      const { writable, phase } = await node.json("/api/status");
      return writable === false && phase.phase === "read-only";
    });
    const { status, answer } = await put(node, "cut/refused", { body: "never" });
    assert.equal(status, 503, JSON.stringify(answer));
    const removed = await node.fetch(filePath(names[0] ?? ""), { method: "DELETE" });
    assert.equal(removed.status, 503, await removed.text());
  }
}

/** Reads with what the two have: one block in ten has all its copies on the other side. */
async function readsOf(nodes: readonly LocalNode[], files: ReadonlyMap<string, string>) {
  for (const node of nodes) {
    const list = await node.fetch("/api/files?prefix=cut/");
    assert.equal(list.headers.get("skyring-stale"), "1", "others may have written new names");
    await list.body?.cancel();
    let [refused, served] = [0, 0];
    await Promise.all([...files].map(async ([name, wanted]) => {
      const plain = await get(node, name);
      assert.equal(plain.headers.get("skyring-stale"), null, `${name} at ${node.name}`);
      if (plain.status === 503) refused += 1;
      const asked = await node.fetch(`${filePath(name)}?stale=1`);
      const text = await asked.text();
      if (asked.status === 504) return;
      assert.deepEqual([asked.status, text], [200, wanted], `${name} at ${node.name}`);
      assert.equal(asked.headers.has("skyring-stale"), plain.status === 503, name);
      served += 1;
    }));
    assert.ok(served > files.size / 2, `${served} of ${files.size} files at ${node.name}`);
    assert.ok(refused > 0, `${node.name} read without a quorum`);
  }
}

/** The status and `Skyring-Stale` of an S3 GET for each name. */
function s3Reads(place: Parameters<typeof sdkClient>[0], files: readonly string[]) {
  return Promise.all(files.map(async (name) => {
    const [Bucket, Key] = name.split("/");
    const url = await getSignedUrl(sdkClient(place), new GetObjectCommand({ Bucket, Key }));
    const response = await fetch(url);
    await response.text();
    return `${response.status} ${response.headers.get("skyring-stale")}`;
  }));
}

/** The names whose deciders are mostly among these nodes. The nodes' random ids place them. */
async function decidedBy(nodes: readonly LocalNode[]): Promise<readonly string[]> {
  const ids = await Promise.all(nodes.map(async (node) => (await node.json("/api/status")).id));
  const { slots } = await nodes[0]?.json("/api/ring");
  return names.filter((name) => {
    const slot = slotOfKey(fileKey(name));
    const { owners } = slots.find(({ from, to }: { from: number; to: number }) =>
      from <= slot && slot <= to
    );
    return owners.filter((id: string) => ids.includes(id)).length >= 2;
  });
}

/**
 * Writes every name once through the three. Only names that they do not decide may be refused.
 * `possible` gets the texts that each name may have afterwards: a refused write may still apply.
 */
async function goOn(nodes: readonly LocalNode[], { theirs, possible }: {
  readonly theirs: readonly string[];
  readonly possible: ReadonlyMap<string, Set<string>>;
}): Promise<void> {
  await Promise.all(names.map(async (name, index) => {
    const [node, texts] = [nodes[index % nodes.length], possible.get(name)];
    if (node === undefined || texts === undefined) return;
    const text = `by ${node.name} ${crypto.randomUUID()}`;
    const { status, answer } = await put(node, name, { body: text });
    assert.ok([200, 503].includes(status), `${status} ${JSON.stringify(answer)}`);
    if (status === 200) texts.clear();
    texts.add(text);
    if (theirs.includes(name)) assert.equal(status, 200, `${name}: ${JSON.stringify(answer)}`);
  }));
}
