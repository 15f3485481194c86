// Entry of `deno task ok`: format, lint, types, the fast unit tests and the smoke test. Each check
// counts as one test in the last line. Every job runs even if another one has failed.

import { messageOf } from "../../shared/base/errors.ts";
import { conclude, reportCosts, strictFlags } from "./conclusion.ts";
import { type Job, root } from "./jobs.ts";
import { changedFiles } from "./references.ts";
import { gateFiles, isSortedByTime, okJobs, quickJobs, restJobs, runGate } from "./run_suites.ts";
import { shardOf } from "./shards.ts";
import { emptyReport, joinReports } from "./test_report.ts";
import { recordedTimes, recordTimes } from "./test_times.ts";

const usage = `Usage: deno task ok [FLAGS]
  --changed[=REF]     only what uncommitted changes, or those since REF, can affect
  --quick [PATH ...]  the checks, and the fast unit tests or all tests under these paths
  --rest              the other half of .ci/run: all other tests of the gate
  --shard=N/M         only part N of M parts that have about the same recorded cost
  --record            run nothing; copy the latest runs' times to tests/gate/times.json
  --report=FILE       add the results to those in this file, and print the sum
  --no-skipped        fail if a test is skipped; --without-vectors excuses those of test vectors`;

const has = (flag: string): boolean => Deno.args.includes(flag);
const valueOf = (flag: string): string | undefined =>
  Deno.args.find((arg) => arg.startsWith(`${flag}=`))?.slice(flag.length + 1);

function chooseJobs(): Job[] {
  const flag = /^--(quick|rest|record|changed|(changed|report|shard)=.+)$/;
  const paths = Deno.args.filter((arg) => !flag.test(arg) && !strictFlags.includes(arg));
  for (const path of paths) {
    if (path.startsWith("-")) throw new Error(usage);
    if (!has("--quick")) throw new Error(`Cannot test ${path}: only --quick takes paths`);
    if (gateFiles([path]).length === 0) {
      throw new Error(`Cannot test ${path}: the gate has no test there`);
    }
  }
  const base = has("--changed") ? "HEAD" : valueOf("--changed");
  if (has("--record") && Deno.args.length > 1) {
    throw new Error("Cannot combine --record with other flags: run it after the tests");
  }
  if (has("--quick") && base !== undefined) throw new Error("Cannot combine --quick and --changed");
  if (has("--quick") && has("--rest")) throw new Error("Cannot combine --quick and --rest");
  if (has("--quick")) return quickJobs(paths);
  const changed = base === undefined ? undefined : changedFiles(base, root);
  return has("--rest") ? restJobs(changed) : okJobs(changed);
}

/** @returns the exit code */
function record(): number {
  const names = [...okJobs(), ...restJobs()].flatMap(({ name, tests }) => tests ?? name);
  const count = recordTimes({ names: new Set(names), isSorted: isSortedByTime });
  if (count === 0) console.error("Cannot record times: run .ci/run in this checkout first");
  else console.log(`Recorded the times of ${count} files and checks in tests/gate/times.json`);
  return count === 0 ? 1 : 0;
}

const tier = has("--rest") ? "rest" : "ok";
let jobs: Job[];
try {
  jobs = shardOf(chooseJobs(), { shard: valueOf("--shard"), recorded: recordedTimes()[tier] });
} catch (error) {
  console.error(messageOf(error));
  Deno.exit(2);
}
if (has("--record")) Deno.exit(record());
const report = await runGate(jobs, tier);
// With paths, --quick mixes the two halves.
if (!has("--quick")) reportCosts(tier, report.times ?? []);
const runs = [{ ...report, command: has("--rest") ? "ok --rest" : "ok" }];
const reportPath = valueOf("--report");
if (reportPath !== undefined) {
  Deno.writeTextFileSync(reportPath, "", { append: true });
  const saved = Deno.readTextFileSync(reportPath);
  if (saved !== "") runs.unshift(...JSON.parse(saved));
  Deno.writeTextFileSync(reportPath, JSON.stringify(runs));
}
const total = runs.reduce(joinReports, emptyReport);
const code = conclude(total, Deno.args, { runs });
// A change may affect none of the rest, and a shard may be empty.
Deno.exit(jobs.length === 0 && total.failed.length === 0 ? 0 : code);
