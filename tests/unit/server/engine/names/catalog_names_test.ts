// Names and tombstones of a catalog in a real database.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { findNames } from "../../../../../server/engine/names/name_search.ts";
import { entry, openNode, Wire } from "./catalog_nodes.ts";
import { encodeEntry, noEntry } from "../../../../../shared/files/file_entry.ts";
import { fileOfSize } from "./index/indexed_node.ts";

Deno.test("a catalog gives names in order, and deleted files with the newest first", async () => {
  const node = await openNode("a", { wire: new Wire(), peers: [], start: false });
  try {
    const names = ["b/Zug.txt", "b/anker.txt", "c.txt", "ä.txt"];
    await node.catalog.merge(names.map((name) => {
      const { key, value } = entry(name, 1);
      return { key, value: { ...value, ...encodeEntry({ ...noEntry, current: fileOfSize(1) }) } };
    }));
    const page = { prefix: "b/", after: undefined, limit: 10 };
    assert.deepEqual(node.catalog.namesOnly("file", page), ["b/Zug.txt", "b/anker.txt"]);
    const then = Date.now() - 60_000;
    const stamped = (name: string, at: number) => {
      const { key, value } = entry(name, 2, true);
      return {
        key,
        value: { ...value, stamp: [then + at, 0] as const, body: new Uint8Array([7]) },
      };
    };
    await node.catalog.merge([stamped("c.txt", 2_000), stamped("b/Zug.txt", 3_000)]);
    const all = { prefix: "", after: undefined, limit: 10 };
    assert.deepEqual(node.catalog.namesOnly("file", all), ["b/anker.txt", "ä.txt"]);
    const deleted = (afterMs: number, limit: number) =>
      node.catalog.deleted("file", { ...all, afterMs: then + afterMs, limit })
        .map(({ key }) => key.name);
    assert.deepEqual(deleted(0, 9), ["b/Zug.txt", "c.txt"]);
    assert.deepEqual(deleted(0, 1), ["b/Zug.txt"]);
    assert.deepEqual(deleted(2_000, 9), ["b/Zug.txt"]);
    assert.deepEqual(
      node.catalog.deleted("file", { ...all, afterMs: 0, limit: 1 })[0]?.value.body,
      new Uint8Array([7]),
    );
    // A name that is used again is not among the deleted ones.
    await node.catalog.merge([entry("c.txt", 3)]);
    assert.deepEqual(deleted(0, 9), ["b/Zug.txt"]);
    const query = { prefix: "", words: ["TXT", "a"], after: undefined, limit: 10 };
    const { entries, next } = await findNames(node.catalog, query);
    assert.deepEqual(entries.map(({ name }) => name), ["b/anker.txt", "ä.txt"]);
    assert.equal(next, null);
  } finally {
    await node.stop();
  }
});

Deno.test("a level has each name and common prefix once, in byte order over all pages", async () => {
  const node = await openNode("a", { wire: new Wire(), peers: [], start: false });
  const names = [
    ...["b/", "b/a", "b/a/", "b/a/1", "b/a/2/3", "b/a0", "b/ä/x", "b/\u{1f600}/y", "b/\uff01/z"],
    ...["b/c--1", "b/c--2", "b/d/e", "bb/x", ".skyring/uploads/b/1"],
  ];
  const order = (some: Iterable<string>) =>
    [...some].sort((one, other) => Buffer.compare(Buffer.from(one), Buffer.from(other)));
  try {
    await node.catalog.merge(names.map((name) => entry(name, 1)));
    await node.catalog.merge([entry("b/d/e", 2, true), entry("b/gone", 1, true)]);
    const live = names.filter((name) => name !== "b/d/e");
    for (const prefix of ["", "b", "b/", "b/a", "b/a/", "x", ".skyring/"]) {
      for (const delimiter of ["", "/", "--", "a"]) {
        const expected = order(
          new Set(live.flatMap((name) => {
            const isShown = name.startsWith(prefix) &&
              (prefix === ".skyring/" || !name.startsWith(".skyring/"));
            if (!isShown) return [];
            const at = delimiter === "" ? -1 : name.indexOf(delimiter, prefix.length);
            return [at === -1 ? name : name.slice(0, at + delimiter.length)];
          })),
        );
        for (const limit of [1, 2, 50]) {
          const found: string[] = [];
          for (let after: string | undefined, more = true; more; after = found.at(-1)) {
            const hidden = prefix === ".skyring/" ? undefined : ".skyring/";
            const page = { prefix, delimiter, after, limit, hidden };
            const rows = node.catalog.level("file", page);
            found.push(...rows.map(({ name, common }) => common ?? name));
            more = rows.length > 0;
          }
          assert.deepEqual(found, expected, JSON.stringify({ prefix, delimiter, limit }));
        }
      }
    }
    const query = { prefix: "b/", delimiter: "/", after: "b/a/1", limit: 2, hidden: ".skyring/" };
    const rows = node.catalog.level("file", query);
    assert.deepEqual(rows.map(({ name, common }) => [name, common]), [
      ["b/a0", null],
      ["b/c--1", null],
    ]);
  } finally {
    await node.stop();
  }
});
