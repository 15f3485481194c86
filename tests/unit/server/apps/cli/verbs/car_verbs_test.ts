import assert from "node:assert/strict";
import { join } from "node:path";
import { CarBlockIterator } from "@ipld/car";
import { importer } from "../../../../../packages/unixfs_importer.ts";
import { readFolderNode } from "../../../../../../shared/blocks/folder_node.ts";
import { withVerbs } from "../verb_bench.ts";

async function blocksOf(path: string) {
  const car = await CarBlockIterator.fromBytes(await Deno.readFile(path));
  return { roots: await car.getRoots(), blocks: await Array.fromAsync(car) };
}

/** The CID that the importer of the IPFS project gives a folder. */
async function importedRoot(folder: string, contents: ReadonlyMap<string, Uint8Array>) {
  const source = [...contents].map(([path, content]) => ({ path: `${folder}/${path}`, content }));
  const store = { put: (cid: unknown) => Promise.resolve(cid) };
  const how = { profile: "unixfs-v1-2025" } as const;
  const made = importer(source, store as unknown as Parameters<typeof importer>[1], how);
  return (await Array.fromAsync(made)).at(-1)?.cid.toString();
}

Deno.test("export writes a folder as IPFS programs do, and import stores it again", () =>
  withVerbs(async ({ folder, pool, run }) => {
    const contents = new Map([
      ["b/long.bin", new Uint8Array(700_000).map((_, index) => index % 239)],
      ["b/ü.txt", new TextEncoder().encode("last")],
      ["a.txt", new TextEncoder().encode("first")],
    ]);
    await Deno.mkdir(join(folder, "site/b"), { recursive: true });
    for (const [path, content] of contents) {
      await Deno.writeFile(join(folder, "site", path), content);
    }
    await run("push", "-r", "site");
    await run("export", "site");
    const { roots: [root] } = await blocksOf(join(folder, "site.car"));
    assert.equal(root?.toString(), await importedRoot("site", contents));
    await pool.lose();
    await run("import", "site.car", "back");
    for (const path of contents.keys()) {
      assert.equal(pool.files().get(`back/${path}`)?.cid, pool.files().get(`site/${path}`)?.cid);
    }
  }));

Deno.test("export cuts a large folder into shards, and import finds all its files", () =>
  withVerbs(async ({ folder, pool, store, run }) => {
    const names = Array.from({ length: 300 }, (_, index) => `${index} ${"long".repeat(225)}`);
    const content = "the same";
    for (const name of names) await store(`many/${name}`, content);
    await run("export", "many");
    const { roots: [root], blocks } = await blocksOf(join(folder, "many.car"));
    const bytes = new TextEncoder().encode(content);
    assert.equal(
      root?.toString(),
      await importedRoot("many", new Map(names.map((name) => [name, bytes]))),
    );
    assert.equal(readFolderNode(blocks[0]?.bytes ?? bytes)?.kind, "shard");
    await run("import", "many.car", "back");
    const files = pool.files();
    for (const name of names) assert.ok(files.has(`back/${name}`), name);
  }));

Deno.test("export keeps links and empty folders, and says when a name is missing", () =>
  withVerbs(async ({ folder, run }) => {
    await Deno.mkdir(join(folder, "rest/empty"), { recursive: true });
    await Deno.symlink("a.txt", join(folder, "rest/link"));
    await run("push", "-r", "rest");
    await run("export", "rest/");
    const { blocks } = await blocksOf(join(folder, "rest.car"));
    const nodes = blocks.map(({ bytes }) => readFolderNode(bytes));
    assert.deepEqual(nodes.map((node) => node?.kind), ["folder", "folder", "symlink"]);
    assert.equal(new TextDecoder().decode(nodes[2]?.data), "a.txt");
    await assert.rejects(run("export", "nothing"), /Cannot find/);
  }));

Deno.test("export refuses a folder in which a file and a folder have one name", () =>
  withVerbs(async ({ store, run }) => {
    await store("x/a", "file");
    await store("x/a/b", "below");
    await assert.rejects(run("export", "x"), /two files or folders have the name /);
  }));
