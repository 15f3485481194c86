// Nodes without room: a capacity that is used up, and a disk that really is full. New files are
// refused with 507, nothing stored is lost, and the node goes on.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { ifExists } from "../../server/platform/disk/disk_errors.ts";
import { freeBytes } from "../../server/platform/disk/disk_space.ts";
import { needing } from "../gate/needs.ts";
import { inFolder } from "../temp_folder.ts";
import { skyringCommand } from "./built_command.ts";
import { bytesOf, digestOfBody, digestOfSeed, put } from "./content.ts";
import { command, makeImage, takeAll, whileMounted } from "./loop_disk.ts";
import { freePort } from "./free_port.ts";
import { type NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const MiB = 2 ** 20;
const fileBytes = 4 * MiB;

/** Pushes files until one is refused. @returns how many went in */
async function fill(node: NodeChild): Promise<number> {
  for (let index = 0; index < 100; index++) {
    const { status, answer } = await put(node, `fill/${index}`, {
      body: bytesOf(index, fileBytes),
    });
    if (status === 201) continue;
    assert.equal(status, 507, JSON.stringify(answer));
    assert.match(answer.type ?? answer.code, /full|space|capacity/, JSON.stringify(answer));
    return index;
  }
  throw new Error("Cannot fill the node: all of 400 MiB went in");
}

async function allThere(node: NodeChild, count: number): Promise<void> {
  for (let index = 0; index < count; index++) {
    const response = await node.request(`/api/files/fill/${index}`);
    const { digest } = await digestOfBody(response.body);
    assert.equal(digest, digestOfSeed(index, fileBytes), `fill/${index}`);
  }
  const gone = await node.request(`/api/files/fill/${count}`);
  assert.equal(gone.status, 404, await gone.text());
}

Deno.test("a node at its capacity refuses files with 507 and keeps what it has", async () => {
  await NodePool.with({ nodes: 1, flags: ["--capacity=32MiB"] }, async (pool) => {
    const node = pool.node(0);
    const count = await fill(node);
    assert.ok(count >= 6 && count <= 8, `${count} files of 4 MiB in 32 MiB`);
    await allThere(node, count);
    await node.kill();
    await node.start();
    await pool.settled({ membersOnly: true });
    await allThere(node, count);
  });
});

Deno.test({
  ...needing(["mount"], "a node whose disk is full goes on reading, and writes when there is room"),
  fn: async () => {
    const folder = await Deno.makeTempDir({ prefix: "skyring-small-disk-" });
    await command("mount", ["-t", "tmpfs", "-o", "size=64m", "tmpfs", folder]);
    try {
      await NodePool.with({ nodes: 1, folder }, async (pool) => {
        const node = pool.node(0);
        const count = 4;
        for (let index = 0; index < count; index++) {
          const body = bytesOf(index, fileBytes);
          assert.equal((await put(node, `fill/${index}`, { body })).status, 201);
        }
        const replace = async () => {
          const { status } = await put(node, "fill/0", { body: bytesOf(0, 1_000) });
          assert.ok(status < 300 || [503, 507].includes(status), `${status}`);
          return status < 300;
        };
        await Deno.writeFile(`${folder}/other`, new Uint8Array(freeBytes(folder) - 3 * MiB));
        let told = "";
        await until("that the health report counts what is left of the disk", async () => {
          const { room, problems } = await node.json("/api/health");
          told = JSON.stringify({ room, problems });
          const low = problems.find(({ code }: { code: string }) => code === "space_low");
          return room.free < 3 * MiB && /^The disk of n0 is nearly full/.test(low?.message);
        }, { detail: () => told });
        // Something else takes the rest of the disk, and the reserve as soon as it is given up.
        await until("that nothing can be written", async () => {
          await takeAll(`${folder}/other`);
          const removed = await node.request("/api/files/fill/0", { method: "DELETE" });
          await removed.body?.cancel();
          return removed.status >= 500;
        });
        assert.equal(await replace(), false);
        await reads(node, count);
        await Deno.remove(`${folder}/other`);
        await until("that it writes again", replace);
        // Filled by others while it was down: it starts all the same.
        await node.kill();
        await takeAll(`${folder}/other`);
        await node.start();
        await pool.settled({ membersOnly: true });
        await reads(node, count);
      });
    } finally {
      await command("umount", [folder]);
      await Deno.remove(folder);
    }
  },
});

/** Runs `use` on a new btrfs file system with a quota of 48 MiB. */
function withQuota(use: (folder: string) => Promise<void>): Promise<void> {
  return inFolder(async (top) => {
    const [image, folder] = [`${top}/image`, `${top}/disk`];
    await makeImage(image, "btrfs");
    await whileMounted({ image, folder, options: ["compress-force=zstd"] }, async () => {
      await command("btrfs", ["quota", "enable", folder]);
      await command("btrfs", ["qgroup", "limit", "48M", folder]);
      await use(folder);
    });
  });
}

Deno.test({
  ...needing(["mkfs.btrfs"], "a database over its quota serves reads and rejects writes"),
  fn: () =>
    withQuota(async (folder) => {
      const migrations = [{ name: "test", steps: ["CREATE TABLE item (n INTEGER)"] }];
      // These characters have a meaning in SQLite's URIs.
      const database = await openDatabase({ path: `${folder}/a ?#%41é.db`, migrations });
      const insert = () => database.write([{ sql: "INSERT INTO item VALUES (1)", params: [] }]);
      try {
        await insert();
        // Changing a flushed, mapped page needs space. Even a read changes the WAL index.
        await command("sync", ["-f", folder]);
        await command("btrfs", ["qgroup", "limit", "4K", folder]);
        assert.equal(database.read("SELECT n FROM item").length, 1);
        await assert.rejects(insert(), { code: "metadata_full" });
        await database.check();
        // Raising an exceeded limit can itself fail with "Disk quota exceeded".
        await command("btrfs", ["quota", "disable", folder]);
        await insert();
        assert.equal((await database.readAsync("SELECT n FROM item")).length, 2);
      } finally {
        await database.stop();
      }
    }),
});

Deno.test({
  ...needing(["mkfs.btrfs"], "a node whose quota is full goes on, starts, and writes again"),
  fn: () =>
    withQuota(async (folder) => {
      // A sandboxed node can still get SIGBUS here: see database_worker.ts.
      const place = () => ({ hasAllPermissions: true });
      await NodePool.with({ nodes: 1, folder, place }, async (pool) => {
        const node = pool.node(0);
        const count = await fill(node);
        const mappings = Deno.readTextFileSync(`/proc/${node.pid}/maps`).split("\n");
        assert.deepEqual(mappings.filter((line) => line.includes(folder)), []);
        assert.ok(count >= 2 && count <= 8, `${count} files beside a reserve that takes space`);
        await until("that the database finds no room", async () => {
          await takeAll(`${folder}/other`);
          const response = await node.request("/api/kv/a", { method: "PUT", body: "a" });
          await response.body?.cancel();
          return [503, 507].includes(response.status);
        });
        await reads(node, count);
        await Deno.remove(`${folder}/other`);
        await command("btrfs", ["qgroup", "limit", "96M", folder]);
        await until("that it writes again", async () => {
          return (await put(node, "again", { body: bytesOf(99, fileBytes) })).status === 201;
        });
        // The quota fills while the node is down. Only its reserve lets it start.
        await node.kill();
        await takeAll(`${folder}/other`);
        await node.start();
        await pool.settled({ membersOnly: true });
        await reads(node, count);
      });
    }),
});

Deno.test("skyring node explains a signal that ends its node", async () => {
  await assertExplained("SIGBUS", 135, /SIGBUS, usually because its disk or btrfs quota is full/);
  await assertExplained("SIGKILL", 137, /SIGKILL\..* out of memory/);
});

const assertExplained = (signal: Deno.Signal, code: number, message: RegExp) =>
  inFolder(async (folder) => {
    const flags = [
      `--data=${folder}/node`,
      `--port=${freePort()}`,
      `--p2p-port=${freePort()}`,
      "--no-mdns",
      "--group=sigbus",
    ];
    await using launcher = skyringCommand(["node", ...flags], { home: folder, stdout: "null" })
      .spawn();
    const errors = new Response(launcher.stderr).text();
    await until("the node's start", () => existsSync(`${folder}/node/node.json`));
    const { pid } = JSON.parse(Deno.readTextFileSync(`${folder}/node/node.json`));
    // Deno survives the first SIGBUS. A real fault repeats it, too.
    await until("the node's exit", () => {
      ifExists(() => Deno.kill(pid, signal));
      return !existsSync(`/proc/${pid}`);
    });
    assert.equal((await launcher.status).code, code);
    assert.match(await errors, message);
  });

/** All files but the first. */
async function reads(node: NodeChild, count: number): Promise<void> {
  for (let index = 1; index < count; index++) {
    const response = await node.request(`/api/files/fill/${index}`);
    const { digest } = await digestOfBody(response.body);
    assert.equal(digest, digestOfSeed(index, fileBytes), `fill/${index}`);
  }
}
