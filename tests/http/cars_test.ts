// POST /api/cars with CARs that are damaged, or whose folders repeat each other.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as dagPb from "@ipld/dag-pb";
import type { InnerBlock } from "../../shared/blocks/dag_builder.ts";
import { fc } from "../property.ts";
import { UnixFS } from "ipfs-unixfs";
import { CID } from "multiformats/cid";
import { sha256 } from "../../shared/base/hash.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { cuts, damaged, inPieces, seeded } from "../hostile_input.ts";
import { createFixture } from "./app_fixture.ts";
import { openFolders } from "./ipfs_folders.ts";

const plain = new UnixFS({ type: "directory" });
const shard = new UnixFS({ type: "hamt-sharded-directory", fanout: 256n, hashType: 0x22n });

function folderOf(kind: UnixFS, names: readonly string[], below?: InnerBlock): InnerBlock {
  const Links = below === undefined
    ? []
    : names.map((Name) => ({ Name, Hash: CID.parse(below.cid), Tsize: 1 }));
  const bytes = dagPb.encode(dagPb.prepare({ Data: kind.marshal(), Links }));
  return { cid: cidOfDigest(sha256(bytes), "dag-pb"), bytes };
}

/** Folders inside each other, each with the next one under all of `names`. The root is first. */
function nested(levels: number, { kind = plain, names = ["a", "b"] } = {}): InnerBlock[] {
  const bytes = Uint8Array.of(1);
  const file = { cid: cidOfDigest(sha256(bytes), "raw"), bytes };
  const blocks = [kind === shard ? folderOf(shard, []) : file];
  while (blocks.length <= levels) blocks.unshift(folderOf(kind, names, blocks[0]));
  return blocks;
}

async function post(blocks: readonly InnerBlock[], { ask } = createFixture()) {
  const body = Buffer.concat([
    encodeCarHeader(blocks[0]?.cid ?? assert.fail()),
    ...blocks.flatMap(({ cid, bytes }) => [encodeCarSection(cid, bytes.length), bytes]),
  ]);
  const answer = await ask("/api/cars", { method: "POST", body });
  return { status: answer.status, text: await answer.text() };
}

Deno.test("POST /api/cars lists a folder as often as it is named, up to a limit", async () => {
  const some = await post(nested(8));
  assert.equal(some.text.trim().split("\n").length, 2 ** 8);
  const endless = await post(nested(40));
  assert.equal(endless.status, 413);
  assert.match(endless.text, /its repeated folders expand to over \d+ entries/);
});

Deno.test("POST /api/cars refuses deep folders, long paths and missing folders by its status", async () => {
  assert.equal((await post(nested(128, { names: ["a"] }))).status, 200);
  assert.equal((await post(nested(129, { names: ["a"] }))).status, 400);
  assert.equal((await post(nested(5, { names: ["a".repeat(1_000)] }))).status, 413);
  const partial = await post(nested(3).slice(0, 2));
  assert.equal(partial.status, 400);
  assert.match(partial.text, /is in neither the CAR nor the pool/);
});

Deno.test("shards that repeat each other are refused by the import and by /ipfs", async () => {
  const fixture = createFixture();
  const blocks = nested(40, { kind: shard, names: ["00", "01"] });
  const stored = await post(blocks, fixture);
  assert.equal(stored.status, 400);
  assert.match(stored.text, /shards are duplicated/);
  assert.equal((await fixture.ask(`/ipfs/${blocks[0]?.cid}/`)).status, 400);
});

Deno.test("POST /api/cars answers a damaged CAR with a whole list or a refusal", async () => {
  const { ask, root } = await openFolders({ shards: true });
  const car = new Uint8Array(await (await ask(`/ipfs/${root}?format=car`)).arrayBuffer());
  const other = createFixture();
  await fc.assert(
    fc.asyncProperty(damaged(fc.constant(car)), cuts, async (bytes, lengths) => {
      const body = inPieces(bytes, lengths.map((length) => 50 + length));
      const answer = await other.ask("/api/cars", { method: "POST", body });
      const text = await answer.text();
      assert.ok(answer.status < 500, text);
    }),
    seeded(300),
  );
});
