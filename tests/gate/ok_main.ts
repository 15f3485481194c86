// Entry of `deno task ok`: format, lint, types, and all tests that need only Deno. Each check
// counts as one test in the last line. Every job runs even if another one has failed.

import { messageOf } from "../../shared/base/errors.ts";
import { conclude, strictFlags } from "./conclusion.ts";
import { recordSeconds } from "./job_seconds.ts";
import { type Job, root } from "./jobs.ts";
import { changedFiles } from "./references.ts";
import { gateFiles, okJobs, quickJobs, restJobs, runGate } from "./run_suites.ts";
import { emptyReport, joinReports } from "./test_report.ts";

const usage = `Usage: deno task ok [FLAGS]
  --changed[=REF]     only what uncommitted changes, or those since REF, can affect
  --quick [PATH ...]  the checks, and the fast tests or all tests under these paths
  --rest              the other half of .ci/run: tests that need real nodes or other programs
  --record            save the jobs' times in tests/gate/seconds.json
  --report=FILE       add the results to those in this file, and print the sum
  --no-skipped        fail if a test is skipped; --without-vectors excuses those of test vectors`;

const has = (flag: string): boolean => Deno.args.includes(flag);
const valueOf = (flag: string): string | undefined =>
  Deno.args.find((arg) => arg.startsWith(`${flag}=`))?.slice(flag.length + 1);

function chooseJobs(): Job[] {
  const flag = /^--(quick|rest|record|changed|(changed|report)=.+)$/;
  const paths = Deno.args.filter((arg) => !flag.test(arg) && !strictFlags.includes(arg));
  for (const path of paths) {
    if (path.startsWith("-")) throw new Error(usage);
    if (!has("--quick")) throw new Error(`Cannot test ${path}: only --quick takes paths`);
    if (gateFiles([path]).length === 0) {
      throw new Error(`Cannot test ${path}: the gate has no test there`);
    }
  }
  const base = has("--changed") ? "HEAD" : valueOf("--changed");
  if ([has("--quick"), base !== undefined, has("--record")].filter(Boolean).length > 1) {
    throw new Error("Cannot combine --quick, --changed and --record: choose one");
  }
  if (has("--quick") && has("--rest")) throw new Error("Cannot combine --quick and --rest");
  if (has("--quick")) return quickJobs(paths);
  const changed = base === undefined ? undefined : changedFiles(base, root);
  return has("--rest") ? restJobs(changed) : okJobs(changed);
}

let jobs: Job[];
try {
  jobs = chooseJobs();
} catch (error) {
  console.error(messageOf(error));
  Deno.exit(2);
}
const seconds: Record<string, number> = {};
const report = await runGate(jobs, (job, took) => seconds[job.name] = took);
if (has("--record")) recordSeconds(seconds, [...okJobs(), ...restJobs()]);
const runs = [{ ...report, command: has("--rest") ? "ok --rest" : "ok" }];
const reportPath = valueOf("--report");
if (reportPath !== undefined) {
  Deno.writeTextFileSync(reportPath, "", { append: true });
  const saved = Deno.readTextFileSync(reportPath);
  if (saved !== "") runs.unshift(...JSON.parse(saved));
  Deno.writeTextFileSync(reportPath, JSON.stringify(runs));
}
const code = conclude(runs.reduce(joinReports, emptyReport), Deno.args, { runs });
// A change may affect none of the rest.
Deno.exit(jobs.length === 0 && reportPath === undefined ? 0 : code);
