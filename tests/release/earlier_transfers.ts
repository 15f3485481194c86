// Backups, renames and sync by an earlier release's command line, against current nodes. That
// program decodes file records itself, and would prune all content that it cannot find in them.

import assert from "node:assert/strict";
import { join } from "node:path";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { ask, put } from "./requests.ts";
import type { Place } from "./stored/kind.ts";

/** Large enough for several blocks. */
const textOf = (word: string): string => `${word} `.repeat(60_000);

/** Renames, backs up twice, prunes the first run, and reads everything back from the second. */
export async function backUpAndRestore({ pool, cli, folder }: Place): Promise<void> {
  const node = pool.node(0);
  const write = (name: string, word: string) => put(node, `/api/files/saved/${name}`, textOf(word));
  const idOf = async (name: string) => (await node.json(`/api/files/saved/${name}?view=info`)).id;
  const backup = (...args: string[]) => cli("backup", "--key-file=key", ...args);
  for (const name of ["kept", "edited", "draft", "old/inner"]) await write(name, name);
  await backup("--new-key", "vault");

  const ids = [await idOf("draft"), await idOf("old/inner")];
  await write("edited", "second");
  await cli("mv", "saved/draft", "saved/final");
  await cli("mv", "saved/old", "saved/new");
  assert.deepEqual([await idOf("final"), await idOf("new/inner")], ids);
  await backup("--keep=1", "vault");
  assert.equal(JSON.parse(await backup("--list", "--json", "vault")).items.length, 1);

  // A restore can reuse the pool's blocks. Only `rescue` proves that the backup still has them.
  await cli("rescue", "--key-file=key", "vault", "--folder=saved", "--to=rescued");
  await cli("rm", "-r", "saved");
  await write("edited", "damaged");
  await backup("--restore", "--replace", "vault", "saved");
  const expected = { kept: "kept", edited: "second", final: "draft", "new/inner": "old/inner" };
  for (const [name, word] of Object.entries(expected)) {
    const rescued = await Deno.readTextFile(join(folder, "rescued/saved", name));
    const restored = await (await ask(pool.node(1), `/api/files/saved/${name}`)).text();
    assert.ok(rescued === textOf(word), `${name} in the backup`);
    assert.ok(restored === textOf(word), `${name} in the pool`);
  }
}

/** Syncs edits, deletions and renames from one local folder through the pool to another. */
export async function syncTwoFolders({ pool, cli, folder }: Place): Promise<void> {
  const [desk, laptop] = [join(folder, "desk"), join(folder, "laptop")];
  const syncBoth = async () => {
    for (const root of [desk, laptop]) await cli("sync", "--once", root, "both");
  };
  const idOf = async (name: string) =>
    (await pool.node(pool.nodes.length - 1).json(`/api/files/both/${name}?view=info`)).id;
  for (const name of ["edited", "deleted", "draft", "old/inner"]) change(desk, name, name);
  await syncBoth();

  const ids = [await idOf("draft"), await idOf("old/inner")];
  change(desk, "edited", "a second version");
  change(desk, "deleted", undefined);
  await Deno.rename(join(desk, "draft"), join(desk, "final"));
  await Deno.rename(join(desk, "old"), join(desk, "new"));
  await syncBoth();
  assert.deepEqual([await idOf("final"), await idOf("new/inner")], ids);
  const expected = { edited: "a second version", final: "draft", "new/inner": "old/inner" };
  for (const root of [desk, laptop]) assert.deepEqual(textsOf(root), expected);
}
