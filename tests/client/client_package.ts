// The tests of the client library as one script, for runtimes other than Deno.

import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Runs `use` with a folder that has `cases.js`. */
export async function withClientCases(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-client-" });
  try {
    const cases = join(root, "tests/client/all_cases.ts");
    await run(folder, ["bundle", "--platform", "browser", "-o", `${folder}/cases.js`, cases]);
    await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Runs Deno, or another program. @returns its output @throws with all that it printed */
export async function run(
  cwd: string,
  args: readonly string[],
  program = Deno.execPath(),
): Promise<string> {
  const output = await new Deno.Command(program, { args: [...args], cwd, stdin: "null" }).output();
  const [out, err] = [output.stdout, output.stderr].map((bytes) => new TextDecoder().decode(bytes));
  if (output.success) return out ?? "";
  throw new Error(`Cannot run ${program} ${args.join(" ")}:\n${out}\n${err}`);
}
