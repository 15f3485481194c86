import assert from "node:assert/strict";
import { HeldFiles } from "../../../../../server/platform/disk/held_files.ts";
import { inFolder } from "../../../../temp_folder.ts";

/** As on FAT and exFAT in macOS, where a file's inode number changes when it is emptied. */
function renumberEmptyFiles(): Disposable {
  const owners = [Deno, Deno.FsFile.prototype];
  const real = owners.map(({ statSync }) => statSync);
  owners.forEach((owner, index) =>
    owner.statSync = function (...args) {
      const info = real[index].apply(this, args);
      return info.size === 0 ? { ...info, ino: -info.ino } : info;
    }
  );
  return { [Symbol.dispose]: () => owners.forEach((owner, index) => owner.statSync = real[index]) };
}

Deno.test("HeldFiles tells an emptied log from a replaced one if inode numbers change", () =>
  inFolder(async (folder) => {
    const [database, log] = [`${folder}/db`, `${folder}/db-wal`];
    for (const path of [database, log]) await Deno.writeTextFile(path, "pages");
    using _ = renumberEmptyFiles();
    using files = new HeldFiles({ database, log });
    for (const text of ["", "more pages", ""]) {
      await Deno.writeTextFile(log, text);
      assert.equal(files.findLost(), undefined);
    }
    await Deno.writeTextFile(`${log}.new`, "");
    await Deno.rename(`${log}.new`, log);
    assert.equal(files.findLost(), log);
  }));
