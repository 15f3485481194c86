// `upload -r` of a folder of mixed files, by this checkout and by the release before. Each has its
// own command line and its own three nodes, and they take turns.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { createPrng } from "../../shared/base/prng.ts";
import { cliOf, lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { createFleet } from "./node_fleet.ts";
import type { Tally } from "./s3_reads.ts";

const rounds = 2;

/** Files a second and processor time of the nodes for each: first of this checkout. */
export async function folderPushes(folder: string, files: number): Promise<Tally[]> {
  const sides = [
    { of: "Skyring", program: presentProgram },
    { of: lastRelease.version, program: await programOf(lastRelease) },
  ].map((side) => {
    const fleet = createFleet({ folder: join(folder, side.of), program: side.program });
    return { ...side, fleet, seconds: 0, cpuSeconds: 0 };
  });
  for (let round = 0; round < rounds; round++) writeFolder(join(folder, `mixed-${round}`), files);
  try {
    for (const { fleet } of sides) {
      await fleet.add();
      await Promise.all([fleet.add(), fleet.add()]);
      await fleet.untilReady(3);
    }
    for (let round = 0; round < rounds; round++) {
      for (const side of sides) {
        const { program, fleet } = side;
        const cli = cliOf(program, { url: fleet.nodes[0]?.url ?? "", folder });
        await cli("--help"); // Deno compiles its files at their first use
        const [cpu, startMs] = [fleet.cpuSeconds(), performance.now()];
        await cli("push", "-r", `mixed-${round}`);
        side.seconds += (performance.now() - startMs) / 1_000;
        side.cpuSeconds += fleet.cpuSeconds() - cpu;
      }
    }
  } finally {
    await Promise.all(sides.map(({ fleet }) => fleet.stop()));
  }
  const count = rounds * files;
  return sides.map(({ of, seconds, cpuSeconds }) => (
    { of, perSecond: count / seconds, cpuMs: cpuSeconds * 1_000 / count }
  ));
}

/** Sizes as in a tree of sources and documents: log-normal, half below 3 KiB, 22 KiB on average. */
function writeFolder(path: string, files: number): void {
  const random = createPrng(1);
  for (let index = 0; index < files; index++) {
    // The sum of twelve even numbers is nearly normal.
    const normal = Array.from({ length: 12 }, () => random.int(1_000) / 999 - 0.5)
      .reduce((sum, one) => sum + one);
    const bytes = Math.min(8 * MiB, Math.round(3 * KiB * Math.exp(2 * normal)));
    const inner = join(path, `${index % 20}`, `${index % 300}`);
    Deno.mkdirSync(inner, { recursive: true });
    Deno.writeFileSync(join(inner, `file-${index}`), randomBytes(bytes));
  }
}
