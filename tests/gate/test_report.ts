// What a run of `deno test` did, read from its JUnit report, and the last line of the gate that
// is made of it. Steps inside a test are not counted: the test that holds them is.

import { stripVTControlCharacters } from "node:util";
import type { TestTime } from "./test_times.ts";

const errorCharsMax = 400;

/** Counts and names of one or more runs. */
export interface TestReport {
  readonly passed: number;
  readonly failed: readonly string[];
  /** A short form of each error and its causes, by the name of the failed test. */
  readonly errors: Readonly<Record<string, string>>;
  readonly skipped: readonly string[];
  /** User and system time, including child processes. */
  readonly cpuSeconds?: number;
  /** The same by file and test, for jobs of the gate. */
  readonly times?: readonly TestTime[];
}

/** A report of nothing yet. */
export const emptyReport: TestReport = { passed: 0, failed: [], errors: {}, skipped: [] };

/** Reads a JUnit report as Deno writes it. @throws when the text is not such a report */
export function parseJunit(xml: string): TestReport {
  if (!/<testsuites\b/.test(xml)) throw new Error("Cannot read test report: no <testsuites>");
  const report = { passed: 0, failed: [] as string[], skipped: [] as string[] };
  const errors: Record<string, string> = {};
  // Deno files each test and step under the module that declared it, and those two can differ.
  const cases = [...xml.matchAll(/<testcase name="([^"]*)"[^>]*?(?:\/>|>([\s\S]*?)<\/testcase>)/g)]
    .map((match) => ({ name: unescapeXml(match[1] ?? ""), body: match[2] ?? "" }));
  const names = new Set(cases.map(({ name }) => name));
  for (const { name, body } of cases) {
    if (isStep(name, names)) continue;
    if (/<skipped\b/.test(body)) report.skipped.push(name);
    else if (/<(?:failure|error)\b/.test(body)) {
      report.failed.push(name);
      const steps = cases.filter((step) => step.name.startsWith(`${name} > `) && errorIn(step.body))
        .map((step) => `${step.name.slice(name.length + 1)}: ${errorIn(step.body)}`);
      errors[name] = [errorIn(body), ...steps].join("\n");
    } else report.passed++;
  }
  return { ...report, errors };
}

function errorIn(testCase: string): string {
  const [, attributes = "", text] = /<(?:failure|error)\b([^>]*)>([^<]*)/.exec(testCase) ?? [];
  return shortenError(unescapeXml(text?.trim() || attributes));
}

/** Shortens Deno's error output to one line per error and cause, each with its source location. */
export function shortenError(output: string): string {
  return stripVTControlCharacters(output).split(/^(?=Caused by: )/m).map((error) => {
    const [message = ""] = error.split(/(?:\n.*\n *\^)?\n +at /, 1);
    const location = /\n +at .*file:.*\/([^/\n]+?:\d+)/.exec(error)?.[1];
    const line = message.replace(/\s+/g, " ").trim().slice(0, errorCharsMax);
    return location === undefined ? line : `${line} (${location})`;
  }).join("\n");
}

function isStep(name: string, names: ReadonlySet<string>): boolean {
  for (let at = name.indexOf(" > "); at !== -1; at = name.indexOf(" > ", at + 1)) {
    if (names.has(name.slice(0, at))) return true;
  }
  return false;
}

function unescapeXml(text: string): string {
  const named: Record<string, string> = { lt: "<", gt: ">", quot: '"', apos: "'", amp: "&" };
  return text.replace(/&(lt|gt|quot|apos|amp);/g, (_all, name: string) => named[name] ?? "");
}

/** Two reports as one. @throws never */
export function joinReports(first: TestReport, second: TestReport): TestReport {
  return {
    passed: first.passed + second.passed,
    failed: [...first.failed, ...second.failed],
    errors: { ...first.errors, ...second.errors },
    skipped: [...first.skipped, ...second.skipped],
    cpuSeconds: (first.cpuSeconds ?? 0) + (second.cpuSeconds ?? 0),
    times: [...first.times ?? [], ...second.times ?? []],
  };
}

/** A failed test's name and file, and below them at most `charsMax` characters of its error. */
export function describeFailure(report: TestReport, name: string, charsMax = Infinity): string {
  const file = report.times?.find((time) => time.name === name)?.file;
  const error = report.errors[name]?.slice(0, charsMax);
  const title = `failed: ${name}${file === undefined ? "" : ` (${file})`}`;
  return error ? `${title}\n${error.replace(/^/gm, "  ")}` : title;
}

/** The last line: `N passed, N failed`, and `, N skipped` when there are any. */
export function summaryLine({ passed, failed, skipped }: TestReport): string {
  const ignored = skipped.length === 0 ? "" : `, ${skipped.length} skipped`;
  return `${passed} passed, ${failed.length} failed${ignored}`;
}
