// Runs the gate. It finds all tests by their file names, except those of long_tests.ts, and
// puts each in exactly one half: the rest if it needs real nodes or other programs, or else
// `deno task ok`.

import { dirname, join, relative, resolve } from "node:path";
import { longestFirst } from "./job_seconds.ts";
import { type Job, type OnDone, root, runJobs, runTests } from "./jobs.ts";
import { longTests } from "./long_tests.ts";
import { affectedFiles, filesReaching } from "./references.ts";
import type { TestReport } from "./test_report.ts";

const checks: readonly Job[] = [
  {
    name: "types",
    check: ["check", "--quiet", "server", "shared", "web", "tests/gate/answer_types.ts"],
  },
  { name: "lint", check: ["lint", "--quiet"] },
  { name: "format", check: ["fmt", "--check", "--quiet"] },
];
const simulatorMain = "tests/sim/main.ts";
/** Four seeds of each profile and story: 100 runs. */
const simulator: Job = {
  name: "100 runs of the simulator",
  check: ["run", "--no-prompt", "--no-check", "-A", simulatorMain, "--runs", "4"],
};
/**
 * Folders whose tests share a process. A file belongs to the first one that holds it, and runs by
 * itself if there is none.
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
];
/** A larger group is split, so that it can use several cores. Each part loads the modules again. */
const groupFilesMax = 36;
/**
 * Pool tests that run only in virtual time also share processes. Loading and optimizing a node's
 * code costs more than most of them, and a simulation leaves nothing running.
 */
const simulatedGroup = "tests/pool/*, simulated";
const simulatedFilesMax = 12;
/** These read the whole tree, so every change affects them. */
const treeTests = ["tests/tidy_test.ts", "tests/manual"];
/**
 * These kill a node as soon as a cluster is ready. Beside other pools, a starved node's handover
 * can stall, and the node then reports ready before it can vote.
 */
const wholeMachineTests = ["tests/e2e/terminal_test.ts", "tests/e2e/documents_test.ts"];
/** What `--quick` runs without paths, chosen from seconds.json to take about three minutes. */
const quickPaths = ["tests/unit", "tests/gate", "tests/manual", "tests/http/rights_table_test.ts"];
const tooSlowForQuick = [
  "tests/unit/server/apps",
  "tests/unit/server/engine/cluster/consensus",
  "tests/unit/server/platform",
  "tests/unit/server/sync",
];

/** The jobs of `deno task ok`, or those that the `changed` files can affect. */
export function okJobs(changed?: readonly string[]): Job[] {
  const files = affected([simulatorMain, ...gateFiles(["tests"])], changed);
  const tests = files.filter((file) => file !== simulatorMain && !runsRealNodes(file));
  return [
    ...checks,
    ...files.includes(simulatorMain) ? [simulator] : [],
    ...jobsOf(tests, "without"),
  ];
}

/** The jobs for every test that okJobs() leaves out. */
export function restJobs(changed?: readonly string[]): Job[] {
  const files = affected(gateFiles(["tests"]), changed);
  // The tidy rules name tests that have needs, but run none of them.
  const others = files.filter((file) => !runsRealNodes(file) && file !== "tests/tidy_test.ts");
  const withNeeds = filesReaching(others, { targets: ["tests/gate/needs.ts"], root });
  return [...jobsOf(files.filter(runsRealNodes)), ...jobsOf(withNeeds, "only")];
}

/** The checks, and all tests under `paths`, or else the quick ones. */
export function quickJobs(paths: readonly string[]): Job[] {
  if (paths.length > 0) return [...checks, ...jobsOf(gateFiles([...paths, "tests/tidy_test.ts"]))];
  const slow = gateFiles(tooSlowForQuick);
  const files = gateFiles([...quickPaths, "tests/tidy_test.ts"]);
  return [...checks, ...jobsOf(files.filter((file) => !slow.includes(file)), "without")];
}

/** Builds the scripts, and runs the jobs. */
export async function runGate(jobs: readonly Job[], onDone?: OnDone): Promise<TestReport> {
  console.log(`Building the scripts, then running ${jobs.length} jobs`);
  await makeBundle();
  const waits = ({ name }: Job) => /^tests\/(browser|e2e|pool|release)\//.test(name);
  const isAlone = ({ name }: Job) => wholeMachineTests.includes(name);
  return await runJobs({
    computing: longestFirst(jobs.filter((job) => !waits(job))),
    waiting: longestFirst(jobs.filter((job) => waits(job) && !isAlone(job))),
    alone: jobs.filter(isAlone),
  }, onDone);
}

/** The tests under `paths` one after another, or all. */
export async function runSuites(paths: readonly string[]): Promise<TestReport> {
  if (paths.length === 0) return await runGate(jobsOf(gateFiles(["tests"])));
  await makeBundle();
  return await runTests(paths);
}

/** The gate's files of tests that are at or below these paths, from the root of the checkout. */
export function gateFiles(paths: readonly string[]): string[] {
  const isUnder = (file: string, path: string) =>
    !relative(resolve(root, path), join(root, file)).startsWith("..");
  return testFiles("tests").filter((file) =>
    paths.some((path) => isUnder(file, path)) && !longTests.some((path) => isUnder(file, path))
  );
}

/**
 * Whether a file runs nodes in real time, other than the smoke test. Nodes that share a thread
 * starve on a busy machine unless root raises their priority.
 */
function runsRealNodes(file: string): boolean {
  if (dirname(file) === "tests/pool") return groupOf(file) !== simulatedGroup;
  return /^tests\/(browser|e2e|release)\//.test(file) && file !== "tests/e2e/smoke_test.ts";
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
function jobsOf(files: readonly string[], needs?: Job["needs"]): Job[] {
  return [...Map.groupBy(files, groupOf)].flatMap(([group, tests]): Job[] => {
    if (needs === "only") return [{ name: `${group}, with other programs`, tests, needs }];
    const filesMax = group === simulatedGroup ? simulatedFilesMax : groupFilesMax;
    const parts = Math.ceil(tests.length / filesMax);
    return Array.from({ length: parts }, (_, part) => ({
      name: part === 0 ? group : `${group}, part ${part + 1}`,
      tests: tests.filter((_, index) => index % parts === part),
      needs,
    }));
  });
}

function groupOf(file: string): string {
  const isSimulated = dirname(file) === "tests/pool" &&
    !Deno.readTextFileSync(join(root, file)).includes("Deno.test");
  if (isSimulated) return simulatedGroup;
  return groups.find((group) => file.startsWith(`${group}/`)) ?? file;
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

/** The tab's scripts, which nodes under test serve. */
async function makeBundle(): Promise<void> {
  const args = ["run", "--quiet", "--no-prompt", "-A", "server/apps/package/bundle_main.ts"];
  await new Deno.Command(Deno.execPath(), { args, cwd: root, stdin: "null" }).spawn().status;
}
