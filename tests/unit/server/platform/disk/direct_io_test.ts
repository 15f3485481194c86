// Reads and writes past the page cache, at every kind of place in a page.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { hasDirectIo, pageBytes } from "../../../../../server/platform/disk/direct_io.ts";
import { DirectReader, type FileRange } from "../../../../../server/platform/disk/direct_reader.ts";
import { DirectWriter } from "../../../../../server/platform/disk/direct_writer.ts";
import { until } from "../../../../e2e/until.ts";
import { inFolder } from "../../../../temp_folder.ts";

const bytesMax = 64 * pageBytes;
const lengths = [
  3 * pageBytes,
  5,
  7,
  pageBytes - 12,
  pageBytes + 1,
  bytesMax,
  pageBytes - 1,
  9_000,
];

/** Appends pieces of all lengths. @returns all bytes, and how many of them the cache got */
async function appendAll(path: string, toldPath: string) {
  const writer = new DirectWriter(bytesMax);
  using file = await Deno.open(path, { write: true, create: true });
  let [all, cached] = [Buffer.alloc(0), 0];
  const write = async (bytes: Uint8Array) => {
    await file.seek(all.length, Deno.SeekMode.Start);
    cached += await file.write(bytes);
  };
  try {
    await until("the thread of the writer", () => writer.start(path));
    for (const length of lengths) {
      const bytes = randomBytes(length);
      const pieces = [bytes.subarray(0, 3), bytes.subarray(3)];
      await writer.append({ path: toldPath, offset: all.length, pieces, write });
      all = Buffer.concat([all, bytes]);
      if (!writer.start(path)) break;
    }
    return { all, cached, goesOn: writer.start(path) };
  } finally {
    writer.stop();
  }
}

const test = (name: string, run: (path: string) => Promise<void>) =>
  Deno.test({ name, ignore: !hasDirectIo, fn: () => inFolder((folder) => run(`${folder}/file`)) });

test("DirectWriter writes pieces of any alignment on its thread", async (path) => {
  const { all, cached, goesOn } = await appendAll(path, path);
  assert.ok(all.equals(await Deno.readFile(path)));
  assert.ok(goesOn && cached === 0, `${cached} of ${all.length} bytes were cached`);
});

test("DirectWriter leaves everything to the cache where direct writes are refused", async (path) => {
  const { all, cached, goesOn } = await appendAll(path, "/dev/null");
  assert.ok(all.equals(await Deno.readFile(path)));
  assert.deepEqual([cached, goesOn], [all.length, false]);
});

test("DirectWriter tries again after an error that may pass", async (path) => {
  const { all, cached, goesOn } = await appendAll(path, `${path}-missing`);
  assert.ok(all.equals(await Deno.readFile(path)));
  assert.deepEqual([cached, goesOn], [all.length, true]);
});

test("DirectWriter writes through the cache if its thread crashes", async (path) => {
  await Deno.writeTextFile(path, "");
  const writer = new DirectWriter(bytesMax);
  const RealWorker = Worker;
  const workers: Worker[] = [];
  globalThis.Worker = class extends RealWorker {
    number = workers.push(this);
  };
  try {
    assert.ok(await writer.whenReady(path));
    const write = (bytes: Uint8Array) => Deno.writeFile(`${path}-cached`, bytes);
    const appended = writer.append({ path, offset: 0, pieces: [Buffer.from("a")], write });
    workers[0]?.dispatchEvent(new ErrorEvent("error"));
    await appended;
    assert.equal(await Deno.readTextFile(`${path}-cached`), "a");
    assert.equal(writer.start(path), false);
  } finally {
    globalThis.Worker = RealWorker;
    writer.stop();
  }
});

test("DirectWriter ends an idle thread, and starts another on demand", async (path) => {
  await Deno.writeTextFile(path, "");
  const writer = new DirectWriter(bytesMax);
  const { setTimeout } = globalThis;
  try {
    for (const offset of [0, 1]) {
      await until("the thread of the writer", () => writer.start(path));
      const timers: (() => void)[] = [];
      Reflect.set(globalThis, "setTimeout", (expire: () => void) => void timers.push(expire));
      await writer.append({ path, offset, pieces: [Buffer.from("a")], write: () => assert.fail() });
      globalThis.setTimeout = setTimeout;
      for (const expire of timers) expire();
      assert.equal(writer.start(path), false);
    }
    assert.equal(await Deno.readTextFile(path), "aa");
  } finally {
    globalThis.setTimeout = setTimeout;
    writer.stop();
  }
});

test("DirectWriter starts no thread while the process has few files left", async (path) => {
  const writer = new URL("../../../../../server/platform/disk/direct_writer.ts", import.meta.url);
  // The child must not wait while it has no files: Deno may then open a socket, and crash.
  await Deno.writeTextFile(
    `${path}.ts`,
    `import { DirectWriter } from "${writer}";
     let threads = 0;
     globalThis.Worker = class extends Worker { number = ++threads; };
     const [writer, files] = [new DirectWriter(4096), []];
     try { for (;;) files.push(Deno.openSync(import.meta.filename)); }
     catch { files.pop().close(); }
     writer.start(import.meta.filename);
     for (const file of files) file.close();
     if (threads !== 0) throw new Error("a thread was started with few files left");
     while (!writer.start(import.meta.filename)) await new Promise((go) => setTimeout(go));
     if (threads !== 1) throw new Error("the threads were not counted");
     writer.stop();`,
  );
  const args = [
    "-c",
    'ulimit -n 256; exec "$0" run -A --no-check "$1"',
    Deno.execPath(),
    `${path}.ts`,
  ];
  const { code, stderr } = await new Deno.Command("sh", { args }).output();
  assert.equal(code, 0, new TextDecoder().decode(stderr));
});

test("DirectReader reads any ranges at once, and nothing that is not all there", async (path) => {
  const all = randomBytes(2 * bytesMax + 77);
  await Deno.writeFile(path, all);
  const reader = new DirectReader(bytesMax);
  const readOne = async (range: FileRange) => {
    const room = new Uint8Array(range.bytes);
    return await reader.read(range, room) ? room : undefined;
  };
  const ranges = lengths.flatMap((bytes) =>
    [0, 1, pageBytes - 1, all.length - bytes].map((offset) => ({ path, offset, bytes }))
  );
  const read = await Promise.all(ranges.map(readOne));
  for (const [at, { offset, bytes }] of ranges.entries()) {
    assert.ok(all.subarray(offset, offset + bytes).equals(read[at] ?? new Uint8Array(0)));
  }
  assert.equal(await readOne({ path, offset: all.length - 9, bytes: 10 }), undefined);
  assert.equal(await readOne({ path: `${path}-missing`, offset: 0, bytes: 10 }), undefined);
  assert.equal((await readOne({ path, offset: 0, bytes: 10 }))?.length, 10);
});
