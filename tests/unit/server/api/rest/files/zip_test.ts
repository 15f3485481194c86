// Archives, read back by unzip, by Python and by Java's reader of streams.

import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import { zipLength, zipOf } from "../../../../../../server/api/rest/files/zip.ts";
import { needing } from "../../../../../gate/needs.ts";
import { pieces, testBytes } from "../../../engine/blocks/test_pool.ts";

const changedAt = Date.UTC(2026, 10, 21, 9, 14, 3);

/** The name in the pool, its size, and its name in the archive if that is another one. */
const files: readonly (readonly [string, number, string?])[] = [
  ["Grüße 日本.txt", 5],
  ["folder/", 0],
  ["folder/empty", 0],
  ...[65_534, 65_535, 65_536, 131_070, 300_000].map((size) => [`folder/${size}`, size] as const),
  ["..\\..\\up", 1, "..%5C..%5Cup"],
  ["/../top", 2, "%2E%2E/top"],
  ["C:/drive", 3, "C%3A/drive"],
];

const expected = files.map(([name, size, safe = name]) => `${safe} ${crc32(testBytes(size))}`);

/** Runs a program in a folder with `a.zip`, in a time zone far from UTC. @returns its lines */
type Run = (program: string, ...args: string[]) => Promise<string[]>;

async function withArchive(use: (run: Run, folder: string) => Promise<void>): Promise<void> {
  const entries = [...files, ["", 0] as const].map(([name, size]) => ({ name, size, changedAt }));
  const cwd = await Deno.makeTempDir();
  try {
    await Deno.writeFile(
      `${cwd}/a.zip`,
      ReadableStream.from(zipOf(entries, ({ size }) => pieces(testBytes(size), 100_000))),
    );
    assert.equal((await Deno.stat(`${cwd}/a.zip`)).size, zipLength(entries));
    await use(async (program, ...args) => {
      const env = { TZ: "Asia/Tokyo", LC_ALL: "C.UTF-8" };
      const { code, stdout, stderr } = await new Deno.Command(program, { args, cwd, env }).output();
      assert.equal(code, 0, new TextDecoder().decode(stderr));
      return new TextDecoder().decode(stdout).trim().split("\n");
    }, cwd);
  } finally {
    await Deno.remove(cwd, { recursive: true });
  }
}

Deno.test({
  ...needing(["unzip"], "unzip gives each file its name, bytes and date, in any time zone"),
  fn: () =>
    withArchive(async (run, folder) => {
      await run("unzip", "-q", "a.zip", "-d", "out");
      for (const [name, size, safe = name] of files.filter(([name]) => !name.endsWith("/"))) {
        const path = `${folder}/out/${safe}`;
        assert.deepEqual(await Deno.readFile(path), testBytes(size), name);
        assert.equal((await Deno.stat(path)).mtime?.getTime(), changedAt, name);
      }
    }),
});

Deno.test({
  ...needing(["python3"], "Python reads each file of an archive"),
  fn: () =>
    withArchive(async (run) => {
      const script = "import zipfile, zlib\nz = zipfile.ZipFile('a.zip')\n" +
        "for name in z.namelist(): print(name, zlib.crc32(z.read(name)))";
      assert.deepEqual(await run("python3", "-c", script), expected);
    }),
});

Deno.test({
  ...needing(["javac"], "Java reads an archive as a stream, with its dates"),
  fn: () =>
    withArchive(async (run, folder) => {
      await Deno.writeTextFile(
        `${folder}/Read.java`,
        `import java.util.zip.*;
        class Read { public static void main(String[] args) throws Exception {
          var zip = new ZipInputStream(new java.io.FileInputStream("a.zip"));
          for (ZipEntry entry; (entry = zip.getNextEntry()) != null;) {
            var crc = new CRC32();
            crc.update(zip.readAllBytes());
            System.out.println(entry.getName() + " " + crc.getValue() + " " + entry.getTime());
          }
        } }`,
      );
      assert.deepEqual(
        await run("java", "Read.java"),
        expected.map((line) => `${line} ${changedAt}`),
      );
    }),
});

Deno.test("zipLength() has room for the sizes and places of large files", () => {
  const small = { name: "b", size: 1, changedAt };
  const large = { name: "a", size: 80_000 * 65_535, changedAt };
  const beside = zipLength([small, { ...small, name: "a" }]);
  // Sizes in the local header (20), in its descriptor (8) and in the directory (20); a place (12);
  // the end records of ZIP64 (76).
  assert.equal(zipLength([large, small]) - beside, 80_000 * 65_540 - 6 + 20 + 8 + 20 + 12 + 76);
});
