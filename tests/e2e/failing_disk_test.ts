// A node whose disk rejects a write. Linux keeps the rejected pages in its cache as if they had
// been written, so the loss shows only after a reboot.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { needing } from "../gate/needs.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";
import { failureMarker } from "../lab/drive_state.ts";
import { assertSameBytes, bytesOf } from "./content.ts";
import { command } from "./loop_disk.ts";
import { NodePool } from "./node_pool.ts";

const marked = (bytes: number) =>
  Buffer.concat([bytesOf(1, bytes), Buffer.from(failureMarker), bytesOf(2, bytes)]);

/**
 * Uploads that contain `failureMarker`, the text that makes the emulated drive reject a write. In a
 * file's content, the text fails a write to the block store. In a file's name, it fails a write to
 * SQLite's log.
 */
const uploads = [
  { path: "/api/files/report.pdf", body: marked(50_000), file: "blocks/segments/1" },
  { path: `/api/files/${failureMarker}`, body: bytesOf(3, 10), file: "skyring.db" },
];

Deno.test({
  ...needing(driveNeeds, "a node explains disk errors, and keeps the uploads retried after them"),
  async fn() {
    await using drive = await Drive.create();
    const place = () => ({ wrapper: drive.bootWrapper });
    await NodePool.with({ nodes: 1, folder: drive.path, place }, async (pool) => {
      const node = pool.node(0);
      const start = () => node.start().then(() => pool.formed());
      for (const { path, body, file } of uploads) {
        const upload = async () => {
          const response = await node.request(path, { method: "PUT", body });
          await response.body?.cancel();
          return response.ok;
        };
        drive.set({ markedFailures: 1 });
        assert.equal(await upload().catch(() => false), false);
        assert.equal(await node.ended(), 1);
        const advice = `${node.data}/${file}: the disk reported an I/O error. Check the system log`;
        assert.ok(
          node.output().includes(advice),
          node.output(),
        );
        await start();
        assert.ok(await upload());
      }
      await drive.cutPower(() => node.end());
      await start();
      for (const { path, body } of uploads) {
        const response = await node.request(path);
        if (!response.ok) assert.fail(`${await response.text()}\n${node.output()}`);
        assertSameBytes(await response.bytes(), body, path);
      }

      // Check that the node refuses to start on an aborted ext4 file system, where opening a file
      // for writing succeeds but every write fails.
      await node.end();
      await command("mount", ["-o", "remount,abort", drive.path]).catch(() => undefined);
      node.spawn();
      assert.equal(await node.ended(), 1);
      const lastLine = node.output().trim().split("\n").at(-1) ?? "";
      assert.match(lastLine, new RegExp(`${drive.path}.*: .*disk.*system log`));
    });
  },
});
