// The gate's work as jobs: each is one run of `deno`, a check or some tests. Lanes take them side
// by side. A job's output is shown only when it fails, so that two jobs never mix their lines.

import { setPriority } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { nodeV8Flags } from "../../server/apps/launch/permissions.ts";
import { lanesMax, laneVariable } from "../e2e/free_port.ts";
import { emptyReport, joinReports, parseJunit, type TestReport } from "./test_report.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/**
 * One run of `deno`: a check, which counts as one test, or some files of tests. All files of a job
 * share one instance of each module, since loading takes longer than most unit tests.
 */
export interface Job {
  readonly name: string;
  readonly check?: readonly string[];
  readonly tests?: readonly string[];
}

/** Jobs that need a processor all the time, and jobs that often wait for others or for a clock. */
export interface Jobs {
  readonly computing: readonly Job[];
  readonly waiting: readonly Job[];
}

/** Hears how many seconds a job took. */
export type OnDone = (job: Job, seconds: number) => void;

/**
 * CPU-bound jobs get about half the CPU share of a node process. A much lower priority would starve
 * them whenever a pool starts, and some of their tests have real timeouts.
 */
const computingNice = 3;
/**
 * For jobs that start many processes. Deno keeps its compiled modules for one set of V8's flags, so
 * a node and a command would each compile them again after the other.
 */
const sameFlags = { DENO_V8_FLAGS: nodeV8Flags().join() };

/**
 * Runs all jobs, and says how long each took. Each processor has a lane that begins with the jobs
 * that wait, and one lane more begins with those that compute.
 * @throws when a run of tests leaves no report
 */
export async function runJobs(jobs: Jobs, onDone?: OnDone): Promise<TestReport> {
  const computing = jobs.computing.map((job) => ({ job, nice: computingNice }));
  const waiting = jobs.waiting.map((job) => ({ job, nice: 0 }));
  let report = emptyReport;
  const lane = async (index: number) => {
    const [first, second] = index === 0 ? [computing, waiting] : [waiting, computing];
    const take = () => first.shift() ?? second.shift();
    for (let next = take(); next !== undefined; next = take()) {
      const startedAt = performance.now();
      const done = await runJob(next.job, { lane: index, nice: next.nice });
      const seconds = (performance.now() - startedAt) / 1000;
      const verdict = done.failed.length === 0 ? "passed" : "FAILED";
      console.log(`${verdict} ${seconds.toFixed(1).padStart(6)} s  ${next.job.name}`);
      onDone?.(next.job, seconds);
      report = joinReports(report, done);
    }
  };
  const lanes = Math.min(lanesMax, navigator.hardwareConcurrency + 1);
  await Promise.all(Array.from({ length: lanes }, (_, index) => lane(index)));
  return report;
}

/** Where a job runs. */
interface Place {
  readonly lane: number;
  readonly nice: number;
}

async function runJob({ name, check, tests }: Job, place: Place): Promise<TestReport> {
  return tests === undefined
    ? await runCheck(name, { args: check ?? [], nice: place.nice })
    : await runTests(tests, place);
}

async function runCheck(
  name: string,
  { args, nice }: { readonly args: readonly string[]; readonly nice: number },
): Promise<TestReport> {
  const success = await runDeno(args, { isQuiet: true, nice });
  return { ...emptyReport, passed: success ? 1 : 0, failed: success ? [] : [name] };
}

/**
 * Runs the tests of some files or folders, one after another. In a lane, the paths are files, and
 * their output is shown only when a test fails. @throws when the run leaves no report
 */
export async function runTests(paths: readonly string[], place?: Place): Promise<TestReport> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-report-" });
  try {
    const path = join(folder, "report.xml");
    const flags = ["--no-prompt", "-A", "--no-check", `--junit-path=${path}`];
    const files = place === undefined ? paths : await joinFiles(folder, paths);
    const success = await runDeno(["test", ...flags, ...files], {
      isQuiet: place !== undefined,
      nice: place?.nice ?? 0,
      env: {
        ...place && { [laneVariable]: String(place.lane) },
        ...place?.nice === 0 && sameFlags,
      },
    });
    const result = parseJunit(await readReport(path, paths));
    // A module that throws while it loads has no test case of its own.
    const isSilent = !success && result.failed.length === 0;
    return isSilent ? { ...result, failed: [`run of ${paths.join(" ")}`] } : result;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** A module that imports all the files. @returns what `deno test` needs to run it */
async function joinFiles(folder: string, files: readonly string[]): Promise<string[]> {
  const all = join(folder, "all_test.ts");
  const urls = files.map((file) => pathToFileURL(resolve(root, file)).href);
  await Deno.writeTextFile(all, urls.map((url) => `import ${JSON.stringify(url)};\n`).join(""));
  // Of hundreds of tests, only the failed ones are of interest.
  const reporter = files.length > 1 ? ["--reporter=dot"] : [];
  return [...reporter, "--config", join(root, "deno.json"), all];
}

async function readReport(path: string, paths: readonly string[]): Promise<string> {
  try {
    return await Deno.readTextFile(path);
  } catch (cause) {
    throw new Error(`Cannot read results of ${paths.join(" ")}: no report was written`, { cause });
  }
}

/** @returns whether it ended with 0 */
async function runDeno(
  args: readonly string[],
  { isQuiet, nice, env = {} }: {
    readonly isQuiet: boolean;
    readonly nice: number;
    readonly env?: Record<string, string>;
  },
): Promise<boolean> {
  const output = isQuiet ? "piped" : "inherit";
  const child = new Deno.Command(Deno.execPath(), {
    args: [...args],
    cwd: root,
    env,
    stdin: "null",
    stdout: output,
    stderr: output,
  }).spawn();
  if (nice > 0) setPriority(child.pid, nice);
  if (!isQuiet) return (await child.status).success;
  const { success, stdout, stderr } = await child.output();
  if (!success) {
    const text = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("\n");
    console.log(text);
    // Repeat each error's first line, because long dumps can push it out of a truncated CI log.
    for (const [line] of stripVTControlCharacters(text).matchAll(/^error: .{1,300}/gm)) {
      console.log(line);
    }
  }
  return success;
}
