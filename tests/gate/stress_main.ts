// Entry of `deno task stress`: repeats the new or changed test files, or those that are named.

import { parseArgs } from "node:util";
import { messageOf } from "../../shared/base/errors.ts";
import { conclude } from "./conclusion.ts";
import { root } from "./jobs.ts";
import { changedFiles } from "./references.ts";
import { buildFor, gateFiles } from "./run_suites.ts";
import { runStress, type StressJobs, stressJobs } from "./stress.ts";

const usage = `Usage: deno task stress [--changed=REF] [--filter=TEXT] [PATH ...]
Runs tests five times under load, and simulated or randomized ones with 20 seeds.
  PATH           the tests in this file or folder; by default, test files with uncommitted changes
  --changed=REF  the test files that have changed since REF
  --filter=TEXT  only tests whose names contain this text`;

function chooseJobs(): StressJobs {
  const { values: { changed, filter }, positionals: paths } = parseArguments();
  const empty = paths.find((path) => gateFiles([path]).length === 0);
  if (empty !== undefined) throw new Error(`Cannot stress ${empty}: the gate has no test there`);
  const base = changed ?? (paths.length === 0 ? "HEAD" : undefined);
  const changes = base === undefined ? [] : changedFiles(base, root);
  const files = gateFiles([...paths, ...changes]);
  const others = changes.filter((path) => /^tests\/.*\.tsx?$/.test(path) && !files.includes(path));
  if (others.length > 0) {
    console.log(
      `These are not tests of the gate, so name those that use them: ${others.join(" ")}`,
    );
  }
  if (files.length === 0) {
    throw new Error(`Cannot stress: no test file has changed since ${base}. Name one, or a REF.`);
  }
  return stressJobs(files, filter);
}

function parseArguments() {
  const options = { changed: { type: "string" }, filter: { type: "string" } } as const;
  const args = Deno.args.map((arg) => arg === "--changed" ? "--changed=HEAD" : arg);
  try {
    return parseArgs({ args, options, allowPositionals: true });
  } catch (cause) {
    throw new Error(usage, { cause });
  }
}

let jobs: StressJobs;
try {
  jobs = chooseJobs();
} catch (error) {
  console.error(messageOf(error));
  Deno.exit(2);
}
console.log(`${jobs.loaded.length} runs under load, then ${jobs.seeded.length} with other seeds`);
await buildFor([...jobs.loaded, ...jobs.seeded].flatMap(({ tests = [] }) => tests));
const report = await runStress(jobs);
if (report.passed + report.failed.length === 0) console.error("Cannot stress: no test has run");
Deno.exit(conclude(report, ["--no-skipped"]));
