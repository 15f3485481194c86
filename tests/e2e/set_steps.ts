// File sets over real nodes: members through all of them at once, one of two different ones
// refused, and proofs from every node.

import assert from "node:assert/strict";
import { provesMember } from "../../shared/files/merkle/proof.ts";
import { leafHash } from "../../shared/files/merkle/tree.ts";
import { bytesOfHex, hexOf } from "../../server/api/http/hex.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import type { NodePool } from "./node_pool.ts";

const count = 70;
const raced = 7;
const contentOf = (index: number) => hexOf(new TextEncoder().encode(`member ${index}`));

/** Adds all members of a set, each through another node, and one of them twice. */
export async function fillSet(pool: NodePool): Promise<void> {
  const add = async (index: number, node: number, content = contentOf(index)) => {
    const { url } = pool.node(node % pool.nodes.length);
    const answer = await fetch(`${url}/api/sets/filled/files/${index}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ content, setCount: count }),
    });
    return { status: answer.status, ...await answer.json() };
  };
  const race = await Promise.all([add(raced, 0), add(raced, 1, "0xff")]);
  assert.deepEqual(race.map(({ status }) => status).sort(), [200, 409], JSON.stringify(race));
  const others = Array.from({ length: count }, (_, index) => index).filter((at) => at !== raced);
  for (const answer of await Promise.all(others.map((index) => add(index, index)))) {
    assert.ok(answer.success, JSON.stringify(answer));
  }
  await proveSet(pool);
}

/** Reads members from every running node, and checks them against one root. */
export async function proveSet(pool: NodePool): Promise<void> {
  const roots = new Set<string>();
  for (const [at, { url }] of pool.nodes.filter(({ running }) => running).entries()) {
    const { root } = await (await fetch(`${url}/api/sets/filled`)).json();
    roots.add(root);
    for (const index of [at, raced, count - 1]) {
      const answer = await fetch(`${url}/api/sets/filled/files/${index}`);
      const { file, proof } = await answer.json();
      if (index !== raced) assert.equal(file, contentOf(index));
      const { treeSize, proof: hashes } = proof;
      const claim = { index, treeSize, path: hashes.map(bytesOfHex) };
      const leaf = leafHash(bytesOfHex(file));
      assert.ok(provesMember(leaf, claim, { root: bytesOfHex(root) }), `${index} at ${url}`);
    }
  }
  assert.equal(roots.size, 1, [...roots].join(", "));
}
