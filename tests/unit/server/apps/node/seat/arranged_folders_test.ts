// Nodes that start together, in folders as people arrange them.

import assert from "node:assert/strict";
import { join } from "node:path";
import { resolveConfig } from "../../../../../../server/apps/launch/config.ts";
import { takeSeat } from "../../../../../../server/apps/node/seat/seat.ts";
import { emptyOutdatedFolder } from "../../../../../../server/engine/cluster/membership/departed.ts";
import { namesIn } from "../../../../../../server/platform/disk/durable_file.ts";
import { foldersIn } from "../../../../../../server/platform/disk/folder_lock.ts";

async function inFolder(run: (root: string) => Promise<void>): Promise<void> {
  const root = await Deno.makeTempDir();
  await run(root).finally(() => Deno.remove(root, { recursive: true }));
}

Deno.test("takeSeat() gives no port to two nodes that do not listen yet", () =>
  inFolder(async (home) => {
    const places = { userFolder: home, home, tildeFolder: () => home, exists: () => false };
    const seats = await Promise.all(["a", "b", "c"].map((disk) => {
      const sources = { args: [`--data=${disk}`], environment: {}, readFile: () => undefined };
      return takeSeat(resolveConfig({ ...sources, ...places }), Date.now);
    }));
    for (const { lock } of seats) await lock.release();
    assert.equal(new Set(seats.flatMap(({ port, p2pPort }) => [port, p2pPort])).size, 6);
  }));

Deno.test("foldersIn() follows links, and leaves out lost+found and broken links", () =>
  inFolder(async (root) => {
    const data = join(root, "data");
    for (const name of ["data/lost+found", "data/node-1", "disk"]) {
      await Deno.mkdir(join(root, name), { recursive: true });
    }
    await Deno.symlink(join(root, "disk"), join(data, "node-2"));
    await Deno.symlink(join(root, "unmounted"), join(data, "node-3"));
    assert.deepEqual(await foldersIn(data), [join(data, "node-1"), join(data, "node-2")]);
  }));

Deno.test("emptyOutdatedFolder() keeps the link to another disk, and what else lies there", () =>
  inFolder(async (root) => {
    for (const name of ["disk/segments", "disk/lost+found", "disk/photos"]) {
      await Deno.mkdir(join(root, name), { recursive: true });
    }
    await Deno.symlink(join(root, "disk"), join(root, "blocks"));
    const empty = async () => {
      await Deno.writeTextFile(join(root, "outdated"), "");
      await emptyOutdatedFolder(root, { hasPool: true });
    };
    await empty();
    assert.deepEqual(namesIn(join(root, "blocks")).sort(), ["lost+found", "photos"]);
    for (const name of ["lost+found", "photos"]) await Deno.remove(join(root, "disk", name));
    await empty();
    assert.ok((await Deno.lstat(join(root, "blocks"))).isSymlink, "even if that disk is empty");
  }));
