// The gate's work as jobs: each is one run of `deno`, a check or some tests. Lanes take them side
// by side. A job's output is shown only when it fails, so that two jobs never mix their lines.

import { existsSync } from "node:fs";
import { totalmem } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { knownV8Flags } from "../../server/apps/launch/deno_program.ts";
import { nodeV8Flags } from "../../server/apps/launch/permissions.ts";
import { lanesMax, laneVariable } from "../e2e/free_port.ts";
import { tempFolder } from "../temp_folder.ts";
import { denoOnlyVariable, needsMark } from "./needs.ts";
import {
  emptyReport,
  joinReports,
  parseJunit,
  shortenError,
  type TestReport,
} from "./test_report.ts";

/** The checkout. */
export const root: string = fileURLToPath(new URL("../..", import.meta.url));

/**
 * One run of `deno`: a check, which counts as one test, or some files of tests. All files of a job
 * share one instance of each module, since loading takes longer than most unit tests.
 */
export interface Job {
  readonly name: string;
  readonly check?: readonly string[];
  readonly tests?: readonly string[];
  /** Selects the tests by whether they declare needs (needs.ts). By default, all of them run. */
  readonly needs?: "only" | "without" | undefined;
}

/** Jobs that need a processor all the time, and jobs that often wait for others or for a clock. */
export interface Jobs {
  readonly computing: readonly Job[];
  readonly waiting: readonly Job[];
  /** These run last, one at a time. */
  readonly alone?: readonly Job[];
}

/** Hears how many seconds a job took. */
export type OnDone = (job: Job, seconds: number) => void;

/**
 * For jobs that start many processes. Deno keeps its compiled modules for one set of V8's flags, so
 * a node and a command would each compile them again after the other.
 */
const sameFlags = { DENO_V8_FLAGS: nodeV8Flags().join() };
/** Tests run most code too briefly to repay its optimization, and no core is free to help V8. */
const testV8Flags = knownV8Flags([
  "--invocation-count-for-maglev=2000",
  "--invocation-count-for-turbofan=30000",
  "--single-threaded-gc",
]);
/** A lane may run a pool of several nodes, and a browser. */
const laneBytes = 1.5 * 2 ** 30;
/** A log needs progress only to name a job that hangs, and CI may keep only its end. */
const progressEveryMs = Deno.stdout.isTerminal() ? 30_000 : 600_000;
/** How much of its last output describes a run that crashed without an error message. */
const outputTailChars = 300;

/**
 * Runs all jobs, and says how long each took. Each processor has a lane that begins with the jobs
 * that wait, and one lane more begins with those that compute.
 */
export async function runJobs(jobs: Jobs, onDone?: OnDone): Promise<TestReport> {
  const [computing, waiting, alone] = [[...jobs.computing], [...jobs.waiting], jobs.alone ?? []];
  const total = computing.length + waiting.length + alone.length;
  const lanes = Math.min(lanesMax, wantedLanes());
  const running = new Set<string>();
  let finished = 0;
  let report = emptyReport;
  const lane = async (index: number) => {
    const [first, second] = index === 0 ? [computing, waiting] : [waiting, computing];
    const take = () => first.shift() ?? second.shift();
    for (let job = take(); job !== undefined; job = take()) {
      const startedAt = performance.now();
      running.add(job.name);
      const isComputing = jobs.computing.includes(job);
      const done = await runJob(job, { lane: `${index}/${lanes}`, isComputing });
      running.delete(job.name);
      const seconds = (performance.now() - startedAt) / 1000;
      const verdict = done.failed.length === 0 ? "passed" : "FAILED";
      const [wall, cpu] = [seconds, done.cpuSeconds ?? 0].map((s) => s.toFixed(1).padStart(6));
      const count = `${++finished}/${total}`.padStart(7);
      console.log(`${count} ${verdict} ${wall} s ${cpu} CPU s  ${job.name}`);
      onDone?.(job, seconds);
      report = joinReports(report, done);
    }
  };
  const showProgress = () => console.log(`        running ${[...running].join("; ")}`);
  const timer = setInterval(showProgress, progressEveryMs);
  await Promise.all(Array.from({ length: lanes }, (_, index) => lane(index)))
    .then(() => {
      waiting.push(...alone);
      return lane(0);
    })
    .finally(() => clearInterval(timer));
  return report;
}

/** `DENO_JOBS`, as in `deno test --parallel`, or as many as the cores and the memory allow. */
function wantedLanes(): number {
  const wanted = Deno.env.get("DENO_JOBS") ?? "";
  if (/^[1-9]\d*$/.test(wanted)) return Number(wanted);
  if (wanted !== "") throw new Error(`DENO_JOBS must be a positive integer, not "${wanted}"`);
  return Math.min(navigator.hardwareConcurrency + 1, Math.ceil(totalmem() / laneBytes));
}

/** Where a job runs. */
interface Place {
  /** The value of `laneVariable`. */
  readonly lane: string;
  readonly isComputing: boolean;
}

async function runJob({ name, check = [], tests, needs }: Job, place: Place): Promise<TestReport> {
  if (tests !== undefined) return await runTests(tests, { ...place, needs });
  const { success, error, cpuSeconds } = await runDeno(check, { isQuiet: true });
  const result = success ? { passed: 1 } : { failed: [name], errors: { [name]: error } };
  return { ...emptyReport, ...result, cpuSeconds };
}

/**
 * Runs the tests of some files or folders, one after another. In a lane, the paths are files, and
 * their output is shown only when a test fails.
 */
export async function runTests(
  paths: readonly string[],
  place?: Place & Pick<Job, "needs">,
): Promise<TestReport> {
  await using folder = await tempFolder();
  const path = join(folder.path, "report.xml");
  const flags = ["--no-prompt", "-A", "--no-check", `--junit-path=${path}`];
  if (place?.isComputing && testV8Flags.length > 0) {
    flags.push(`--v8-flags=${testV8Flags}`);
  }
  if (place?.needs === "only") flags.push(`--filter=${needsMark}`);
  const isDenoOnly = place?.needs === "without";
  const files = place === undefined ? paths : await joinFiles(folder.path, paths);
  const { success, error, cpuSeconds } = await runDeno(["test", ...flags, ...files], {
    isQuiet: place !== undefined,
    env: {
      [denoOnlyVariable]: isDenoOnly ? "1" : "",
      ...place && { [laneVariable]: place.lane },
      ...place?.isComputing === false && sameFlags,
    },
  });
  const xml = existsSync(path) ? await Deno.readTextFile(path) : "";
  const { passed, failed, errors, skipped } = xml === "" ? emptyReport : parseJunit(xml);
  // The report lists the tests of the other half as skipped.
  const isSelected = (name: string) =>
    place?.needs === undefined || name.includes(needsMark) !== isDenoOnly;
  // A module that cannot load has no test case of its own, and a crashed run leaves no report.
  const isSilent = (!success || xml === "") && failed.length === 0;
  const runName = `run of ${paths.join(" ")}`;
  return {
    passed,
    failed: isSilent ? [runName] : failed,
    errors: isSilent ? { [runName]: error } : errors,
    skipped: skipped.filter(isSelected),
    cpuSeconds,
  };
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

async function runDeno(
  args: readonly string[],
  { isQuiet, env = {} }: {
    readonly isQuiet: boolean;
    readonly env?: Record<string, string>;
  },
): Promise<{ readonly success: boolean; readonly error: string; readonly cpuSeconds: number }> {
  await using folder = await tempFolder();
  const times = join(folder.path, "times");
  await Deno.writeTextFile(times, "");
  // Deno cannot report the CPU time of a child, but every shell can.
  const script = `"$@"; code=$?; times >"$0"; exit $code`;
  const output = isQuiet ? "piped" : "inherit";
  const result = await new Deno.Command("sh", {
    args: ["-c", script, times, Deno.execPath(), ...args],
    cwd: root,
    env,
    stdin: "null",
    stdout: output,
    stderr: output,
  }).output();
  let error = `exit code ${result.code}`;
  if (isQuiet && !result.success) {
    const text = [result.stdout, result.stderr].map((bytes) => new TextDecoder().decode(bytes))
      .join("\n");
    console.log(text);
    const plain = stripVTControlCharacters(text);
    const start = plain.search(/^(?:error\b|TS\d+ |from )/m);
    error += `: ${shortenError(plain.slice(start < 0 ? -outputTailChars : start))}`;
  }
  const cpuSeconds = (await Deno.readTextFile(times)).matchAll(/(\d+)m(\d+)[.,](\d+)s/g)
    .reduce(
      (sum, [, minutes, whole, part]) => sum + 60 * Number(minutes) + Number(`${whole}.${part}`),
      0,
    );
  return { success: result.success, error, cpuSeconds };
}
