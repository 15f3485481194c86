// Five nodes on five machines. First two of them lose each other, and the rest reaches both. Then
// all are cut 3/2: the three go on, the two serve reads and refuse writes, and after the cut all is
// one again without loss.

import { GetObjectCommand } from "@aws-sdk/client-s3";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";
import assert from "node:assert/strict";
import { fileKey } from "../../shared/files/file_record.ts";
import { slotOfKey } from "../../shared/cluster/ring/slot.ts";
import { needing } from "../gate/needs.ts";
import { Lab } from "../lab/lab.ts";
import type { Lan } from "../lab/lan.ts";
import { get, put, store } from "./content.ts";
import { filePath, type NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { sdkClient } from "./s3_sdk.ts";
import { until } from "./until.ts";

const majority = [0, 1, 2];
const minority = [3, 4];
const names = Array.from({ length: 30 }, (_, index) => `cut/${index}`);

Deno.test({
  ...needing(["ip"], "five nodes cut 3/2 go on with three, read with two, and heal without loss"),
  fn: async () => {
    await using lab = new Lab();
    const lan = await lab.lan(5);
    const flags = ["--secret=cut-secret-0123456789", "--grace=15s"];
    await NodePool.with({ nodes: 5, flags, place: lan.place }, (pool) => cutAndHeal(pool, lan));
  },
});

async function cutAndHeal(pool: NodePool, lan: Lan): Promise<void> {
  const before = new Map(names.map((name) => [name, `before the cut ${name}`]));
  for (const [name, text] of before) await store(pool.node(0), name, text);
  await until("every catalog to know the names", async () => {
    const lists = await Promise.all(pool.nodes.map((node) => node.json("/api/files?prefix=cut/")));
    return lists.every(({ items }) => items.length === names.length);
  });
  const made = await pool.node(0).request("/api/access", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  });
  const key = await made.json();
  await cutOne(pool, lan);
  const three = majority.map((index) => pool.node(index));
  const theirs = await decidedBy(three);
  await lan.cut(majority, minority);
  const two = minority.map((index) => pool.node(index));
  const early = await writeEarly(two);
  await readOnly(two);
  await readsOf(two, before);
  const ours = names.filter((name) => !theirs.includes(name));
  const [cutOff, goingOn] = await Promise.all([
    s3Reads({ ...key, endpoint: pool.node(3).url }, theirs),
    // The three have no node to spare: while one is slow to answer, the others refuse such reads.
    Promise.all(ours.map((name) =>
      until(`an answer of the three for ${name}`, async () => {
        const [answer] = await s3Reads({ ...key, endpoint: pool.node(0).url }, [name]);
        return answer !== "503 null" && answer;
      })
    )),
  ]);
  assert.deepEqual(cutOff, theirs.map(() => "503 null"), "the three may have changed these");
  assert.deepEqual(goingOn, ours.map(() => "200 1"));
  const possible = new Map([...before].map(([name, text]) => [name, new Set([text])]));
  await goOn(three, { theirs, possible });
  await until(
    "the expulsion of the two",
    async () => (await three[0]?.json("/api/status"))?.roster.members === 3,
  );
  await goOn(three, { theirs, possible });
  await readOnly(two);
  const printed = three.map((node) => node.output().length);
  await lan.heal(majority, minority);
  await until("one pool of five", async () => {
    const statuses = await Promise.all(pool.nodes.map((node) => node.json("/api/status")));
    return statuses.every(({ roster }) => roster.members === 5);
  }, { detail: () => pool.node(3).output().slice(-3_000) });
  await pool.formed();
  for (const [index, node] of three.entries()) {
    const since = node.output().slice(printed[index]);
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
}

/** Two nodes lose only each other. The others tell each of them what the other one wrote. */
async function cutOne(pool: NodePool, lan: Lan): Promise<void> {
  await lan.cut([0], [4]);
  for (const name of ["apart/1", "apart/2"]) {
    await store(pool.node(4), name, "text");
    await until(`a complete list after ${name}`, async () => {
      const list = await pool.node(0).request("/api/files?prefix=apart/");
      const { items } = await list.json();
      if (list.headers.get("skyring-stale") === "1") return false;
      assert.ok(items.some((file: { readonly name: string }) => file.name === name), name);
      return true;
    });
  }
  await lan.heal([0], [4]);
}

/**
 * Writes through the two before they know that they are cut off: those of names whose deciders
 * are mostly on their side may succeed, and must be found later. @returns the acknowledged names
 */
async function writeEarly(nodes: readonly NodeChild[]): Promise<string[]> {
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
  console.log(`  the two wrote ${written.length} names before they noticed`);
  return written;
}

/** Writes are refused with 503 at each of them. */
async function readOnly(nodes: readonly NodeChild[]): Promise<void> {
  for (const node of nodes) {
    await until(`${node.name} to be read-only`, async () => {
      const { writable, phase } = await node.json("/api/status");
      return writable === false && phase.phase === "read-only";
    });
    const { status, answer } = await put(node, "cut/refused", { body: "never" });
    assert.equal(status, 503, JSON.stringify(answer));
    const removed = await node.request(filePath(names[0] ?? ""), { method: "DELETE" });
    assert.equal(removed.status, 503, await removed.text());
  }
}

/** Reads with what the two have: one block in ten has all its copies on the other side. */
async function readsOf(nodes: readonly NodeChild[], files: ReadonlyMap<string, string>) {
  for (const node of nodes) {
    const list = await node.request("/api/files?prefix=cut/");
    assert.equal(list.headers.get("skyring-stale"), "1", "others may have written new names");
    await list.body?.cancel();
    let stale = 0;
    let served = 0;
    await Promise.all([...files].map(async ([name, wanted]) => {
      const { status, text, headers } = await get(node, name);
      if (status === 504) return;
      assert.deepEqual([status, text], [200, wanted], `${name} at ${node.name}`);
      served += 1;
      if (headers.get("skyring-stale") === "1") stale += 1;
    }));
    assert.ok(served > files.size / 2, `${served} of ${files.size} files at ${node.name}`);
    assert.ok(stale > 0, `${node.name} read without a quorum and did not say so`);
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
async function decidedBy(nodes: readonly NodeChild[]): Promise<readonly string[]> {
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
 * Writes every name through the three until each one was written that they decide. Others may be
 * refused. What each name may hold afterwards goes into `possible`: an answer 503 may leave the new
 * text.
 */
async function goOn(nodes: readonly NodeChild[], { theirs, possible }: {
  readonly theirs: readonly string[];
  readonly possible: ReadonlyMap<string, Set<string>>;
}): Promise<void> {
  const written = new Set<string>();
  let refusals: unknown[] = [];
  await until("the three to write", async () => {
    refusals = [];
    await Promise.all(names.map(async (name, index) => {
      const [node, texts] = [nodes[index % nodes.length], possible.get(name)];
      if (node === undefined || texts === undefined) return;
      const text = `by ${node.name} ${crypto.randomUUID()}`;
      const { status, answer } = await put(node, name, { body: text });
      assert.ok([200, 503].includes(status), `${status} ${JSON.stringify(answer)}`);
      if (status === 200) texts.clear();
      texts.add(text);
      if (status === 200) written.add(name);
      else refusals.push([name, answer.code]);
    }));
    return theirs.every((name) => written.has(name));
  }, { detail: () => JSON.stringify(refusals) });
  console.log(`  the three decide ${theirs.length} names, and wrote ${written.size}`);
}
