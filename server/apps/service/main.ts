// Entry of `skyring service`: see service_command.ts.

import { printable } from "../../../shared/base/visible.ts";
import { failureOf } from "../../command/cli_failure.ts";
import { ownArguments } from "../../platform/program/program.ts";
import { runService } from "./service_command.ts";

try {
  Deno.exit(await runService(ownArguments()));
} catch (error) {
  const { message, exitCode } = failureOf(error);
  if (Deno.args.includes("--json")) console.log(JSON.stringify({ error: { message } }));
  console.error(`skyring: ${printable(message)}`);
  Deno.exit(exitCode);
}
