// Entry of `deno task ok`, the whole gate: format, lint, types and all tests. Each check counts as
// one in the last line. Every job runs even when another one failed. With `--quick` it runs the
// unit tests and a hundred runs of the simulator in place of all tests, for work in between.

import { explainSkipped, runGate, runQuickGate } from "./run_suites.ts";
import { summaryLine } from "./test_report.ts";

const report = await (Deno.args.includes("--quick") ? runQuickGate() : runGate());
for (const name of report.failed) console.log(`failed: ${name}`);
for (const line of explainSkipped(report)) console.log(line);
console.log(summaryLine(report));
const isExcused = (name: string) =>
  Deno.args.includes("--without-vectors") && /\[needs [^\]]*\bvectors\b/.test(name);
const strict = Deno.args.includes("--no-skipped") && !report.skipped.every(isExcused);
if (strict) console.error("Cannot pass: tests were ignored (see above)");
Deno.exit(report.failed.length === 0 && !strict ? 0 : 1);
