// The file store beyond its contract: what it makes of leftovers, losses and bad bytes on disk.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { mock } from "node:test";
import {
  diskReserveBytes,
  quarantinedBlocksMax,
} from "../../../../../../shared/base/disk_limits.ts";
import { KiB, MiB } from "../../../../../../shared/base/limits.ts";
import {
  type BlockFiles,
  openBlockFiles,
} from "../../../../../../server/engine/blocks/store/block_files.ts";
import {
  blockMigrations,
  findBlock,
  touchBlocks,
} from "../../../../../../server/engine/blocks/store/block_index.ts";
import { createBlockPaths } from "../../../../../../server/engine/blocks/store/block_paths.ts";
import { dropMissingBlocks } from "../../../../../../server/engine/blocks/store/missing_segments.ts";
import { type Database, openDatabase } from "../../../../../../server/platform/disk/database.ts";
import {
  offsetOf,
  recordHeaderBytes,
} from "../../../../../../server/engine/blocks/store/segment_format.ts";
import {
  createVerifiedStore,
  getVerified,
  isIntact,
} from "../../../../../../server/engine/blocks/store/verified_store.ts";
import { type ErrorCode, hasCode } from "../../../../../../shared/base/errors.ts";
import { type TestBlock, testBlock } from "../../../../../contract/block_fixture.ts";
import { DirectWriter } from "../../../../../../server/platform/disk/direct_writer.ts";
import { needing } from "../../../../../gate/needs.ts";
import { Drive, driveNeeds } from "../../../../../lab/drive.ts";
import { failureMarker } from "../../../../../lab/drive_state.ts";
import { inFolder } from "../../../../../temp_folder.ts";

interface Opened {
  readonly store: BlockFiles;
  readonly database: Database;
}

async function open(folder: string, segmentBytes = 8 * MiB, now = 5_000): Promise<Opened> {
  const database = await openDatabase({
    path: `${folder}/skyring.db`,
    migrations: [blockMigrations],
  });
  const store = await openBlockFiles({
    database,
    root: `${folder}/blocks`,
    capacityBytes: 256 * MiB,
    segmentBytes,
    now: () => now,
  });
  return { store, database };
}

async function close({ store, database }: Opened): Promise<void> {
  await store.stop();
  await database.stop();
}

/** One start to stop of the store on a folder. */
async function during(folder: string, use: (opened: Opened) => Promise<void>): Promise<void> {
  const opened = await open(folder);
  try {
    await use(opened);
  } finally {
    await close(opened);
  }
}

const put = (store: BlockFiles, { cid, bytes, kind }: TestBlock) => store.put(cid, bytes, kind);
const large = (seed: number) => testBlock(seed, 64 * KiB);
const small = (seed: number) => testBlock(seed, 1 * KiB);

function failsWith(code: ErrorCode): (thrown: unknown) => boolean {
  return (thrown) => hasCode(thrown, code);
}

async function names(path: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name } of Deno.readDir(path)) found.push(name);
  return found.sort();
}

/** Overwrites a byte in the middle of a held block, as a disk would. */
async function damage({ database, store }: Opened, folder: string, { cid, bytes }: TestBlock) {
  await store.touch([cid]); // its row is in the database after this
  const offset = offsetOf(findBlock(database, cid)?.place ?? assert.fail()) + recordHeaderBytes;
  const middle = bytes.length >> 1;
  using file = await Deno.open(`${folder}/blocks/segments/1`, { write: true });
  await file.seek(offset + middle, Deno.SeekMode.Start);
  await file.write(new Uint8Array([(bytes[middle] ?? 0) ^ 1]));
}

Deno.test("openBlockFiles() finds everything again after a clean stop", () =>
  inFolder(async (folder) => {
    const blocks = [large(1), small(2), testBlock(3, 40 * KiB, "inner")];
    let before: unknown;
    await during(folder, async ({ store }) => {
      for (const block of blocks) await put(store, block);
      store.dropBuffers();
      await put(store, small(4));
      await store.remove(small(4).cid);
      const { blocks: count, blockBytes } = store.use();
      before = [count, blockBytes, store.list(undefined, 10)];
    });
    await during(folder, async ({ store }) => {
      const { blocks: count, blockBytes } = store.use();
      assert.deepEqual([count, blockBytes, store.list(undefined, 10)], before);
      assert.deepEqual(await put(store, small(5)), { ok: true, fresh: true });
      for (const { cid, bytes } of [...blocks, small(5)]) {
        assert.deepEqual(await store.get(cid), bytes);
      }
    });
    assert.deepEqual(await names(`${folder}/blocks/segments`), ["1"]);
  }));

/** Rows that were not synced are lost, as when the power fails; `after` is done before that. */
async function loseRows(folder: string, after: (opened: Opened) => Promise<void>): Promise<void> {
  await Deno.copyFile(`${folder}/skyring.db`, `${folder}/older.db`);
  await during(folder, after);
  await Deno.rename(`${folder}/older.db`, `${folder}/skyring.db`);
}

Deno.test("openBlockFiles() enters blocks whose rows a power failure took", () =>
  inFolder(async (folder) => {
    await during(folder, async ({ store }) => {
      for (const seed of [1, 2]) await put(store, large(seed));
      await store.remove(large(2).cid);
    });
    await loseRows(folder, async ({ store }) => {
      for (const block of [large(3), small(4), testBlock(5, 40 * KiB, "inner")]) {
        await put(store, block);
      }
    });
    await during(folder, async ({ store }) => {
      assert.equal(store.has(large(2).cid), false, "what was removed stays so");
      for (const block of [large(1), large(3), small(4), testBlock(5, 40 * KiB, "inner")]) {
        assert.deepEqual(await store.get(block.cid), block.bytes);
        const held = store.list(undefined, 10).find(({ cid }) => cid === block.cid);
        assert.equal(held?.kind, block.kind);
        assert.equal(held?.verifiedAt, block.cid === large(1).cid ? 5_000 : 0);
      }
      assert.equal(store.use().blocks, 4);
    });
  }));

Deno.test("openBlockFiles() takes no torn record for a block, and appends behind none", () =>
  inFolder(async (folder) => {
    const path = `${folder}/blocks/segments/1`;
    await during(folder, async ({ store }) => void await put(store, large(1)));
    const { size } = await Deno.stat(path);
    await loseRows(folder, async ({ store }) => {
      for (const seed of [2, 3, 4]) await put(store, large(seed));
    });
    // The third has its header and not its bytes, of the fourth the end is missing.
    const recordBytes = recordHeaderBytes + 64 * KiB;
    using file = await Deno.open(path, { write: true });
    await file.seek(size + recordBytes + recordHeaderBytes, Deno.SeekMode.Start);
    await file.write(new Uint8Array(4 * KiB));
    await file.truncate(size + 3 * recordBytes - 1);
    await during(folder, async ({ store }) => {
      const held = [1, 2, 3, 4].filter((seed) => store.has(large(seed).cid));
      assert.deepEqual(held, [1, 2]);
      for (const seed of [3, 4]) await put(store, large(seed));
    });
    await during(folder, async ({ store }) => {
      for (const seed of [1, 2, 3, 4]) {
        assert.deepEqual(await store.get(large(seed).cid), large(seed).bytes);
      }
    });
    assert.deepEqual(await names(`${folder}/blocks/segments`), ["1", "2"]);
  }));

Deno.test("openBlockFiles() removes a segment that has only a torn record after two crashes", () =>
  inFolder(async (folder) => {
    await during(folder, async () => {});
    await loseRows(folder, async ({ store }) => void await put(store, large(1)));
    await Deno.truncate(`${folder}/blocks/segments/1`, 4 * KiB);
    await loseRows(folder, async ({ store }) => void await put(store, large(2)));
    assert.deepEqual(await names(`${folder}/blocks/segments`), ["1", "2"], "it was the newest");
    await during(folder, async ({ store }) => {
      assert.deepEqual(await store.get(large(2).cid), large(2).bytes);
      assert.deepEqual(await names(`${folder}/blocks/segments`), ["2"]);
    });
  }));

Deno.test("openBlockFiles() keeps a segment whose only block a full disk made it skip", () =>
  inFolder(async (folder) => {
    const path = `${folder}/blocks/segments/1`;
    const opened = await open(folder, 100 * KiB);
    for (const seed of [1, 2]) await put(opened.store, large(seed));
    await close(opened);
    await Deno.remove(`${folder}/skyring.db`);
    const intact = await Deno.readFile(path);
    await Deno.writeFile(path, intact.with(KiB, intact[KiB] ^ 1));
    const full = Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
    const hooks = [
      mock.method(Deno.FsFile.prototype, "write", () => Promise.reject(full)),
      mock.method(DirectWriter.prototype, "append", () => Promise.reject(full)),
    ];
    await during(folder, async () => {}).finally(() => hooks.forEach((one) => one.mock.restore()));
    await Deno.writeFile(path, intact, { create: false });
    await during(folder, async ({ store }) => {
      assert.deepEqual(await store.get(large(1).cid), large(1).bytes);
    });
  }));

Deno.test("openBlockFiles() takes up every block again when the database is lost", () =>
  inFolder(async (folder) => {
    const blocks = Array.from({ length: 100 }, (_, seed) => testBlock(seed, 200 * KiB));
    await during(folder, async ({ store }) => {
      await Promise.all(blocks.map((block) => put(store, block)));
    });
    assert.ok((await names(`${folder}/blocks/segments`)).length > 2);
    await Deno.remove(`${folder}/skyring.db`);
    await during(folder, async ({ store }) => {
      assert.equal(store.use().blocks, blocks.length);
      for (const { cid, bytes } of blocks) assert.deepEqual(await store.get(cid), bytes);
    });
  }));

Deno.test("blocks are kept and recovered in segments whose places are above 2^53", () =>
  inFolder(async (folder) => {
    const segment = 2 ** 21;
    await during(folder, async ({ database }) => {
      const params = [(segment - 1) * 2 ** 32];
      await database.write([{ sql: "UPDATE indexed SET place = ?", params }]);
    });
    const blocks = [1, 2, 3].map((seed) => testBlock(seed, 1_001));
    await during(folder, async ({ store }) => {
      for (const block of blocks.slice(0, 2)) await put(store, block);
    });
    await loseRows(folder, async ({ store }) => void await put(store, blocks[2] ?? small(3)));
    await during(folder, async ({ store }) => {
      for (const { cid, bytes } of blocks) assert.deepEqual(await store.get(cid), bytes);
      for (const { cid } of blocks.slice(1)) await store.remove(cid);
    });
    await during(folder, async ({ store }) => {
      const held = await Promise.all(blocks.map(({ cid }) => store.get(cid)));
      assert.deepEqual(held.map((bytes) => bytes?.length), [1_001, undefined, undefined]);
    });
    assert.deepEqual(await names(`${folder}/blocks/segments`), [String(segment)]);
  }));

Deno.test("get() of a block whose bytes are gone is corrupt", () =>
  inFolder(async (folder) => {
    const path = `${folder}/blocks/segments/1`;
    await during(folder, async ({ store }) => {
      for (const seed of [1, 2]) await put(store, large(seed));
    });
    await during(folder, async ({ store }) => {
      await Deno.truncate(path, 2 * (64 * KiB + recordHeaderBytes) - 1);
      await assert.rejects(store.get(large(2).cid), failsWith("corrupt"));
      assert.deepEqual(await put(store, large(2)), { ok: true, fresh: true });
      assert.deepEqual(await store.get(large(2).cid), large(2).bytes);
    });
    await during(folder, async ({ store }) => {
      await Deno.remove(path);
      await assert.rejects(store.get(large(1).cid), failsWith("corrupt"));
      await store.quarantine(large(1).cid);
      assert.equal(store.has(large(1).cid), false);
      assert.deepEqual(await put(store, large(1)), { ok: true, fresh: true });
    });
    await during(folder, async ({ store }) => {
      // The whole folder gone is not the fault of the blocks: none may be given up for it.
      await Deno.rename(`${folder}/blocks`, `${folder}/elsewhere`);
      await assert.rejects(store.get(large(1).cid), failsWith("disk_failed"));
      assert.equal(store.has(large(1).cid), true);
      await Deno.rename(`${folder}/elsewhere`, `${folder}/blocks`);
      assert.deepEqual(await store.get(large(1).cid), large(1).bytes);
    });
  }));

Deno.test("getVerified() never returns wrong bytes and quarantines the block", () =>
  inFolder((folder) =>
    during(folder, async (opened) => {
      const { store } = opened;
      for (const block of [large(1), small(1), large(2)]) await put(store, block);
      const verified = createVerifiedStore(store);
      for (const block of [large(1), small(1)]) {
        await damage(opened, folder, block);
        await assert.rejects(verified.get(block.cid), failsWith("corrupt"));
        assert.equal(store.has(block.cid), false);
        assert.equal(await verified.get(block.cid), undefined);
        const kept = await Deno.readFile(`${folder}/blocks/quarantine/${block.cid}`);
        assert.equal(kept.length, block.bytes.length);
        assert.notDeepEqual(kept, block.bytes);
      }
      assert.deepEqual(await getVerified(store, large(2).cid), large(2).bytes);
    })
  ));

Deno.test("put() answers busy when too many bytes wait, and stopped after stop()", () =>
  inFolder(async (folder) => {
    const opened = await open(folder);
    const blocks = Array.from({ length: 112 }, (_, seed) => testBlock(seed, 1 * MiB));
    const outcomes = await Promise.allSettled(blocks.map((block) => put(opened.store, block)));
    const refused = outcomes.filter(({ status }) => status === "rejected");
    assert.equal(refused.length, 16);
    for (const each of refused) {
      assert.ok(each.status === "rejected" && failsWith("busy")(each.reason));
    }
    assert.equal(opened.store.use().blocks, 96);
    const last = put(opened.store, large(1));
    await close(opened);
    assert.deepEqual(await last, { ok: true, fresh: true });
    await assert.rejects(put(opened.store, large(2)), failsWith("stopped"));
  }));

Deno.test("quarantine() keeps a bounded number of blocks", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const blocks = Array.from({ length: quarantinedBlocksMax + 5 }, (_, seed) => small(seed));
      const bytes = small(-1).bytes;
      await Promise.all(blocks.map((block) => put(store, { ...block, bytes })));
      for (const { cid } of blocks) await store.quarantine(cid);
      assert.equal((await names(`${folder}/blocks/quarantine`)).length, quarantinedBlocksMax);
    })
  ));

Deno.test("quarantine() of several blocks at once leaves none of them held", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      const quarantine = `${folder}/blocks/quarantine`;
      for (let seed = 0; seed < quarantinedBlocksMax; seed++) {
        await Deno.writeFile(`${quarantine}/${small(seed).cid}`, new Uint8Array(1));
      }
      const blocks = Array.from({ length: 30 }, (_, seed) => large(seed));
      await Promise.all(blocks.map((block) => put(store, { ...block, bytes: small(-1).bytes })));
      await Promise.all(blocks.map(({ cid }) => store.quarantine(cid)));
      assert.equal(store.use().blocks, 0);
      assert.ok((await names(quarantine)).length <= quarantinedBlocksMax);
    })
  ));

Deno.test("openBlockFiles() holds a reserve on disk", () =>
  inFolder((folder) =>
    during(folder, async () => {
      assert.equal((await Deno.stat(`${folder}/blocks/reserve`)).size, diskReserveBytes);
    })
  ));

Deno.test("openBlockFiles() does not hold blocks whose segment is gone or too short", () =>
  inFolder(async (folder) => {
    const path = `${folder}/blocks/segments/1`;
    const held = (store: BlockFiles) => [1, 2, 3].filter((seed) => store.has(large(seed).cid));
    await during(folder, async ({ store }) => {
      for (const seed of [1, 2, 3]) await put(store, large(seed));
    });
    await Deno.truncate(path, 3 * (64 * KiB + recordHeaderBytes) - 1);
    await during(folder, async ({ store }) => {
      assert.deepEqual([held(store), store.missingAtStart], [[1, 2], 1]);
      await put(store, small(1));
    });
    await Deno.rename(path, `${folder}/elsewhere`);
    await during(folder, async ({ store }) => {
      assert.deepEqual([held(store), store.missingAtStart], [[], 2]);
      assert.equal(store.use().blockBytes, 1 * KiB);
      assert.deepEqual(await put(store, large(2)), { ok: true, fresh: true });
      await Deno.rename(`${folder}/elsewhere`, path);
      while (await store.compact((cid) => getVerified(store, cid)) !== undefined);
    });
    await during(folder, async ({ store }) => {
      assert.deepEqual([held(store), store.missingAtStart], [[1, 2], 0], "it came back");
      assert.deepEqual(await getVerified(store, large(1).cid), large(1).bytes);
    });
  }));

Deno.test("dropMissingBlocks() looks up blocks only in the open segment and in short ones", () =>
  inFolder(async (folder) => {
    const filled = await open(folder, 3 * KiB);
    await Promise.all(Array.from({ length: 20 }, (_, seed) => put(filled.store, small(seed))));
    await close(filled);
    await during(folder, async ({ database }) => {
      const paths = createBlockPaths(`${folder}/blocks`);
      const check = async () => {
        let lookups = 0;
        const read: Database["read"] = (sql, ...params) => {
          if (sql.includes("FROM blocks")) lookups++;
          return database.read(sql, ...params);
        };
        const missing = await dropMissingBlocks({ database: { ...database, read }, paths });
        return { missing, lookups };
      };
      assert.deepEqual(await check(), { missing: 0, lookups: 1 });
      await database.write([{ sql: "DELETE FROM segment_ends", params: [] }]);
      assert.deepEqual(await check(), { missing: 0, lookups: 10 }, "as after an upgrade");
      assert.deepEqual(await check(), { missing: 0, lookups: 1 });
      await Deno.truncate(paths.segment(3), 2 * (KiB + recordHeaderBytes) - 1);
      await Deno.remove(paths.segment(5));
      assert.deepEqual(await check(), { missing: 3, lookups: 3 });
    });
  }));

Deno.test("put() leaves a segment that was removed while the store was open", () =>
  inFolder((folder) =>
    during(folder, async ({ store }) => {
      await put(store, large(1));
      await Deno.remove(`${folder}/blocks/segments/1`);
      await assert.rejects(getVerified(store, large(1).cid), failsWith("corrupt"));
      await put(store, large(1));
      assert.deepEqual(await getVerified(store, large(1).cid), large(1).bytes);
    })
  ));

Deno.test("removeUntouched() restarts a lease that a wrong clock has dated far ahead", () =>
  inFolder(async (folder) => {
    const { cid } = small(1);
    const today = Date.UTC(2026, 5, 1);
    const nextYear = Date.UTC(2027, 5, 1);
    await during(folder, async ({ store, database }) => {
      await put(store, small(1));
      await store.touch([cid]);
      await database.write([touchBlocks([cid], nextYear)]);
      await store.removeUntouched(cid, 1_000);
      assert.equal(store.list(undefined, 1)[0]?.touchedAt, nextYear, "not by a clock of 1970");
    });
    const opened = await open(folder, undefined, today);
    const removed = [];
    for (const before of [today, today, today + 1]) {
      removed.push(await opened.store.removeUntouched(cid, before));
    }
    await close(opened);
    assert.deepEqual(removed, [false, false, true]);
  }));

Deno.test("verifyInPlace() passes only intact blocks, and needs no rows", () =>
  inFolder((folder) =>
    during(folder, async ({ store, database }) => {
      for (const block of [large(1), large(2), small(3), small(4)]) await put(store, block);
      await damage({ store, database }, folder, large(2));
      await store.touch([small(4).cid]);
      await Deno.truncate(`${folder}/blocks/segments/1`, 130 * KiB);
      const listed = store.listByPlace(undefined, 9);
      await database.stop();
      const sizes = await Promise.all(listed.map((block) => store.verifyInPlace?.(block)));
      assert.deepEqual(sizes, [64 * KiB, undefined, KiB, undefined]);
    })
  ));

Deno.test({
  ...needing(driveNeeds, "isIntact() finds a small block that is intact only in the page cache"),
  async fn() {
    await using drive = await Drive.create();
    const { store, database } = await open(drive.path);
    const block = testBlock(1, 3_000);
    await put(store, block);
    await store.touch([block.cid]);
    const [segment] = Deno.readDirSync(`${drive.path}/blocks/segments`);
    using file = await Deno.open(`${drive.path}/blocks/segments/${segment?.name}`, { write: true });
    const overwrite = async (bytes: Uint8Array) => {
      await file.seek(recordHeaderBytes, Deno.SeekMode.Start);
      await file.write(bytes);
      await file.syncData();
    };
    await overwrite(new Uint8Array(3_100));
    drive.set({ markedFailures: 1 });
    await assert.rejects(overwrite(Buffer.concat([block.bytes, Buffer.from(failureMarker)])));
    assert.deepEqual(await store.get(block.cid), block.bytes);
    await assert.rejects(isIntact({ store }, block.cid), failsWith("corrupt"));
    assert.equal(store.has(block.cid), false);
    await store.stop();
    await database.stop();
  },
});

Deno.test({
  ...needing(driveNeeds, "openBlockFiles() skips a cached block that a full disk cannot rewrite"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/blocks/segments/1`;
    await during(drive.path, async ({ store }) => void await put(store, large(1)));
    await loseRows(drive.path, async ({ store }) => {
      for (const seed of [2, 3]) await put(store, large(seed));
    });
    using file = await Deno.open(path, { write: true });
    const tail = large(3).bytes.subarray(-16);
    const tailAt = (await file.stat()).size - tail.length;
    const overwrite = async (bytes: Uint8Array) => {
      await file.seek(tailAt, Deno.SeekMode.Start);
      await file.write(bytes);
      await file.syncData();
    };
    await overwrite(new Uint8Array(100));
    drive.set({ markedFailures: 1 });
    await assert.rejects(overwrite(Buffer.concat([tail, Buffer.from(failureMarker)])));
    const { write } = Deno.FsFile.prototype;
    const full = Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
    Deno.FsFile.prototype.write = () => Promise.reject(full);
    const { append } = DirectWriter.prototype;
    DirectWriter.prototype.append = () => Promise.reject(full);
    const restart = () =>
      during(drive.path, async ({ store }) => {
        assert.deepEqual([1, 2, 3].filter((seed) => store.has(large(seed).cid)), [1, 2]);
        assert.deepEqual(await store.get(large(2).cid), large(2).bytes);
      });
    try {
      await restart();
      // Add an empty segment file after the damaged segment, as a write to a full disk would.
      (await Deno.create(`${drive.path}/blocks/segments/2`)).close();
      await restart();
    } finally {
      DirectWriter.prototype.append = append;
      Deno.FsFile.prototype.write = write;
    }
  },
});

Deno.test("put() lets 32 MiB share one sync where syncs are costly", () =>
  inFolder(async (folder) => {
    const { store, database } = await open(folder, 128 * MiB);
    const blocks = Array.from({ length: 64 }, (_, seed) => testBlock(seed, MiB));
    let syncs = 0;
    Object.defineProperty(database.syncs, "areCostly", { value: true });
    database.syncs.begin = () => () => void syncs++;
    // Freeze the clock, so that write batches are flushed by size, not by age, even on a busy
    // machine.
    const { now } = performance;
    performance.now = () => 0;
    await Promise.all(blocks.map((block) => put(store, block))).finally(() =>
      performance.now = now
    );
    assert.equal(syncs, 2);
    for (const { cid } of blocks) assert.ok(await isIntact({ store }, cid));
    await store.stop();
    await database.stop();
  }));
