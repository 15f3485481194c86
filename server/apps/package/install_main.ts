// `deno task install [--root FOLDER]` installs the command `skyring` as `deno install` does, in
// FOLDER/bin. Such a command only points to its script. So the package goes to FOLDER/lib/skyring
// first, and the checkout may move or go.

import "../launch/task_setup_main.ts";
import { existsSync, readdirSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { readArguments } from "../../platform/program/flags.ts";
import { sayFailure } from "../launch/plain_or_json.ts";
import { userFolder } from "../../platform/program/program.ts";
import { checkout } from "./bundled_folder.ts";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import { flushFiles } from "../../platform/disk/flush.ts";

async function install(): Promise<void> {
  const { flags, operands } = readArguments(Deno.args, { root: "value", help: "switch" });
  if (flags.has("help") || operands.length > 0) {
    console.log("Usage: deno task install [--root FOLDER]\n  Installs the command in FOLDER/bin");
    return Deno.exit(operands.length > 0 ? 2 : 0);
  }
  const given = flags.get("root") || Deno.env.get("DENO_INSTALL_ROOT") || join(homedir(), ".deno");
  const named = resolve(userFolder(), given);
  const root = basename(named) === "bin" ? dirname(named) : named;
  const folder = join(root, "lib", "skyring");
  const script = join(folder, "skyring_main.js");
  if (existsSync(folder) && !existsSync(script)) {
    throw new Error(`Cannot install in ${folder}: it contains other files`);
  }
  console.log(`Building Skyring in ${folder}. This can take a minute or two.`);
  // The installed command stays as it is if the build fails.
  const fresh = `${folder}.new`;
  await deno(["task", "--quiet", "package", fresh], "null");
  await flushFiles(pathsBelow(fresh));
  // Rename the old installation before deleting it. If it were left half deleted, the next install
  // would mistake it for a folder of unrelated files.
  const old = `${folder}.replaced`;
  await removeIfThere(old, { recursive: true });
  if (existsSync(folder)) await Deno.rename(folder, old);
  await Deno.rename(fresh, folder);
  await removeIfThere(old, { recursive: true });
  const rights = ["--allow-all", "--no-config", "--no-lock"];
  await deno([
    "install",
    "--global",
    "--force",
    ...rights,
    "--root",
    root,
    "-n",
    "skyring",
    script,
  ]);
  await flushFiles([folder, ...pathsBelow(join(root, "bin"))]);
}

function pathsBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true }).map((name) => join(folder, String(name)));
}

async function deno(args: string[], stdout: "inherit" | "null" = "inherit"): Promise<void> {
  const command = new Deno.Command(Deno.execPath(), { args, cwd: checkout, stdout });
  const { success } = await command.spawn().status;
  if (!success) throw new Error(`Cannot install: deno ${args[0]} failed; see above`);
}

await install().catch((error) => {
  sayFailure(error, []);
  Deno.exit(1);
});
