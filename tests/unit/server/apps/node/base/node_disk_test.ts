// A damaged data folder: the node gives advice, and with --renew it starts as a new node.

import assert from "node:assert/strict";
import { join } from "node:path";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asLineage, asNodeId } from "../../../../../../shared/base/ids.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";
import { sha256 } from "../../../../../../shared/base/hash.ts";
import { putAddresses } from "../../../../../../server/engine/cluster/membership/mesh.ts";
import {
  putCatalogLineage,
  readCatalogLineage,
} from "../../../../../../server/engine/names/catalog_table.ts";
import { disownDatabase } from "../../../../../../server/platform/disk/identity.ts";
import { loadConsensus } from "../../../../../../server/engine/cluster/consensus/roster_table.ts";
import { createLog } from "../../../../../../server/platform/work/log.ts";
import { type NodeDisk, openNodeDisk } from "../../../../../../server/apps/node/base/node_disk.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

const block = new Uint8Array(200_000).fill(7);
const cid = cidOfDigest(sha256(block), "raw");

async function inFolder(test: (folder: string) => Promise<void>): Promise<void> {
  await using temp = await tempFolder();
  const folder = temp.path;
  await test(folder);
}

function open(
  folder: string,
  { renew = false, newPool = false, hasOthers = true, lines = [] as string[] } = {},
): Promise<NodeDisk> {
  return openNodeDisk({
    folder,
    renew,
    newPool,
    hasOthers,
    capacityBytes: 2 ** 30,
    now: () => 1_000,
    log: createLog({
      format: "text",
      level: "warn",
      now: () => 0,
      write: (line) => lines.push(line),
    }),
    onFailed: (error) => assert.fail(error),
  });
}

/** A folder in which a node ran once. @returns its id */
async function fill(folder: string): Promise<string> {
  const disk = await open(folder);
  await disk.blocks.put(cid, block, "leaf");
  await disk.stop();
  return disk.identity.id;
}

async function damage(path: string): Promise<void> {
  const bytes = await Deno.readFile(path);
  crypto.getRandomValues(bytes.subarray(4_096, 8_192));
  await Deno.writeFile(path, bytes);
}

Deno.test("openNodeDisk() says which file is damaged, and how to go on", () =>
  inFolder(async (folder) => {
    await fill(folder);
    await damage(join(folder, "skyring.db"));
    const names = () => [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
    const before = names();
    for (const options of [{}, { renew: true, hasOthers: false }]) {
      await assert.rejects(open(folder, options), (error: SkyringError) => {
        const damaged = new RegExp(`${folder}/skyring\\.db: it is damaged.* with --renew`, "s");
        const nowhere = /could not be recovered.*--join ADDRESS.*--new-pool/s;
        assert.match(error.message, options.renew ? nowhere : damaged);
        return true;
      });
    }
    assert.deepEqual(names().filter((name) => !/-(wal|shm)$/.test(name)), before);
  }));

Deno.test("openNodeDisk() with renew begins as a new node that has its blocks", () =>
  inFolder(async (folder) => {
    for (const file of ["skyring.db", "identity"]) {
      const old = await fill(folder);
      if (file === "identity") await Deno.writeTextFile(join(folder, file), "{}");
      else await damage(join(folder, file));
      const lines: string[] = [];
      const disk = await open(folder, { renew: true, lines });
      assert.notEqual(disk.identity.id, old);
      assert.deepEqual(await disk.blocks.get(cid), block);
      await disk.stop();
      assert.match(lines.join(), /node_renewed .*damaged/);
      assert.ok(
        lines.join().includes(`forget ${file === "identity" ? "NODE" : old}`),
        lines.join(),
      );
      assert.ok(
        (await Deno.stat(join(folder, file === "identity" ? "damaged-2" : "damaged", file))).isFile,
      );
      const again = await open(folder, { renew: true });
      assert.equal(again.identity.id, disk.identity.id, "a sound folder is left as it is");
      await again.stop();
    }
  }));

Deno.test("a node that was forgotten begins as another one, with its blocks and its catalog", () =>
  inFolder(async (folder) => {
    const disk = await open(folder);
    await disk.blocks.put(cid, block, "leaf");
    await disk.database.write([
      putAddresses(asNodeId("12D3KooWother"), ["/ip4/127.0.0.1/tcp/1"]),
      putCatalogLineage(asLineage("ab".repeat(32))),
    ]);
    assert.equal(disk.returns, false);
    await disownDatabase(folder);
    await disk.stop();
    const next = await open(folder);
    try {
      assert.notEqual(next.identity.id, disk.identity.id);
      assert.ok(next.returns, "it looks for the others, and founds no pool");
      assert.ok(next.blocks.has(cid));
      assert.ok(readCatalogLineage(next.database), "what it knew comes back with it");
      assert.deepEqual(loadConsensus(next.database).rosters, []);
    } finally {
      await next.stop();
    }
  }));

Deno.test("openNodeDisk() refuses blocks without a database, and changes nothing", () =>
  inFolder(async (folder) => {
    await fill(folder);
    const alone = { hasOthers: false };
    await Deno.writeFile(join(folder, "skyring.db"), new Uint8Array(0));
    await assert.rejects(open(folder, alone), /1 file of blocks and an identity, but no database/);
    for (const name of ["skyring.db", "identity", "last-run.json"]) {
      await Deno.remove(join(folder, name));
    }
    await assert.rejects(open(folder, alone), /but no database.*--renew.*skyring rescue/s);
    await assert.rejects(open(folder, { ...alone, renew: true }), /--new-pool/);
    assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name), ["blocks"]);
    const joining = await open(folder);
    await joining.stop();
    const later = await open(folder, alone);
    await later.stop();
    assert.ok(joining.returns && later.returns, "it founds no pool, also at a later start");
    assert.ok(later.brake.doubts());
    const founding = await open(folder, { ...alone, newPool: true });
    assert.ok(!founding.returns && founding.blocks.has(cid));
    await founding.stop();
  }));

Deno.test("openNodeDisk() goes on with a renewal that a crash has interrupted", () =>
  inFolder(async (folder) => {
    const old = await fill(folder);
    await damage(join(folder, "skyring.db"));
    await Deno.writeTextFile(join(folder, "renewing"), '{"kept":"damaged","moved":false}');
    const disk = await open(folder, { hasOthers: false });
    assert.ok(disk.identity.id !== old && disk.returns && disk.blocks.has(cid));
    await disk.stop();
  }));
