// What the files of many segments cost a start. The counted disk treats directories and inodes as
// free, so this row opens a block store on real ext4, on an emulated drive. It needs root.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import process from "node:process";
import { openBlockFiles } from "../../../server/engine/blocks/store/block_files.ts";
import {
  blockMigrations,
  markIndexed,
  placeBlock,
} from "../../../server/engine/blocks/store/block_index.ts";
import { createBlockPaths, openFolders } from "../../../server/engine/blocks/store/block_paths.ts";
import { placeAt } from "../../../server/engine/blocks/store/segment_format.ts";
import { openDatabase, type Statement } from "../../../server/platform/disk/database.ts";
import { segmentBytesMax } from "../../../shared/base/disk_limits.ts";
import { GiB, MiB } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { isPresent } from "../../gate/needs.ts";
import { Drive, driveNeeds } from "../../lab/drive.ts";
import type { ModelRows } from "./model_row.ts";

/** Each segment has only one row here, so there can be this many times those of the model. */
const scale = 20;

export const segmentRows: ModelRows = {
  async segments(model) {
    assert.ok(driveNeeds.every(isPresent), "the row `segments` needs root, FUSE and mkfs.ext4");
    const count = scale * model.gib * GiB / segmentBytesMax;
    await using drive = await Drive.create({ bytes: 8 * GiB, inodes: 2 * count });
    const paths = createBlockPaths(`${drive.path}/blocks`);
    await openFolders(paths);
    const path = `${model.folder}/segments.db`;
    const database = await openDatabase({ path, migrations: [blockMigrations] });
    try {
      const rows: Statement[] = [];
      for (let id = 1; id <= count; id++) {
        using file = Deno.createSync(paths.segment(id));
        file.truncateSync(segmentBytesMax);
        const block = {
          cid: cidOfDigest(randomBytes(32), "raw"),
          bytes: MiB,
          place: placeAt(id, 0),
        };
        rows.push(placeBlock({ ...block, kind: "leaf", touchedAt: 0, verifiedAt: 0 }));
        if (rows.length === 2_000) await database.write(rows.splice(0));
      }
      await database.write([...rows, markIndexed(placeAt(count + 1, 0))]);
      await drive.remount();
      const before = { counts: drive.counts(), cpu: process.cpuUsage() };
      const store = await openBlockFiles({
        database,
        root: paths.root,
        capacityBytes: 0,
        now: Date.now,
      });
      const { user, system } = process.cpuUsage(before.cpu);
      model.add(`check ${count} segment files`, drive.counts(before.counts).seeks, "seeks");
      model.add("the same, CPU time", (user + system) / 1e6, "s");
      await store.stop();
      assert.equal(store.use().blocks, count);
    } finally {
      await database.stop();
    }
  },
};
