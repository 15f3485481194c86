// The last lines and the exit code of the commands that run tests.

import { remedyOf } from "./needs.ts";
import { describeFailure, summaryLine, type TestReport } from "./test_report.ts";
import {
  costTable,
  recordedTimes,
  saveMeasurements,
  type TestTime,
  type Tier,
} from "./test_times.ts";

/** `--no-skipped` fails a run with ignored tests; `--without-vectors` excuses those of vectors. */
export const strictFlags: readonly string[] = ["--no-skipped", "--without-vectors"];

/** CI may keep only the end of a log, so all errors together must fit into it. */
const errorsCharsMax = 8_000;

/** One of the commands whose results a report adds up. */
type Run = TestReport & { readonly command: string };

/** Saves a run's times, and prints its most expensive files. */
export function reportCosts(tier: Tier, times: readonly TestTime[]): void {
  if (times.length === 0) return;
  saveMeasurements(tier, times);
  console.log(costTable(times, recordedTimes()[tier]));
}

/** Prints ignored tests, failed tests with their errors, and the counts. @returns the exit code */
export function conclude(
  report: TestReport,
  args: readonly string[],
  { runs = [] }: { readonly runs?: readonly Run[] } = {},
): number {
  for (const name of report.skipped) {
    console.log(`ignored: ${name}\n  needs ${remedyOf(name) ?? "no reason"}`);
  }
  for (const name of report.failed) {
    console.log(describeFailure(report, name, errorsCharsMax / report.failed.length));
  }
  const isExcused = (name: string) =>
    args.includes("--without-vectors") && /\[needs [^\]]*\bvectors\b/.test(name);
  const isIncomplete = args.includes("--no-skipped") && !report.skipped.every(isExcused);
  if (isIncomplete) console.error("Cannot pass: tests were ignored (see above)");
  for (const { cpuSeconds = 0, command } of runs.length > 1 ? runs : []) {
    console.log(`${Math.round(cpuSeconds)} CPU seconds in deno task ${command}`);
  }
  console.log(`${Math.round(report.cpuSeconds ?? 0)} CPU seconds in total`);
  console.log(summaryLine(report));
  return report.failed.length === 0 && report.passed > 0 && !isIncomplete ? 0 : 1;
}
