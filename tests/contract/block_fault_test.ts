// Faults at chosen system calls, injected by strace: a kill at each kind of call that makes bytes
// durable, EIO at each kind of sync, ENOSPC at writes. Ignored where strace is not installed.
// Source: All File Systems Are Not Created Equal (ALICE), OSDI 2014; Can Applications Recover from
// fsync Failures?, ATC 2020.

import assert from "node:assert/strict";
import { checkFolder, lastWords } from "./crash_check.ts";
import { diskFailedExit, largeSeed } from "./crash_child.ts";
import { needing } from "../gate/needs.ts";
import { repetitions, sampleOf } from "../repetitions.ts";

const child = new URL("./crash_child.ts", import.meta.url).pathname;
const blocks = 24;

interface Fault {
  /** System calls, joined by commas. */
  readonly calls: string;
  /** What happens at them, in strace's words. */
  readonly what: string;
  /** Only at calls on these paths below the folder. */
  readonly paths?: readonly string[];
  readonly lanes: number;
  /** The first seed and the number of blocks, if they are not the usual ones. */
  readonly seeds?: readonly [number, number];
}

interface Run {
  readonly output: string;
  readonly exit: number;
  /** What strace saw: traced calls and every write to standard output, in order. */
  readonly log: string;
}

/** Runs the child under a fault, in a folder of its own, then checks what is left there. */
async function runWith(fault: Fault, judge: (run: Run, folder: string) => void): Promise<void> {
  const folder = await Deno.makeTempDir();
  const logFile = await Deno.makeTempFile();
  try {
    const paths = (fault.paths ?? []).flatMap((path) => ["-P", `${folder}/${path}`]);
    const trace = [`trace=${fault.calls}`, `inject=${fault.calls}:${fault.what}`];
    const args = ["-f", "-qq", "-y", "-o", logFile, ...paths];
    const run = await new Deno.Command("strace", {
      args: [
        ...args,
        ...trace.flatMap((each) => ["-e", each]),
        Deno.execPath(),
        ...["run", "-A", "--no-check", child, folder],
        ...[...fault.seeds ?? [0, blocks], fault.lanes].map(String),
      ],
      stdout: "piped",
      stderr: "null",
    }).output();
    const output = new TextDecoder().decode(run.stdout);
    judge({ output, exit: run.code, log: await Deno.readTextFile(logFile) }, folder);
    await checkFolder(folder, lastWords(output));
  } catch (thrown) {
    throw new Error(`fault ${JSON.stringify(fault)}`, { cause: thrown });
  } finally {
    await Deno.remove(folder, { recursive: true });
    await Deno.remove(logFile);
  }
}

const count = (text: string, word: string) => text.split(word).length - 1;

const syncs = "fsync,fdatasync";
const killPoints: readonly (Omit<Fault, "lanes" | "what"> & { isFrequent?: true })[] = [
  { calls: syncs, paths: ["skyring.db-wal"], isFrequent: true },
  { calls: syncs, paths: ["skyring.db"] },
  { calls: syncs, paths: ["blocks/segments"] },
  { calls: syncs, paths: ["blocks/segments/1"] },
  { calls: syncs, paths: ["blocks/segments/2", "blocks/segments/3"] },
  { calls: "pwrite64", paths: ["skyring.db-wal"], isFrequent: true },
  { calls: "write", paths: ["blocks/segments/1", "blocks/segments/2"] },
  { calls: "unlink,unlinkat" },
];

Deno.test({
  ...needing(["strace"], "block store keeps its word when killed at a sync, write or unlink"),
  fn: async () => {
    let [runs, killed] = [0, 0];
    for (const { isFrequent, ...point } of killPoints) {
      // Not every kind of call is made five times.
      for (const nth of repetitions({ gate: [isFrequent ? 5 : 1], exhaustive: [1, 5] })) {
        await runWith({ ...point, what: `signal=KILL:when=${nth}`, lanes: 4 }, ({ output }) => {
          runs++;
          if (!output.includes("done")) killed++;
        });
      }
    }
    assert.ok(killed >= killPoints.length, `only ${killed} of ${runs} points were reached`);
  },
});

Deno.test({
  ...needing(["strace"], "block store keeps its word when killed at a write past the page cache"),
  fn: async () => {
    // Only direct writes name their place in the call. The kill comes long before the last block.
    const fault = { calls: "pwrite64", paths: ["blocks/segments/1"], what: "signal=KILL:when=4" };
    await runWith({ ...fault, lanes: 6, seeds: [largeSeed, 1_000] }, ({ output, log }) => {
      assert.ok(!output.includes("done"), "no write went past the cache");
      assert.equal(count(log, "pwrite64("), 4);
      assert.ok(count(output, "ok ") > 16, output);
    });
  },
});

Deno.test({
  ...needing(["strace"], "block store waits for no sync of the index when it stores a block"),
  fn: async () => {
    const what = "delay_exit=1";
    await runWith({ calls: syncs, paths: ["skyring.db-wal"], what, lanes: 1 }, (run) => {
      assert.equal(run.exit, 0);
      const stored = count(run.output, "ok ");
      assert.equal(stored, blocks);
      // Those that there are come from the start, removals and the end.
      const removed = count(run.output, "gone ");
      assert.ok(count(run.log, "skyring.db-wal") < stored + removed, run.log);
    });
  },
});

Deno.test({
  ...needing(["strace"], "block store acknowledges nothing after a failed sync and stops"),
  fn: async () => {
    for (
      const [path, nth] of [
        ["blocks/segments/1", 1],
        ["blocks/segments/1", 2],
        ["blocks/segments/3", 1],
        ["blocks/segments", 1],
        ["blocks/segments", 2],
        ["skyring.db-wal", 3],
        ["skyring.db-wal", 7],
      ] as const
    ) {
      const fault = { calls: syncs, paths: [path], what: `error=EIO:when=${nth}`, lanes: 1 };
      // Each thread counts its own calls. A run may give each of a few syncs to another thread.
      let isReached = false;
      for (let runs = 0; !isReached; runs++) {
        assert.ok(runs < 8, `sync ${nth} of ${path} was never reached`);
        await runWith(fault, ({ output, exit, log }) => {
          isReached = count(log, "INJECTED") > 0;
          if (!isReached) return;
          assert.equal(count(log, "INJECTED"), 1, `the sync was tried again:\n${log}`);
          assert.equal(exit, output.includes("ready") ? diskFailedExit : 1);
          assert.ok(!output.includes("done"));
          // One block at a time: what was said last is all that was durable before the fault.
          const ok = count(output, "ok ");
          assert.ok(ok < blocks, `${ok} of ${blocks} were acknowledged`);
        });
      }
    }
  },
});

Deno.test({
  ...needing(["strace"], "block store refuses as full when the disk is, and lives on"),
  fn: async () => {
    // The faults come after the writes that make the tables.
    const wal = { calls: "pwrite64", paths: ["skyring.db-wal"], lanes: 1 };
    let atStart = 0;
    await runWith({ ...wal, what: "delay_exit=1", seeds: [0, 0] }, ({ log }) => {
      atStart = count(log, "pwrite64(");
    });
    const walWrites = sampleOf([1, 9, 17, 25], 2).map((
      nth,
    ) => ["pwrite64", "skyring.db-wal", atStart + nth]);
    const points = [
      ["write", "blocks/segments/1", 1],
      ["write", "blocks/segments/3", 1],
    ];
    let refusals = 0;
    for (const [calls, path, nth] of [...points, ...walWrites] as [string, string, number][]) {
      const fault = { calls, paths: [path], what: `error=ENOSPC:when=${nth}`, lanes: 1 };
      await runWith(fault, ({ output, exit, log }) => {
        // Each thread that writes files counts its own calls.
        assert.ok(count(log, "INJECTED") >= 1, log);
        assert.equal(exit, 0, output);
        // A delete that finds no room takes the reserve and is done: then nothing was refused.
        refusals += count(output, "full ");
        assert.ok(
          output.lastIndexOf("ok ") > output.indexOf("full "),
          `never recovered: ${output}`,
        );
        assert.ok(output.includes("done"));
      });
    }
    assert.ok(refusals >= points.length + 1, `only ${refusals} puts were refused`);
  },
});
