// What the gate runs: the checks, the quick tests by group, and each file of tests with real
// processes by itself. It finds all tests by their names, but for those of long_tests.ts.

import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { longestFirst, recordSeconds } from "./job_seconds.ts";
import { type Job, type OnDone, runJobs, runTests } from "./jobs.ts";
import { longTests } from "./long_tests.ts";
import type { TestReport } from "./test_report.ts";

const types: Job = { name: "types", check: ["check", "--quiet", "server", "shared", "web"] };
const checks: readonly Job[] = [
  { name: "lint", check: ["lint", "--quiet"] },
  { name: "format", check: ["fmt", "--check", "--quiet"] },
];
/** Four seeds of each profile and story: 100 runs. */
const simulator: Job = {
  name: "100 runs of the simulator",
  check: ["run", "--no-prompt", "--no-check", "-A", "tests/sim/main.ts", "--runs", "4"],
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
  "tests/unit",
  "tests/contract",
  "tests/client",
  "tests/http",
  "tests/aged",
  "tests/gate",
];
/** What `--quick` runs without paths, chosen from seconds.json to take about three minutes. */
const quickPaths = ["tests/unit", "tests/gate", "tests/manual", "tests/http/rights_table_test.ts"];
const tooSlowForQuick = [
  "tests/unit/server/apps",
  "tests/unit/server/engine/cluster/consensus",
  "tests/unit/server/platform",
];
const root = fileURLToPath(new URL("../..", import.meta.url));

/** The whole gate. With `records`, it saves the seconds. @throws when a run leaves no report */
export async function runGate({ records }: { readonly records: boolean }): Promise<TestReport> {
  const seconds: Record<string, number> = {};
  const report = await runAllTests(
    [types, simulator, ...checks],
    (job, took) => seconds[job.name] = took,
  );
  if (records) recordSeconds(seconds);
  return report;
}

/** The checks, and the tests under `paths` or else the quick ones. @throws as runGate() */
export async function runQuickGate(paths: readonly string[]): Promise<TestReport> {
  await makeBundle();
  const tests = jobsOf(gateFiles([...paths.length > 0 ? paths : quickPaths, "tests/tidy_test.ts"]))
    .filter(({ name }) => paths.length > 0 || !tooSlowForQuick.includes(name));
  return await runJobs({
    computing: [],
    waiting: longestFirst([types, ...tests, ...checks]),
  });
}

/** The tests under `paths` one after another, or all. @throws as runGate() */
export async function runSuites(paths: readonly string[]): Promise<TestReport> {
  if (paths.length === 0) return await runAllTests([]);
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

async function runAllTests(before: readonly Job[], onDone?: OnDone): Promise<TestReport> {
  await makeBundle();
  const files = gateFiles(["tests"]);
  const waits = (path: string) => /^tests\/(browser|e2e|pool|release)\//.test(path);
  return await runJobs({
    computing: longestFirst([...before, ...jobsOf(files.filter((path) => !waits(path)))]),
    waiting: longestFirst(jobsOf(files.filter(waits))),
  }, onDone);
}

/** A job for each group that has some of the files, and for each file of no group. */
function jobsOf(files: readonly string[]): Job[] {
  const nameOf = (file: string) => groups.find((group) => file.startsWith(`${group}/`)) ?? file;
  const jobs = Map.groupBy(files, nameOf);
  return [...jobs].map(([name, tests]) => ({ name, tests }));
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
