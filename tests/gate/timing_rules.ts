// Finds the usual ways in which a test of the gate comes to depend on the speed of its machine.

import { longTests } from "./long_tests.ts";
import type { Source, Violation } from "./source_tree.ts";

const exempt = ["tests/bench/", "tests/gate/", "tests/sim/", ...longTests];
/** Their limits separate streaming from buffering, or a leak from none, by a wide margin. */
const memoryTests = [
  "tests/browser/webkit_test.ts",
  "tests/e2e/gateway_pool_test.ts",
  "tests/unit/server/api/http/xml_test.ts",
  "tests/unit/shared/base/recent_map_test.ts",
];
/** A shorter timeout can expire on a busy machine. */
const timeoutMsMin = 30_000;

/** Measurements and short timeouts in test files. Files that use virtual time may limit time. */
export function machineDependence(sources: readonly Source[]): Violation[] {
  return sources.flatMap(({ path, text }) => {
    if (!path.endsWith("_test.ts") || exempt.some((start) => path.startsWith(start))) return [];
    const isVirtual = /\/(simulate|virtual_time)\.ts"/.test(text);
    return text.split("\n").flatMap((code, index) => {
      const isDependent = /\b(cpuUsage|hrtime)\b/.test(code) ||
        (!memoryTests.includes(path) && measuresMemory(code)) || (!isVirtual && limitsTime(code));
      const message = "depends on the machine: count calls, wait for an event or use virtual time";
      return isDependent ? [{ path, line: index + 1, message }] : [];
    });
  });
}

function measuresMemory(code: string): boolean {
  return /\b(memoryUsage|residentBytesOf|peakMemory\w*|peakBytes)\(/.test(code);
}

function limitsTime(code: string): boolean {
  const timeout = /(?:AbortSignal\.timeout\(|withinMs: )([\d_]+)(?=[,)]| \})/.exec(code)?.[1];
  return Number(timeout?.replaceAll("_", "")) < timeoutMsMin ||
    /\bok\((performance|Date)\.now\(\) - \w+ </.test(code);
}
