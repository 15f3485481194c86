// Every way to read a file in the code 4+2: by name, by range, by CID and through a link.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { CarReader } from "@ipld/car";
import { asCid } from "../../shared/base/ids.ts";
import { MiB } from "../../shared/base/limits.ts";
import { storedIdOf } from "../../shared/blocks/shard_id.ts";
import { fetchWithToken } from "../http/token_fetch.ts";

const content = randomBytes(6 * MiB + 12_345);
const code = "need=4&replicas=3";

/** The stored file, and the path of a link to it. */
export interface CodedFile {
  readonly cid: string;
  readonly link: string;
}

async function ask(url: string, init: RequestInit = {}): Promise<Buffer> {
  const response = await fetchWithToken(url, init);
  const body = Buffer.from(await response.arrayBuffer());
  assert.ok(response.ok, `${url}: ${response.status} ${body.subarray(0, 300)}`);
  return body;
}

async function json(url: string, init?: RequestInit) {
  return JSON.parse(String(await ask(url, init)));
}

async function assertGives(url: string, bytes: Uint8Array, init?: RequestInit): Promise<void> {
  assert.ok((await ask(url, init)).equals(bytes), `${url} gives other bytes`);
}

/** Reads the file of `storeCoded()` at a node, even if most of its voters are lost. */
export async function readInAllWays(url: string, { cid, link }: CodedFile): Promise<void> {
  await assertGives(`${url}/api/files/coded.bin?stale=1`, content);
  await assertGives(`${url}/api/files/again.bin?stale=1`, content);
  await assertGives(`${url}/ipfs/${cid}`, content);
  await assertGives(`${url}${link}`, content);
  for (const [first, last] of [[MiB - 10, 2 * MiB + 10], [5 * MiB + 7, 5 * MiB + 99]] as const) {
    const headers = { range: `bytes=${first}-${last}` };
    await assertGives(`${url}/api/files/coded.bin?stale=1`, content.subarray(first, last + 1), {
      headers,
    });
  }
  const car = await CarReader.fromBytes(await ask(`${url}/ipfs/${cid}?format=car`));
  const [, ...leaves] = await Array.fromAsync(car.blocks());
  assert.ok(Buffer.concat(leaves.map(({ bytes }) => bytes)).equals(content));
  const leaf = asCid(String(leaves[1]?.cid));
  await assertGives(`${url}/api/blocks/${leaf}`, content.subarray(MiB, 2 * MiB));
  await ask(`${url}/api/blocks/${leaf}`, { method: "HEAD" });
  assert.ok((await json(`${url}/routing/v1/providers/${leaf}`)).Providers.length > 0);
  const shard = await fetchWithToken(`${url}/api/blocks/${storedIdOf(leaf, 4)}`);
  assert.equal(shard.status, 400, await shard.text());
}

/** Reads the file of `storeCoded()` by its name alone, as an edge node can. */
export function readByName(url: string): Promise<void> {
  return assertGives(`${url}/api/files/coded.bin`, content);
}

/** Stores the file at a node, gives it a second name, and shares it. */
export async function storeCoded(url: string): Promise<CodedFile> {
  await ask(`${url}/api/files/coded.bin?${code}`, { method: "PUT", body: content });
  const { cid, need } = await json(`${url}/api/files/coded.bin?view=info`);
  assert.equal(need, 4);
  await ask(`${url}/api/files/again.bin?from=${cid}&${code}`, { method: "PUT" });
  const share = await json(`${url}/api/shares`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name: "coded.bin", expires: Date.now() + 3_600_000 }),
  });
  return { cid, link: new URL(share.url, url).pathname };
}
