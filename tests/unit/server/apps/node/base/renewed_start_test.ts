// What a node offers and whether it may found a pool, after it has lost its database or its votes.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type NodeDisk, openNodeDisk } from "../../../../../../server/apps/node/base/node_disk.ts";
import { readOffers } from "../../../../../../server/engine/cluster/consensus/offer_table.ts";
import { rosterStatements } from "../../../../../../server/engine/cluster/consensus/roster_table.ts";
import { putAddresses } from "../../../../../../server/engine/cluster/membership/mesh.ts";
import {
  putCatalogLineage,
  putContent,
  putEntry,
} from "../../../../../../server/engine/names/catalog_table.ts";
import { searchFolders } from "../../../../../../server/engine/upkeep/rescue/folder_search.ts";
import { FoundBlocks } from "../../../../../../server/engine/upkeep/rescue/found_blocks.ts";
import { LatestRecords } from "../../../../../../server/engine/upkeep/rescue/latest_records.ts";
import {
  createSnapshots,
  type SnapshotSource,
  takeSnapshot,
} from "../../../../../../server/engine/upkeep/rescue/snapshots.ts";
import { disownDatabase } from "../../../../../../server/platform/disk/identity.ts";
import { asNodeId, type NodeId } from "../../../../../../shared/base/ids.ts";
import { latestOf } from "../../../../../../shared/cluster/consensus/offer.ts";
import { foundingRoster } from "../../../../../../shared/cluster/consensus/roster_change.ts";
import { markOf } from "../../../../../../shared/names/catalog_entry.ts";
import { encodeKeyRecord, keyOf } from "../../../../../../shared/names/key_record.ts";
import { unreadLog } from "../../../../../http/test_logs.ts";
import { inFolder } from "../../../../../temp_folder.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { createPoolPorts } from "../../../engine/files/real_pool.ts";
import {
  noFindings,
  readRecordFile,
  recordFilesIn,
} from "../../../../../../server/engine/upkeep/rescue/record_file.ts";

const other = asNodeId("12D3KooWother");
const now = () => 9_000;
const textOf = (bytes?: Uint8Array) => new TextDecoder().decode(bytes);

async function started<Result>(
  { folder, renew = false, hasOthers = false }: {
    readonly folder: string;
    readonly renew?: boolean;
    readonly hasOthers?: boolean;
  },
  use: (disk: NodeDisk) => Result | Promise<Result>,
): Promise<Result> {
  const told = { renew, hasOthers, newPool: false };
  const rest = { capacityBytes: 2 ** 30, now, log: unreadLog, onFailed: assert.ifError };
  const disk = await openNodeDisk({ folder, ...told, ...rest });
  try {
    return await use(disk);
  } finally {
    await disk.stop();
  }
}

/** Stores the next roster, and the addresses of its other members. */
function putRoster(
  { database, identity: { id: self } }: NodeDisk,
  { epoch, ids }: { readonly epoch: number; readonly ids: readonly NodeId[] },
): Promise<void> {
  const place = { capacity: 2 ** 30, zone: "z" };
  const first = foundingRoster({ founder: self, foundedAt: 1, salt: "0".repeat(32), ...place });
  const members = ids.map((id, at) => ({ id, since: at + 1, ...place }));
  const roster = { ...first, epoch, members, council: ids.slice(0, 1) };
  return database.write([
    ...rosterStatements({ kind: "roster", roster }),
    putCatalogLineage(first.lineage),
    ...ids.filter((id) => id !== self).map((id) => putAddresses(id, ["/ip4/127.0.0.1/tcp/1"])),
  ]);
}

/** Stores a key whose value says its name. */
function putKey({ database }: NodeDisk, name: string, at: number): Promise<void> {
  const content = new TextEncoder().encode(`value of ${name}`);
  const body = encodeKeyRecord({ type: "text/plain", size: content.length });
  const version = [1, 1, other, 1] as const;
  const head = { version, n: 1, stamp: [at, 0], deleted: false, recent: [] } as const;
  const entry = { key: keyOf(name), value: { ...head, body, content } };
  return database.write([putEntry(entry, markOf(entry)), putContent(entry, markOf(entry))]);
}

function outcome({ database, returns }: NodeDisk): { returns: boolean; offered: string[] } {
  const offers = readOffers(database, { after: "", limit: 10 });
  return { returns, offered: offers.map(({ values }) => textOf(latestOf(values)?.content)) };
}

async function rescued(...paths: string[]): Promise<string[]> {
  using blocks = new FoundBlocks();
  using records = new LatestRecords();
  await searchFolders(paths, { blocks, records, signal: new AbortController().signal });
  return [...records.all()].map(({ value }) => textOf(value.content));
}

/** A pool of one node with the key `a`. */
function fill(folder: string): Promise<void> {
  return started({ folder }, async (disk) => {
    await putRoster(disk, { epoch: 1, ids: [disk.identity.id] });
    await putKey(disk, "a", 1_000);
    await takeSnapshot({ folder, database: disk.database, now });
  });
}

/** Runs a start, and then takes it back in the database alone, as the loss of its log does. */
async function withLostLog(folder: string, use: (disk: NodeDisk) => Promise<void>): Promise<void> {
  const path = join(folder, "skyring.db");
  const before = await Deno.readFile(path);
  await started({ folder }, async (disk) => {
    await use(disk);
    await takeSnapshot({ folder, database: disk.database, now });
  });
  await Deno.writeFile(path, before);
}

for (const way of ["forgotten", "damaged"]) {
  Deno.test(`a ${way} node outside a pool of one founds no pool and offers nothing`, () =>
    inFolder(async (folder) => {
      await fill(folder);
      await Deno.remove(join(folder, "snapshots"), { recursive: true });
      await started({ folder }, (disk) => putRoster(disk, { epoch: 3, ids: [other] }));
      if (way === "forgotten") await disownDatabase(folder);
      else await Deno.writeTextFile(join(folder, "identity"), "{}");
      const found = await started({ folder, renew: way === "damaged" }, outcome);
      assert.deepEqual(found, { returns: true, offered: [] });
    }));
}

Deno.test("a database that is older than its snapshot gets the later changes from there", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await withLostLog(folder, (disk) => putKey(disk, "b", 2_000));
    const offered = ["value of a", "value of b"];
    assert.deepEqual(await rescued(folder), offered);
    await started({ folder }, (disk) => {
      assert.deepEqual(outcome(disk), { returns: false, offered });
      const found = { held: { blocks: 99, bytes: 99 }, unreferenced: { blocks: 1, bytes: 1 } };
      assert.ok(disk.brake.judge(found), "a change may be younger than the snapshot");
    });
  }));

Deno.test("an old snapshot brings back no name that a whole database lacks", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await started({ folder }, async (disk) => {
      await disk.database.write([{ sql: "DELETE FROM catalog", params: [] }]);
      await putKey(disk, "b", 2_000);
    });
    assert.deepEqual(await rescued(folder), ["value of b"]);
    await Deno.remove(join(folder, "identity"));
    assert.deepEqual((await started({ folder }, outcome)).offered, ["value of b"]);
  }));

Deno.test("a database from before the second node founds no pool", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await withLostLog(
      folder,
      (disk) => putRoster(disk, { epoch: 2, ids: [disk.identity.id, other] }),
    );
    assert.deepEqual(await started({ folder }, outcome), { returns: true, offered: [] });
  }));

Deno.test("a value with wrong bytes in a damaged database comes from the snapshot", () =>
  inFolder(async (folder) => {
    await fill(folder);
    const bytes = Buffer.from(await Deno.readFile(join(folder, "skyring.db")));
    bytes.write("wrong", bytes.indexOf("value of a"));
    await Deno.writeFile(join(folder, "skyring.db"), bytes.fill(0, 4_096, 8_192));
    assert.deepEqual(await rescued(folder), ["value of a"]);
    assert.deepEqual((await started({ folder, renew: true }, outcome)).offered, ["value of a"]);
  }));

Deno.test("the names outlive a renewal into a pool that lacks them", () =>
  inFolder(async (folder) => {
    await started({ folder }, async (disk) => {
      await putRoster(disk, { epoch: 2, ids: [disk.identity.id, other] });
      await putKey(disk, "a", 1_000);
      await takeSnapshot({ folder, database: disk.database, now });
    });
    await Deno.remove(join(folder, "skyring.db"));
    await started({ folder, hasOthers: true }, async ({ database }) => {
      for (let count = 0; count < 3; count++) await takeSnapshot({ folder, database, now });
    });
    await Deno.remove(join(folder, "renewing"));
    assert.deepEqual(await rescued(folder), []);
    assert.deepEqual(await rescued(folder, join(folder, "damaged")), ["value of a"]);
  }));

/** Creates the worker. @returns what runs one step, and counts the snapshots */
function snapshotLoop(source: SnapshotSource, sum = new Uint8Array(16)): () => Promise<number> {
  const { worker } = createSnapshots({
    ...source,
    log: unreadLog,
    members: () => 2,
    catalog: {
      onChange: () => undefined,
      settled: () => Promise.resolve(),
      fingerprint: () => ({ count: 1, sum }),
    },
  });
  return async () => {
    await worker.step(new AbortController().signal);
    return recordFilesIn(source.folder).length;
  };
}

function asLarge({ database }: NodeDisk): NodeDisk["database"] {
  return { ...database, sizeBytes: () => ({ ...database.sizeBytes(), database: 1e10 }) };
}

Deno.test("a start takes a snapshot at once if the last one does not know the other nodes", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await started({ folder }, async (disk) => {
      await putRoster(disk, { epoch: 2, ids: [disk.identity.id, other] });
      const afterStart = () => snapshotLoop({ folder, database: disk.database, now })();
      assert.deepEqual([await afterStart(), await afterStart()], [2, 2]);
    });
  }));

Deno.test("a start takes no snapshot of a large database that has not changed", () =>
  inFolder((folder) =>
    started({ folder }, async (disk) => {
      await putKey(disk, "a", 1_000);
      const source = { folder, database: asLarge(disk), freeBytes: () => 1e12 };
      const on = (day: number, sum?: Uint8Array<ArrayBuffer>) =>
        snapshotLoop({ ...source, now: () => day * 86_400_000 }, sum)();
      const changed = new Uint8Array(16).fill(1);
      assert.deepEqual([await on(1), await on(3), await on(5, changed)], [1, 1, 2]);
    })
  ));

Deno.test("a snapshot needs room for itself alone, and gives up before the disk is full", () =>
  inFolder((folder) =>
    started({ folder }, async (disk) => {
      await putKey(disk, "a", 1_000);
      const unfinished = join(folder, "snapshots/unfinished");
      // A quarter for the snapshot, and the margin of the metadata limit.
      let [free, tries] = [0.51e10, 0];
      const source = { folder, database: asLarge(disk), now };
      const freeBytes = () => {
        if (free >= 0.52e10 || !existsSync(unfinished)) return free;
        tries++;
        return 0;
      };
      const step = snapshotLoop({ ...source, freeBytes });
      assert.deepEqual([await step(), await step(), tries], [0, 0, 1]);
      assert.equal(existsSync(unfinished), false);
      free = 0.52e10;
      assert.equal(await step(), 1);
    })
  ));

Deno.test("a snapshot has a file that is renamed to a page that it has already read", () =>
  inFolder((folder) =>
    started({ folder }, async ({ database }) => {
      const ports = createPoolPorts(now);
      const pool = createPool(ports);
      const copyCatalog = () =>
        database.write(
          ports.catalog.page({ after: null, limit: 999 }).map((one) => putEntry(one, markOf(one))),
        );
      for (let at = 100; at < 400; at++) await pool.push(new Blob([]).stream(), { name: `m${at}` });
      await copyCatalog();
      const whenCached = database.whenCached.bind(database);
      database.whenCached = async (read) => {
        const result = await whenCached(read);
        if (result?.[0]?.key?.name !== "m100") return result;
        await pool.rename({ name: "m399" }, { name: "a" });
        await copyCatalog();
        return result;
      };
      await takeSnapshot({ folder, database, now });
      const saved = [...readRecordFile(recordFilesIn(folder)[0].path, noFindings())];
      const names = saved.filter(({ value }) => !value.deleted).map(({ key }) => key.name);
      assert.deepEqual([names.length, names.includes("a")], [300, true]);
    })
  ));
