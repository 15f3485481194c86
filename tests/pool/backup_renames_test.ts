// Renames between two pages of a backup's listing.

import assert from "node:assert/strict";
import { join } from "node:path";
import {
  noFindings,
  readRecordFile,
  recordFilesIn,
} from "../../server/engine/upkeep/rescue/record_file.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { textsOf } from "../unit/server/sync/synced_folders.ts";
import { operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** Shortens the pages, spreads them over the nodes, and calls `change` once `name` is listed. */
function afterListing(pool: LocalPool, name: string, change: () => Promise<void>): Disposable {
  const { fetch } = globalThis;
  let pages = 0;
  globalThis.fetch = async (input, init) => {
    const { pathname, searchParams: query } = new URL(String(input));
    if (pathname !== "/api/backup/records" || !query.has("limit")) return await fetch(input, init);
    query.set("limit", "1");
    const { url } = pool.node(pages++ % pool.nodes.length);
    const page = await (await fetch(`${url}${pathname}?${query}`, init)).json();
    if (page.items[0]?.name === name) await change();
    return Response.json(page);
  };
  return { [Symbol.dispose]: () => void (globalThis.fetch = fetch) };
}

for (const [nodes, kept] of [[3, "7d"], [1, "0"]] as const) {
  simulatedTest(
    `a backup follows renames, with --keep-versions=${kept}`,
    async () => {
      await using pool = await LocalPool.start({ nodes, flags: [`--keep-versions=${kept}`] });
      const { send, run } = operate(pool);
      const move = (from: string, to: string) =>
        send("POST /api/moves", { from, to, replace: true });
      for (const name of ["c", "m", "u", "v", "w", "x", "y", "z/1", "z/2"]) {
        await send(`PUT /api/files/${name}`, name);
      }
      {
        using _pages = afterListing(pool, "m", async () => {
          for (const [from, to] of ["un", "va", "wf", "fb", "cd", "xc", "ye"]) await move(from, to);
          await send("PUT /api/files/y", "reused");
          await move("z/", "g/");
          await send("DELETE /api/trash");
        });
        await run("backup --files-only saved");
      }
      await run("rescue saved --to out");
      const single = { a: "v", b: "w", c: "x", d: "c", e: "y", m: "m", n: "u", y: "reused" };
      assert.deepEqual(textsOf(join(pool.folder, "out")), {
        ...single,
        "g/1": "z/1",
        "g/2": "z/2",
      });

      // Release 0.7.0 expects each name once, both in a run and in a listing.
      const [{ path }] = recordFilesIn(join(pool.folder, "saved"));
      const saved = Array.from(readRecordFile(path, noFindings()), ({ key }) => key.name);
      assert.deepEqual(saved, [...new Set(saved)]);
      const { items } = await send("GET /api/backup/records?limit=1000");
      const listed = [];
      for (let query = "limit=1"; query;) {
        const page = await send(`GET /api/backup/records?${query}`);
        listed.push(...page.items);
        query = page.next && `limit=1&cursor=${page.next}`;
      }
      assert.deepEqual(listed, items);

      const count = async (target: string) =>
        JSON.parse(await run(`backup --files-only -q --json ${target}`)).files;
      const onOnePage = await count("second");
      using _pages = afterListing(pool, "m", () => Promise.resolve());
      assert.equal(await count("third"), onOnePage);
    },
  );
}

simulatedTest("a restored pool reports the past of renamed files as unknown", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  for (const name of ["t/draft/a", "t/b"]) await send(`PUT /api/files/${name}`, name);
  await waitFor(60_000);
  const at = Date.now() - 30_000;
  await send("POST /api/moves", { from: "t/draft/", to: "t/final/" });
  await send("POST /api/moves", { from: "t/b", to: "t/c" });
  const saved = join(pool.node(0).folder, "saved");
  await run(`backup --files-only ${saved}`);
  await using other = await LocalPool.start({ nodes: 1 });
  await operate(other).run(`backup --restore ${saved}`);
  const unknownIn = async (prefix: string) =>
    (await (await other.node(0).fetch(`/api/files?prefix=${prefix}&at=${at}`)).json()).unknown;
  assert.deepEqual(await unknownIn("t/final/"), ["t/final/a"]);
  assert.deepEqual(await unknownIn("t/"), ["t/c", "t/final/a"]);
});
