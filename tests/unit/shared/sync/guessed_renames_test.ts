// A folder's shares move with a rename, so a guess must not mistake moved files for one.

import assert from "node:assert/strict";
import { renamesByContent } from "../../../../shared/sync/folder_renames.ts";

Deno.test("without creation times, stable inodes tell a folder's rename from moved files", () => {
  const file = { size: 4, mtime: 1e12, inode: 7, born: 0 };
  const guess = (inodes: { folder: number; file: number }, known = 5) =>
    renamesByContent(new Set(["shared/"]), {
      common: new Map([["shared/a", file]]),
      folders: new Map([["shared/", { inode: known, born: 0 }]]),
      here: new Map([
        ["private/", { size: 0, mtime: 0, inode: inodes.folder, born: 0 }],
        ["private/a", { ...file, inode: inodes.file }],
      ]),
    } as never);
  const renamed = [{ from: "shared/", to: "private/" }];
  assert.deepEqual(guess({ folder: 5, file: 7 }), renamed);
  assert.deepEqual(guess({ folder: 6, file: 7 }), []);
  assert.deepEqual(guess({ folder: 6, file: 8 }), renamed, "this disk renumbers everything");
  assert.deepEqual(guess({ folder: 6, file: 7 }, 0), renamed, "no inode was recorded");
});
