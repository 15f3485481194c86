import assert from "node:assert/strict";
import { IndexStore } from "../../../../../../server/engine/names/index/index_store.ts";
import { IndexTables } from "../../../../../../server/engine/names/index/index_tables.ts";
import { IndexWriter } from "../../../../../../server/engine/names/index/index_writer.ts";
import { createPrng } from "../../../../../../shared/base/prng.ts";
import { hourMs, joinHours } from "../../../../../../shared/names/recent_changes.ts";
import { entryOf, fileOfSize, randomEntry, recordOf } from "./indexed_node.ts";

const start = 480_000 * hourMs;

function saved(name: string, at: number, { by = "anna", expiring = [] } = {}) {
  return recordOf(entryOf(name, { current: { ...fileOfSize(1), by }, expiring, changedAt: at }));
}

function openStore(path?: string) {
  const store = new IndexStore();
  store.open({ path, fault: undefined });
  return store;
}

function readRecent(store: IndexStore, query = {}) {
  const reply = store.handle(["readRecent", { prefixes: [""], tree: 0, ...query }]);
  return reply.result ?? assert.fail(reply.message);
}

function dump(path: string) {
  const tables = new IndexTables(path);
  const rows = [
    "SELECT key, records, largest, files, versions, trash, kept, uploads FROM space ORDER BY 1",
    "SELECT * FROM forms",
    `SELECT key, tree, author, hour, activity.files, edits, at
      FROM activity LEFT JOIN space ON id = folder ORDER BY 1, 2, 3, 4`,
  ].map((sql) => tables.all(sql));
  tables.close();
  return rows;
}

Deno.test("rollups are backfilled in batches after a release that does not maintain them", () => {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(
    Deno.makeTempDirSync(),
    (one) => Deno.removeSync(one, { recursive: true }),
  );
  const prng = createPrng(5);
  const random = (length: number) =>
    Array.from({ length }, () => recordOf(randomEntry(prng, start)));
  const path = `${folder}/downgraded`;
  const reference = openStore(`${folder}/reference`);
  let fingerprint = 0;
  let cutoffs = { live: -1, trash: -1 };
  // The last run of the old release only expires versions, which leaves the fingerprint as it was.
  for (const changes of [random(2_500), random(200), []]) {
    const tables = new IndexTables(path);
    const old = new IndexWriter(tables);
    old.rollups.count = () => {};
    if (changes.length === 0) cutoffs = { live: start - hourMs, trash: start - hourMs };
    else tables.run("UPDATE state SET fingerprint = ?", `${++fingerprint}`);
    for (const index of [old, reference]) {
      index.expire(cutoffs);
      index.apply(changes);
    }
    tables.exec("COMMIT");
    tables.close();

    let restarts = 0;
    for (let isDone = false; !isDone; restarts++) {
      assert.ok(restarts < 9, "the backfill resumes after a restart");
      const store = openStore(path);
      store.expire(cutoffs);
      isDone = store.backfill();
      const live = [...random(80), ...random(40).map(({ name }) => name)];
      for (const index of [store, reference]) index.apply(live);
      store.commit(`${++fingerprint}`);
      store.close();
    }
    assert.ok(restarts > 1);
    reference.commit(`${fingerprint}`);
    reference.close();
    assert.deepEqual(dump(path), dump(`${folder}/reference`));
    reference.open({ path: `${folder}/reference`, fault: undefined });
    assert.ok(reference.backfill(), "a restart of this release needs no backfill");
  }
  reference.close();
});

Deno.test("an upload of many folders over several hours is one change, beside an edit", () => {
  const store = openStore();
  const expiring = [{ ...fileOfSize(2), writtenAt: 1, replacedAt: start }];
  store.apply([
    saved("anna/plan.txt", start, { expiring }),
    ...Array.from(
      { length: 330 },
      (_, at) => saved(`anna/photos/${Math.floor(at / 100)}/${at}/a.jpg`, start + 1 + at * 60_000),
    ),
  ]);
  const rows = joinHours(readRecent(store).items).map(({ folder, files }) => [folder, files]);
  assert.deepEqual(rows, [["anna/photos/", 330], ["anna/", 1]]);
  assert.equal(
    readRecent(store, { prefixes: ["anna/photos/3/"], isDetailed: true }).items.length,
    30,
  );
  store.close();
});

Deno.test("pages of changes omit and repeat nothing, even if many have the same time", () => {
  const store = openStore();
  const records = Array.from(
    { length: 400 },
    (_, at) =>
      saved(`${at % 2}/${at}`, start - (at < 210 ? at % 3 : at) * hourMs, { by: `user${at % 70}` }),
  );
  store.apply(records);
  const names = [];
  let before;
  do {
    const page = readRecent(store, { prefixes: ["0/", "1/"], before });
    assert.ok(page.items.length <= 70);
    names.push(...page.items.flatMap(({ latest }) => latest.map(({ name }) => name)));
    before = page.next;
  } while (before !== undefined);
  assert.deepEqual(names.sort(), records.map(({ name }) => name).sort());
  store.close();
});

Deno.test("the details of a very wide upload show the edit beside it", () => {
  const store = openStore();
  const upload = Array.from({ length: 250 }, (_, at) => saved(`a/${at}/f`, start + 1 + at));
  store.apply([saved("a/notes", start), ...upload]);
  const { items } = readRecent(store, { prefixes: ["a/"], isDetailed: true });
  assert.ok(items.some(({ latest }) => latest[0].name === "a/notes"));
  assert.deepEqual(items.map(({ files }) => files), [...Array(201).fill(1), 50]);
  store.close();
});
