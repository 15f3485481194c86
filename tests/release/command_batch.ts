// Runs many commands of a release's command line in one process: command_batch.ts ENTRY LINE...
// Loading the program costs far more than a command does. Each command evaluates ENTRY anew, and
// its output ends with a NUL. The first command that fails ends the process with its exit code.

import { pathToFileURL } from "node:url";

const [entry = "", ...lines] = Deno.args;
const { exit } = Deno;

for (const [index, line] of lines.entries()) {
  let code: number | undefined;
  Object.defineProperty(Deno, "args", { value: line.split(" "), configurable: true });
  Deno.exit = (given = 0) => (code = given) as never;
  await import(`${pathToFileURL(entry)}?${index}`);
  if (code !== 0) {
    console.error(`Failed: ${line}`);
    exit(code ?? 1);
  }
  Deno.stdout.writeSync(Uint8Array.of(0));
}
exit(0);
