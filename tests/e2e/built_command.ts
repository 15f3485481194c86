// Runs the command `skyring` from the npm package, as users do. A process loads the package in a
// third of the time that the sources take. terminal_test.ts covers the tasks of a checkout.
//
// Each state of the sources has its own package in built/tested/, which is never modified once it
// has that name. Test processes can therefore share it, and none can see a stale or partial one.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { stampOf } from "../../server/platform/program/built_node.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const packages = join(root, "built", "tested");
/** Tests that started before the latest edits may still be running from an earlier package. */
const earlierPackagesKept = 4;
const allPermissions: readonly string[] = ["--allow-all"];

/** The options of a process, and those of the user who runs it. */
export interface SkyringOptions extends Omit<Deno.CommandOptions, "args"> {
  /** The user's SKYRING_HOME, which holds the login. It is also the default current folder. */
  readonly home: string;
  /** Runs only the command line client, in Deno's sandbox with these flags. */
  readonly permissions?: readonly string[];
}

/** The exit code, standard output and standard error of a command. */
export interface CommandResult {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

let packageFolder: string | undefined;

/**
 * The folder of the package for the current sources. Callers must not modify it. If it is missing,
 * this blocks for the build, so the gate calls it before any test.
 * @throws if the build fails
 */
export function builtPackage(): string {
  while (packageFolder === undefined) {
    const folder = currentFolder();
    if (existsSync(folder)) packageFolder = folder;
    else build(folder);
  }
  return packageFolder;
}

/** Deno's arguments to run the packaged form of `entry`, such as "server/apps/edge/main.ts". */
export function builtArguments(entry: string, permissions = allPermissions): string[] {
  const script = join(builtPackage(), entry.replace(/^server\/(.*)\.ts$/, "$1.js"));
  return ["run", "--quiet", "--no-prompt", "--no-config", "--no-lock", ...permissions, script];
}

/** The program and arguments that the word `skyring` stands for. */
export function skyringProgram(): string[] {
  return [Deno.execPath(), ...builtArguments("server/skyring_main.ts")];
}

/** Writes an executable `skyring` into `binFolder`, for shells that have it on their PATH. */
export function installSkyring(binFolder: string): void {
  const words = skyringProgram().map((word) => `'${word.replaceAll("'", "'\\''")}'`);
  const script = `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`;
  Deno.writeTextFileSync(join(binFolder, "skyring"), script, { mode: 0o755 });
}

/** The command `skyring ARGS`, not yet started. By default, it has no input and piped output. */
export function skyringCommand(
  args: readonly string[],
  { home, permissions, env, ...options }: SkyringOptions,
): Deno.Command {
  const entry = permissions === undefined ? "server/skyring_main.ts" : "server/apps/cli/main.ts";
  return new Deno.Command(Deno.execPath(), {
    args: [...builtArguments(entry, permissions), ...args],
    cwd: home,
    env: { SKYRING_HOME: home, SKYRING_NODE: "", SKYRING_TOKEN: "", ...env },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
    ...options,
  });
}

/** Runs `skyring ARGS` until it exits, with any exit code. */
export async function runSkyring(
  args: readonly string[],
  options: SkyringOptions,
): Promise<CommandResult> {
  const { code, stdout, stderr } = await skyringCommand(args, options).output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

function currentFolder(): string {
  return join(packages, stampOf(root, ["server", "shared", "web"]));
}

function build(folder: string): void {
  Deno.mkdirSync(packages, { recursive: true });
  using lock = Deno.openSync(join(packages, "lock"), { create: true, write: true });
  lock.lockSync(true);
  if (existsSync(folder)) return;
  const unfinished = join(packages, "unfinished");
  const { success, stderr } = new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "package", unfinished],
    cwd: root,
    stdin: "null",
  }).outputSync();
  if (!success) throw new Error(`Cannot build the package: ${new TextDecoder().decode(stderr)}`);
  // After an edit during the build, the package may mix two states of the sources.
  if (currentFolder() !== folder) return;
  removeOldPackages();
  Deno.renameSync(unfinished, folder);
}

function removeOldPackages(): void {
  const builtAt = (folder: string) => Deno.statSync(folder).mtime?.getTime() ?? 0;
  const newestFirst = [...Deno.readDirSync(packages)]
    .filter(({ name }) => /^[0-9a-f]+$/.test(name))
    .map(({ name }) => join(packages, name))
    .sort((one, other) => builtAt(other) - builtAt(one));
  for (const old of newestFirst.slice(earlierPackagesKept)) {
    Deno.removeSync(old, { recursive: true });
  }
}
