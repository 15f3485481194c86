import assert from "node:assert/strict";
import { join } from "node:path";
import { BlockReader } from "../../../../../../server/engine/blocks/store/block_reader.ts";
import { openSegmentsMax } from "../../../../../../shared/base/disk_limits.ts";
import { until } from "../../../../../e2e/until.ts";
import { needing } from "../../../../../gate/needs.ts";
import { Drive, driveNeeds } from "../../../../../lab/drive.ts";

Deno.test("BlockReader keeps a bounded number of files open, and lets go of one", async () => {
  const folder = await Deno.makeTempDir();
  const reader = new BlockReader({ streak: { isActive: true, record: () => false } });
  const openFiles = () => {
    const paths = [...Deno.readDirSync("/proc/self/fd")].map(({ name }) => {
      try {
        return Deno.readLinkSync(`/proc/self/fd/${name}`);
      } catch {
        return ""; // the one that lists them
      }
    });
    return paths.filter((path) => path.startsWith(folder)).length;
  };
  const read = (file: number) =>
    reader.read({ path: join(folder, `${file}`), offset: 0, bytes: 2 });
  for (let file = 0; file < openSegmentsMax + 10; file++) {
    await Deno.writeFile(join(folder, `${file}`), new Uint8Array([file, 1]));
    assert.deepEqual(await read(file), new Uint8Array([file, 1]));
  }
  if (Deno.build.os === "linux") assert.equal(openFiles(), openSegmentsMax);
  const last = openSegmentsMax + 9;
  reader.forget(join(folder, `${last}`));
  await Deno.remove(join(folder, `${last}`));
  assert.equal(await read(last), undefined);
  assert.equal(await reader.read({ path: join(folder, "0"), offset: 1, bytes: 2 }), undefined);
  reader.close();
  if (Deno.build.os === "linux") assert.equal(openFiles(), 0);
  await Deno.remove(folder, { recursive: true });
});

Deno.test({
  ...needing(driveNeeds, "BlockReader serves a cached range while its file's disk is stalled"),
  async fn() {
    await using drive = await Drive.create();
    const path = `${drive.path}/segment`;
    await Deno.writeFile(path, new Uint8Array(2 ** 24));
    await drive.evict();
    const streak = { isActive: true, record: () => false };
    const reader = new BlockReader({ streak });
    const cached = { path, offset: 0, bytes: 100 };
    await reader.read(cached);
    drive.stall(120_000);
    const cold = reader.read({ ...cached, offset: 2 ** 23 });
    await until("a read at the drive", () => drive.state.stalledRequests > 0);
    for (streak.isActive of [true, false]) assert.equal((await reader.read(cached))?.length, 100);
    assert.ok(Date.now() < drive.state.stalledUntil, "a cached read waited for the disk");
    drive.stall(0);
    assert.equal((await cold)?.length, 100);
    reader.close();
  },
});
