// The rows of the `terabytes` benchmark that measure the block store.

import assert from "node:assert/strict";
import { join } from "node:path";
import { readRunNote, runFactsOf, writeRunNote } from "../../../server/platform/disk/last_run.ts";
import { databaseFile } from "../../../server/platform/disk/renewal.ts";
import { checkBytesMax } from "../../../shared/base/disk_limits.ts";
import { MiB } from "../../../shared/base/limits.ts";
import type { ModelNode } from "./model_node.ts";
import type { ModelRows } from "./model_row.ts";

const uploadMibMin = 128;

export const storeRows: ModelRows = {
  async databases(model) {
    const { databases } = await model.node();
    const bytes = databases.reduce((sum, path) => sum + Deno.statSync(path).size, 0);
    model.add("databases per TiB", bytes / MiB * 1_024 / model.gib, "MiB");
  },

  async upload(model) {
    const node = await model.node();
    // A longer upload would find more and more of a small model's index in the cache.
    const uploadMib = Math.max(uploadMibMin, Math.min(1_024, model.gib / 2));
    await model.measure("upload, per MiB", async () => {
      await node.put("upload.mp4", uploadMib * MiB);
      await node.settle();
      await node.stop(); // pages count as written when they move from the log to the database
    }, uploadMib);
  },

  async memory(model) {
    const node = await model.node();
    await node.stop("kill");
    // After a kill, the database check runs beside all other work.
    await model.measure("start after a kill, with uploads", async () => {
      await node.start();
      await node.untilWritable();
      await Promise.all([1, 2, 3, 4].map((at) => node.put(`memory/${at}.mp4`, uploadMibMin * MiB)));
      await node.request("/api/health");
      await node.settle();
    });
  },

  async reboot(model) {
    const node = await model.node();
    await node.stop();
    await reboot(node);
    await model.measure("start after a reboot", () => node.start());
  },

  async "power-cut"(model) {
    const node = await model.node();
    await node.put("before-power-cut");
    await node.stop("kill");
    await reboot(node);
    await model.measure("first write after a power cut", async () => {
      await node.start();
      await node.untilWritable();
    });
  },
};

/** Makes a stopped node's next start look like the first after a reboot of a large node. */
async function reboot(node: ModelNode): Promise<void> {
  const note = await readRunNote(node.data);
  assert.ok(typeof note === "object");
  // A small database is checked at every start. SQLite ignores the padding, and later removes it.
  const path = join(node.data, databaseFile);
  if ((await Deno.stat(path)).size <= checkBytesMax) await Deno.truncate(path, checkBytesMax + MiB);
  const { stoppedAs } = await runFactsOf(node.data);
  await writeRunNote(node.data, { ...note, bootAt: 1, ...note.stoppedAs && { stoppedAs } });
  node.disk.dropCache();
}
