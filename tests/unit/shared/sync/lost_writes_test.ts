// A file that a power failure has damaged is distinguished from one that a user has edited.

import assert from "node:assert/strict";
import { lostWriteOf } from "../../../../shared/sync/lost_writes.ts";

const stamp = { size: 100, mtime: 5_000, ctime: 9_000, inode: 7, born: 1_000 };
const remote = { cid: "photo", size: 100, mtime: 5_000 };
const base = { ...remote, ...stamp, chunkBytes: 1_024 };
const withoutStamp = { ...base, mtime: -1, ctime: undefined };

for (
  const [what, change, known, expected] of [
    ["an unchanged file", {}, base, undefined],
    ["an empty file with its old times", { size: 0 }, base, "emptied"],
    ["an empty file with the times of its creation", { size: 0, mtime: 4_990 }, base, "emptied"],
    ["an empty file whose stamp was not saved", { size: 0 }, withoutStamp, "emptied"],
    ["an empty file whose upload was not recorded", { size: 0 }, undefined, "emptied"],
    ["a shorter file with its old times", { size: 40 }, base, "truncated"],
    ["a file that a user emptied", { size: 0, mtime: 20_000, ctime: 20_000 }, base, undefined],
    ["an old empty file copied over it", { size: 0, mtime: 10, ctime: 20_000 }, base, undefined],
    ["a shorter file with a restored mtime", { size: 40, ctime: 20_000 }, base, undefined],
    ["a shorter file whose stamp was not saved", { size: 40 }, withoutStamp, undefined],
  ] as const
) {
  Deno.test(`lostWriteOf() returns ${expected} for ${what}`, () => {
    assert.equal(lostWriteOf({ local: { ...stamp, ...change }, remote, base: known }), expected);
  });
}
