import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import { until } from "../../../../../e2e/until.ts";
import { memoryDatabase } from "../../files/real_pool.ts";
import { assertMatchesScan } from "./full_scan.ts";
import {
  entryOf,
  fileOfSize,
  type IndexedNode,
  openNode,
  randomEntry,
  recordOf,
} from "./indexed_node.ts";
import {
  IndexBuild,
  type IndexCall,
  type IndexSource,
} from "../../../../../../server/engine/names/index/index_build.ts";
import { IndexStore } from "../../../../../../server/engine/names/index/index_store.ts";
import { compareAsListed } from "../../../../../../shared/access/people/rights.ts";
import { countFiles, scanChanged } from "../../../../../../server/engine/names/changed_scan.ts";
import { recordsByContent } from "../../../../../../server/engine/files/indexed_reads.ts";
import { markedFilesKey } from "../../../../../../shared/files/rename_marks.ts";
import { systemClock } from "../../../../../../server/platform/work/clock.ts";

const start = 1_700_000_000_000;

function temporaryIndex() {
  const folder = Deno.makeTempDirSync();
  const remove = () => Deno.removeSync(folder, { recursive: true });
  return { path: `${folder}/index.db`, now: () => start, [Symbol.dispose]: remove };
}

async function fill({ catalog }: IndexedNode, names: readonly string[]): Promise<void> {
  await catalog.merge(names.map((name) => entryOf(name, { current: fileOfSize(1) })));
}

const numbered = (folder: string, length: number) =>
  Array.from({ length }, (_, at) => `${folder}scan-${at}.jpg`);

Deno.test("the file index equals a full scan after random changes and crashes", async () => {
  using file = temporaryIndex();
  let time = start;
  const [prng, database, { path }, now] = [createPrng(77), memoryDatabase(), file, () => time];
  const change = async ({ catalog }: IndexedNode) => {
    for (let batch = 0; batch < 4; batch++) {
      // Sometimes move the clock backwards, so that expired trash entries become visible again.
      time += prng.int(1_500_000) - 500_000;
      await catalog.merge(Array.from({ length: prng.int(25) }, () => randomEntry(prng, time)));
    }
    await catalog.dropOldTombstones();
  };
  let crashImage: (readonly [string, Uint8Array])[] = [];
  const events: Record<string, () => unknown> = {
    "a clean stop": () => {},
    "a crash": () => crashImage.forEach(([name, bytes]) => Deno.writeFileSync(name, bytes)),
    "lost catalog commits": () =>
      database.write([{ sql: "DELETE FROM catalog WHERE stamp_ms >= ?", params: [time] }]),
    "an earlier release": async () => await change(await openNode(database, { now })),
    "damage": () => Deno.writeFileSync(path, Deno.readFileSync(path).fill(7, 12_288)),
  };
  let last = "";
  for (const event of prng.shuffle(Array(2).fill(Object.keys(events)).flat())) {
    const node = await openNode(database, { path, now });
    for (let step = 0; step < 2; step++) {
      // In the first iteration, these calls run while the reopened index is still recovering.
      await Promise.all([node.usage.of("a"), node.catalog.index.status(), change(node)]);
      await assertMatchesScan(node);
    }
    await node.catalog.index.check();
    assert.deepEqual(await node.catalog.index.status(), { state: "ready" }, `after ${last}`);
    assert.equal(node.errors.length > 0, last === "damage", `after ${last}: ${node.errors}`);
    crashImage = [path, `${path}-wal`].map((name) => [name, Deno.readFileSync(name)]);
    await change(node);
    await node.catalog.close();
    await events[last = event]?.();
  }
});

Deno.test("during a build, results are exact or marked as partial", async () => {
  const node = await openNode(memoryDatabase(), { now: () => start });
  await fill(node, [...numbered("big/", 12_000), "small/a", "small/b", "z/deep/last"]);
  const { pool, usage } = node;
  const top = await pool.level("", { limit: 9 });
  assert.deepEqual(top.folders.map(({ prefix }) => prefix), ["big/", "small/", "z/"]);
  assert.ok(!top.isWhole && top.folders.every(({ isPartial }) => isPartial));
  assert.equal((await pool.recent([""], {})).isWhole, false);
  const small = await pool.level("small/", { limit: 9 });
  assert.deepEqual([small.isWhole, small.fileCount], [true, 2]);
  const search = async (...words: string[]) =>
    (await pool.list({ prefix: "", words, after: undefined, limit: 2, counted: false }))
      .items.map(({ name }) => name);
  assert.deepEqual(await search("-9999."), ["big/scan-9999.jpg"]);
  const impatient = node.catalog.index.readComplete(["big/"], () => Promise.resolve(), 0);
  await assert.rejects(impatient, { code: "not_ready" });
  assert.equal((await usage.of("big")).bytes, 12_000);

  await node.catalog.index.check();
  const { files, isWhole } = await pool.level("big/", { from: 11_999, limit: 9 });
  assert.deepEqual([isWhole, files.map(({ name }) => name)], [true, ["big/scan-11999.jpg"]]);
  assert.deepEqual(await search("n-9"), ["big/scan-9.jpg", "big/scan-90.jpg"]);
  assert.deepEqual(await search("z"), ["z/deep/last"]);
  const adjacent = { previous: "big/scan-9.jpg", next: "big/scan-11.jpg" };
  assert.deepEqual(await pool.adjacentPictures("big/scan-10.jpg"), adjacent);
  await node.catalog.clear();
  assert.deepEqual([(await pool.totals("")).files, (await usage.of("big")).bytes], [0, 0]);
});

Deno.test("a clean restart trusts the index, and check() repairs wrong rows", async () => {
  using file = temporaryIndex();
  const database = memoryDatabase();
  let node = await openNode(database, file);
  await fill(node, numbered("a/", 9));
  await node.catalog.index.status();
  for (
    const [sql, problem] of [
      ["UPDATE folders SET files = 1 WHERE key = ''", /totals of the top folder/],
      ["UPDATE usage SET bytes = 1", /quota usage of a/],
      ["UPDATE space SET files = 1", /space or changes/],
      ["DELETE FROM contents", /CID/],
      ["UPDATE names SET mark = 'old'", /outdated/],
    ] as const
  ) {
    await node.catalog.close();
    const sqlite = new DatabaseSync(file.path);
    sqlite.exec(sql);
    sqlite.close();
    node = await openNode(database, file);
    await node.usage.of("a");
    await node.catalog.index.check();
    assert.match((await node.catalog.index.status()).problem ?? "", problem);
    const totals = [(await node.pool.totals("")).files, (await node.usage.of("a")).bytes];
    assert.deepEqual(totals, [9, 9]);
  }
  await node.catalog.close();
});

Deno.test("suspendIfUnused() closes only a saved and unused index, which misses no change", async () => {
  using file = temporaryIndex();
  using cleanup = new DisposableStack();
  const { setTimeout: realTimeout } = globalThis;
  cleanup.defer(() => void (globalThis.setTimeout = realTimeout));
  // An index commit is due at once, instead of after some seconds.
  globalThis.setTimeout = (action, ms) => realTimeout(action, ms === 5_000 ? 0 : ms);
  const node = await openNode(memoryDatabase(), file);
  const { index } = node.catalog;
  const isOpen = () => existsSync(`${file.path}-wal`);
  const suspend = () =>
    until("the suspension", () => index.suspendIfUnused().then(() => !isOpen()));
  await fill(node, numbered("a/", 9));
  await index.readComplete([""], async (call) => {
    for (let round = 0; round < 3; round++) await index.suspendIfUnused();
    assert.equal(await call("countMarkers", ""), 0);
    assert.ok(isOpen());
  });
  await suspend();
  await fill(node, ["b"]);
  assert.deepEqual(await index.status(), { state: "ready" }, "it needs no comparison");
  assert.equal((await node.pool.totals("")).files, 10);
  await index.suspendIfUnused();
  assert.ok(isOpen(), "it was used since the previous call");
  await suspend();
  for (let round = 0; round < 3; round++) {
    await Promise.all([index.suspendIfUnused(), fill(node, [`c${round}`])]);
    assert.equal((await node.pool.totals("")).files, 11 + round);
    await suspend();
  }
  await index.check();
  assert.deepEqual(await index.status(), { state: "ready" });
  await node.catalog.close();
  assert.deepEqual(node.errors, []);
});

/** Gives each row of a table its whole path, as 0.10.0 stored it. */
const withWholePaths = (table: string) => `
  WITH RECURSIVE paths (id, path) AS (
    SELECT id, segment FROM ${table} WHERE parent IS NULL UNION ALL
    SELECT child.id, path || segment FROM ${table} AS child JOIN paths ON parent = paths.id
  ) UPDATE ${table} SET key = (SELECT path FROM paths WHERE id = ${table}.id);
  DROP INDEX ${table}_segment;
  ALTER TABLE ${table} DROP segment;
  ALTER TABLE ${table} RENAME key TO name;`;
const format4 = `${withWholePaths("folders")} ${withWholePaths("space")}
  INSERT INTO folders_text (folders_text) VALUES ('delete-all');
  INSERT INTO folders_text (rowid, text)
    SELECT id, replace(name, 'Łódź', 'lodz') || '//' FROM folders;
  PRAGMA user_version = 4;`;
const lowercased = (table: string, folded: string, text: string) => `
  INSERT INTO ${table}_text (${table}_text, rowid, text)
    SELECT 'delete', id, '${folded}//' FROM ${table} WHERE name LIKE 'Ł%';
  INSERT INTO ${table}_text (rowid, text) SELECT id, '${text}//' FROM ${table} WHERE name LIKE 'Ł%';
  UPDATE ${table} SET sort = 'old' WHERE name LIKE 'Ł%';`;
const earlierFormats = {
  "0.10.0": format4,
  "0.7.0": `${format4} ${lowercased("names", "lodz/οδοσ", "łodz/οδος")}
    ${lowercased("folders", "lodz/", "łodz/")}
    DROP TABLE space; DROP TABLE rollup_state; PRAGMA user_version = 3`,
};
for (const [release, revert] of Object.entries(earlierFormats)) {
  Deno.test(`an index of ${release} is upgraded in place to equal a new one`, async () => {
    using file = temporaryIndex();
    const database = memoryDatabase();
    let node = await openNode(database, file);
    await fill(node, ["Łódź/οδός", "Été", `${"deep/".repeat(20)}note`]);
    await node.catalog.index.status();
    await node.catalog.close();
    const dump = () => {
      using sqlite = new DatabaseSync(file.path);
      return [
        "SELECT term, doc FROM names_terms",
        "SELECT term, doc FROM folders_terms",
        "SELECT id, sort FROM names ORDER BY id",
        "SELECT id, key, segment, sort FROM folders ORDER BY id",
        "SELECT key, segment, files FROM space ORDER BY key",
      ].map((sql) => sqlite.prepare(sql).all());
    };
    const fresh = dump();
    {
      using sqlite = new DatabaseSync(file.path);
      sqlite.exec(revert);
    }
    node = await openNode(database, file);
    await node.pool.space("");
    assert.deepEqual([await node.catalog.index.status(), node.errors], [{ state: "ready" }, []]);
    await node.catalog.close();
    assert.deepEqual(dump(), fresh);
  });
}

Deno.test("names of ten times the depth take about ten times the space in the index", async () => {
  const bytesAt = async (depth: number): Promise<number> => {
    using file = temporaryIndex();
    const [prng, node] = [createPrng(depth), await openNode(memoryDatabase(), file)];
    const segment = () => `${prng.int(36).toString(36)}/`;
    const folders = Array.from(
      { length: depth && 10 },
      (_, at) => `${at}/${Array.from({ length: depth }, segment).join("")}`,
    );
    await fill(node, folders.map((folder) => `${folder}note`));
    await node.catalog.index.check();
    for (const folder of folders) assert.equal((await node.pool.totals(folder)).files, 1);
    assert.deepEqual(await node.catalog.index.status(), { state: "ready" });
    await node.catalog.close();
    return Deno.statSync(file.path).size;
  };
  const empty = await bytesAt(0);
  const [shallow, deep] = [await bytesAt(49) - empty, await bytesAt(490) - empty];
  assert.ok(deep < 13 * shallow, `${shallow} bytes, then ${deep}`);
  assert.ok(deep < 10 * 210_000, `${deep} bytes for ten names`);
});

Deno.test("both methods of the folder search find what a filter of all paths finds", () => {
  const prng = createPrng(3);
  const segments = ["a/", "a-b/", "ab/", "Tax 2024/", "tax/", "é/", "😀/", `${"long".repeat(9)}/`];
  const names = Array.from({ length: 150 }, (_, at) => {
    const path = Array.from({ length: prng.int(5) }, () => prng.pick(segments)).join("");
    return `${path}${at % 2 ? `${at}/` : ""}note`;
  });
  const store = new IndexStore();
  store.open({ path: undefined, fault: undefined });
  store.apply(names.map((name) => recordOf(entryOf(name, { current: fileOfSize(1) }))));
  const call = (...request) => store.handle(request).result;
  const all = [
    ...new Set(
      names.flatMap((name) =>
        [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index + 1))
      ),
    ),
  ].sort(compareAsListed);
  const searches = [["/"], ["tax"], ["tax", "2024"], ["long", "ab"], ["a/ta"], ["ab/"], ["x/a/"]];
  for (const words of searches) {
    for (const prefixes of [[""], ["a"], ["a/", "tax/t"]]) {
      const expected = all.filter((name) => {
        const [path, parent] = [name.toLowerCase(), name.replace(/[^/]*\/$/, "")];
        return prefixes.some((prefix) => name.startsWith(prefix)) &&
          words.every((word) => path.includes(word)) &&
          words.some((word) => path.lastIndexOf(word) + word.length > parent.length);
      });
      const query = { table: "folders", tree: 0, prefixes, words, rows: 7 };
      const [scanned, matched, match] = [[], [], call("compileSearch", query)];
      for (let after = ""; after !== undefined;) {
        const { names, next } = call("scanNames", { ...query, after });
        scanned.push(...names);
        after = next;
      }
      for (let afterId = 0; afterId !== undefined;) {
        const { names, next } = call("matchNames", { ...query, match, afterId });
        matched.push(...names);
        afterId = next;
      }
      assert.deepEqual([scanned, matched.sort(compareAsListed)], [expected, expected], `${words}`);
      assert.ok(expected.length > 0 || prefixes[0] !== "", `${words} is found`);
    }
  }
  store.close();
});

Deno.test("an index file that cannot be created is replaced by one in memory", async () => {
  using file = temporaryIndex();
  const node = await openNode(memoryDatabase(), { ...file, path: `${file.path}/missing/index.db` });
  await fill(node, [...numbered("a/", 3), "a/empty/"]);
  assert.equal((await node.pool.totals("a/")).files, 3);
  assert.equal((await node.catalog.index.status()).state, "ready");
  await node.catalog.close();
  assert.deepEqual([node.catalog.index.hasFailed, node.catalog.index.markers], [false, 1]);
});

Deno.test("the trash and file search work while the index has failed", async () => {
  using file = temporaryIndex();
  // Make the index fail by putting a non-empty directory in place of its database file.
  Deno.mkdirSync(`${file.path}/blocked`, { recursive: true });
  const node = await openNode(memoryDatabase(), file);
  const expiring = [{ ...fileOfSize(2), writtenAt: 1, replacedAt: start }];
  await node.catalog.merge([entryOf("a/gone", { expiring, changedAt: start })]);
  await fill(node, ["a/here"]);
  assert.equal((await node.catalog.index.status()).state, "failed");
  assert.deepEqual(await node.pool.trashSize("a/"), { files: 1, bytes: 2 });
  const search = { prefix: "", words: ["here"], after: undefined, limit: 9, counted: false };
  assert.equal((await node.pool.list(search)).items.length, 1);
  assert.ok(node.catalog.index.hasFailed);
  const ports = { ...node, clock: systemClock };
  const changed = await Array.fromAsync(scanChanged(ports, { prefix: "a/", since: start }));
  assert.deepEqual(changed.flat().map(({ key }) => key.name), ["a/gone"]);
  assert.deepEqual(await countFiles(ports, { prefix: "a/", signal: undefined }), {
    files: 1,
    bytes: 1,
  });
  await node.catalog.close();
});

Deno.test("a large build pauses on a full disk, and resumes where it stopped", async () => {
  let [pages, hasSpace] = [0, false];
  const source = {
    marks: () => undefined,
    preloadPage: () => {},
    betweenMerges: (read: () => unknown) => read(),
    page: () => ({ records: [], last: ++pages < 300 ? `${pages}` : undefined }),
  } as unknown as IndexSource;
  const call = (operation: string) => Promise.resolve(operation === "commit" ? hasSpace : 500);
  const build = new IndexBuild(source, call as IndexCall);
  await assert.rejects(build.cover("", Infinity), /disk is full/);
  assert.deepEqual([pages, build.needsSpace, await build.cover("")], [200, true, false]);
  hasSpace = true;
  assert.deepEqual([await build.cover("", Infinity), pages, build.needsSpace], [true, 300, false]);
});

Deno.test("short words and recent changes are found beyond the first scanned names", async () => {
  const node = await openNode(memoryDatabase(), { now: () => start });
  const names = [...numbered("a/", 3_000), "b/Q3 plan", 'b/q"', "b/年度報告"];
  await node.catalog.merge(
    names.map((name, at) => entryOf(name, { current: fileOfSize(1), changedAt: at + 1 })),
  );
  for (
    const words of [["q3"], ["q"], ['"'], ["報告"], ["告"], ["q", "plan"], ["zz"], ["-9", "8."]]
  ) {
    const query = { prefix: "", words, after: undefined, limit: 99, counted: false };
    assert.deepEqual(
      (await node.pool.list(query)).items.map(({ name }) => name),
      names.filter((name) => words.every((word) => name.toLowerCase().includes(word))).sort(),
    );
  }
  // Other matching files sort between these allowed prefixes, and the search must not return them.
  const within = ["a/scan-1", "a/scan-28", "a/scan-7", "b/Q"];
  for (const words of [[], ["77.jpg"], ["q"], ["scan"]]) {
    const found: string[] = [];
    let after: string | null | undefined;
    while (after !== null) {
      const page = await node.pool.list({
        prefix: "",
        within,
        words,
        after,
        limit: 101,
        counted: false,
      });
      found.push(...page.items.map(({ name }) => name));
      after = page.next;
    }
    const allowed = names.filter((name) => within.some((prefix) => name.startsWith(prefix)));
    assert.deepEqual(
      found,
      allowed.filter((name) => name.toLowerCase().includes(words.join())).sort(),
    );
  }
  for (const since of [1, 1_500, 2_004, 2_005, 2_999]) {
    const query = { prefix: "a/", since, after: "a/scan-1600.jpg" };
    const pages = await Array.fromAsync(scanChanged({ ...node, clock: systemClock }, query));
    assert.deepEqual(
      pages.flat().map(({ key }) => key.name),
      names.slice(since - 1, 3_000).filter((name) => name > query.after).sort(),
    );
  }
});

Deno.test("the index gets a name's last change, and a rename's mark only for a query", async () => {
  using cleanup = new DisposableStack();
  const { catalog } = await openNode(memoryDatabase(), { now: () => start });
  await catalog.index.readComplete([""], () => Promise.resolve());
  const applied: number[] = [];
  const { prototype } = IndexStore;
  const apply = cleanup.adopt(prototype.apply, (original) => prototype.apply = original);
  prototype.apply = function (changes) {
    applied.push(changes.length);
    return apply.call(this, changes);
  };
  const [current, mark] = [fileOfSize(1), { id: "m", to: "new", at: start }];
  const write = (names: string[], entry: Parameters<typeof entryOf>[1]) =>
    catalog.merge(names.map((name) => entryOf(name, entry)));
  const sources = numbered("old/", 400);
  await write(sources, { current });
  await write(sources, { current, mark });
  await write(numbered("new/", 400), { current });
  assert.deepEqual(applied, [400]);
  await write(sources.slice(1), { current });
  const query = { prefixes: [""], key: markedFilesKey };
  const marked = await Array.fromAsync(recordsByContent(catalog.index, query));
  assert.deepEqual([marked.map(({ name }) => name), applied], [sources.slice(0, 1), [400, 400]]);
});
