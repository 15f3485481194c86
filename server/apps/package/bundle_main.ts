// Builds the scripts in `built/` whose sources have changed: bundle_main.ts [browser] [node] [cli].
// The launcher runs this in the background, and the tests run it first. The exit code is 1 if the
// browser scripts cannot be built. Without the others, nodes and commands only start more slowly.

import "../launch/task_setup_main.ts";
import { messageOf } from "../../../shared/base/errors.ts";
import { supervisorGone } from "../launch/supervisor.ts";
import { buildIfMissing } from "./checkout_build.ts";

/** Tests run commands from the package, so they do not need the client. */
const wanted = Deno.args.length > 0 ? Deno.args : ["browser", "node"];
const stopped = new AbortController();
void supervisorGone().then(() => stopped.abort());

for (const name of ["browser", "node", "cli"] as const) {
  if (!wanted.includes(name)) continue;
  try {
    await buildIfMissing(name, stopped.signal);
  } catch (error) {
    if (stopped.signal.aborted) Deno.exit(1);
    if (name === "browser") {
      console.error(`skyring: Cannot build the browser scripts: ${messageOf(error)}`);
      Deno.exit(1);
    }
    // A service would log this at every start of a read-only checkout.
    if (!Deno.stderr.isTerminal()) break;
    console.error(`skyring: Cannot build ${name}, so it starts more slowly: ${messageOf(error)}`);
    break;
  }
}
Deno.exit(0);
