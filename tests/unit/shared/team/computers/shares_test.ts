// Tests which shared folders a computer syncs, and which local folder names they get.

import assert from "node:assert/strict";
import { localPath } from "../../../../../server/transfer/local/local_name.ts";
import {
  localShareName,
  selectShares,
  shareKey,
} from "../../../../../shared/team/computers/shares.ts";

Deno.test("selectShares() starts a nested share only if no selected share contains it", () => {
  const offered = ["a/", "a/b/", "ab/"];
  const known = selectShares(offered, { known: [] });
  const after = (select: string[], deselect: string[]) => {
    const selection = { select: select.map(shareKey), deselect: deselect.map(shareKey) };
    return selectShares(offered, { known, selection }).map(({ isSelected }) => isSelected);
  };
  assert.deepEqual(after(["a/b/"], []), [true, false, true]);
  assert.deepEqual(after([], ["a/"]), [false, false, true]);
  assert.deepEqual(after(["a/b/"], ["a/"]), [false, true, true]);
});

Deno.test("localShareName() returns one valid segment for any name that a colleague picks", () => {
  const names = [
    "..",
    ".skyring-sync",
    "..\\x",
    "aux.c",
    "conin$.c",
    "com¹.c",
    "C:",
    "end. ",
    "a\u202eb",
    "😀".repeat(200),
  ];
  for (const folder of names.flatMap((name) => [`${name}/`, `${name}/${name}/`])) {
    const name = localShareName(folder);
    assert.equal(localPath("C:\\s", name, "windows"), `C:\\s\\${name}`);
    assert.ok(new Blob([name]).size <= 250);
  }
});
