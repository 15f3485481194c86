// Blocks and records out of damaged files, and the paths that a rescue may write to.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { writeItem } from "../../../../../../server/backup/rescue_folder.ts";
import { headerOf } from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { encodeShard } from "../../../../../../server/engine/blocks/shards/coder.ts";
import { FoundBlocks } from "../../../../../../server/engine/upkeep/rescue/found_blocks.ts";
import {
  noFindings,
  readRecordFile,
  recordFilesIn,
  writeRecordFile,
} from "../../../../../../server/engine/upkeep/rescue/record_file.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { modeOf } from "../../../../../../shared/files/file_attributes.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const blockOf = (bytes: Uint8Array) => ({ cid: cidOfDigest(sha256(bytes), "raw"), bytes });
const segmentOf = (blocks: readonly ReturnType<typeof blockOf>[]) =>
  Buffer.concat(blocks.flatMap((block) => [headerOf(block), block.bytes]));

Deno.test("FoundBlocks loses only the block that damage touches, and uses its other copy", () =>
  inFolder(async (folder) => {
    const plain = [1, 2, 3].map((seed) => blockOf(new Uint8Array(seed * 3_000).fill(seed)));
    // A block that holds the first half of a segment: its last header points beyond its end.
    const blocks = [blockOf(new Uint8Array(segmentOf(plain.slice(2)).subarray(0, 99))), ...plain];
    const whole = segmentOf(blocks);
    await Deno.writeFile(`${folder}/2`, whole);
    for (const at of [0, 5, 20, 60, 150, 200, 3_200, 9_000, whole.length - 1]) {
      await Deno.writeFile(`${folder}/1`, whole.with(at, 255 - (whole[at] ?? 0)));
      using found = new FoundBlocks();
      found.addSegment(`${folder}/1`);
      assert.equal(blocks.filter(({ cid }) => found.get(cid) === undefined).length, 1, `at ${at}`);
      found.addSegment(`${folder}/2`);
      for (const { cid, bytes } of blocks) assert.deepEqual(found.get(cid), bytes);
    }
  }));

Deno.test("FoundBlocks decodes any k shards, and tries other sets past wrong ones", () =>
  inFolder(async (folder) => {
    const { cid, bytes: leaf } = blockOf(Uint8Array.from({ length: 5_001 }, (_, at) => at * at));
    const id = storedIdOf(cid, 4);
    const right = (point: number) => encodeShard({ id, leaf }, point);
    const wrong = (point: number) => encodeShard({ id, leaf: leaf.map((byte) => byte ^ 1) }, point);
    const read = async (shards: readonly Uint8Array[]) => {
      await Deno.writeFile(`${folder}/1`, segmentOf(shards.map((bytes) => ({ cid: id, bytes }))));
      using found = new FoundBlocks();
      found.addSegment(`${folder}/1`);
      assert.deepEqual([[...found.cids({ unclaimed: true })], found.has(cid)], [[cid], false]);
      assert.deepEqual(found.require(cid), leaf);
      return found.badCopies;
    };
    assert.equal(await read([200, 7, 0, 255].map(right)), 0);
    assert.equal(await read([7, 7, 8, 8, 9, 10].map(right)), 0, "folders and their copies");
    const rotten = right(1).with(20, 255 - (right(1)[20] ?? 0));
    assert.equal(await read([rotten, wrong(2), wrong(3), ...[3, 4, 5, 6].map(right)]), 3);
    await assert.rejects(read([7, 7, 8, 9].map(right)), /only 3 of the 4 shards/);
    await assert.rejects(read([wrong(2), ...[7, 8, 9].map(right)]), /has corrupt shards/);
  }));

Deno.test("readRecordFile() loses only damaged lines, and says so", () =>
  inFolder(async (folder) => {
    const records = ["a", "b\u2028\n", "ü"].map((name) => ({
      key: { kind: "key", name } as const,
      value: { stamp: [1, 2] as const, deleted: false, body: Uint8Array.of(1, 2) },
    }));
    const pool = { members: 2, addresses: { other: ["/ip4/127.0.0.1/tcp/1"] } };
    const write = (now: number) =>
      writeRecordFile(folder, { now, pool, pages: ReadableStream.from([records]) });
    await write(9_000);
    const { path } = await write(5_000);
    assert.equal(recordFilesIn(folder)[0]?.path, path, "the clock was put back");
    const findings = noFindings();
    assert.deepEqual([...readRecordFile(path, findings)], records);
    assert.deepEqual(findings, { pool, isWhole: true });
    const whole = await Deno.readFile(path);
    for (let at = 0; at < whole.length; at += 7) {
      await Deno.writeFile(path, whole.with(at, 0));
      const damaged = noFindings();
      assert.ok([...readRecordFile(path, damaged)].length >= 1);
      assert.equal(damaged.isWhole, false);
    }
  }));

Deno.test("writeItem() replaces nothing, and writes neither outside nor through a link", () =>
  inFolder(async (parent) => {
    const folder = `${parent}/out`;
    await Deno.mkdir(folder);
    const write = (path: string, text: string, mode = modeOf("file", 0o640)) => {
      const bytes = new TextEncoder().encode(text);
      const item = { kind: "file", path, size: bytes.length, mode, read: () => [bytes] } as const;
      return writeItem(folder, { item, pieces: ReadableStream.from([bytes]) });
    };
    assert.equal(await write("a", "first"), "a");
    assert.equal(await write("up", "..", modeOf("link", 0o777)), "up");
    for (const path of ["a", "a/b", "../x", "/x", "up/x", "long".repeat(100)]) {
      const at = await write(path, path);
      assert.match(at, /^lost\+found\/[0-9a-f]{32}$/);
      assert.equal(await Deno.readTextFile(`${folder}/${at}`), path);
    }
    assert.equal(await Deno.readTextFile(`${folder}/a`), "first");
    assert.deepEqual([...Deno.readDirSync(parent)].map(({ name }) => name), ["out"]);
  }));

Deno.test("writeItem() gives a small file its name only after its content is written", () =>
  inFolder(async (folder) => {
    const bytes = new TextEncoder().encode("text");
    const item = { kind: "file", path: "a", size: bytes.length, read: () => [bytes] } as const;
    const { prototype } = Deno.FsFile;
    const { writeSync } = prototype;
    const namesDuringWrites: string[] = [];
    prototype.writeSync = function (data) {
      namesDuringWrites.push(...Deno.readDirSync(folder).map(({ name }) => name));
      return writeSync.call(this, data);
    };
    try {
      await writeItem(folder, { item, pieces: ReadableStream.from([bytes]) });
    } finally {
      prototype.writeSync = writeSync;
    }
    assert.deepEqual(namesDuringWrites, [".skyring-part"]);
    assert.equal(await Deno.readTextFile(`${folder}/a`), "text");
  }));
