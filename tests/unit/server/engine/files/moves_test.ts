// Moves that meet other changes, and the marks that buckets get.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { folderMode } from "../../../../../server/engine/files/folder_marks.ts";
import { transferFile } from "../../../../../server/engine/jobs/bulk/file_transfer.ts";
import { tokenHolder } from "../../../../../shared/access/people/rights.ts";
import { fixtureNode } from "../../../../http/fixture_node.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { withPoolPorts } from "./real_pool.ts";
import type { PoolPorts } from "../../../../../server/engine/files/pool_ports.ts";

interface Bench {
  readonly pool: Pool;
  readonly ports: PoolPorts;
  put(name: string, text: string): Promise<unknown>;
  /** All records as "NAME=CONTENT". */
  all(): Promise<readonly string[]>;
  wait(ms: number): void;
}

function withBench(use: (bench: Bench) => Promise<void>): Promise<void> {
  let time = Date.now();
  return withPoolPorts(() => time++, (ports) => {
    const pool = createPool(ports);
    const lineOf = async (name: string) => {
      const { info, read } = await pool.open(name);
      const pieces = await Array.fromAsync(read({ start: 0, end: info.size }));
      return `${name}=${pieces.map((piece) => new TextDecoder().decode(piece)).join("")}`;
    };
    return use({
      pool,
      ports,
      put: (name, text) =>
        pool.push(new Blob([text]).stream(), {
          name,
          mode: name.endsWith("/") ? folderMode : undefined,
        }),
      all: async () => {
        const { items } = await pool.entries({ prefix: "", limit: 100 });
        return Promise.all(
          items.flatMap((one) => one.kind === "file" ? lineOf(one.info.name) : []),
        );
      },
      wait: (ms) => void (time += ms),
    });
  });
}

Deno.test("a move keeps a file that is moved back while the job runs", async () => {
  // A folder's rename also takes what arrives under its old name meanwhile.
  for (const [from, to, end] of [["a/1", "b/1", "a/1"], ["a/", "b/", "b/1"]] as const) {
    await withBench(async ({ put, all, pool, ports }) => {
      await put("a/1", "only copy");
      const move = (used: Pool, pair: { from: string; to: string }) =>
        fixtureNode(ports, { pool: used }).operations
          .run(tokenHolder, { kind: "move", pairs: [pair], onTaken: "replace" });
      let back: Promise<unknown> | undefined;
      const rename: Pool["rename"] = async (source, options) => {
        const result = await pool.rename(source, options);
        await (back ??= move(pool, { from: "b/1", to: "a/1" }));
        return result;
      };
      await move({ ...pool, rename }, { from, to });
      assert.deepEqual((await all()).filter((line) => line.includes("1")), [`${end}=only copy`]);
    });
  }
});

Deno.test("remove() puts a moved file into the trash when its new name has lost it", () =>
  withBench(async ({ put, pool }) => {
    // The steps of two clients that rename a file in opposite directions.
    for (const name of ["a", "b"]) await put(name, "only copy");
    await pool.remove("a", { renamed: { to: "b" } });
    assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
    await pool.remove("b", { renamed: { to: "a" } });
    assert.deepEqual((await pool.deleted({ limit: 9 })).items.map(({ name }) => name), ["b"]);
  }));

Deno.test("a bucket's implied mark is in no list, and stops neither a delete nor a new mark", () =>
  withBench(async ({ put, all, pool, ports }) => {
    for (const name of ["full/a", "photos/a", "z"]) await put(name, name);
    const assertRoom = () => {
      throw new SkyringError("metadata_full", "No space");
    };
    await createPool({ ...ports, assertRoom }).remove("full/a");
    await pool.remove("photos/a");
    assert.deepEqual(await all(), ["photos/=", "z=z"]);
    const first = async () =>
      (await pool.list({ prefix: "", after: undefined, limit: 1 })).items[0];
    assert.equal((await first())?.name, "z");
    const mark = { name: "photos/", mode: folderMode, condition: { kind: "absent" } } as const;
    await pool.push(new Blob([]).stream(), mark);
    assert.equal((await first())?.name, "photos/");
  }));

Deno.test("a bucket stays deleted when its mark goes before its last file", () =>
  withBench(async ({ put, all, pool }) => {
    for (const name of ["photos/", "photos/a"]) await put(name, "");
    for (const name of ["photos/", "photos/a"]) await pool.remove(name);
    assert.deepEqual(await all(), []);
  }));

Deno.test("a name gets no versions of a file that left it long ago, or was deleted for good", () =>
  withBench(async ({ put, pool, wait }) => {
    for (const from of ["late", "gone"]) {
      await put(from, "old");
      await transferFile(pool, { kind: "move", from, to: `${from}2`, replaces: false });
      if (from === "late") wait(700_000);
      else await pool.remove("gone2").then(() => pool.giveUp("gone2", Infinity));
      await put(from, "new");
      assert.deepEqual((await pool.versions(from)).items, [], from);
    }
  }));
