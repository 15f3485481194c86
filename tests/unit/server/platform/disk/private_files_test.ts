import assert from "node:assert/strict";
import { join } from "node:path";
import { lockFolder } from "../../../../../server/platform/disk/folder_lock.ts";
import { ensureSecret } from "../../../../../server/platform/disk/secret_file.ts";
import { createLog } from "../../../../../server/platform/work/log.ts";
import { openNodeDisk } from "../../../../../server/apps/node/base/node_disk.ts";

/** Files below a folder that other users of the machine can read. */
async function readable(folder: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { name, isDirectory } of Deno.readDir(folder)) {
    const path = join(folder, name);
    const mode = (await Deno.stat(path)).mode ?? 0;
    if (isDirectory && (mode & 0o011) !== 0) found.push(...await readable(path));
    else if (!isDirectory && (mode & 0o044) !== 0) found.push(name);
  }
  return found.sort();
}

Deno.test("openNodeDisk() closes what it keeps in an open folder, also what was open before", async () => {
  const folder = await Deno.makeTempDir({ prefix: "skyring-open-" });
  try {
    await Deno.chmod(folder, 0o755);
    await Deno.writeTextFile(join(folder, "notes.txt"), "the user's own", { mode: 0o644 });
    await Deno.mkdir(join(folder, "blocks/000001"), { recursive: true });
    await Deno.chmod(join(folder, "blocks"), 0o755);
    await Deno.writeTextFile(join(folder, "skyring.db"), "", { mode: 0o644 });
    const lock = await lockFolder(folder);
    await ensureSecret(folder, "token");
    const disk = await openNodeDisk({
      folder,
      capacityBytes: 2 ** 20,
      now: Date.now,
      renew: false,
      newPool: false,
      hasOthers: false,
      log: createLog({ format: "text", level: "error", now: () => 0, write: assert.fail }),
      onFailed: (error) => assert.fail(error),
    });
    await disk.database.write([{ sql: "CREATE TABLE t (a)", params: [] }]);
    assert.deepEqual(await readable(folder), ["notes.txt"]);
    assert.equal(((await Deno.stat(folder)).mode ?? 0) & 0o777, 0o755, "the folder is the user's");
    await disk.stop();
    await lock.release();
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
