import assert from "node:assert/strict";
import { ChangedMeanwhile } from "../../../../../server/transfer/local/local_entry.ts";
import { listIgnored } from "../../../../../server/transfer/local/pattern_changes.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("listIgnored() fails while a folder is renamed during every scan", () =>
  inFolder(async (root) => {
    const list = () => listIgnored([], { root, folders: [""] });
    const { readDirSync } = Deno;
    let renames = 0;
    await Deno.mkdir(`${root}/0`);
    Deno.readDirSync = (path) => {
      if (path === root) Deno.renameSync(`${root}/${renames}`, `${root}/${++renames}`);
      return readDirSync(path);
    };
    try {
      assert.throws(list, ChangedMeanwhile);
    } finally {
      Deno.readDirSync = readDirSync;
    }
    assert.doesNotThrow(list);
  }));
