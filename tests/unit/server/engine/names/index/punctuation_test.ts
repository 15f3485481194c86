// Searches match typographic and plain punctuation, although the index stores it unfolded.

import assert from "node:assert/strict";
import { fc } from "../../../../../property.ts";
import { inFolder } from "../../../../../temp_folder.ts";
import { foldName } from "../../../../../../shared/base/name.ts";
import { foldForSearch } from "../../../../../../shared/names/search_fold.ts";
import { sortKeyOf } from "../../../../../../shared/names/sort_key.ts";
import {
  IndexTables,
  searchTextOf,
} from "../../../../../../server/engine/names/index/index_tables.ts";
import { nameQueries } from "../../../../../../server/engine/names/index/name_queries.ts";
import { memoryDatabase } from "../../files/real_pool.ts";
import { entryOf, fileOfSize, type IndexedNode, openNode } from "./indexed_node.ts";

const now = () => 1_700_000_000_000;
const wordsByName = {
  "z/Mom’s trip.jpg": ["mom's", "MOM’S", "m'"],
  "z/Dad's tax.pdf": ["dad’s", "dad‘s", "dad´s"],
  "z/2019–2020.txt": ["2019-2020", "9-2", "2019—2020"],
  "z/draft--old.txt": ["draft—old", "draft--old", "t-o"],
  "z/Wait… what.txt": ["wait...", "wait."],
  "z/Later...maybe": ["later…maybe"],
  "z/Der „Plan“.odt": ['"plan"', "“plan”", "«plan»"],
  "z/报告（1）.doc": ["报告(1)"],
};

async function assertFolds({ catalog, pool }: IndexedNode, state: string): Promise<void> {
  // These sort first, so that the trigram index finishes before the scan.
  const others = Array.from({ length: 800 }, (_, at) => `a/${at}`);
  const names = [...others, ...Object.keys(wordsByName), "z/Anna’s/a"];
  await catalog.merge(names.map((name) => entryOf(name, { current: fileOfSize(1) })));
  assert.equal((await catalog.index.status()).state, state);
  for (const [name, words] of Object.entries(wordsByName)) {
    for (const word of words) {
      const query = { prefix: "", words: [word], after: undefined, limit: 9, counted: false };
      assert.deepEqual((await pool.list(query)).items.map((item) => item.name), [name], word);
    }
  }
}

Deno.test("a search for files or folders folds punctuation", async () => {
  const node = await openNode(memoryDatabase(), { now });
  await assertFolds(node, "ready");
  const { items } = await node.pool.findFolders([""], { words: ["anna's"], limit: 9 });
  assert.deepEqual(items.map(({ prefix }) => prefix), ["z/Anna’s/"]);
});

Deno.test("a search without the index folds punctuation too", () =>
  inFolder(async (path) => {
    // A folder with an entry can be neither opened nor replaced as an index.
    await Deno.mkdir(`${path}/blocked`);
    const node = await openNode(memoryDatabase(), { path, now });
    await assertFolds(node, "failed").finally(() => node.catalog.close());
  }));

Deno.test("the trigram index and the scan each find every name that matches", () => {
  const unit = fc.constantFrom(..."ab-–—.…'’ʼ\"”(（");
  const text = (maxLength: number) => fc.string({ unit, minLength: 1, maxLength });
  const names = fc.uniqueArray(text(9), { minLength: 20, maxLength: 40 });
  fc.assert(
    fc.property(names, fc.array(text(4), { minLength: 9 }), (names, typed) => {
      using cleanup = new DisposableStack();
      const tables = cleanup.adopt(new IndexTables(":memory:"), (opened) => opened.close());
      for (const name of names) {
        const id = tables.run("INSERT INTO names (name, tree) VALUES (?, 0)", name);
        tables.run("INSERT INTO names_text (rowid, text) VALUES (?, ?)", id, searchTextOf(name));
      }
      for (const word of [...typed, ...names.map((name) => foldForSearch(name).slice(-6))]) {
        const expected = names.filter((name) => foldForSearch(name).includes(foldForSearch(word)));
        const foundUnfolded = names.filter((name) => name.includes(word));
        assert.ok(foundUnfolded.every((name) => expected.includes(name)), word);
        const query = { table: "names", tree: 0, prefixes: [""], words: [word], rows: 99 } as const;
        assert.deepEqual(new Set(nameQueries.scanNames(tables, query).names), new Set(expected));
        const match = nameQueries.compileSearch(tables, query);
        if (match === "") continue;
        const matching = { ...query, match, afterId: 0, before: undefined };
        assert.deepEqual(nameQueries.matchNames(tables, matching).names, expected, word);
      }
    }),
    { numRuns: 15 },
  );
});

Deno.test("sort keys and indexed text keep their punctuation, as 0.9.0 stores them", () => {
  assert.equal(foldName("Mom’s–É…"), "mom’s–e…");
  assert.equal(searchTextOf("a--b’"), "a--b’//");
  assert.ok(sortKeyOf("a'z") < sortKeyOf("ab") && sortKeyOf("ab") < sortKeyOf("a’a"));
});
