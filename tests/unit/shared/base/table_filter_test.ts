// The filter of a table never denies a key of it, and reads only as much as it is asked.

import assert from "node:assert/strict";
import { TableFilter } from "../../../../shared/base/table_filter.ts";

function* pages(count: number, onPage: (page: number) => void): Generator<string[]> {
  for (let page = 0; page < count; page++) {
    onPage(page);
    yield Array.from({ length: 100 }, (_, at) => `key ${page} ${at}`);
  }
}

Deno.test("TableFilter reads a large table as questions come, and then knows what it lacks", () => {
  let read = 0;
  const filter = new TableFilter(pages(50, () => read++));
  assert.equal(read, 2);
  filter.add("later");
  for (let asked = 0; asked < 1_300; asked++) assert.ok(filter.mayHave("key 49 99"));
  assert.deepEqual([read, filter.mayHave("later"), filter.mayHave("other")], [50, true, false]);
  assert.equal(new TableFilter(pages(1, () => undefined)).mayHave("other"), false);
});

Deno.test("TableFilter denies nothing after a read has failed", () => {
  const filter = new TableFilter(pages(9, (page) => assert.notEqual(page, 3)));
  const askOften = () => Array.from({ length: 999 }, () => filter.mayHave("key 8 0"));
  assert.throws(askOften);
  assert.ok(askOften().every(Boolean));
});
