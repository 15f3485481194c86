// Checksums of leaves in the real store: no flipped bit passes them, and they follow their block.

import assert from "node:assert/strict";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import {
  blockMigrations,
  findSummed,
  putSums,
} from "../../../../../../server/engine/blocks/store/block_index.ts";
import {
  makeSums,
  matchesSums,
  pieceBytes,
} from "../../../../../../server/engine/blocks/store/block_sums.ts";
import { createOldSumsWorker } from "../../../../../../server/engine/blocks/store/old_sums.ts";
import { systemClock } from "../../../../../../server/platform/work/clock.ts";
import { getVerified } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { storedIdOf } from "../../../../../../shared/blocks/shard_id.ts";
import { testBlock } from "../../../../../contract/block_fixture.ts";
import { until } from "../../../../../e2e/until.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const size = 3 * pieceBytes + 17;
const { cid, bytes } = testBlock(1, size);
const { additions: _, ...tablesWithoutSums } = blockMigrations;

async function during(
  folder: string,
  use: (store: BlockFiles, database: Database) => Promise<void>,
  tables = blockMigrations,
): Promise<void> {
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations: [tables] });
  const sizes = { capacityBytes: 64 * MiB, segmentBytes: MiB };
  const store = await openBlockFiles({ database, root: `${folder}/b`, ...sizes, now: Date.now });
  try {
    await use(store, database);
  } finally {
    await store.stop();
    await database.stop();
  }
}

Deno.test("matchesSums() refuses a flipped bit in any byte of a leaf or of its sums", () => {
  const sums = makeSums(cid, bytes) ?? assert.fail();
  const passes = (piece: number) => {
    const from = piece * pieceBytes;
    return matchesSums(bytes.subarray(from, from + pieceBytes), { sums, size, from });
  };
  const flipped = (array: Uint8Array, at: number, check: () => void) => {
    const right = array[at] ?? 0;
    array[at] = right ^ 1 << at % 8;
    check();
    array[at] = right;
  };
  for (let at = 0; at < size; at++) {
    flipped(bytes, at, () => assert.ok(!passes(Math.floor(at / pieceBytes))));
  }
  for (let at = 0; at < sums.length; at++) flipped(sums, at, () => assert.ok(!passes(at >> 2)));
  assert.ok([0, 1, 2, 3].every(passes) && matchesSums(bytes, { sums, size, from: 0 }));
  assert.ok(!matchesSums(bytes, { sums: sums.subarray(4), size, from: 0 }));
});

Deno.test("makeSums() leaves out small leaves, inner blocks and shards", () => {
  assert.equal(makeSums(cid, bytes.subarray(0, pieceBytes - 1)), undefined);
  assert.equal(makeSums(testBlock(1, size, "inner").cid, bytes), undefined);
  assert.equal(makeSums(storedIdOf(cid, 4), bytes), undefined);
});

Deno.test("getSummed() gives a leaf and its ranges, also after a start", () =>
  inFolder(async (folder) => {
    const check = async (store: BlockFiles) => {
      assert.deepEqual(await store.getSummed({ cid }), bytes);
      for (const [from, to] of [[0, 1], [pieceBytes - 1, pieceBytes + 1], [9, size]] as const) {
        assert.deepEqual(await store.getSummed({ cid, size, from, to }), bytes.subarray(from, to));
      }
      assert.equal(await store.getSummed({ cid, size: size - 1, from: 0, to: 1 }), undefined);
    };
    await during(folder, (store) => store.put(cid, bytes, "leaf").then(() => check(store)));
    await during(folder, check);
  }));

Deno.test("getSmall() returns the intact small blocks, and omits all others", () =>
  inFolder(async (folder) => {
    const sizes = [1_000, 0, 1, 20_001, ...new Array(60).fill(20_000)];
    const [damaged, ...blocks] = sizes.map((size, at) => testBlock(at + 2, size));
    const cids = [damaged, ...blocks, blocks[1], testBlock(99, 5)].map(({ cid }) => cid).reverse();
    const check = async (store: BlockFiles, held: typeof blocks) => {
      const small = held.filter(({ bytes }) => bytes.length <= 20_000);
      const expected = new Map(small.map(({ cid, bytes }) => [cid, bytes]));
      assert.deepEqual(await store.getSmall(cids, 20_000), expected);
    };
    await during(folder, async (store) => {
      await store.put(damaged.cid, damaged.bytes, "leaf");
      await Promise.all(blocks.map(({ cid, bytes }) => store.put(cid, bytes, "leaf")));
      await check(store, [damaged, ...blocks]);
    });
    await during(folder, async (store) => {
      using segment = await Deno.open(`${folder}/b/segments/1`, { write: true });
      await segment.seek(100, Deno.SeekMode.Start);
      await segment.write(new Uint8Array(4));
      await check(store, blocks);
    });
  }));

Deno.test("a hashed read replaces damaged sums, and gives none to a damaged leaf", () =>
  inFolder(async (folder) => {
    await during(folder, async (store) => void await store.put(cid, bytes, "leaf"));
    await during(folder, async (store, database) => {
      await database.write([putSums(cid, new Uint8Array(16))]);
      assert.equal(await store.getSummed({ cid }), undefined);
      await getVerified(store, cid);
      assert.deepEqual(await until("new sums", () => store.getSummed({ cid })), bytes);
      using segment = await Deno.open(`${folder}/b/segments/1`, { write: true });
      await segment.seek(100, Deno.SeekMode.Start);
      await segment.write(new Uint8Array(4));
      assert.equal(await store.getSummed({ cid }), undefined);
      await assert.rejects(getVerified(store, cid), { code: "corrupt" });
      assert.deepEqual(database.read("SELECT place FROM leaf_sums"), []);
    });
  }));

Deno.test("sums stay right when a release without them removes and moves blocks", () =>
  inFolder(async (folder) => {
    const others = Array.from({ length: 20 }, (_, seed) => testBlock(2 + seed, size));
    await during(folder, async (store) => {
      for (const block of [{ cid, bytes }, ...others]) {
        await store.put(block.cid, block.bytes, "leaf");
      }
    });
    let before: bigint | undefined;
    await during(folder, async (store, database) => {
      before = findSummed(database, cid)?.place;
      for (const other of others) await store.remove(other.cid);
      while (await store.compact((each) => store.get(each)) !== undefined);
    }, tablesWithoutSums);
    await during(folder, async (store, database) => {
      assert.notEqual(findSummed(database, cid)?.place, before);
      assert.deepEqual(await store.getSummed({ cid }), bytes);
      assert.equal(database.read("SELECT place FROM leaf_sums").length, 1);
    });
  }));

Deno.test("sums that 0.8.0 stored by CID are used, and replaced when damaged", () =>
  inFolder(async (folder) => {
    await during(folder, async (store) => void await store.put(cid, bytes, "leaf"));
    await during(folder, async (store, database) => {
      await database.write([
        { sql: "INSERT INTO block_sums SELECT ?, sums FROM leaf_sums", params: [cid] },
        { sql: "DELETE FROM leaf_sums", params: [] },
      ]);
      assert.deepEqual(await store.getSummed({ cid }), bytes);
      await database.write([{ sql: "UPDATE block_sums SET sums = zeroblob(16)", params: [] }]);
      assert.equal(await store.getSummed({ cid }), undefined);
      await getVerified(store, cid);
      assert.deepEqual(await until("new sums", () => store.getSummed({ cid })), bytes);
    });
  }));

Deno.test("getSummed() rejects the bytes of another leaf that a damaged row points to", () =>
  inFolder(async (folder) => {
    const other = testBlock(2, size).cid;
    await during(folder, async (store) => void await store.put(cid, bytes, "leaf"));
    await during(folder, async (_, database) => {
      await database.write([{ sql: "UPDATE blocks SET cid = ?", params: [other] }]);
    });
    await during(folder, async (store) => {
      assert.ok(store.has(other));
      assert.equal(await store.getSummed({ cid: other }), undefined);
    });
  }));

Deno.test("a large leaf has a sum for every two pieces, and each range is still checked", () =>
  inFolder((folder) =>
    during(folder, async (store) => {
      const size = 17 * pieceBytes - 5;
      const { cid, bytes } = testBlock(1, size);
      assert.equal(makeSums(cid, bytes)?.length, 4 * 9);
      await store.put(cid, bytes, "leaf");
      using segment = await Deno.open(`${folder}/b/segments/1`, { write: true });
      await segment.seek(3.5 * pieceBytes, Deno.SeekMode.Start);
      await segment.write(new Uint8Array(4));
      for (let piece = 0; piece < 17; piece++) {
        const from = piece * pieceBytes + 7;
        const expected = piece === 2 || piece === 3 ? undefined : bytes.subarray(from, from + 9);
        assert.deepEqual(await store.getSummed({ cid, size, from, to: from + 9 }), expected);
      }
    })
  ));

Deno.test("the sums of 0.8.0 are deleted in steps, and a scrub adds new ones", () =>
  inFolder(async (folder) => {
    await during(folder, async (store) => void await store.put(cid, bytes, "leaf"));
    await during(folder, (_, database) =>
      database.write([
        { sql: "INSERT INTO block_sums SELECT ?, sums FROM leaf_sums", params: [cid] },
        { sql: "DELETE FROM leaf_sums", params: [] },
        ...Array.from({ length: 999 }, (_, seed) => ({
          sql: "INSERT INTO block_sums VALUES (?, x'00')",
          params: [testBlock(seed, 32).cid],
        })),
      ]));
    const runs = [
      { isDiskFull: true, left: 1_000, says: /free disk space/ },
      { left: 500, says: /^(4[5-9]|5[0-5]) % done/ },
      { left: 0, says: /^99 % done/ },
      { left: 0, says: /^not started$/ },
    ];
    for (const { isDiskFull = false, left, says } of runs) {
      await during(folder, async (_, database) => {
        const worker = createOldSumsWorker({
          database,
          isDiskFull: () => isDiskFull,
          clock: systemClock,
        });
        const report = await worker?.step(new AbortController().signal);
        assert.match(report?.progress ?? "not started", says);
        assert.equal(database.read("SELECT 1 FROM block_sums").length, left);
      });
    }
    await during(folder, async (store) => {
      assert.equal(await store.getSummed({ cid }), undefined);
      for (const block of store.listByPlace(undefined, 9)) await store.verifyInPlace?.(block);
      assert.deepEqual(await store.getSummed({ cid }), bytes);
    });
  }));
