// Repeats test files to find races before the gate meets them. A test in real time depends on the
// machine's load, so it runs beside its own copies and busy threads. A simulated or randomized test
// depends on its seed instead.

import { join } from "node:path";
import { type Job, root, runJobs } from "./jobs.ts";
import { filesImporting, runsRealNodes } from "./run_suites.ts";
import { joinReports, type TestReport } from "./test_report.ts";

const loadedRuns = 5;
const seedCount = 20;

/** The runs that need load, and those that only need another seed. */
export interface StressJobs {
  readonly loaded: readonly Job[];
  readonly seeded: readonly Job[];
}

/** The runs for these files. Each has a seed of its own, and none has the gate's. */
export function stressJobs(files: readonly string[], filter?: string): StressJobs {
  const randomized = ["tests/seed.ts", "tests/sim/world/simulate.ts"]
    .flatMap((module) => filesImporting(files, module));
  const [loaded, seeded]: Job[][] = [[], []];
  for (const file of files) {
    const text = Deno.readTextFileSync(join(root, file));
    const isSimulated = text.includes("simulatedTest(");
    const isRealTime = text.includes("Deno.test") || !isSimulated;
    const hasSeed = isSimulated || randomized.includes(file) && !runsRealNodes(file);
    for (let run = 0; run < (hasSeed ? seedCount : loadedRuns); run++) {
      const seed = `${run + 2}`;
      const env = { SKYRING_SEED: seed, SKYRING_SIM_SEED: seed };
      const name = `${file} with SKYRING_SEED=${seed} SKYRING_SIM_SEED=${seed}`;
      (isRealTime && run < loadedRuns ? loaded : seeded).push({ name, tests: [file], filter, env });
    }
  }
  return { loaded, seeded };
}

/** Runs the jobs, the loaded ones first. */
export async function runStress({ loaded, seeded }: StressJobs): Promise<TestReport> {
  const underLoad = await whileBusy(() =>
    runJobs({ computing: [], waiting: loaded, lanes: loadedRuns })
  );
  return joinReports(underLoad, await runJobs({ computing: seeded, waiting: [] }));
}

/** Keeps each core busy with a thread, which cannot outlive this process. */
async function whileBusy(work: () => Promise<TestReport>): Promise<TestReport> {
  const stop = new Int32Array(new SharedArrayBuffer(4));
  const code = "onmessage = ({ data }) => { while (Atomics.load(data, 0) === 0); close(); };";
  for (let core = 0; core < navigator.hardwareConcurrency; core++) {
    new Worker(`data:text/javascript,${encodeURIComponent(code)}`, { type: "module" })
      .postMessage(stop);
  }
  return await work().finally(() => Atomics.store(stop, 0, 1));
}
