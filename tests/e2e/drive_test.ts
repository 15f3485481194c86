// Checks the emulated drive itself: tests of power cuts prove nothing if it never loses data.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";
import { failureMarker } from "../lab/drive_state.ts";

Deno.test({
  ...needing(driveNeeds, "the emulated drive keeps only what was flushed"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/file`;
    const overwrite = async (text: string) => {
      using file = await Deno.open(path, { write: true, create: true });
      await file.write(new TextEncoder().encode(text));
      await file.syncData();
    };
    const old = "a".repeat(2 ** 18);
    await overwrite(old);

    drive.set({ markedFailures: 1 });
    await assert.rejects(overwrite(failureMarker), { code: "EIO" });
    await drive.evict();
    const before = drive.counts();
    assert.equal(await Deno.readTextFile(path), old);
    assert.ok(drive.counts(before).readBytes >= old.length);

    await drive.sync();
    drive.set({ powerOffAtFlush: drive.counts().flushes + 1 });
    await assert.rejects(overwrite("b".repeat(old.length)));
    await drive.cutPower();
    assert.deepEqual(new Set(await Deno.readTextFile(path)), new Set("ab"), "the write is torn");
  },
});
