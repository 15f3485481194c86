// Builds a checkout's scripts while its nodes run. The launcher does this, because a node may start
// no program and cannot write to the checkout.
//
// The browser scripts come first, since pages wait for them. A marker file exists during that step,
// so a node can tell a running build from one that failed. The other scripts only speed up later
// starts and commands. Each builder exits when the launcher does, and the next start tries again.

import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { messageOf } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import {
  buildMarkerVariable,
  type BuildName,
  builtPathOf,
} from "../../platform/program/built_node.ts";
import { partFile, programFolder } from "../../platform/program/program.ts";
import { supervisedVariable } from "./supervisor.ts";

/** Checking the other scripts reads every source's timestamp, which must not delay the start. */
const laterStepsAfterMs = 1_000;

/** Starts the build and returns at once. Call it before any node starts. @throws never */
export function buildInBackground(): void {
  buildAll().catch((error) => {
    console.error(`skyring: Cannot build the browser scripts: ${messageOf(error)}`);
  });
}

async function buildAll(): Promise<void> {
  if (!isBuilt("browser")) {
    using _marker = createMarker();
    if (!await runBuilder(["browser"])) return;
  }
  // Services and tests start the command directly. They should not spend time on the other scripts.
  if (!Deno.mainModule.endsWith("/task_main.ts")) return;
  await waitFor(laterStepsAfterMs);
  if (!isBuilt("node") || !isBuilt("cli")) await runBuilder(["node", "cli"]);
}

function isBuilt(name: BuildName): boolean {
  return existsSync(builtPathOf(programFolder, name));
}

/** Creates this launcher's marker, whose path the nodes inherit. @throws in a read-only checkout */
function createMarker(): Disposable {
  const folder = join(programFolder, "built");
  Deno.mkdirSync(folder, { recursive: true });
  const path = Deno.makeTempFileSync({ dir: folder, prefix: "pending-" });
  process.env[buildMarkerVariable] = path;
  const remove = () => existsSync(path) && Deno.removeSync(path);
  process.on("exit", remove);
  return { [Symbol.dispose]: remove };
}

/** @returns whether the builder succeeded. It prints its own errors. */
async function runBuilder(args: readonly string[]): Promise<boolean> {
  const builder = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "-A", partFile("server/apps/package/bundle_main.ts"), ...args],
    env: { [supervisedVariable]: "launcher" },
    stdin: "piped",
    stdout: "null",
  }).spawn();
  const { success } = await builder.status;
  await builder.stdin.close().catch(() => undefined); // The pipe may be broken already.
  return success;
}
