import assert from "node:assert/strict";
import { undefinedIf } from "../../../../../../shared/base/errors.ts";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import { isFinderFile } from "../../../../../../shared/files/file_kind.ts";
import { LevelCount, sortLevel, totalOf } from "../../../../../../shared/names/folder_level.ts";
import type { PastPool } from "../../../../../../server/engine/jobs/undo/undo.ts";
import { undoPool } from "./undo_pool.ts";

/**
 * Browses a folder as of an earlier time, page by page. Checks the rows and totals against a
 * recursive listing of the folder at the same time.
 */
async function assertMatchesListing(past: PastPool, prefix: string): Promise<void> {
  const count = new LevelCount(prefix);
  const listing = await past.list({ prefix, after: undefined, limit: 1_000 });
  for (const { name, size, mtime = 0 } of listing.items) {
    count.add({ name, size, changedAt: mtime });
  }
  const { folders, ...level } = sortLevel(count.result(true), "name");
  const files = level.files.filter((file) => !isFinderFile(file));
  const total = totalOf([...folders, ...files.map(({ size }) => ({ files: 1, bytes: size }))]);
  const rows = [...folders, ...files];
  for (let from = 0; from <= rows.length; from += 3) {
    const page = await past.level(prefix, { from, limit: 3 });
    const shown = [...page.folders, ...page.files].map((row) => ({ ...row }));
    assert.deepEqual(shown, rows.slice(from, from + 3));
    assert.deepEqual(
      [page.folderCount, page.fileCount, page.total, page.unknown],
      [folders.length, files.length, total, listing.unknown.length + listing.withheld],
    );
  }
}

Deno.test("a past level equals the past listing after random changes", async () => {
  const grants = ["t/a/", "t/b/c/"].map((folder) => ({ folder, access: "read" as const }));
  const member = { kind: "user", name: "m", role: "member", mayWrite: true, grants } as const;
  for (let seed = 1; seed <= 4; seed++) {
    const [prng, { pool, put, move, pass, undo, undoFor }] = [createPrng(seed), undoPool()];
    const part = () => `${prng.pick([..."aabbcdef"])}/`;
    const folder = (depth: number) => `t/${Array.from({ length: depth }, part).join("")}`;
    const times: number[] = [];
    for (let step = 1; step <= 80; step++) {
      const name = folder(prng.int(3)) + prng.pick(["", "1", "2", "10", "x", "._x"]);
      const [from, to] = [folder(1), folder(1 + prng.int(2))];
      if (step % 12 === 0 && !to.startsWith(from)) await undefinedIf("not_found", move(from, to));
      else if (prng.chance(0.3)) await undefinedIf("not_found", pool.remove(name));
      else await put(name, name.endsWith("/") ? "" : "x".repeat(step));
      if (step % 20 === 0) times.push(pass(1_000));
      pass(40_000);
    }
    for (const at of times) {
      for (const prefix of ["", "t/", "t/a/", "t/b/"]) {
        for (const view of [undo, undoFor(member)]) await assertMatchesListing(view.at(at), prefix);
      }
    }
  }
});
