// This release and the previous one extend and prune one backup in turn, as a scheduled backup does
// during an upgrade. The prunes of the previous release leave this one's cache stale.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { destroy, filesIn, operate } from "../pool/backup_fixture.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { textsOf } from "../unit/server/sync/synced_folders.ts";
import { cliOf, lastRelease, programOf } from "./releases.ts";
import { needing } from "../gate/needs.ts";

Deno.test({
  ...inProcess,
  ...needing(["git"], "two releases extend and prune a backup in turn, and both restore it"),
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { folder } = pool;
    const ours = operate(pool);
    const current = (line: string, at = pool) =>
      operate(at, folder).run(`${line} --key-file=key vault`);
    const previous = async (line: string, at = pool) => {
      const user = { url: at.node(0).url, folder, home: join(folder, lastRelease.version) };
      const cli = cliOf(await programOf(lastRelease), user);
      return await cli(...line.split(" "), "--key-file=key", "vault");
    };
    const turns = [previous, current, previous, current];
    const texts = Array.from(
      { length: 16 + turns.length },
      () => randomBytes(150_000).toString("hex"),
    );
    const expected: Record<string, string> = {};
    const add = (at: number) => ours.send(`PUT /api/files/${at}`, expected[at] = texts[at]);
    for (let at = 0; at < 16; at++) {
      await add(at);
      await current("backup --new-key");
    }
    assert.equal(filesIn(join(folder, "vault/merged")).length, 1);

    for (const [turn, release] of turns.entries()) {
      await destroy(ours, String(turn));
      delete expected[turn];
      await add(16 + turn);
      // The other release has just pruned this content, so it must be copied again.
      if (turn > 0) await add(turn - 1);
      assert.match(await release("backup --keep=1"), /pruned [1-9]/);
    }

    await current("rescue --to=cached");
    assert.deepEqual(textsOf(join(folder, "cached")), expected);
    await Deno.remove(join(folder, "backup-cache"), { recursive: true });
    for (const release of [previous, current]) {
      await using fresh = await LocalPool.start({ nodes: 1 });
      await release("backup --restore", fresh);
      for (const [name, text] of Object.entries(expected)) {
        assert.ok(await operate(fresh).read(name) === text, name);
      }
    }
  },
});
