import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import * as paths from "../../../../shared/base/paths.ts";

const segments = fc.array(fc.constantFrom("a", "ab", "b.c", ".d"), { minLength: 1, maxLength: 4 });

Deno.test("a file and a folder of the same name have the same parent, base and ancestors", () => {
  fc.assert(fc.property(segments, fc.constantFrom("", "/"), (parts, slash) => {
    const name = parts.join("/") + slash;
    const ancestors = parts.slice(1).map((_, at) => `${parts.slice(0, at + 1).join("/")}/`);
    assert.equal(paths.isFolder(name), slash === "/");
    assert.equal(paths.bare(name), parts.join("/"));
    assert.equal(paths.parentOf(name), ancestors.at(-1) ?? "");
    assert.equal(paths.baseOf(name), parts.at(-1));
    assert.deepEqual(paths.foldersAbove(name), ancestors);
    assert.deepEqual(paths.foldersOf(name), slash ? [...ancestors, name] : ancestors);
    assert.equal(paths.folderOf(name), paths.foldersOf(name).at(-1) ?? "");
    assert.equal(paths.folderOf(name) + paths.lastSegment(name), name);
    assert.equal(paths.topFolderOf(name), name.includes("/") ? parts[0] : undefined);
  }));
});

Deno.test("the top level has no parent, base or top folder", () => {
  assert.deepEqual([paths.parentOf(""), paths.baseOf(""), paths.topOf("")], ["", "", ""]);
  assert.deepEqual([paths.foldersOf(""), paths.foldersAbove("")], [[], []]);
});

Deno.test("foldersOfAll() includes the given folders, and foldersAboveAll() does not", () => {
  const names = ["a/b/", "a/c/d", "e"];
  assert.deepEqual(paths.foldersAboveAll(names), new Set(["a/", "a/c/"]));
  assert.deepEqual(paths.foldersOfAll(names), new Set(["a/", "a/b/", "a/c/"]));
});

Deno.test("outermostIn() matches whole segments, and prefers the outer one", () => {
  const tops = new Set(["a/b", "a/b/c", "d"]);
  const found = ["a/b/c/x", "a/b/", "d", "a/bc", "a/"].map((name) => paths.outermostIn(name, tops));
  assert.deepEqual(found, ["a/b", "a/b", "d", undefined, undefined]);
});

Deno.test("a folder contains itself, but not a sibling whose name starts the same", () => {
  assert.ok(paths.isWithin("a/", "a/") && !paths.isWithin("ab/c", "a/"));
  assert.ok(paths.isWithin("a", paths.topLevel) && !paths.isWithin("a/b", paths.topLevel));
  assert.ok(paths.isInAny("a/b", ["c/", "a/"]) && !paths.isInAny("ab/", ["a/"]));
  assert.ok(paths.overlaps("a/", "a/b/") && paths.overlaps("a/b/", ""));
  assert.ok(!paths.overlaps("a/", "ab/"));
});

Deno.test("movedName() changes only names in the moved folder", () => {
  const moved = ["a/", "a/a/x", "ab/x", "a"].map((name) =>
    paths.movedName(name, { from: "a/", to: "c/d/" })
  );
  assert.deepEqual(moved, ["c/d/", "c/d/a/x", "ab/x", "a"]);
});

Deno.test("numberedName() puts the number before the extension, if there is one", () => {
  const names = ["a/b.tar.gz", "a.b/c", "a/.profile"].map((name) => paths.numberedName(name, 2));
  assert.deepEqual(names, ["a/b.tar (2).gz", "a.b/c (2)", "a/.profile (2)"]);
});
