// The cases of docs/disasters.md that need one node, a backup with its restore, and the two worst
// cases of a pool. The other cases with several nodes are in tests/soak/disasters_test.ts.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { timeText } from "../../server/command/terminal.ts";
import { recordFilesIn } from "../../server/engine/upkeep/rescue/record_file.ts";
import { assertSameBytes, bytesOf, store } from "./content.ts";
import {
  assertFilled,
  assertRescued,
  commandsFor,
  copyFolder,
  files,
  fill,
  refusal,
  removeDatabase,
  send,
  skyring,
  type,
  untilAway,
  zeroPages,
} from "./disaster_steps.ts";
import type { NodeChild } from "./node_child.ts";
import { NodePool } from "./node_pool.ts";
import { fillSet, proveSet } from "./set_steps.ts";
import { until } from "./until.ts";

/** Changes one byte of the large file in the segments below a folder. */
function rot(folder: string): void {
  const part = Buffer.from(files.get("large")?.subarray(1_500_000, 1_500_032) ?? []);
  for (const { name } of Deno.readDirSync(join(folder, "blocks/segments"))) {
    const path = join(folder, "blocks/segments", name);
    const bytes = Buffer.from(Deno.readFileSync(path));
    const at = bytes.indexOf(part);
    if (at >= 0) Deno.writeFileSync(path, bytes.with(at, 255 - (bytes[at] ?? 0)));
  }
}

async function fingerprint(folder: string): Promise<string> {
  const script = "find . -type f -print0 | sort -z | xargs -0 sha256sum";
  const { stdout } = await new Deno.Command("sh", { args: ["-c", script], cwd: folder }).output();
  return new TextDecoder().decode(stdout);
}

async function onlyCopies(node: NodeChild): Promise<void> {
  const at = (path: string) => join(node.options.folder, path);
  // The node runs, so the names are in the log of the database.
  for (const copy of ["copy-of-attic", "copy-of-desk"]) await copyFolder(node.data, at(copy));
  rot(at("copy-of-attic"));
  const before = await fingerprint(at("copy-of-attic"));
  const [list, copy] = commandsFor("Only a copy is left");
  assert.match(
    await type(node, list),
    /whole .* large\n.*can be rescued: 43 files, 2 keys, 70 set/s,
  );
  await type(node, copy);
  assertRescued(at("saved"));
  assert.equal(Deno.readTextFileSync(at("saved/.skyring/sets/filled/69")), "member 69");
  const alone = await skyring(node, "rescue", "copy-of-attic", "--to", "part", "--versions");
  assert.match(alone.text, /^missing .* large$/m);
  assert.equal(alone.code, 4);
  assert.throws(() => Deno.statSync(at("part/large")), Deno.errors.NotFound);
  assert.equal([...Deno.readDirSync(at("part/.skyring/versions/deleted"))].length, 1);
  assert.equal(await fingerprint(at("copy-of-attic")), before);
  const { cid } = (await node.json("/api/files?prefix=large")).items[0];
  await type(node, ["skyring", "rescue", "copy-of-desk/blocks/segments", "--to", "bare"]);
  assertSameBytes(
    Deno.readFileSync(at(`bare/lost+found/${cid}`)),
    files.get("large") ?? Buffer.of(),
  );
}

async function earlierRun(node: NodeChild): Promise<void> {
  const backup = ["skyring", "backup", "backup"];
  await type(node, [...backup, "--files-only"]);
  const [, before] = recordFilesIn(join(node.options.folder, "backup"));
  const restoredAt = async (time: string) =>
    JSON.parse(await type(node, [...backup, "--restore", "--json", "--at", time, "large"])).at;
  assert.equal(await restoredAt(timeText(before?.at ?? 0)), before?.at);
  assert.ok(await restoredAt(timeText(Date.now()).slice(0, 10)) > (before?.at ?? 0));
  const early = await skyring(node, "backup", "backup", "--restore", "--at", "2020-01-01");
  assert.match(early.text, /its first run was at/);
}

/** All that must survive a backup, as the API shows it. */
async function shown(node: NodeChild): Promise<unknown> {
  const pick = (items: Record<string, unknown>[], fields: readonly string[]) =>
    items.map((item) => fields.map((field) => item[field]));
  const items = async (path: string) => (await node.json(path)).items;
  const typed = await node.request("/api/files/typed", { method: "HEAD" });
  return [
    pick(await items("/api/files?limit=100"), ["name", "cid", "modifiedAt", "mtime", "mode"]),
    pick(await items("/api/files/large?view=versions"), ["cid", "writtenAt", "replacedAt"]),
    pick(await items("/api/trash"), ["name", "cid", "deletedAt"]),
    pick(await items("/api/access"), ["id"]),
    typed.headers.get("content-type"),
  ];
}

Deno.test("the files of a single node come out, whatever breaks", (test) =>
  // The new pool needs the same secret to restore the access key from an unencrypted backup.
  NodePool.with({ nodes: 1, flags: ["--keep=2s", "--secret=secret-of-the-pool"] }, async (pool) => {
    const node = pool.node(0);
    const backup = ["skyring", "backup", "backup"];
    await fill(node);
    await store(node, "typed", new Blob(["a"], { type: "text/x-mine" }));
    await fillSet(pool);
    const headers = { "content-type": "application/json" };
    await send(node, "POST /api/access", { headers, body: '{"bucket":"small","rights":"read"}' });
    const before = await shown(node);

    await test.step("only a copy is left", () => onlyCopies(node));

    await test.step("a backup fetches only what its folder lacks", async () => {
      assert.match(
        await type(node, [...backup, "--files-only"]),
        /43 files, 1 deleted file, 2 keys, 1 set, 1 pool rec/,
      );
      rot(join(pool.folder, "backup"));
      assert.match(await type(node, [...backup, "--files-only", "--check"]), /: 1 new block /);
    });

    await test.step("the only database is damaged", async () => {
      await node.stop();
      zeroPages(node, ["sqlite_schema", "blocks_by_place", "catalog"]);
      await Deno.remove(join(node.data, "snapshots"), { recursive: true });
      assert.match(await refusal(node), /it is damaged.*--renew/s);
      await type(node, commandsFor("The only database is damaged")[0]);
      await assertFilled(node);
      assert.deepEqual(await shown(node), before);
    });

    await test.step("the collector waits for a file that no snapshot has", () => lateFile(node));

    await test.step("a disk is not mounted, and the backup fills a new pool", async () => {
      await node.stop();
      await Deno.rename(node.data, `${node.data}-unplugged`);
      assert.match(await refusal(node), /is missing, but a node has used it before.*--new-pool/s);
      assert.throws(() => Deno.statSync(node.data), Deno.errors.NotFound);
      await type(node, commandsFor("A disk is not mounted")[0]);
      await pool.settled();
      assert.match(
        (await skyring(node, "backup", "--files-only", "backup")).text,
        /the pool is empty.*--restore/,
      );
      assert.match(await type(node, [...backup, "--restore"]), /^restored 43 files, 1 deleted/m);
      assert.deepEqual(await shown(node), before);
      await assertFilled(node);
      await proveSet(pool);
      await store(node, "typed", "later");
      const again = await skyring(node, "backup", "backup", "--restore");
      assert.match(again.text, /^restored 0 files.* 1 changed, 0 deleted$/m);
      assert.equal(again.code, 1);
      assert.equal(await send(node, "GET /api/files/typed"), "later");
      await earlierRun(node);
    });
  }));

Deno.test("a pool of three outlives the loss of all databases, and then of two machines", () => {
  const place = (index: number) => ({ name: ["attic", "desk", "garage"][index] ?? "" });
  return NodePool.with({ nodes: 3, place }, async (pool) => {
    const [attic, desk, garage] = [pool.node(0), pool.node(1), pool.node(2)];
    const heal = () => until("all copies", async () => (await skyring(garage, "heal")).code === 0);
    const coded = bytesOf(99, 2_500_000);
    await fill(attic);
    await send(attic, "PUT /api/files/coded?need=2&replicas=2", { body: coded });
    await heal();

    // Each node gets a new identity, so its shards lie at a point that is no longer its own.
    await Promise.all(pool.nodes.map((node) => node.stop()));
    pool.nodes.forEach(removeDatabase);
    for (const node of pool.nodes) await type(node, commandsFor("All databases are lost")[0]);
    await pool.settled();
    for (const node of pool.nodes) await assertFilled(node);
    await heal();
    assertSameBytes(await (await desk.request("/api/files/coded")).bytes(), coded);

    const lost = [attic, desk];
    const ids = await Promise.all(lost.map(async (node) => (await node.json("/api/status")).id));
    await Promise.all(lost.map((node) => node.kill()));
    await untilAway(garage, ids);
    for (const line of commandsFor("Two of three machines are lost")) await type(garage, line);
    await assertFilled(garage);
  });
});

async function lateFile(node: NodeChild): Promise<void> {
  // The folder comes with the first snapshot.
  const files = () => Array.fromAsync(Deno.readDir(join(node.data, "snapshots"))).catch(() => []);
  await until(
    "a snapshot",
    async () => (await files()).some(({ name }) => name.endsWith(".records")),
  );
  await store(node, "late", "after the snapshot");
  await node.kill();
  removeDatabase(node);
  assert.match(await refusal(node), /but no database/);
  const said = node.output().length;
  await type(node, commandsFor("The only database is damaged")[0]);
  await assertFilled(node);
  await until("the warning", () => node.output().slice(said).includes("collector_waits"));
  assert.match((await skyring(node, "collect")).text, /files whose metadata was lost/);
  for (const line of commandsFor("Garbage collection is paused", { saved: "found" })) {
    await type(node, line);
  }
  const found = join(node.options.folder, "found/lost+found");
  const texts = [...Deno.readDirSync(found)].map(({ name }) =>
    Deno.readTextFileSync(join(found, name))
  );
  assert.ok(texts.includes("after the snapshot"));
}
