// Entry of `deno task exhaustive`: every repetition of the scenarios that the gate samples.

import { conclude, reportCosts, strictFlags } from "./conclusion.ts";
import { exhaustiveJobs, runGate } from "./run_suites.ts";

const paths = Deno.args.filter((arg) => !strictFlags.includes(arg));
const wrong = paths.find((path) => exhaustiveJobs([path]).length === 0);
if (wrong !== undefined) {
  console.error(
    wrong.startsWith("-")
      ? `Usage: deno task exhaustive [${strictFlags.join("] [")}] [PATH ...]`
      : `Cannot test ${wrong}: no test there repeats a scenario`,
  );
  Deno.exit(2);
}
const report = await runGate(exhaustiveJobs(paths.length > 0 ? paths : ["tests"]), "exhaustive");
reportCosts("exhaustive", report.times ?? []);
Deno.exit(conclude(report, Deno.args));
