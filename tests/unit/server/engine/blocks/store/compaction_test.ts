// Compaction: room of removed blocks comes back, and nothing else goes.

import assert from "node:assert/strict";
import { mock } from "node:test";
import { BlockReader } from "../../../../../../server/engine/blocks/store/block_reader.ts";
import { BufferedIndex } from "../../../../../../server/engine/blocks/store/buffered_index.ts";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import {
  blockMigrations,
  findBlock,
} from "../../../../../../server/engine/blocks/store/block_index.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  offsetOf,
  recordHeaderBytes,
  segmentOf,
} from "../../../../../../server/engine/blocks/store/segment_format.ts";
import { getVerified } from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { hasCode, SkyringError } from "../../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../../shared/base/ids.ts";
import { reserveRetryMs } from "../../../../../../shared/base/disk_limits.ts";
import { KiB, MiB } from "../../../../../../shared/base/limits.ts";
import { type TestBlock, testBlock } from "../../../../../contract/block_fixture.ts";
import { until } from "../../../../../e2e/until.ts";
import { needing } from "../../../../../gate/needs.ts";
import { inFolder } from "../../../../../temp_folder.ts";

const blockBytes = 64 * KiB;
const segmentBytes = 1 * MiB;
const perSegment = Math.floor(segmentBytes / (blockBytes + recordHeaderBytes));

interface Opened {
  readonly store: BlockFiles;
  readonly database: Database;
  readonly clock: { at: number };
}

/** One start to stop of the store on a folder. */
async function during(folder: string, use: (opened: Opened) => Promise<void>): Promise<void> {
  const migrations = [blockMigrations];
  const database = await openDatabase({ path: `${folder}/skyring.db`, migrations });
  const clock = { at: 1_000 };
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    capacityBytes: 256 * MiB,
    segmentBytes,
    now: () => clock.at,
  });
  try {
    await use({ store, database, clock });
  } finally {
    await store.stop();
    await database.stop();
  }
}

const put = (store: BlockFiles, { cid, bytes, kind }: TestBlock) => store.put(cid, bytes, kind);

/** Puts blocks one after the other, so that they lie in this order. */
async function fill(store: BlockFiles, segments: number): Promise<TestBlock[]> {
  const blocks = Array.from(
    { length: segments * perSegment },
    (_, seed) => testBlock(seed, blockBytes),
  );
  for (const block of blocks) await put(store, block);
  return blocks;
}

/** As the node does: what turns out bad goes to quarantine and is left out. */
async function readChecked(store: BlockFiles, cid: Cid): Promise<Uint8Array | undefined> {
  try {
    return await getVerified(store, cid);
  } catch (thrown) {
    if (hasCode(thrown, "corrupt")) return undefined;
    throw thrown;
  }
}

async function compactAll(store: BlockFiles): Promise<number> {
  let moved = 0;
  for (let idle = 0; idle < 2;) {
    const bytes = await store.compact((cid) => readChecked(store, cid));
    idle = bytes === undefined ? idle + 1 : 0;
    moved += bytes ?? 0;
  }
  return moved;
}

async function bytesOnDisk(folder: string): Promise<number> {
  let sum = 0;
  for await (const { name } of Deno.readDir(`${folder}/blocks/segments`)) {
    sum += (await Deno.stat(`${folder}/blocks/segments/${name}`)).size;
  }
  return sum;
}

async function allThere(store: BlockFiles, blocks: readonly TestBlock[]): Promise<void> {
  for (const { cid, bytes } of blocks) assert.deepEqual(await store.get(cid), bytes);
  const sum = blocks.reduce((total, { bytes }) => total + bytes.length, 0);
  assert.deepEqual([store.use().blocks, store.use().blockBytes], [blocks.length, sum]);
}

Deno.test("compact() leaves the segment alone that new blocks are appended to", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      await put(store, testBlock(1, blockBytes));
      assert.equal(await store.compact(() => assert.fail("a block was read")), undefined);
    })
  ));

Deno.test("compact() does not bring back a block that is removed after it was read", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const [first, ...others] = await fill(store, 2);
      for (const { cid } of others.slice(0, perSegment - 1)) await store.remove(cid);
      await store.compact(async (cid) => {
        const bytes = await store.get(cid);
        await store.remove(cid);
        return bytes;
      });
      assert.equal(store.has(first.cid), false);
    })
  ));

Deno.test("compact() gives back the room of removed blocks and keeps the others", () =>
  inFolder(async (folder) => {
    let kept: TestBlock[] = [];
    await during(folder, async ({ store, clock }) => {
      const blocks = await fill(store, 6);
      assert.equal(await compactAll(store), 0, "nothing is due");
      kept = blocks.filter((_, index) => index % 2 === 0);
      for (const block of blocks) if (!kept.includes(block)) await store.remove(block.cid);
      // A lease that is renewed while its block moves stays renewed.
      clock.at = 2_000;
      const leased = kept.slice(0, 20);
      const touched = leased.map(({ cid }) => store.touch([cid]));
      const moved = await compactAll(store);
      await Promise.all(touched);
      assert.ok(moved > 0 && moved <= kept.length * blockBytes, `${moved} bytes moved`);
      const stamps = new Map(store.list(undefined, 1_000).map((held) => [held.cid, held]));
      for (const block of kept) {
        const { touchedAt } = stamps.get(block.cid) ?? {};
        assert.equal(touchedAt, leased.includes(block) ? 2_000 : 1_000);
      }
      await allThere(store, kept);
      const most = kept.length * blockBytes * 1.5 + segmentBytes;
      assert.ok(await bytesOnDisk(folder) < most, `${await bytesOnDisk(folder)} bytes`);
      for (const { cid } of kept) await store.remove(cid);
      await compactAll(store);
      assert.ok(await bytesOnDisk(folder) < segmentBytes / 2, "all of it, on an idle node too");
      for (const block of kept) await put(store, block);
    });
    await during(folder, ({ store }) => allThere(store, kept));
    await Deno.remove(`${folder}/skyring.db`);
    await during(folder, async ({ store }) => {
      for (const { cid, bytes } of kept) assert.deepEqual(await store.get(cid), bytes);
    });
  }));

Deno.test("compact() cuts a segment as it goes, so that it needs little room itself", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = Array.from({ length: 300 }, (_, seed) => testBlock(seed, 3 * KiB));
      for (const block of blocks) await put(store, block);
      for (const { cid } of blocks.slice(0, 120)) await store.remove(cid);
      const sizes = new Set<number>();
      // A segment is left alone until all its blocks are in the index.
      await until("the segment to go", async () => {
        const file = await Deno.stat(`${folder}/blocks/segments/1`).catch(() => ({ size: 0 }));
        sizes.add(file.size);
        await store.compact((cid) => readChecked(store, cid));
        return file.size === 0;
      });
      assert.ok(sizes.size >= 4, `sizes were ${[...sizes]}`);
      await allThere(store, blocks.slice(120));
    })
  ));

Deno.test("compact() moves no bad block, and a removal meanwhile stands", () =>
  inFolder(async (folder) => {
    let kept: TestBlock[] = [];
    let gone: TestBlock[] = [];
    await during(folder, async ({ store, database }) => {
      const blocks = await fill(store, 2);
      const bad = blocks[3] ?? assert.fail();
      await store.touch([bad.cid]); // its row is in the database after this
      const { place } = findBlock(database, bad.cid) ?? assert.fail();
      using file = await Deno.open(`${folder}/blocks/segments/${segmentOf(place)}`, {
        write: true,
      });
      await file.seek(offsetOf(place) + recordHeaderBytes, Deno.SeekMode.Start);
      await file.write(new Uint8Array(100));
      for (const { cid } of blocks.slice(5, perSegment)) await store.remove(cid);
      const removed = blocks.slice(0, 2);
      const removals = removed.map(({ cid }) => store.remove(cid));
      await compactAll(store);
      await Promise.all(removals);
      gone = [bad, ...removed];
      kept = [blocks[2] ?? bad, blocks[4] ?? bad, ...blocks.slice(perSegment)];
      await allThere(store, kept);
    });
    await during(folder, async ({ store }) => {
      await allThere(store, kept);
      assert.ok(gone.every(({ cid }) => !store.has(cid)));
    });
  }));

Deno.test("compact() gives back more while the disk is full", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = await fill(store, 3);
      const [removed, kept] = [blocks.slice(0, 4), blocks.slice(4)];
      for (const { cid } of removed) await store.remove(cid);
      const before = await bytesOnDisk(folder);
      assert.equal(await compactAll(store), 0, "a quarter of a segment is left alone");
      await store.noteDiskFull();
      assert.equal((await put(store, testBlock("more", 100))).ok, false);
      await compactAll(store);
      assert.ok(await bytesOnDisk(folder) <= before - 4 * blockBytes);
      // With room again the reserve is held, and blocks are taken.
      await allThere(store, kept);
      assert.equal((await put(store, testBlock("more", 100))).ok, true);
    })
  ));

Deno.test({
  ...needing(["mount"], "compact() makes room on a disk that its own blocks have filled"),
  fn: () =>
    inFolder(async (folder) => {
      await command("mount", "-t", "tmpfs", "-o", "size=48m", "tmpfs", folder);
      try {
        await during(folder, async ({ store, clock }) => {
          const held: TestBlock[] = [];
          for (let seed = 0;; seed++) {
            const block = testBlock(seed, blockBytes);
            if (!(await put(store, block)).ok) break;
            held.push(block);
          }
          assert.ok(held.length > 100, `${held.length} blocks went in`);
          const [removed, kept] = [0, 1].map((rest) => held.filter((_, at) => at % 2 === rest));
          assert.ok(removed !== undefined && kept !== undefined);
          for (const { cid } of removed) await store.remove(cid);
          await compactAll(store);
          await allThere(store, kept);
          const more = removed.slice(0, removed.length / 4);
          clock.at += reserveRetryMs; // a file may still have been open when it was removed
          for (const block of more) assert.equal((await put(store, block)).ok, true);
          await allThere(store, [...kept, ...more]);
        });
      } finally {
        await command("umount", folder);
      }
    }),
});

async function command(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await new Deno.Command(program, { args }).output();
  assert.equal(code, 0, `${program} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}

Deno.test("compact() frees an unused segment while a new row finds no room", () =>
  inFolder((folder) =>
    during(folder, async ({ store, database }) => {
      const blocks = await fill(store, 2);
      // This commits the waiting rows. Until then, the first segment may count as the open one.
      await compactAll(store);
      for (const { cid } of blocks.slice(0, perSegment)) await store.remove(cid);
      const { write } = database;
      database.write = () => Promise.reject(new SkyringError("metadata_full", "no room"));
      const last = testBlock(1_000, blockBytes);
      await put(store, last);
      const before = await bytesOnDisk(folder);
      await assert.rejects(store.compact((cid) => store.get(cid)), { code: "metadata_full" });
      assert.ok(await bytesOnDisk(folder) < before - segmentBytes / 2);
      database.write = write;
      await compactAll(store);
      await allThere(store, [...blocks.slice(perSegment), last]);
    })
  ));

Deno.test("compaction stops the store when the sync after a segment's removal fails", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = await fill(store, 2);
      for (const { cid } of blocks.slice(0, perSegment)) await store.remove(cid);
      const { open } = Deno;
      Deno.open = async (path, options) => {
        const file = await open(path, options);
        if (path !== `${folder}/blocks/segments`) return file;
        file.sync = () => Promise.reject(Object.assign(new Error("I/O error"), { code: "EIO" }));
        return file;
      };
      try {
        await assert.rejects(async () => {
          while (await store.compact((cid) => readChecked(store, cid)) !== undefined);
        }, { code: "disk_failed" });
      } finally {
        Deno.open = open;
      }
      await assert.rejects(put(store, testBlock(1_000, KiB)), { code: "disk_failed" });
    })
  ));

Deno.test({
  ...needing(["mount"], "compact() frees a quarter of each segment before the disk is full"),
  fn: () =>
    inFolder(async (folder) => {
      const root = `${folder}/blocks`;
      await Deno.mkdir(root);
      await command("mount", "-t", "tmpfs", "-o", "size=36m", "tmpfs", root);
      try {
        await during(folder, async ({ store, clock }) => {
          const blocks = await fill(store, 18);
          const removed = blocks.filter((_, at) => at % 4 === 0);
          await Promise.all(removed.map(({ cid }) => store.remove(cid)));
          await until("waste", () => store.reclaimableBytes() > 0.9 * removed.length * blockBytes);
          clock.at += 60_000;
          assert.deepEqual([store.isDiskFull(), store.needsSpace()], [false, true]);
          await compactAll(store);
          await until("no waste", () => store.reclaimableBytes() === 0);
          for (const block of removed) assert.equal((await put(store, block)).ok, true);
          await allThere(store, blocks);
        });
      } finally {
        await command("umount", root);
      }
    }),
});

Deno.test("compact() moves no block while the index has no space for new rows", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = await fill(store, 2);
      for (const { cid } of blocks.slice(1, perSegment)) await store.remove(cid);
      const full = new SkyringError("metadata_full", "Cannot write: the disk is full");
      const hook = mock.method(BufferedIndex.prototype, "enter", () => Promise.reject(full));
      const step = store.compact(() => assert.fail("a block was read"));
      assert.equal(await step.finally(() => hook.mock.restore()), undefined);
    })
  ));

Deno.test("compact() commits the new rows of moved blocks before it ends a step", () =>
  inFolder((folder) =>
    during(folder, async ({ store, database }) => {
      const [first, ...others] = await fill(store, 2);
      for (const { cid } of others.slice(0, perSegment - 1)) await store.remove(cid);
      await store.compact((cid) => store.get(cid));
      const sql = "SELECT place >> 32 AS segment FROM blocks WHERE cid = ?";
      assert.ok(database.readOne(sql, first.cid).segment > 1);
    })
  ));

Deno.test("a block is not quarantined because its segment cannot be opened for a while", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const [path, block] = [`${folder}/blocks/segments/1`, testBlock(1, blockBytes)];
      await put(store, block);
      await Deno.rename(path, `${folder}/away`);
      await Deno.mkdir(path);
      await assert.rejects(getVerified(store, block.cid, { fromDisk: true }), {
        code: "disk_failed",
      });
      await Deno.remove(path);
      await Deno.rename(`${folder}/away`, path);
      assert.deepEqual(await store.get(block.cid), block.bytes);
    })
  ));

Deno.test("a block that compaction moves during a read does not count as damaged", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const [first, ...others] = await fill(store, 2);
      for (const { cid } of others.slice(0, perSegment - 1)) await store.remove(cid);
      const hook = mock.method(BlockReader.prototype, "read", async function (...range) {
        hook.mock.restore();
        await compactAll(store);
        await assert.rejects(Deno.stat(`${folder}/blocks/segments/1`));
        return await this.read(...range);
      });
      assert.deepEqual(await getVerified(store, first.cid), first.bytes);
    })
  ));

Deno.test("compact() reports no progress if the rows of moved blocks cannot be committed", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = await fill(store, 2);
      for (const { cid } of blocks.slice(1, perSegment)) await store.remove(cid);
      const full = new SkyringError("metadata_full", "Cannot write: the disk is full");
      let hook;
      const step = store.compact((cid) => {
        hook = mock.method(BufferedIndex.prototype, "enter", () => Promise.reject(full));
        return store.get(cid);
      });
      assert.equal(await step.finally(() => hook.mock.restore()), undefined);
      assert.deepEqual(await store.get(blocks[0].cid), blocks[0].bytes);
    })
  ));
