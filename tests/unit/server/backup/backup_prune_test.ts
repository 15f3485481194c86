// A prune deletes nothing on the basis of a check that could not finish.

import assert from "node:assert/strict";
import { pruneBackup } from "../../../../server/backup/backup_prune.ts";
import { BackupKey } from "../../../../server/backup/packs/backup_key.ts";
import { folderStore } from "../../../../server/backup/packs/folder_store.ts";
import { listAll, type ObjectStore } from "../../../../server/backup/packs/object_store.ts";
import { PackBackup } from "../../../../server/backup/packs/pack_backup.ts";
import { prunePacks } from "../../../../server/backup/packs/pack_prune.ts";
import { PackRun } from "../../../../server/backup/packs/pack_run.ts";
import type { Command } from "../../../../server/command/command.ts";
import { healthAnswer } from "../../../../shared/api/health_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { exampleOf } from "../../../answer_example.ts";
import { inFolder } from "../../../temp_folder.ts";
import { MemoryStore } from "./backup_model.ts";

const key = new BackupKey();
const lock = { confirm: () => Promise.resolve(), release: () => Promise.resolve() };

/** Writes runs with a pack each, and prunes all but the last while the pool has these problems. */
async function prune(
  store: ObjectStore,
  problems: readonly { code: string }[],
  { runs = [{ at: 1_000 }, { at: 2_000 }], ...request } = {},
): Promise<void> {
  using backup = new PackBackup(store, key);
  await backup.find();
  await backup.loadIndex();
  for (const { at, ...totals } of runs) {
    await new PackRun(backup, { lock, hasContent: true }).write({
      at,
      pages: ReadableStream.from([]),
      own: [`run ${at}`],
      keys: undefined,
      totals: () => ({ files: 0, bytes: 0, failed: 0, ...totals }),
    });
  }
  const command = {
    args: { flags: new Map() },
    client: { json: () => Promise.resolve(exampleOf(healthAnswer, { problems })) },
    output: { say() {}, warn: assert.fail },
    signal: new AbortController().signal,
  } as unknown as Command;
  await pruneBackup(command, { backup, lock, keep: { runs: 1 }, now: 3_000, ...request });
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

Deno.test("a prune refuses while a hold or the last run suggests that files were lost", async () => {
  const older = [{ at: 500, files: 200 }, { at: 1_000, files: 200 }];
  const cases = [
    [/postponed/, [{ code: "mass_change" }], older],
    [/incomplete/, [], [...older, { at: 2_000, files: 200, failed: 1 }]],
    [/shrunk/, [], [...older, { at: 2_000, files: 10 }]],
    [/no finished run/, [], []],
  ] as const;
  for (const [reason, problems, runs] of cases) {
    const store = new MemoryStore();
    await assert.rejects(prune(store, problems, { runs }), reason);
    assert.equal(store.names("runs/").length, runs.length);
  }
});

Deno.test("neither a repeated nor a future run displaces an older one in a prune", async () => {
  const runsLeft = async (request: Parameters<typeof prune>[2]) => {
    const store = new MemoryStore();
    await prune(store, [], request);
    return store.names("runs/").length;
  };
  assert.equal(await runsLeft({}), 1);
  assert.equal(await runsLeft({ repeatedRun: 2_000 }), 2);
  assert.equal(await runsLeft({ runs: [{ at: 1_000 }, { at: 10 * 86_400_000 }] }), 2);
});

Deno.test("a prune keeps the older run if the newer one has lost the pool's own records", async () => {
  const store = new MemoryStore();
  const runs = [{ at: 1_000 }, { at: 2_000 }];
  await prune(store, [], { runs, keep: { runs: 2 } });
  for (const prefix of ["index/", "packs/"]) store.objects.delete(store.names(prefix)[1]);
  using backup = new PackBackup(store, key);
  await backup.find();
  const order = { dropped: [1_000], lock, isForced: false, signal: new AbortController().signal };
  await assert.rejects(prunePacks(backup, order), /would be kept is damaged/);
  assert.equal(store.names("runs/").length, 2);
});

Deno.test("runs that another access key adds cannot displace the earlier ones", async () => {
  const hourMs = 3_600_000;
  const morning = (day: number) => new Date(2026, 5, day, 6).getTime();
  const good = [1, 2, 3, 4, 5].map(morning);
  const now = morning(5) + 5 * hourMs;
  // One run at the end of each day, and several more in the last hour.
  const forged = [...good.map((at) => at + hourMs), ...[3, 2, 1].map((ms) => now - ms)];
  const goodLeft = async (keyId: string, request: Parameters<typeof prune>[2]) => {
    const store = Object.assign(new MemoryStore(), { keyId: "append-only" });
    const runs = [...good, ...forged].map((at) => ({ at }));
    await prune(store, [], { runs, now, keep: { runs: 99 } });
    const names = store.names("runs/");
    for (const [at, name] of names.entries()) store.get(name).writtenAt = good[at] ?? now;
    store.keyId = keyId;
    await prune(store, [], { runs: [], now, ...request });
    return names.slice(0, good.length).flatMap((name, at) => store.has(name) ? at + 1 : []);
  };
  assert.deepEqual(await goodLeft("trusted", { keep: { d: 3 } }), [3, 4, 5]);
  assert.deepEqual(await goodLeft("trusted", { keep: { runs: 2 } }), [4, 5]);
  assert.deepEqual(await goodLeft("trusted", { keep: { mo: 1 } }), [1]);
  assert.deepEqual(await goodLeft("trusted", { keep: { d: 3 }, isForced: true }), [3, 4, 5]);
  assert.deepEqual(await goodLeft("append-only", { keep: { d: 3 } }), []);
});
