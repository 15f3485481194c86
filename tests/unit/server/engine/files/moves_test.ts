// Moves of folders that take several turns or meet other changes, and the marks that buckets get.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { folderMode } from "../../../../../server/engine/files/folder_marks.ts";
import { moveAll, type TransferOrder } from "../../../../../server/engine/files/moves.ts";
import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createPool, type PoolPorts } from "../../../../../server/engine/files/pool_service.ts";
import { withPoolPorts } from "./real_pool.ts";

interface Bench {
  readonly pool: Pool;
  readonly ports: PoolPorts;
  put(name: string, text: string): Promise<unknown>;
  /** All records as "NAME=CONTENT". */
  all(): Promise<readonly string[]>;
  move(order: Partial<TransferOrder>): ReturnType<typeof moveAll>;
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
      move: (order) =>
        moveAll(pool, {
          pairs: [{ from: "a/", to: "b/" }],
          onTaken: "refuse",
          caller: {},
          ...order,
        }),
      wait: (ms) => void (time += ms),
    });
  });
}

const only = (changes: number) => () => changes-- > 0;

Deno.test("moveAll() ends with one change in each turn, and no file is ever without a name", () =>
  withBench(async ({ put, all, move, pool }) => {
    for (const name of ["1", "2", "in/3"]) await put(`a/${name}`, name);
    await put("a/empty/", "");
    let [files, turns] = [0, 0];
    for (let isDone = false; !isDone; turns++) {
      const turn = await move({ goesOn: only(1) });
      [files, isDone] = [files + turn.files, turn.isDone];
      const now = (await all()).join(" ");
      for (const name of ["1", "2", "in/3"]) assert.ok(now.includes(`=${name}`), now);
      assert.ok(turns < 20);
    }
    assert.deepEqual([files, await all()], [3, ["b/1=1", "b/2=2", "b/empty/=", "b/in/3=in/3"]]);
    assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
  }));

Deno.test("moveAll() loses no change that either name got between two turns", () =>
  withBench(async ({ put, all, move }) => {
    for (const name of ["1", "2", "3"]) await put(`a/${name}`, name);
    await move({ goesOn: only(2) });
    await put("a/1", "old name changed");
    await put("b/2", "new name changed");
    await put("b/3", "of somebody else");
    const { stayed } = await move({ onTaken: "replace" });
    assert.deepEqual(stayed.map(({ name, error }) => [name, error.code]), [["a/3", "exists"]]);
    assert.deepEqual(await all(), [
      "a/3=3",
      "b/1=old name changed",
      "b/2=new name changed",
      "b/3=of somebody else",
    ]);
    await assert.rejects(move({}), { code: "exists" }, "that move has ended");
  }));

Deno.test("moveAll() keeps an earlier version that was restored between two turns", () =>
  withBench(async ({ put, all, move }) => {
    for (const text of ["good", "bad"]) await put("a/1", text);
    await move({ goesOn: only(1) });
    await put("a/1", "good");
    await move({});
    assert.deepEqual(await all(), ["b/1=good"]);
  }));

Deno.test("moveAll() keeps a file that is moved back before its old name is deleted", async () => {
  for (const [from, to] of [["a/1", "b/1"], ["a/", "b/"]] as const) {
    await withBench(async ({ put, all, pool }) => {
      await put("a/1", "only copy");
      const order = { onTaken: "replace", caller: {} } as const;
      let back: Promise<unknown> | undefined;
      const remove: Pool["remove"] = async (name, options) => {
        await (back ??= moveAll(pool, { ...order, pairs: [{ from: to, to: from }] }));
        return await pool.remove(name, options);
      };
      await moveAll({ ...pool, remove }, { ...order, pairs: [{ from, to }] });
      assert.deepEqual((await all()).filter((line) => line.includes("1")), ["a/1=only copy"]);
    });
  }
});

Deno.test("remove() puts a moved file into the trash when its new name has lost it", () =>
  withBench(async ({ put, pool }) => {
    // The steps of two clients that rename a file in opposite directions.
    for (const name of ["a", "b"]) await put(name, "only copy");
    await pool.remove("a", { moved: true, movedTo: "b" });
    assert.deepEqual((await pool.deleted({ limit: 9 })).items, []);
    await pool.remove("b", { moved: true, movedTo: "a" });
    assert.deepEqual((await pool.deleted({ limit: 9 })).items.map(({ name }) => name), ["b"]);
  }));

Deno.test("moveAll() merges folders over several turns, and replaces only when told to", async () => {
  for (const onTaken of ["keep", "replace"] as const) {
    await withBench(async ({ put, all, move }) => {
      for (const name of ["a/1", "a/2", "b/2"]) await put(name, name);
      await assert.rejects(move({}), { code: "exists" });
      await move({ onTaken, goesOn: only(1) });
      await move({ onTaken });
      const kept = ["a/2=a/2", "b/1=a/1", "b/2=b/2"];
      assert.deepEqual(await all(), onTaken === "keep" ? kept : ["b/1=a/1", "b/2=a/2"]);
    });
  }
});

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
      await moveAll(pool, { pairs: [{ from, to: `${from}2` }], onTaken: "refuse", caller: {} });
      if (from === "late") wait(700_000);
      else await pool.remove("gone2").then(() => pool.giveUp("gone2", Infinity));
      await put(from, "new");
      assert.deepEqual((await pool.versions(from)).items, [], from);
    }
  }));
