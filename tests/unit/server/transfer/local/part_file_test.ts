import assert from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import { partName } from "../../../../../server/transfer/local/local_name.ts";
import { openPart } from "../../../../../server/transfer/local/part_file.ts";
import { tempFolder } from "../../../../temp_folder.ts";

async function inFolder(test: (folder: string) => Promise<void>): Promise<void> {
  await using temp = await tempFolder();
  const folder = temp.path;
  await test(folder);
}

const bytesOf = (text: string) => new TextEncoder().encode(text);
const open = (path: string, cid: string) => openPart(path, { cid, claims: new Set() });

Deno.test("openPart() goes on with the same content, and with no other", () =>
  inFolder(async (folder) => {
    const path = join(folder, "inner", "f");
    const first = await open(path, "one");
    await first.begin(0, "one");
    await first.write(bytesOf("abcdef"));
    first.close();
    const other = await open(path, "two");
    assert.equal(other.length, 0);
    other.close();
    const again = await open(path, "one");
    assert.equal(again.length, 6);
    await again.begin(3, "one");
    await again.write(bytesOf("DEF"));
    await again.finish();
    again.close();
    assert.equal(await Deno.readTextFile(path), "abcDEF");
    assert.deepEqual([...Deno.readDirSync(join(folder, "inner"))].map(({ name }) => name), ["f"]);
  }));

Deno.test("begin() cuts off old bytes before it names their new content", () =>
  inFolder(async (folder) => {
    const path = join(folder, "f");
    const old = await open(path, "one");
    await old.begin(0, "one");
    await old.write(bytesOf("old bytes"));
    old.close();
    const next = await open(path, "two");
    // The process ends before it writes the CID, so the part must not be trusted.
    await Deno.remove(join(folder, `${partName("f")}.cid`));
    await Deno.mkdir(join(folder, `${partName("f")}.cid`));
    await assert.rejects(next.begin(0, "two"));
    next.close();
    assert.equal((await Deno.stat(join(folder, partName("f")))).size, 0);
  }));

Deno.test("openPart() refuses a part that another process writes", () =>
  inFolder(async (folder) => {
    const path = join(folder, "f");
    const first = await open(path, "one");
    await assert.rejects(open(path, "one"), /another process is already downloading it/);
    first.close();
    (await open(path, "one")).close();
  }));

/** Runs a test as if the disk had no inode numbers, and ignored capitals if `folds`. */
async function withoutInodes(folds: boolean, test: () => Promise<void>): Promise<void> {
  const { lstatSync, realPathSync, renameSync } = Deno;
  const { statSync } = Deno.FsFile.prototype;
  const found = (path: string | URL) => {
    const [folder, name] = [dirname(String(path)), basename(String(path)).toLowerCase()];
    const names = folds ? [...Deno.readDirSync(folder)].map((entry) => entry.name) : [];
    return join(
      folder,
      names.find((each) => each.toLowerCase() === name) ?? basename(String(path)),
    );
  };
  Deno.lstatSync = (path) => ({ ...lstatSync(found(path)), ino: null });
  Deno.realPathSync = (path) => realPathSync(found(path));
  Deno.renameSync = (from, to) => renameSync(from, found(to));
  Deno.FsFile.prototype.statSync = function () {
    return { ...statSync.call(this), ino: null };
  };
  try {
    await test();
  } finally {
    Object.assign(Deno, { lstatSync, realPathSync, renameSync });
    Deno.FsFile.prototype.statSync = statSync;
  }
}

async function pull(path: string, claims: Set<string>): Promise<void> {
  const part = await openPart(path, { cid: path, claims });
  try {
    await part.begin(0, path);
    await part.write(bytesOf(path));
    await part.finish();
  } finally {
    part.close();
  }
}

Deno.test("finish() replaces no file of the same command on a disk without inode numbers", () =>
  inFolder((folder) =>
    withoutInodes(true, async () => {
      const claims = new Set<string>();
      const path = join(folder, "f");
      await Deno.writeTextFile(path, "from before");
      await pull(path, claims);
      await assert.rejects(
        pull(join(folder, "F"), claims),
        /file system cannot distinguish its name from that of another/,
      );
      assert.equal(await Deno.readTextFile(path), path);
    })
  ));

Deno.test("finish() keeps files apart that differ in capitals, where the disk does", () =>
  inFolder((folder) =>
    withoutInodes(false, async () => {
      const claims = new Set<string>();
      const paths = ["a/f", "A/f", "A/F"].map((name) => join(folder, name));
      for (const path of paths) await pull(path, claims);
      for (const path of paths) assert.equal(await Deno.readTextFile(path), path);
    })
  ));

Deno.test("openPart() resumes only after the bytes that were flushed", () =>
  inFolder(async (folder) => {
    const path = join(folder, "f");
    const first = await open(path, "one");
    await first.begin(0, "one");
    await first.write(bytesOf("abcdef"));
    first.close();
    // Pad the file with zeros, to simulate a power failure that saved its length but not its data.
    await Deno.truncate(first.path, 4_096);
    const again = await open(path, "one");
    again.close();
    assert.equal(again.length, 6);
  }));
