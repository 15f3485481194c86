// New seeds of the sync simulator, and three real computers on slow connections.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { isDeepStrictEqual, parseArgs } from "node:util";
import { createPrng } from "../../shared/base/prng.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { createFleet } from "../bench/node_fleet.ts";
import { startRival } from "../bench/rival_process.ts";
import { openLine } from "../e2e/cut_line.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { simulateSync } from "../sim/sync/run.ts";
import { change, contentsOf } from "../unit/server/sync/synced_folders.ts";

const options = { seconds: { type: "string", default: "300" } } as const;
const runMs = 1_000 * Number(parseArgs({ args: Deno.args, options, strict: false }).values.seconds);
const firstSeed = Math.floor(Math.random() * 2 ** 30);

Deno.test("new seeds of the sync simulator find nothing", async () => {
  for (let seed = firstSeed, end = performance.now() + runMs; performance.now() < end; seed++) {
    assert.ifError((await simulateSync(seed)).violation);
  }
});

for (const node of ["this release", "the last release"]) {
  Deno.test(`three computers stay correct over slow connections to ${node}`, async () => {
    await using cleanup = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir({ prefix: "skyring-sync-" });
    cleanup.defer(() => Deno.remove(folder, { recursive: true }));
    const program = node === "this release" ? presentProgram : await programOf(lastRelease);
    const fleet = createFleet({ folder, program });
    cleanup.defer(fleet.stop);
    const { url } = await fleet.add();
    await fleet.untilReady(1);
    const computers = await Promise.all(
      ["a", "b", "c"].map((name) => startComputer(join(folder, name), { url, cleanup })),
    );
    const [prng, wanted] = [createPrng(firstSeed), new Set<string>()];
    for (let at = 0, end = performance.now() + runMs; performance.now() < end; at++) {
      await waitFor(prng.int(1_000));
      const computer = prng.pick(computers);
      assert.ok(computer);
      const { root, line } = computer;
      line.isCut = prng.chance(0.1);
      if (prng.chance(0.04)) await computer.crash();
      // Pause sync, so that it cannot change a file between the test reading and overwriting it.
      using _paused = computer.pause();
      const [name, old = ""] = prng.pick([...filesOf(root)]) ?? [];
      const top = name?.split("/")[0];
      const act = prng.pick(["create", "create", "create", "edit", "edit", "delete", "rename"]);
      if (top && act === "rename") Deno.renameSync(join(root, top), join(root, `renamed-${at}`));
      else {
        const isNew = name === undefined || act === "create";
        const text = isNew || act === "edit"
          ? randomBytes(8 + prng.int(40_000)).toString("hex")
          : undefined;
        change(root, isNew ? `${prng.pick([top, top, undefined]) ?? at}/${at}` : name, text);
        if (!isNew) wanted.delete(old);
        if (text) wanted.add(text);
      }
    }
    for (const { line } of computers) line.isCut = false;
    const read = () =>
      computers.map((one) => {
        using _paused = one.pause();
        return filesOf(one.root);
      });
    const files = await until("the same files everywhere", () => {
      const [first, ...others] = read();
      return others.every((other) => isDeepStrictEqual(first, other)) && first;
    }, { detail: () => read().map((one) => [...one.keys()].join(" ")).join("\n") });
    assert.ok(wanted.size > 0);
    assert.equal(wanted.difference(new Set(files.values())).size, 0, "edits were lost");
  });
}

function filesOf(root: string): Map<string, string> {
  return new Map([...contentsOf(root)].filter(([name]) => !name.includes(".skyring-")));
}

/** Runs `sync` in a process of its own, behind a connection of 1 Mbit/s. */
async function startComputer(
  root: string,
  { url, cleanup }: { url: string; cleanup: AsyncDisposableStack },
) {
  Deno.mkdirSync(root);
  const line = cleanup.use(await openLine(url));
  line.bytesPerSecond = 125_000;
  const cli = [
    Deno.execPath(),
    "run",
    "--no-check",
    "-A",
    join(presentProgram.checkout, lastRelease.cli),
  ];
  const env = { SKYRING_HOME: `${root}-home`, SKYRING_NODE: line.url, SKYRING_TOKEN: testToken };
  const start = () => startRival([...cli, "sync", "--force", root, "shared"], { env });
  let running = start();
  cleanup.defer(() => running.stop());
  return {
    root,
    line,
    async crash() {
      Deno.kill(running.pid, "SIGKILL");
      await running.stop();
      running = start();
    },
    pause(): Disposable {
      Deno.kill(running.pid, "SIGSTOP");
      return { [Symbol.dispose]: () => Deno.kill(running.pid, "SIGCONT") };
    },
  };
}
