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
import type { JobPlan } from "./job_process.ts";
import {
  describeFailure,
  emptyReport,
  joinReports,
  parseJunit,
  shortenError,
  type TestReport,
} from "./test_report.ts";
import type { TestTime } from "./test_times.ts";
import { testLockPath } from "./lock_files.ts";

/** The checkout. */
export const root: string = fileURLToPath(new URL("../..", import.meta.url));

/**
 * One run of `deno`: a check, which counts as one test, or some files of tests. All files of a job
 * share one instance of each module, since loading takes longer than most unit tests.
 */
export interface Job extends Partial<Omit<JobPlan, "timesPath">> {
  readonly name: string;
  readonly check?: readonly string[];
  readonly tests?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

/** Jobs that need a processor all the time, and jobs that often wait for others or for a clock. */
export interface Jobs {
  readonly computing: readonly Job[];
  readonly waiting: readonly Job[];
  /** How many jobs run at a time, unless DENO_JOBS says otherwise. */
  readonly lanes?: number;
}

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
export async function runJobs(jobs: Jobs): Promise<TestReport> {
  const [computing, waiting] = [[...jobs.computing], [...jobs.waiting]];
  const total = computing.length + waiting.length;
  const lanes = Math.min(lanesMax, wantedLanes(jobs.lanes));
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
      for (const name of done.failed) console.log(describeFailure(done, name));
      report = joinReports(report, { ...done, times: withOverhead(job, done, seconds) });
    }
  };
  const showProgress = () => console.log(`        running ${[...running].join("; ")}`);
  const timer = setInterval(showProgress, progressEveryMs);
  await Promise.all(Array.from({ length: lanes }, (_, index) => lane(index)))
    .finally(() => clearInterval(timer));
  return report;
}

/** Divides the time that a job spent outside its tests, mostly on loading, among its files. */
function withOverhead(job: Job, report: TestReport, seconds: number): TestTime[] {
  const { times = [], cpuSeconds = 0 } = report;
  const files = job.tests ?? [job.name];
  const shareOf = (total: number, key: "cpu" | "wall") =>
    Math.max(0, times.reduce((left, time) => left - time[key], total)) / files.length;
  const [cpu, wall] = [shareOf(cpuSeconds, "cpu"), shareOf(seconds, "wall")];
  return [...times, ...files.map((file) => ({ file, cpu, wall }))];
}

/** `DENO_JOBS`, as in `deno test --parallel`, or as many as the cores and the memory allow. */
function wantedLanes(usual = navigator.hardwareConcurrency + 1): number {
  const wanted = Deno.env.get("DENO_JOBS") ?? "";
  if (/^[1-9]\d*$/.test(wanted)) return Number(wanted);
  if (wanted !== "") throw new Error(`DENO_JOBS must be a positive integer, not "${wanted}"`);
  return Math.min(usual, Math.ceil(totalmem() / laneBytes));
}

/** Where a job runs. */
interface Place {
  /** The value of `laneVariable`. */
  readonly lane: string;
  readonly isComputing: boolean;
}

async function runJob(job: Job, place: Place): Promise<TestReport> {
  if (job.tests !== undefined) return await runTestJob(job, place);
  const { name, check = [], env } = job;
  const { success, error, cpuSeconds } = await runDeno(check, { isQuiet: true, env });
  const result = success ? { passed: 1 } : { failed: [name], errors: { [name]: error } };
  return { ...emptyReport, ...result, cpuSeconds };
}

/** Runs the files of a job in one process. Their output is shown only when a test fails. */
async function runTestJob(job: Job, { lane, isComputing }: Place): Promise<TestReport> {
  await using folder = await tempFolder();
  const { tests = [], half, slow = {}, filter } = job;
  const [entry, timesPath] = [join(folder.path, "all_test.ts"), join(folder.path, "times.jsonl")];
  await Deno.writeTextFile(entry, entryModuleOf(tests, { half, slow, filter, timesPath }));
  await Deno.writeTextFile(timesPath, "");
  const flags = [
    ...isComputing && testV8Flags.length > 0 ? [`--v8-flags=${testV8Flags}`] : [],
    // Of hundreds of tests, only the failed ones are of interest.
    ...tests.length > 1 ? ["--reporter=dot"] : [],
    `--config=${join(root, "deno.json")}`,
  ];
  const env = { ...job.env, [laneVariable]: lane, ...!isComputing && sameFlags };
  const report = await runTests([...flags, entry], { name: tests.join(" "), isQuiet: true, env });
  // A crash can leave the last line incomplete.
  const lines = (await Deno.readTextFile(timesPath)).split("\n").slice(0, -1);
  return { ...report, times: lines.map((line): TestTime => JSON.parse(line)) };
}

/** A module that loads all the files. Deno finds their dependencies only from literal imports. */
function entryModuleOf(files: readonly string[], plan: JobPlan): string {
  const quoted = JSON.stringify;
  const loaders = files.map((file) =>
    `${quoted(file)}: () => import(${quoted(pathToFileURL(resolve(root, file)).href)}),`
  );
  return [
    `import { loadTests } from ${quoted(import.meta.resolve("./job_process.ts"))};`,
    `await loadTests(${quoted(plan)}, {\n${loaders.join("\n")}\n});`,
  ].join("\n");
}

/** Runs `deno test` with these paths and flags. `name` stands for a run that has no results. */
export async function runTests(
  args: readonly string[],
  { name = args.join(" "), isQuiet = false, env }: {
    readonly name?: string;
    readonly isQuiet?: boolean;
    readonly env?: Job["env"];
  } = {},
): Promise<TestReport> {
  await using folder = await tempFolder();
  const path = join(folder.path, "report.xml");
  const command = [
    "test",
    "-A",
    "--no-check",
    `--lock=${testLockPath}`,
    `--junit-path=${path}`,
    ...args,
  ];
  const { success, error, cpuSeconds } = await runDeno(command, { isQuiet, env });
  const xml = existsSync(path) ? await Deno.readTextFile(path) : "";
  const report = { ...xml === "" ? emptyReport : parseJunit(xml), cpuSeconds };
  // A module that cannot load has no test case of its own, and a crashed run leaves no report.
  if (success && xml !== "" || report.failed.length > 0) return report;
  return { ...report, failed: [`run of ${name}`], errors: { [`run of ${name}`]: error } };
}

async function runDeno(
  args: readonly string[],
  { isQuiet, env = {} }: {
    readonly isQuiet: boolean;
    readonly env?: Job["env"];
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
    // The dot reporter prints a line for each passed test.
    console.log(
      text.split("\n").filter((line) => stripVTControlCharacters(line) !== ".").join("\n"),
    );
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
