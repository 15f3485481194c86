// A prune deletes nothing on the basis of a check that could not finish.

import assert from "node:assert/strict";
import { pruneBackup } from "../../../../server/backup/backup_prune.ts";
import { BackupKey } from "../../../../server/backup/packs/backup_key.ts";
import { folderStore } from "../../../../server/backup/packs/folder_store.ts";
import { listAll, type ObjectStore } from "../../../../server/backup/packs/object_store.ts";
import { PackBackup } from "../../../../server/backup/packs/pack_backup.ts";
import { PackRun } from "../../../../server/backup/packs/pack_run.ts";
import type { Command } from "../../../../server/command/command.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { inFolder } from "../../../temp_folder.ts";

const lock = { confirm: () => Promise.resolve(), release: () => Promise.resolve() };

/** Writes two runs with a pack each, and prunes the older one while the pool has these problems. */
async function prune(store: ObjectStore, problems: readonly { code: string }[]): Promise<void> {
  using backup = new PackBackup(store, new BackupKey());
  await backup.loadIndex();
  for (const at of [1_000, 2_000]) {
    await new PackRun(backup, { lock, hasContent: true }).write({
      at,
      pages: ReadableStream.from([]),
      own: [`run ${at}`],
      keys: undefined,
      totals: () => ({ files: 0, bytes: 0, failed: 0 }),
    });
  }
  const command = {
    args: { flags: new Map() },
    client: { json: () => Promise.resolve({ problems }) },
    terminal: { quiet: true },
    signal: new AbortController().signal,
  } as unknown as Command;
  await pruneBackup(command, { backup, lock, keep: { runs: 1 }, now: 3_000 });
}

Deno.test("a prune keeps the packs of a run that becomes unreadable after the first check", () =>
  inFolder(async (folder) => {
    const store = folderStore(folder, undefined);
    const locking: { -readonly [Key in keyof ObjectStore]: ObjectStore[Key] } = { ...store };
    locking.remove = (object) => {
      if (!object.name.startsWith("runs/")) return store.remove(object);
      locking.read = () => Promise.reject(new SkyringError("unavailable", "cannot be read"));
      return Promise.resolve(false);
    };
    await assert.rejects(prune(locking, []), /would be kept is damaged/);
    assert.equal((await listAll(store, "packs/")).length, 2);
  }));

Deno.test("a prune does not trust an isolated node to know of holds", () =>
  inFolder(async (folder) => {
    const store = folderStore(folder, undefined);
    await assert.rejects(prune(store, [{ code: "no_quorum" }]), /on hold/);
    assert.equal((await listAll(store, "runs/")).length, 2);
  }));
