// Finds the tests by their file names, except those of long_tests.ts, and sorts them into jobs.
// CONTRIBUTING.md states the rule. Each test is in exactly one half of the gate. `deno task ok` has
// the checks of the tree, the smoke test, and the unit tests that need no other program and that
// times.json does not list as slow. The rest has all others.

import { dirname, join, relative, resolve } from "node:path";
import { builtPackage } from "../e2e/built_command.ts";
import { exhaustiveVariable } from "../repetitions.ts";
import { type Job, root, runJobs, runTests } from "./jobs.ts";
import { longTests } from "./long_tests.ts";
import { affectedFiles, filesReaching } from "./references.ts";
import type { TestReport } from "./test_report.ts";
import { type Half, type RecordedTimes, recordedTimes, type Tier } from "./test_times.ts";

const typeTests = ["tests/gate/answer_types.ts", "tests/gate/time_types.ts"];
const checks: readonly Job[] = [
  {
    name: "types",
    check: ["check", "--quiet", "server", "shared", "web", ...typeTests],
  },
  { name: "lint", check: ["lint", "--quiet"] },
  { name: "format", check: ["fmt", "--check", "--quiet"] },
];
const simulatorMain = "tests/sim/main.ts";
/** The consensus simulator, with a number of seeds for each of its profiles and stories. */
const simulatorJob = (seeds: number): Job => ({
  name: "the consensus simulator",
  check: ["run", "--no-prompt", "--no-check", "-A", simulatorMain, "--runs", `${seeds}`],
});
/**
 * Folders whose tests share a process. A file belongs to the first one that holds it, and runs by
 * itself if there is none, or if it runs nodes in real time.
 */
const groups = [
  "tests/unit/server/engine/cluster/consensus",
  "tests/unit/server/engine/blocks",
  "tests/unit/server/engine",
  "tests/unit/server/platform",
  "tests/unit/server/apps",
  "tests/unit/server/sync",
  "tests/unit/server",
  "tests/unit",
  "tests/contract",
  "tests/client",
  "tests/http",
  "tests/aged",
  "tests/gate",
  // The tests in tests/pool/cost count calls, which the product's caches would change.
  "tests/pool/growth",
  "tests/pool/revocation",
  "tests/pool/stories",
  "tests/pool/years",
];
/** A larger group is split, so that it can use several cores. Each part loads the modules again. */
const groupFilesMax = 36;
/**
 * Pool tests that run only in virtual time also share processes. Loading and optimizing a node's
 * code costs more than most of them, and a simulation leaves nothing running.
 */
const simulatedGroup = "tests/pool/*, simulated";
const simulatedFilesMax = 20;
/** These read the whole tree, so every change affects them. */
const treeTests = ["tests/tidy_test.ts", "tests/manual"];
/** The one run of node processes in `deno task ok`. */
const smokeTest = "tests/e2e/smoke_test.ts";
/** The tests whose times decide their halves. */
const unitTests = ["tests/unit", "tests/gate"];
/** What `--quick` runs without paths. */
const quickPaths = [...unitTests, ...treeTests];
const okPaths = [...quickPaths, smokeTest];
const tooSlowForQuick = [
  "tests/unit/server/apps",
  "tests/unit/server/engine/cluster/consensus",
  "tests/unit/server/platform",
  "tests/unit/server/sync",
];

/** The jobs of `deno task ok`, or those that the `changed` files can affect. */
export function okJobs(changed?: readonly string[]): Job[] {
  return [...checks, ...jobsOf(affected(gateFiles(okPaths), changed).filter(isInOk), "ok")];
}

/** The jobs for every test that okJobs() leaves out. */
export function restJobs(changed?: readonly string[]): Job[] {
  const files = affected([simulatorMain, ...gateFiles(["tests"])], changed);
  const { slow } = recordedTimes();
  const withNeeds = filesImporting(files.filter(isInOk), "tests/gate/needs.ts");
  const divided = files.filter(isInOk).filter((file) => file in slow || withNeeds.includes(file));
  return [
    ...files.includes(simulatorMain) ? [simulatorJob(1)] : [],
    ...jobsOf(files.filter((file) => file !== simulatorMain && !isInOk(file))),
    ...jobsOf(divided, "rest"),
  ];
}

/** The jobs of `deno task exhaustive`: every repetition, in the files under these paths. */
export function exhaustiveJobs(paths: readonly string[]): Job[] {
  const files = filesImporting(gateFiles(paths), "tests/repetitions.ts");
  const hasSimulator = paths.some((path) => isUnder(simulatorMain, path));
  return [...hasSimulator ? [simulatorJob(4)] : [], ...jobsOf(files)]
    .map((job) => ({ ...job, env: { [exhaustiveVariable]: "1" } }));
}

/** The files that use a module. The tidy rules name many test files, but run none of them. */
export function filesImporting(files: readonly string[], module: string): string[] {
  const others = files.filter((file) => file !== "tests/tidy_test.ts");
  return filesReaching(others, { targets: [module], root });
}

/** The checks, and all tests under `paths`, or else the quick ones. */
export function quickJobs(paths: readonly string[]): Job[] {
  if (paths.length > 0) return [...checks, ...jobsOf(gateFiles([...paths, "tests/tidy_test.ts"]))];
  const slow = gateFiles(tooSlowForQuick);
  const files = gateFiles(quickPaths).filter((file) => !slow.includes(file));
  return [...checks, ...jobsOf(files, "ok")];
}

/** Builds the scripts, and runs the jobs, with the longest of that tier first. */
export async function runGate(jobs: readonly Job[], tier: Tier = "rest"): Promise<TestReport> {
  console.log(`Building the scripts, then running ${jobs.length} jobs`);
  await buildFor(jobs.flatMap(({ tests = [] }) => tests));
  const waits = ({ tests = [] }: Job) => tests.includes(smokeTest) || tests.some(runsRealNodes);
  const ordered = longestFirst(jobs, recordedTimes()[tier]);
  return await runJobs({
    computing: ordered.filter((job) => !waits(job)),
    waiting: ordered.filter(waits),
  });
}

/** Orders jobs so that no lane ends long after the others. A new job may be long, so it leads. */
export function longestFirst(jobs: readonly Job[], recorded: RecordedTimes[Tier]): Job[] {
  const secondsOf = ({ name, tests = [name] }: Job) =>
    tests.reduce((sum, file) => sum + (recorded[file]?.[1] ?? 0), 0) || Number.MAX_SAFE_INTEGER;
  return jobs.toSorted((one, other) => secondsOf(other) - secondsOf(one));
}

/** The tests under `paths` one after another, or all. */
export async function runSuites(paths: readonly string[]): Promise<TestReport> {
  if (paths.length === 0) return await runGate(jobsOf(gateFiles(["tests"])));
  await buildFor(gateFiles(paths));
  return await runTests(paths);
}

/** The gate's files of tests that are at or below these paths, from the root of the checkout. */
export function gateFiles(paths: readonly string[]): string[] {
  return testFiles("tests").filter((file) =>
    paths.some((path) => isUnder(file, path)) && !longTests.some((path) => isUnder(file, path))
  );
}

/**
 * Whether a file runs nodes in real time, other than the smoke test. Nodes that share a thread
 * starve on a busy machine unless root raises their priority.
 */
export function runsRealNodes(file: string): boolean {
  if (dirname(file) === "tests/pool") return !isSimulated(file);
  if (file.startsWith("tests/pool/")) {
    return Deno.readTextFileSync(join(root, file)).includes("...inProcess");
  }
  return /^tests\/(browser|e2e|release)\//.test(file) && file !== smokeTest;
}

/** Whether a file's tests change halves by their times. */
export function isSortedByTime(file: string): boolean {
  return unitTests.some((path) => isUnder(file, path));
}

function isInOk(file: string): boolean {
  return okPaths.some((path) => isUnder(file, path));
}

function isUnder(file: string, path: string): boolean {
  return !relative(resolve(root, path), join(root, file)).startsWith("..");
}

function affected(files: readonly string[], changed?: readonly string[]): readonly string[] {
  if (changed === undefined) return files;
  const pageTests = changed.some((path) => path.endsWith(".md"))
    ? ["tests/e2e/documents_test.ts"]
    : [];
  return [
    ...new Set([
      ...gateFiles([...treeTests, ...pageTests]),
      ...affectedFiles(files, { changed, root }),
    ]),
  ];
}

/** Jobs for each group that has some of the files, and one for each file of no group. */
function jobsOf(files: readonly string[], half?: Half): Job[] {
  const { slow } = recordedTimes();
  return [...Map.groupBy(files, groupOf)].flatMap(([group, tests]): Job[] => {
    const filesMax = group === simulatedGroup ? simulatedFilesMax : groupFilesMax;
    const parts = Math.ceil(tests.length / filesMax);
    return Array.from({ length: parts }, (_, part) => ({
      name: part === 0 ? group : `${group}, part ${part + 1}`,
      tests: tests.filter((_, index) => index % parts === part),
      half,
      slow,
    }));
  });
}

function groupOf(file: string): string {
  if (dirname(file) === "tests/pool" && isSimulated(file)) return simulatedGroup;
  if (runsRealNodes(file)) return file;
  return groups.find((group) => file.startsWith(`${group}/`)) ?? file;
}

function isSimulated(file: string): boolean {
  return !Deno.readTextFileSync(join(root, file)).includes("Deno.test");
}

/** All files of tests below a folder, from the root of the checkout, sorted. */
function testFiles(folder: string): string[] {
  const entries = [...Deno.readDirSync(join(root, folder))];
  return entries.flatMap(({ name, isDirectory }) => {
    const path = `${folder}/${name}`;
    if (isDirectory) return testFiles(path);
    return /_test\.tsx?$/.test(name) ? [path] : [];
  }).sort();
}

/**
 * Builds the scripts that nodes serve, and the package if these tests run commands. A test would
 * otherwise build that itself, and block its own nodes meanwhile.
 */
export async function buildFor(files: readonly string[]): Promise<void> {
  const args = ["run", "--quiet", "-A", "server/apps/package/bundle_main.ts"];
  await new Deno.Command(Deno.execPath(), { args, cwd: root, stdin: "null" }).spawn().status;
  if (filesImporting(files.filter(runsRealNodes), "tests/e2e/built_command.ts").length > 0) {
    builtPackage();
  }
}
