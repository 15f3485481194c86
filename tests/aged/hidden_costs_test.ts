// Checks costs that RowCounter cannot see: reads inside the full-text index, and permission checks.

import assert from "node:assert/strict";
import { IndexTables, searchTextOf } from "../../server/engine/names/index/index_tables.ts";
import { nameQueries } from "../../server/engine/names/index/name_queries.ts";
import type { IndexCall } from "../../server/engine/names/index/index_build.ts";
import { searchWords } from "../../server/engine/names/index/word_search.ts";
import {
  actions,
  allowedBelow,
  type Caller,
  type Grant,
  sees,
} from "../../shared/access/people/rights.ts";
import { agedName } from "./aged_records.ts";

function memberWith(grants: readonly Grant[], mayWrite = true): Caller {
  return { kind: "user", name: "m", role: "member", mayWrite, grants };
}

Deno.test("a search reads the index entries of common trigrams only if it needs them", async () => {
  using cleanup = new DisposableStack();
  const tables = cleanup.adopt(new IndexTables(":memory:"), (opened) => opened.close());
  for (let id = 1; id <= 10_000; id++) {
    const name = id <= 7_500 ? agedName(id) : `office/scans/${id}.txt`;
    tables.run("INSERT INTO names (id, name, tree) VALUES (?, ?, 0)", id, name);
    tables.run("INSERT INTO names_text (rowid, text) VALUES (?, ?)", id, searchTextOf(name));
  }
  const compile = (...words: string[]) =>
    nameQueries.compileSearch(tables, { table: "names", words });
  const count = (match: string) =>
    tables.all("SELECT rowid FROM names_text WHERE names_text MATCH ?", match).length;
  const entries = compile("report", "777.txt").split(" AND ").map(count);
  assert.deepEqual(entries, [19, 100, 1_000]);
  assert.equal(count(compile("report", "scans")), 0, "the common word rules out 2,500 names");
  assert.equal(count(compile("report")), 7_500);

  const operations = new Set<string>();
  const call: IndexCall = (operation, argument) => {
    operations.add(operation);
    return Promise.resolve(Reflect.get(nameQueries, operation)(tables, argument));
  };
  const query = { table: "names", tree: 0, prefixes: ["office/"], words: ["7.txt"] } as const;
  assert.equal((await searchWords(call, { ...query, limit: 100 })).length, 100);
  assert.deepEqual([...operations], ["scanNames"], "frequent matches need no trigrams");
});

Deno.test("sees() finds a share with one pass over the caller's permissions", () => {
  let reads = 0;
  const grants = Array.from({ length: 100 }, (_, at): Grant => ({
    access: "read",
    get folder() {
      reads++;
      return `user${at}/shared/`;
    },
  }));
  assert.ok(sees(memberWith(grants), "user99/"));
  assert.equal(reads, 100);
});

Deno.test("sees() agrees with allowedBelow()", () => {
  const folders = ["a", "a/", "a/b", "a/b/", "a/b/c/", "ab/", ".skyring/", "\u00e9/", "e\u0301/"];
  const places = [
    ...["", ...folders].map((folder) => ({ folder })),
    ...["*/", "a*/", "a*/b/"].map((folder) => ({ folder, isPattern: true } as const)),
  ];
  const grants = places.flatMap((place): Grant[] => [
    { ...place, access: "read" },
    { ...place, access: "write", actions: ["create"] },
    { ...place, access: "write", actions: [] },
  ]);
  for (const caller of grants.flatMap((one) => [memberWith([one]), memberWith([one], false)])) {
    for (const prefix of folders) {
      const allowed = actions.flatMap((action) => allowedBelow(caller, { action, prefix }));
      assert.equal(sees(caller, prefix), allowed.length > 0, JSON.stringify([caller, prefix]));
    }
  }
});
