// The simulated machine behaves like a real one where the product depends on it.

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { syncFolder } from "../../../server/platform/work/system.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { readFolder, type SavedFolder } from "./saved_folder.ts";
import { simulate, simulatedTest } from "./simulate.ts";
import { Killed } from "./world.ts";

function describe(folder: SavedFolder): string {
  return [...folder].map(([name, one]) =>
    one instanceof Map ? `${name}(${describe(one)})` : `${name}=${new TextDecoder().decode(one)}`
  ).join(" ");
}

/** The states that a power failure after `work` leaves, over many seeds. */
function outcomes(
  work: (folder: string) => Promise<void>,
  read = (folder: string) => describe(readFolder(folder)),
): Promise<string[]> {
  return simulate(0, async (world) => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= 60; seed++) {
      world.reset(seed);
      const [folder, machine] = [Deno.makeTempDirSync(), world.addMachine("a")];
      await machine.spawn().call(() => work(folder));
      machine.cutPower();
      seen.add(read(folder));
    }
    return [...seen].sort();
  });
}

async function writeFlushed(path: string, text: string): Promise<void> {
  await Deno.writeTextFile(path, text);
  using file = await Deno.open(path);
  await file.sync();
}

Deno.test("a file and each directory above it become durable separately", async () => {
  const flushing = (...folders: string[]) =>
    outcomes(async (root) => {
      await Deno.mkdir(`${root}/d`);
      await writeFlushed(`${root}/d/f`, "x");
      for (const folder of folders) await syncFolder(`${root}/${folder}`);
    });
  assert.deepEqual(await flushing(), ["", "d()", "d(f=x)"]);
  assert.deepEqual(await flushing("d"), ["", "d(f=x)"]);
  assert.deepEqual(await flushing("d", "."), ["d(f=x)"]);
});

Deno.test("a rename can become durable before the file's content", async () => {
  const seen = await outcomes(async (root) => {
    await writeFlushed(`${root}/f`, "old");
    await Deno.writeTextFile(`${root}/t`, "new");
    await syncFolder(root);
    await Deno.rename(`${root}/t`, `${root}/f`);
  });
  assert.deepEqual(seen, ["f=", "f=new", "f=old t=", "f=old t=new"]);
});

Deno.test("a power failure loses only the newest unflushed commits", async () => {
  const seen = await outcomes(
    async (root) => {
      const database = new DatabaseSync(`${root}/db`);
      database.exec("PRAGMA journal_mode = WAL; CREATE TABLE t (n)");
      for (const [number, level] of ["NORMAL", "FULL", "NORMAL", "NORMAL"].entries()) {
        database.exec(`PRAGMA synchronous = ${level}`);
        database.exec(`INSERT INTO t VALUES (${number})`);
        await waitFor(1);
      }
    },
    (root) =>
      `${new DatabaseSync(`${root}/db`).prepare("SELECT n FROM t").all().map(({ n }) => n)}`,
  );
  assert.deepEqual(seen, ["0,1", "0,1,2", "0,1,2,3"]);
});

simulatedTest(
  "a process can crash before and after each write, and cannot clean up",
  async (_, world) => {
    const seen = [];
    for (let point = 0; point < 4; point++) {
      const [root, process] = [Deno.makeTempDirSync(), world.addMachine("a").spawn()];
      process.machine.disk.crashAt(point, () => process.kill());
      const write = () =>
        Deno.writeTextFile(`${root}/f`, "x").finally(() => Deno.remove(`${root}/f`));
      await assert.rejects(process.call(write), Killed);
      await waitFor(1_000);
      seen.push(describe(readFolder(root)));
    }
    assert.deepEqual(seen, ["", "f=", "f=", "f=x"]);
  },
);

simulatedTest("a request waits for a partition and for bandwidth", async (_, world) => {
  const machine = world.addMachine("server");
  const answer = () => new Response(new Uint8Array(1_250_000));
  const { addr } = machine.spawn().run(() => Deno.serve({ port: 0 }, answer));
  world.network.uplinks.set(machine, { megabits: 10 });
  const partition = world.network.partition([machine], [world.root.machine]);
  setTimeout(() => partition[Symbol.dispose](), 60_000);
  assert.equal((await (await fetch(`http://127.0.0.1:${addr.port}`)).bytes()).length, 1_250_000);
  assert.equal(Math.round(world.now / 1_000), 61);
});

Deno.test("an uncaught error in any process fails the run", async () => {
  const run = simulate(1, async (world) => {
    world.addMachine("a").spawn().after(5, () => void Promise.reject(new Error("forgotten")));
    await waitFor(10);
  });
  await assert.rejects(run, /forgotten/);
});
