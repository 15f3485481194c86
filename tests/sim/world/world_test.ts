// The simulated machine behaves like a real one where the product depends on it.

import assert from "node:assert/strict";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { openDiskReserve } from "../../../server/platform/disk/disk_space.ts";
import { syncFolder } from "../../../server/platform/work/system.ts";
import { outerPath } from "../../../server/sync/state_file.ts";
import { diskReserveBytes } from "../../../shared/base/disk_limits.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { Pipe } from "./pipe.ts";
import { readFolder, type SavedFolder } from "./saved_folder.ts";
import { simulate, simulatedTest } from "./simulate.ts";
import { stallRepeatedly } from "./stalls.ts";
import { Killed, Process } from "./world.ts";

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

simulatedTest("a resumed process runs overdue timers in order, and then I/O", async (_, world) => {
  const process = world.addMachine("a").spawn();
  const seen: string[] = [];
  const note = (what: string) => () => void seen.push(`${what} at ${Math.round(world.now)}`);
  {
    using _suspension = process.machine.suspend();
    const pipe = new Pipe(world.root, process);
    for (const name of ["first message", "second message"]) pipe.send(0, note(name));
    process.run(() => {
      const cancelled = setTimeout(note("cancelled timer"), 40);
      setTimeout(note("later timer"), 150);
      setTimeout(() => clearTimeout(cancelled), 35);
      AbortSignal.timeout(30).onabort = note("deadline");
      setTimeout(note("timer"), 20);
    });
    await waitFor(100);
    assert.deepEqual(seen, []);
  }
  await waitFor(100);
  assert.deepEqual(seen, [
    "timer at 100",
    "deadline at 100",
    "first message at 100",
    "second message at 100",
    "later timer at 150",
  ]);
});

simulatedTest("a thread resumes when the last of its suspensions ends", async (_, world) => {
  const machine = world.addMachine("a");
  const main = machine.spawn();
  const worker = new Process(machine, main);
  const suspensions = [machine.suspend(), machine.suspend((thread) => thread === worker)];
  suspensions.forEach((one, index) => setTimeout(() => one[Symbol.dispose](), 100 * (index + 1)));
  const wakeTimes = [main, worker].map((one) => one.sleep(1).then(() => Math.round(world.now)));
  assert.deepEqual(await Promise.all(wakeTimes), [100, 200]);
});

Deno.test("stalls follow from the seed, hit every kind of thread, and end", async () => {
  const measureDelays = (seed: number) =>
    simulate(seed, async (world) => {
      const main = world.addMachine("a").spawn();
      const delays = [main, new Process(main.machine, main)].map((thread) => {
        const late = new Map<number, number>();
        let last = world.now;
        thread.run(() =>
          setInterval(() => {
            if (world.now - last > 15) late.set(world.now, world.now - last);
            last = world.now;
          }, 10)
        );
        return late;
      });
      {
        using _stalls = stallRepeatedly(main.machine, { msMax: 4_000, gapMsMax: 500 });
        await waitFor(30_000);
      }
      await waitFor(10_000);
      return delays;
    });
  const [ofMain, ofWorker] = await measureDelays(1);
  const [mainEnds, workerEnds] = [new Set(ofMain.keys()), new Set(ofWorker.keys())];
  assert.ok(mainEnds.intersection(workerEnds).size > 0, "the whole process");
  assert.ok(mainEnds.difference(workerEnds).size > 0, "only the main thread");
  assert.ok(workerEnds.difference(mainEnds).size > 0, "only the worker");
  const lengths = [...ofMain.values(), ...ofWorker.values()];
  assert.ok(Math.min(...lengths) < 100 && Math.max(...lengths) > 1_000, `${lengths}`);
  assert.ok(Math.max(...mainEnds, ...workerEnds) <= 34_000, "no stall begins after the disposal");
  assert.deepEqual(await measureDelays(1), [ofMain, ofWorker]);
  assert.notDeepEqual(await measureDelays(2), [ofMain, ofWorker]);
});

simulatedTest("a disk reserve has its full size, and is not filled again", async (_, world) => {
  const path = `${Deno.makeTempDirSync()}/blocks/reserve`;
  Deno.mkdirSync(dirname(path));
  await openDiskReserve(path);
  assert.equal(Deno.statSync(path).size, diskReserveBytes);
  world.root.machine.disk.onWrite = ({ what }) => assert.fail(what);
  assert.ok((await openDiskReserve(path)).held());
});

Deno.test("an uncaught error in any process fails the run", async () => {
  const run = simulate(1, async (world) => {
    world.addMachine("a").spawn().after(5, () => void Promise.reject(new Error("forgotten")));
    await waitFor(10);
  });
  await assert.rejects(run, /forgotten/);
});

Deno.test("what sync saves in Skyring's home outlasts neither a world nor a reset", async () => {
  const save = () => Deno.writeTextFile(outerPath("/folder", "binding"), "", { createNew: true });
  await simulate(1, save);
  await simulate(1, async (world) => {
    await save();
    await assert.rejects(save, Deno.errors.AlreadyExists);
    world.reset(1);
    await save();
  });
});
