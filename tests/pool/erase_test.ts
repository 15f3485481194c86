// What `leave` and `leave --erase` leave on a disk, including after a crash at any write.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import {
  eraseIfMarked,
  isMarkedForErasure,
  markDeparted,
  refuseDepartedFolder,
} from "../../server/engine/cluster/membership/departed.ts";
import { namesIn } from "../../server/platform/disk/durable_file.ts";
import { unreadLog } from "../http/test_logs.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { inFolder } from "../temp_folder.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { stamped } from "../http/html_forms.ts";

async function createFiles(folder: string, names: readonly string[]) {
  for (const name of names) {
    await Deno.mkdir(dirname(join(folder, name)), { recursive: true });
    await Deno.writeTextFile(join(folder, name), name);
  }
}

simulatedTest("leave --erase hands over, erases, and prevents rejoining", async () => {
  await using pool = await LocalPool.start({ nodes: 4, flags: [`--secret=${"s".repeat(32)}`] });
  const [node, plain, erased, crashed] = pool.nodes;
  const run = (line: string) =>
    runVerb(line.split(" "), { url: node.url, token: testToken, folder: pool.folder });
  const names = Array.from({ length: 20 }, (_, number) => `file-${number}`);
  for (const name of names) {
    await node.json(`/api/files/${name}?replicas=1`, { method: "PUT", body: name });
  }

  // The dashboard's request survives a crash during the handover.
  const body = stamped({ node: crashed.running.id, erase: "1" });
  const posted = await node.fetch("/ui/forms/nodes/leave", {
    method: "POST",
    body,
    redirect: "manual",
  });
  assert.equal(posted.status, 303, await posted.text());
  crashed.kill();
  assert.equal(await isMarkedForErasure(crashed.folder), false);
  await crashed.start();
  assert.equal(await crashed.running.exited, 0);
  await crashed.stop();
  assert.deepEqual(namesIn(crashed.folder).sort(), ["left", "lock"]);

  await createFiles(erased.folder, ["backups/key", "damaged-2/skyring.db", "token.txt"]);
  const { code, text } = await run("leave --erase n2");
  assert.equal(code, 0, text);
  assert.match(text, /keeps backups\/ and damaged-2\//);
  assert.match(text, /erase n2: its data and credentials are deleted/);
  assert.ok(!namesIn(erased.folder).includes("blocks"), "the command waits for the erasure");
  assert.equal(await erased.running.exited, 0);
  await erased.stop();
  const kept = ["backups", "damaged-2", "left", "lock", "token.txt"];
  assert.deepEqual(namesIn(erased.folder).sort(), kept);
  await assert.rejects(erased.start([`--join=${node.url}`]), /has left its pool.* is erased/);
  assert.deepEqual(namesIn(erased.folder).sort(), kept, "the start stored no credentials");

  assert.match((await run("leave n1")).text, /cannot rejoin.*disk still has file contents/);
  await plain.running.exited;
  await plain.stop();
  const credentials = () =>
    namesIn(plain.folder).filter((name) => /secret|token|identity/.test(name));
  assert.deepEqual(credentials(), []);
  await assert.rejects(plain.start([`--join=${node.url}`]), /has left its pool.*skyring rescue/s);
  assert.deepEqual(credentials(), [], "the start stored no credentials");
  assert.match((await run(`rescue --list ${plain.folder}`)).text, /whole +\d B +file-\d/);

  assert.match((await run("leave --erase --force n0")).text, /this is the last node/);
  for (const name of names) {
    assert.equal(await (await node.fetch(`/api/files/${name}`)).text(), name);
  }
  await Deno.remove(join(erased.folder, "left"));
  await erased.start([`--join=${node.url}`]);
  await node.json("/api/files/file-0", { method: "DELETE" });
  await Deno.remove(join(plain.folder, "left"));
  await assert.rejects(plain.start(), /has the data of a node that left.*invitation/s);
  await plain.start([`--join=${node.url}`]);
  await pool.settled();
  assert.equal((await plain.json("/api/files")).items.length, names.length - 1);
});

simulatedTest("a power failure at any write erases all or nothing", async (_, world) => {
  const files = ["blocks/segments/1", "identity", "secret", "secret.new", "skyring.db", "token"];
  const outcomes = new Set<string>();
  for (let point = 0; !outcomes.has("no crash"); point++) {
    await inFolder(async (folder) => {
      await createFiles(folder, files);
      const machine = world.addMachine(`m${point}`);
      const process = machine.spawn();
      machine.disk.canLosePower = true;
      machine.disk.crashAt(point, () => process.kill());
      await process.call(async () => {
        await markDeparted(folder, "id", { erase: true });
        await eraseIfMarked(folder, unreadLog);
      }).catch((error) => assert.ok(!process.isAlive, error));
      machine.disk.onWrite = undefined;
      machine.disk.loseUnflushed();
      if (process.isAlive) outcomes.add("no crash");
      else if (await isMarkedForErasure(folder)) {
        await assert.rejects(refuseDepartedFolder(folder), /is erased/);
        outcomes.add("resumed");
      } else {
        for (const name of files) assert.equal(await Deno.readTextFile(join(folder, name)), name);
        return void outcomes.add("intact");
      }
      assert.deepEqual(namesIn(folder), ["left"]);
    });
  }
  assert.equal(outcomes.size, 3);
});

const missingDisks = {
  "a link to nothing": (blocks: string, disk: string) => Deno.symlink(disk, blocks),
  "an empty mount point": (blocks: string) => Deno.mkdir(blocks),
};
for (const [name, arrange] of Object.entries(missingDisks)) {
  Deno.test(`erasure fails while blocks/ is ${name}, and finishes once the disk is back`, () =>
    inFolder(async (root) => {
      const [folder, blocks, disk] = ["node", "node/blocks", "disk"].map((one) => join(root, one));
      await createFiles(folder, ["secret"]);
      await arrange(blocks, disk);
      await markDeparted(folder, "id", { erase: true });
      await assert.rejects(refuseDepartedFolder(folder), /Mount their disk/);
      assert.deepEqual(namesIn(folder).sort(), ["blocks", "left"]);

      await createFiles(disk, ["segments/1", "photo.jpg"]);
      await Deno.remove(blocks);
      await Deno.symlink(disk, blocks);
      await assert.rejects(refuseDepartedFolder(folder), /is erased/);
      assert.deepEqual(namesIn(disk), ["photo.jpg"]);

      await Deno.remove(disk, { recursive: true });
      await assert.rejects(
        refuseDepartedFolder(folder),
        /is erased/,
        "the disk may now be removed",
      );
    }));
}

Deno.test("an erasure that 0.9.0 began also fails while blocks/ is a link to nothing", () =>
  inFolder(async (root) => {
    const [folder, disk] = ["node", "disk"].map((one) => join(root, one));
    await createFiles(folder, ["secret"]);
    await Deno.symlink(disk, join(folder, "blocks"));
    await Deno.writeTextFile(join(folder, "left"), '{"version":1,"left":"id","erase":true}\n');
    await assert.rejects(refuseDepartedFolder(folder), /Mount its disk/);
    assert.deepEqual(namesIn(folder).sort(), ["blocks", "left"]);
    await createFiles(disk, ["segments/1"]);
    await assert.rejects(refuseDepartedFolder(folder), /is erased/);
    assert.deepEqual(namesIn(disk), []);
  }));

Deno.test("erasure keeps other files in folders that have the names of the node's", () =>
  inFolder(async (root) => {
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    const others = [
      "disk/202401/photo.jpg",
      "disk/imported/photo.jpg",
      "disk/lists/shopping",
      "node/snapshots/monday/photo.jpg",
      "node/thumbnails/photo.jpg",
    ];
    const own = [
      `disk/000001/${cid}`,
      "disk/checked",
      "disk/lists/1.list",
      "node/snapshots/2027-01-02T030000.000Z.records",
      `node/thumbnails/${cid}.new`,
      `node/thumbnails/1280/${cid}`,
    ];
    await createFiles(root, [...others, ...own]);
    await Deno.symlink(join(root, "disk"), join(root, "node/blocks"));
    await markDeparted(join(root, "node"), "id", { erase: true });
    await eraseIfMarked(join(root, "node"), unreadLog);
    assert.deepEqual([...others, ...own].filter((name) => existsSync(join(root, name))), others);
  }));

simulatedTest("leave succeeds through the leaving node itself", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const login = { url: pool.node(1).url, token: testToken, folder: pool.folder };
  const { code, text } = await runVerb(["leave", "n1"], login);
  assert.equal(code, 0, text);
  assert.equal(await pool.node(1).running.exited, 0);
});

simulatedTest("leave --erase fails if the leaving node itself cannot confirm it", async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const login = { url: pool.node(1).url, token: testToken, folder: pool.folder };
  const { code, text } = await runVerb(["leave", "--erase", "n1"], login);
  assert.match(text, /has left the pool, but cannot confirm the erasure/);
  assert.equal(code, 1);
});
