import assert from "node:assert/strict";
import { KeyFilter } from "../../../../shared/base/key_filter.ts";
import { registerKey } from "../../../../shared/cluster/consensus/register_key.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { foldersOf } from "../../../../shared/base/paths.ts";
import { CatalogFilter } from "../../../../shared/names/catalog_filter.ts";
import { fc } from "../../../property.ts";

Deno.test("CatalogFilter denies no key and no folder, even before it has read all pages", () => {
  const name = fc.string({ unit: fc.constantFrom("a", "b", "/", "/"), maxLength: 60, size: "max" });
  const names = fc.array(name, { maxLength: 6 });
  fc.assert(fc.property(fc.array(names, { maxLength: 4 }), names, (pages, added) => {
    const filter = new CatalogFilter(pages.map((page) => page.map(fileKey)));
    for (const one of added) filter.add(fileKey(one));
    for (const one of [...pages.flat(), ...added].reverse()) {
      for (const folder of foldersOf(one)) assert.ok(filter.mayHaveFolder(folder), folder);
      assert.ok(filter.mayHave(registerKey(fileKey(one))), one);
    }
  }));
});

Deno.test("CatalogFilter hashes few folders of a deep name, and none of its neighbour", () => {
  const { add } = KeyFilter.prototype;
  using cleanup = new DisposableStack();
  cleanup.defer(() => void (KeyFilter.prototype.add = add));
  let hashed = 0;
  KeyFilter.prototype.add = function (key) {
    hashed++;
    add.call(this, key);
  };
  const filter = new CatalogFilter([]);
  const folder = "a/".repeat(500);
  filter.add(fileKey(`${folder}one`));
  assert.equal(hashed, 17);
  filter.add(fileKey(`${folder}two`));
  assert.equal(hashed, 18);
  assert.equal(filter.mayHaveFolder(`b/${folder}`), false);
});

Deno.test("CatalogFilter rules out keys however many folders there are", () => {
  const filter = new CatalogFilter([]);
  const nameOf = (at: number) => `${at}/${"a/".repeat(15)}file`;
  for (let at = 0; at < 100_000; at++) filter.add(fileKey(nameOf(at)));
  const absent = Array.from({ length: 1_000 }, (_, at) => registerKey(fileKey(nameOf(-1 - at))));
  assert.ok(absent.filter((key) => filter.mayHave(key)).length < 5);
});
