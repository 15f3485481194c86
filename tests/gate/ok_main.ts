// Entry of `deno task ok`, the whole gate: format, lint, types and all tests. Each check counts as
// one in the last line. Every job runs even when another one failed.
//
//   deno task ok --quick            the checks, the table of permissions and most unit tests
//   deno task ok --quick PATH ...   the checks, and the gate's tests under these paths
//   deno task ok --record           the whole gate; saves the seconds of its jobs in seconds.json

import { conclude, strictFlags } from "./conclusion.ts";
import { gateFiles, runGate, runQuickGate } from "./run_suites.ts";

const isQuick = Deno.args.includes("--quick");
const records = Deno.args.includes("--record");
const flags = [isQuick ? "--quick" : "--record", ...strictFlags];
const paths = Deno.args.filter((arg) => !flags.includes(arg));
for (const path of paths) {
  if (isQuick && gateFiles([path]).length > 0) continue;
  const why = isQuick ? "the gate has no test there" : "only --quick takes paths";
  console.error(`Cannot test ${path}: ${why}`);
  Deno.exit(2);
}
Deno.exit(conclude(await (isQuick ? runQuickGate(paths) : runGate({ records })), Deno.args));
