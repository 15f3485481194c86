// The npm package of the client library and its tests as one script, made for a test of its own.

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { testLockPath } from "../gate/lock_files.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Runs `use` with a folder that has the package in `client/`, and `cases.js`. */
export async function withClientPackage(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-client-" });
  try {
    await run(folder, [
      "run",
      "-A",
      `--lock=${join(root, testLockPath)}`,
      join(root, "tests/release/client_package_main.ts"),
      `${folder}/client`,
    ]);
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
