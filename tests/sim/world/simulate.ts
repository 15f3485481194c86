// Runs a test in the whole-node simulator. Inside it, LocalPool starts real nodes on simulated
// machines, and timers, files, workers and fetch() follow virtual time and the seed.
//
//   simulatedTest("a file survives a power failure", async () => {
//     await using pool = await LocalPool.start({ nodes: 3 });
//     pool.node(0).machine.cutPower();
//   });

import { crc32 } from "node:zlib";
import { shellWord } from "../../../shared/base/shell.ts";
import { simulateClock } from "./clock.ts";
import { simulateFileSystem } from "./file_system.ts";
import { isolateHomeFolder } from "./home_folder.ts";
import { simulateHttp } from "./http.ts";
import { real } from "./inodes.ts";
import { isolateModuleState } from "./module_state.ts";
import { Overrides } from "./overrides.ts";
import { simulateRandomness } from "./randomness.ts";
import { simulateSqlite } from "./sqlite.ts";
import { simulateThreads } from "./threads.ts";
import { World } from "./world.ts";
import { lazyModules } from "./lazy_modules.ts";

/** Runs `test` in a new world. SKYRING_SIM_TRACE names a file to which the trace is appended. */
export async function simulate<Result>(
  seed: number,
  test: (world: World) => Promise<Result>,
): Promise<Result> {
  await Promise.all(lazyModules.map((name) => import(name)));
  const world = new World();
  world.reset(seed);
  using overrides = new Overrides();
  const tracePath = Deno.env.get("SKYRING_SIM_TRACE");
  if (tracePath !== undefined) {
    const file = overrides.use(real.openSync(tracePath, { create: true, append: true }));
    world.onTrace = (line) => file.writeSync(new TextEncoder().encode(`${line}\n`));
  }
  isolateModuleState(overrides);
  isolateHomeFolder(overrides, world, seed);
  simulateRandomness(overrides);
  simulateThreads(overrides);
  simulateFileSystem(overrides, world);
  simulateSqlite(overrides);
  simulateClock(overrides); // wraps the prepare() of simulateSqlite()
  simulateHttp(overrides);
  return await world.run(() => test(world));
}

/**
 * Registers a simulated test. Its seed follows from its name, plus SKYRING_SIM_SEED if set. That
 * variable also selects other saved pools, so that node IDs and placement vary with it.
 */
export function simulatedTest(
  name: string,
  test: (context: Pick<Deno.TestContext, "step">, world: World) => Promise<void>,
): void {
  const offset = Number(Deno.env.get("SKYRING_SIM_SEED") ?? 0);
  // The runner reports this module as the location of every simulated test.
  const file = /\btests\/[\w/]+_test\.ts/.exec(new Error().stack ?? "")?.[0] ?? "FILE";
  const command = `deno task test ${file} --filter ${shellWord(name)}`;
  // The runner's own steps wait for real timers.
  const step = async (title: string, run: (context: unknown) => unknown) => {
    try {
      await run({ step });
      return true;
    } catch (cause) {
      throw new Error(`Step failed: ${title}`, { cause });
    }
  };
  Deno.test(name, async () => {
    try {
      await simulate(crc32(name) + offset, (world) => {
        world.savedPoolSeed = offset;
        return test({ step } as never, world);
      });
    } catch (cause) {
      // Campaigns choose their own seeds, and print their own command.
      if (file.startsWith("tests/soak/")) throw cause;
      throw new Error(`To repeat: SKYRING_SIM_SEED=${offset} ${command}`, { cause });
    }
  });
}
