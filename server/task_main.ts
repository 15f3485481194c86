// Entry of `deno task node`, `cluster` and `gateway`: the command `skyring`, run from a checkout.
// It loads the command only after Deno's version has been checked, from the build if that is
// current.
//
// The tasks pass --no-code-cache. Deno keeps one compiled form of each built-in module, which is
// valid only for the same V8 flags, so this process and its node would replace each other's.

import "./apps/launch/task_setup_main.ts";
import { pathToFileURL } from "node:url";
import { partFile, quickestOf } from "./platform/program/program.ts";

const source = partFile("server/skyring_main.ts");
const script = quickestOf(source);
const isHelp = Deno.args.includes("--help") || Deno.args.includes("-h");
// The tasks pass --quiet, so Deno says nothing while it downloads and compiles.
if (script === source && !isHelp && Deno.stderr.isTerminal()) {
  console.error(
    "Preparing Skyring: downloading and compiling its packages. Later starts skip this.",
  );
}
await import(pathToFileURL(script).href);
