// Runs real backups of a model pool into a store in memory.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { backUp } from "../../../../server/backup/backup_job.ts";
import { BackupKey } from "../../../../server/backup/packs/backup_key.ts";
import { PackBackup } from "../../../../server/backup/packs/pack_backup.ts";
import { PackWriter } from "../../../../server/backup/packs/pack_writer.ts";
import { allContentsOf } from "../../../../server/engine/upkeep/rescue/saved_record.ts";
import { inFolder } from "../../../temp_folder.ts";
import { MemoryStore, modelFile, ModelPool } from "./backup_model.ts";

/** A pool, a store, and computers whose caches are in `folder`. */
export class Scene {
  readonly pool = new ModelPool();
  readonly store = new MemoryStore();
  readonly key = new BackupKey();
  lines: string[] = [];

  constructor(readonly folder: string) {}

  async open(computer?: string): Promise<PackBackup> {
    const cacheFolder = computer && join(this.folder, computer);
    const backup = new PackBackup(this.store, this.key, { cacheFolder });
    await backup.find();
    return backup;
  }

  /** Adds a file to the pool, and stores each of its leaves in a pack of its own. */
  async scatter(name: string, packs: number): Promise<void> {
    const file = modelFile(name, packs);
    this.pool.add(file);
    using backup = await this.open();
    await backup.loadIndex();
    const writer = new PackWriter(backup);
    for (const { cid, bytes } of file.leaves) {
      await writer.add(cid, bytes).then(() => writer.flush());
    }
  }

  run(
    { computer = "a", keep = "all", checkedShare = 0, isFilesOnly, ...overrides } = {},
  ): Promise<number> {
    const request = (method, path, { json } = {}) =>
      this.pool.answer(new Request(`http://pool${path}`, { method, body: JSON.stringify(json) }));
    const say = (line: string) => this.lines.push(line);
    const ports = {
      client: { request, json: async (...args) => (await request(...args)).json() },
      signal: new AbortController().signal,
      output: { say, warn: say },
      startProgress: () => ({ add() {}, skip() {}, label() {}, end() {} }),
      ...overrides.ports,
    };
    const encrypted = { key: this.key, store: () => this.store };
    const target = { name: this.folder, cacheFolder: join(this.folder, computer), encrypted };
    this.lines = [];
    return backUp(ports, {
      target: { ...target, ...overrides.target },
      keep,
      checkedShare,
      isFilesOnly,
    });
  }

  async requestsOf(work: () => Promise<unknown>, prefix = ""): Promise<number> {
    let count = 0;
    this.store.onRequest = (request) => count += Number(request.startsWith(prefix));
    await work();
    return count;
  }

  /** Reads every byte of the last run without a cache, with and without merged indexes. */
  async verify(): Promise<void> {
    for (const use of ["read", "check"] as const) {
      using backup = await this.open();
      await backup.loadIndex(use);
      const run = await backup.open(
        backup.checkpoint ?? backup.runs[0],
        (_, reason) => assert.fail(reason),
      );
      const records = await Array.fromAsync(run.records());
      assert.equal(records.length, this.pool.records.length);
      for (const record of records) {
        const [content] = allContentsOf(record);
        const bytes = Buffer.concat(await Array.fromAsync(run.blocks.read(content)));
        const file = modelFile(record.key.name, content.size / 32);
        assert.deepEqual(bytes, file.bytes);
        if (use === "read") continue;
        for (const { cid } of [...file.inner, ...file.leaves]) {
          assert.ok(backup.index.packOf(cid), "some pack's own index lists each block");
        }
      }
    }
  }
}

export function sceneTest(name: string, test: (scene: Scene) => Promise<void>): void {
  Deno.test(name, () =>
    inFolder(async (folder) => {
      const scene = new Scene(folder);
      await scene.scatter("film", 40);
      assert.equal(await scene.run(), 0);
      await test(scene);
    }));
}

/** Calls `before` whenever a method is called. */
export function watch(owner, method: string, before: (self: unknown) => void): Disposable {
  const original = owner[method];
  owner[method] = function (...args) {
    before(this);
    return original.apply(this, args);
  };
  return { [Symbol.dispose]: () => void (owner[method] = original) };
}
