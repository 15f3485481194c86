// Free space on the disk, errors of a full disk, and the reserve.

import assert from "node:assert/strict";
import { diskReserveBytes } from "../../../../../shared/base/disk_limits.ts";
import { isDiskFull } from "../../../../../server/platform/disk/disk_errors.ts";
import {
  freeAtOnce,
  freeBytes,
  openDiskReserve,
} from "../../../../../server/platform/disk/disk_space.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("freeBytes() is what the file system says", async () => {
  const folder = await Deno.makeTempDir();
  const free = freeBytes(folder);
  assert.ok(Number.isSafeInteger(free) && free > 0);
  await Deno.remove(folder);
  assert.throws(() => freeBytes(folder));
});

Deno.test("isDiskFull() knows a real full disk and nothing else", async () => {
  // Linux has a device that is always full.
  const full = await Deno.writeFile("/dev/full", new Uint8Array(1), { create: false })
    .then(() => undefined, (thrown) => thrown);
  if (Deno.build.os === "linux") assert.equal(isDiskFull(full), true);
  const missing = await Deno.readFile("/none/of/it").catch((thrown) => thrown);
  assert.equal(isDiskFull(missing), false);
  assert.equal(isDiskFull("os error 28"), false);
});

Deno.test("DiskReserve gives its room up and takes it again", async () => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/reserve`;
  const reserve = await openDiskReserve(path);
  assert.equal((await Deno.stat(path)).size, diskReserveBytes);
  await reserve.release();
  await reserve.release();
  assert.equal(reserve.held(), false);
  await assert.rejects(Deno.stat(path), Deno.errors.NotFound);
  assert.equal(await reserve.restore(), true);
  assert.equal(reserve.held(), true);
  // A reserve that a crash left incomplete is filled again.
  await Deno.truncate(path, 5);
  assert.equal((await openDiskReserve(path)).held(), true);
  assert.equal((await Deno.stat(path)).size, diskReserveBytes);
  await Deno.remove(folder, { recursive: true });
});

Deno.test("DiskReserve release() says when the room stays taken, and holds it then", async () => {
  const folder = await Deno.makeTempDir();
  const path = `${folder}/reserve`;
  const reserve = await openDiskReserve(path);
  await Deno.remove(path);
  await Deno.mkdir(`${path}/in the way`, { recursive: true });
  await assert.rejects(reserve.release(), { code: "ENOTEMPTY" });
  assert.equal(reserve.held(), true);
  await Deno.remove(folder, { recursive: true });
});

Deno.test("freeAtOnce() returns the space of a file that is still open", () =>
  inFolder(async (folder) => {
    const path = `${folder}/file`;
    await Deno.writeFile(path, new Uint8Array(100_000));
    using file = await Deno.open(path);
    await freeAtOnce(path);
    await freeAtOnce(path);
    assert.equal((await file.stat()).size, 0);
    await assert.rejects(Deno.stat(path), Deno.errors.NotFound);
  }));
