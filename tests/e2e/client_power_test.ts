// Tests power cuts during the commands that write local files. If a command exited with code 0, its
// output must survive a cut. If the cut interrupted the command, running it again must complete the
// output.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { Drive, driveNeeds } from "../lab/drive.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { change, contentsOf } from "../unit/server/sync/synced_folders.ts";

/**
 * Returns the number of the next disk flush at which to cut the power. Only a sample of the flushes
 * is tested, unless the test runs with `-- --every-flush`.
 */
const nextCut = (flush: number) => Deno.args.includes("--every-flush") ? flush + 1 : flush * 2 + 1;
const sizes = { "a": 10, "inner/b": 20_000, "inner/deep/c": 200_000 };
const files = Object.fromEntries(
  Object.entries(sizes).map(([name, size]) => [name, randomBytes(size).toString("hex")]),
);

interface Case {
  readonly words: (id: string) => string[];
  readonly prepare?: (folder: string) => void;
  readonly check: (folder: string, id: string) => Promise<void> | void;
}

Deno.test({
  ...inProcess,
  ...needing(driveNeeds, "commands that write local files survive a power cut"),
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 1 });
    await using drive = await Drive.create({ mountOptions: ["commit=600", "noauto_da_alloc"] });
    using restore = new DisposableStack();
    const home = Deno.env.get("SKYRING_HOME");
    restore.defer(() =>
      home ? Deno.env.set("SKYRING_HOME", home) : Deno.env.delete("SKYRING_HOME")
    );
    Deno.env.set("SKYRING_HOME", join(pool.folder, "home"));
    const run = (folder: string, words: string[]) =>
      runVerb(words, { url: pool.node(0).url, token: testToken, folder });
    const succeed = async (folder: string, ...words: string[]) => {
      const { code, text } = await run(folder, words);
      assert.equal(code, 0, `${words.join(" ")}: ${text}`);
    };
    for (const [name, body] of Object.entries(files)) {
      await pool.node(0).json(`/api/files/docs/${name}`, { method: "PUT", body });
    }
    await succeed(pool.folder, "backup", "--files-only", "source");
    await succeed(pool.folder, "export", "docs/", "docs.car");
    let runs = 0;
    for (const [name, { words, prepare, check }] of Object.entries(casesOf(pool.folder, succeed))) {
      await test.step(name, async () => {
        for (let flush = 1, wasCut = true; wasCut; flush = nextCut(flush)) {
          const id = `run-${++runs}`;
          const folder = join(drive.path, id);
          Deno.mkdirSync(folder);
          await drive.sync();
          prepare?.(folder);
          drive.set({ powerOffAtFlush: drive.counts().flushes + flush });
          const { code, text } = await run(folder, words(id));
          wasCut = drive.state.isOff === 1;
          assert.ok(code === 0 || wasCut, text);
          await drive.cutPower();
          if (code !== 0) {
            // Repeat the command. It may refuse to overwrite output that was complete before the
            // power cut.
            const again = await run(folder, words(id));
            assert.ok(again.code === 0 || /exists|empty folder/.test(again.text), again.text);
            await drive.cutPower();
          }
          await check(folder, id);
        }
      });
    }
  },
});

function casesOf(
  safe: string,
  succeed: (folder: string, ...words: string[]) => Promise<void>,
): Record<string, Case> {
  // Ignore temporary files and conflict copies when comparing, since a power cut can leave both.
  // `sync` makes a conflict copy if the cut damaged a file before its upload was recorded.
  const hasFiles = (...path: string[]) => {
    const found = [...contentsOf(join(...path))].filter(([name]) =>
      !/\.skyring-|\(conflict/.test(name)
    );
    assert.deepEqual(Object.fromEntries(found), files);
  };
  const isRescued = (...flags: string[]) => async (folder: string, id: string) => {
    await succeed(folder, "rescue", ...flags, "new/backup", "--to", join(safe, id));
    hasFiles(safe, id, "docs");
  };
  return {
    "download over an old file": {
      words: () => ["download", "--force", "docs/a", "a"],
      prepare: (folder) => change(folder, "a", "old"),
      check: (folder) => assert.equal(Deno.readTextFileSync(join(folder, "a")), files.a),
    },
    "download -r": {
      words: () => ["download", "-r", "docs", "new/docs"],
      check: (folder) => hasFiles(folder, "new/docs"),
    },
    "export": {
      words: () => ["export", "docs/", "docs.car"],
      check: (folder) =>
        assert.deepEqual(...[folder, safe].map((one) => Deno.readFileSync(join(one, "docs.car")))),
    },
    "rescue": {
      words: () => ["rescue", join(safe, "source"), "--to", "new/saved"],
      check: (folder) => hasFiles(folder, "new/saved/docs"),
    },
    "backup": { words: () => ["backup", "--files-only", "new/backup"], check: isRescued() },
    "an encrypted backup": {
      words: () => ["backup", "--key-file", "key", "--new-key", "new/backup"],
      check: isRescued("--key-file", "key"),
    },
    "sync of files that were just copied": {
      words: (id) => ["sync", "--once", ".", id],
      prepare: (folder) => Object.entries(files).forEach((file) => change(folder, ...file)),
      async check(folder, id) {
        hasFiles(folder);
        await succeed(folder, "sync", "--once", ".", id);
        await succeed(safe, "sync", "--once", id);
        hasFiles(safe, id);
      },
    },
    "sync into a new folder": {
      words: () => ["sync", "--once", "new/docs", "docs"],
      async check(folder, id) {
        hasFiles(folder, "new/docs");
        await succeed(safe, "sync", "--once", id, "docs");
        hasFiles(safe, id);
      },
    },
  };
}
