import assert from "node:assert/strict";
import { entryAt } from "../../../../../server/transfer/local/local_entry.ts";
import { readSteady } from "../../../../../server/transfer/local/steady_read.ts";

const size = 600_000;

/** Reads a file, which `disturb` changes after the first piece. */
async function read(disturb: (file: Deno.FsFile) => void) {
  const path = Deno.makeTempFileSync();
  const result = { bytes: 0, hasGrown: false, error: "" };
  try {
    Deno.writeFileSync(path, new Uint8Array(size));
    Deno.utimeSync(path, 1, 1);
    using file = Deno.openSync(path, { write: true });
    const entry = entryAt(path) ?? assert.fail();
    const growth = { onGrown: () => result.hasGrown = true, mayHaveGrown: false };
    for await (const piece of readSteady(entry, growth)) {
      if (result.bytes === 0) disturb(file);
      result.bytes += piece.length;
    }
  } catch (error) {
    result.error = String(error);
  } finally {
    Deno.removeSync(path);
  }
  return result;
}

const append = (file: Deno.FsFile) => file.truncateSync(size + 1);
const rewrite = (file: Deno.FsFile) => void file.writeSync(Uint8Array.of(1));

Deno.test("readSteady() holds back the last bytes of a file that changes", async () => {
  const changes = [
    [rewrite],
    [rewrite, append],
    [rewrite, (file: Deno.FsFile) => file.utimeSync(1, 1)],
    [(file: Deno.FsFile) => file.truncateSync(size - 1)],
  ];
  for (const acts of changes) {
    const { bytes, error } = await read((file) => acts.forEach((act) => act(file)));
    assert.match(error, /it changed while it was being read/);
    assert.ok(bytes < size);
  }
});

Deno.test("readSteady() gives the beginning of a file that only grows, and says so", async () => {
  assert.deepEqual(await read(append), { bytes: size, hasGrown: true, error: "" });
  assert.deepEqual(await read(() => undefined), { bytes: size, hasGrown: false, error: "" });
});
