// Runs inside a job's process. It loads the job's test files, registers the tests that the job
// selects, and measures the CPU time of each. All files share the process, so only this module can
// tell which file a test and its time belong to.

import process from "node:process";
import { needsMark } from "./needs.ts";
import type { Half, TestTime } from "./test_times.ts";

/** What a job's process does. */
export interface JobPlan {
  /** Runs only the tests of this half of the gate. By default, all tests run. */
  readonly half?: Half | undefined;
  /** The names of the tests that `deno task ok` leaves to the other half, by file. */
  readonly slow: Readonly<Record<string, readonly string[]>>;
  /** Runs only the tests whose names contain this text. */
  readonly filter?: string | undefined;
  /** The file to which one TestTime per line is appended. */
  readonly timesPath: string;
}

/** Linux reports times in hundredths of a second. Source: proc(5), `cutime` and `cstime` */
const ticksPerSecond = 100;

// Tests replace these functions, and some leave that to the end of the process.
const { readTextFileSync, writeTextFileSync } = Deno;
const cpuUsage = process.cpuUsage.bind(process);
const now = performance.now.bind(performance);

/** Loads each file with its function, and registers the tests that the plan selects. */
export async function loadTests(
  plan: JobPlan,
  loaders: Readonly<Record<string, () => Promise<unknown>>>,
): Promise<void> {
  const register = Deno.test;
  for (const [file, load] of Object.entries(loaders)) {
    Deno.test = Object.assign((...args: unknown[]) => {
      const { name, fn, ...options } = definitionOf(args);
      if (isSelected(plan, { file, name })) {
        register({ ...options, name, fn: measured(fn, { file, name, path: plan.timesPath }) });
      }
    }, register);
    await load();
  }
  Deno.test = register;
}

function isSelected(plan: JobPlan, { file, name }: { file: string; name: string }): boolean {
  const isRest = name.includes(needsMark) || plan.slow[file]?.includes(name) === true;
  const isOwnHalf = plan.half === undefined || isRest === (plan.half === "rest");
  return isOwnHalf && name.includes(plan.filter ?? "");
}

/** Deno.test() takes a name, options and a function, in several combinations. */
function definitionOf(args: readonly unknown[]): Deno.TestDefinition {
  const parts = args.map((arg) => {
    if (typeof arg === "string") return { name: arg };
    return typeof arg === "function" ? { fn: arg } : arg;
  });
  const definition = Object.assign({}, ...parts);
  return { name: definition.fn.name, ...definition };
}

function measured(
  test: Deno.TestDefinition["fn"],
  { file, name, path }: { file: string; name: string; path: string },
): Deno.TestDefinition["fn"] {
  return async (context) => {
    const [cpuBefore, msBefore] = [cpuSeconds(), now()];
    try {
      await test(context);
    } finally {
      const [cpu, wall] = [cpuSeconds() - cpuBefore, (now() - msBefore) / 1_000];
      const time: TestTime = { file, name, cpu, wall };
      writeTextFileSync(path, `${JSON.stringify(time)}\n`, { append: true });
    }
  };
}

/** The CPU time of this process. On Linux, it includes the child processes that have ended. */
function cpuSeconds(): number {
  const { user, system } = cpuUsage();
  const own = (user + system) / 1e6;
  if (Deno.build.os !== "linux") return own;
  const stat = readTextFileSync("/proc/self/stat");
  const [childUser, childSystem] = stat.slice(stat.lastIndexOf(")") + 2).split(" ").slice(13, 15);
  return own + (Number(childUser) + Number(childSystem)) / ticksPerSecond;
}
