// All tests of the client library. They run in Deno, in Node.js and in a browser.

import { encryptionCases } from "./encryption_cases.ts";
import { fileCases } from "./file_cases.ts";
import { keyCases } from "./key_cases.ts";
import { linkCases } from "./link_cases.ts";
import { setCases } from "./set_cases.ts";
import type { Bench, ClientTest } from "./test_case.ts";
import { poolCases } from "./pool_cases.ts";

export const allCases: readonly ClientTest[] = [
  ...fileCases,
  ...keyCases,
  ...setCases,
  ...poolCases,
  ...linkCases,
  ...encryptionCases,
];

/** Runs them one after another. @returns the name of each, and what went wrong */
export async function runCases(bench: Bench): Promise<readonly (readonly [string, string])[]> {
  const results: (readonly [string, string])[] = [];
  for (const { name, run } of allCases) {
    const failure = await run(bench).then(() => "", (error) => String(error?.stack ?? error));
    results.push([name, failure]);
  }
  return results;
}
