// Where this program lies, where its data lie, and how it starts its parts. There are three forms:
// a checkout, a package of bundled scripts, and a single file made by `deno compile`. Node.js also
// loads this file: see launch.ts.

import { existsSync } from "node:fs";
import { isAbsolute, join, relative, resolve } from "node:path";
import process from "node:process";
import { homedir } from "node:os";
import { fileURLToPath } from "node:url";
import { SkyringError } from "../../../shared/base/errors.ts";
import { builtPathOf, serversBuildOf } from "./built_node.ts";
import { type PathPlaces, readPath, variableValue } from "./typed_values.ts";

/** Whether the program runs from its sources. */
export const isCheckout: boolean = import.meta.url.endsWith(".ts");
/** Whether this is a program that `deno compile` made. Its scripts are inside, not on the disk. */
export const isSingleFile = "Deno" in globalThis && Deno.build.standalone;
/** Whether this is a package of bundled scripts, as npm and the Docker image have it. */
export const isPackage: boolean = !isCheckout && !isSingleFile;

/** The checkout, or the folder of the package. */
export const programFolder: string = resolve(
  fileURLToPath(new URL(isCheckout ? "../../.." : ".", import.meta.url)),
);

/** Node.js tells the command `service` in this variable how npm's command was called, as JSON. */
export const npmCommandVariable = "SKYRING_NPM_COMMAND";
/** The variable in which a Windows service gets the path of its log file. */
export const serviceLogVariable = "SKYRING_SERVICE_LOG";

const programs = {
  node: "server/main.ts",
  cluster: "server/apps/cluster/main.ts",
  gateway: "server/apps/gateway/main.ts",
  edge: "server/apps/edge/main.ts",
  service: "server/apps/service/main.ts",
} as const;

/** Programs with flags of their own. All other verbs belong to the command line client. */
export type ProgramName = keyof typeof programs;

/** Whether a word of the command line names a program. @throws never */
export function isProgramName(word: string | undefined): word is ProgramName {
  return word !== undefined && Object.hasOwn(programs, word);
}

/** The file of a program. @throws never */
export function programFile(name: ProgramName): string {
  return partFile(programs[name]);
}

/** The file of the command line client. @throws never */
export function clientFile(): string {
  return partFile("server/apps/cli/main.ts");
}

/** A file of this program by its path in the checkout. The package has it without `server/`. */
export function partFile(path: string): string {
  const place = isCheckout ? path : path.replace(/^server\/(.*)\.ts$/, "$1.js");
  return join(programFolder, place);
}

/**
 * Arguments of Deno that start a part now, with these permissions. A single file has all of them.
 * Do not store the result: it may name a build, which the next one deletes.
 */
export function partArguments(file: string, rights: readonly string[]): string[] {
  return storableArguments(quickestOf(file), rights);
}

/** Like partArguments(), but they name `file` itself, and so remain valid after an upgrade. */
export function storableArguments(file: string, rights: readonly string[]): string[] {
  // A package needs nothing from a deno.json or package.json in the folders above it.
  const alone = isCheckout ? [] : ["--no-config", "--no-lock"];
  return isSingleFile ? [file] : ["run", "--quiet", ...alone, ...rights, file];
}

/** A script that does the same as this file, and starts sooner if one was built. */
export function quickestOf(file: string): string {
  const inServer = relative(join(programFolder, "server"), file);
  if (!isCheckout || inServer.startsWith("..") || isAbsolute(inServer)) return file;
  const built = file === clientFile()
    ? builtPathOf(programFolder, "cli")
    : join(serversBuildOf(programFolder), inServer.replace(/\.ts$/, ".js"));
  return existsSync(built) ? built : file;
}

/** The part that a single file was started for; see partArguments(). @throws never */
export function askedPart(): string | undefined {
  const [first] = process.argv.slice(2);
  return isSingleFile && first?.startsWith(programFolder) ? first : undefined;
}

/** This process's arguments without the name of the program or part. @throws never */
export function ownArguments(): readonly string[] {
  const args = process.argv.slice(2);
  return isProgramName(args[0]) || askedPart() !== undefined ? args.slice(1) : args;
}

/**
 * The folder that holds `data/` and `skyring.json`: SKYRING_HOME, else the checkout, else the
 * user's folder for the data of programs. @throws {SkyringError} bad_setting
 */
export function homeFolder(): string {
  const text = variableValue(process.env.SKYRING_HOME);
  if (text === undefined) return isCheckout ? programFolder : userDataFolder();
  const read = readPath(text, pathPlaces());
  if ("path" in read) return read.path;
  throw new SkyringError("bad_setting", `Cannot use SKYRING_HOME "${text}": ${read.doubt}`);
}

/** The user's folder, which is not the current one: the tasks run in the checkout. */
export function userFolder(): string {
  return process.env.SKYRING_CWD || process.cwd();
}

/** Where the paths start that the user gave to this process. */
export function pathPlaces(): PathPlaces {
  return { userFolder: userFolder(), tildeFolder: homedir, exists };
}

function exists(path: string): boolean {
  try {
    return existsSync(path);
  } catch {
    return false; // the launcher lets a node see each path that it has found
  }
}

/**
 * The folder for Skyring's data of this user, or of the user with another home folder.
 * Source: the XDG Base Directory Specification, and the habits of macOS and Windows
 */
export function userDataFolder(othersHome?: string): string {
  const { XDG_DATA_HOME, LOCALAPPDATA } = process.env;
  const home = othersHome ?? homedir();
  if (process.platform === "win32") return join(LOCALAPPDATA || home, "skyring");
  if (process.platform === "darwin") return join(home, "Library/Application Support/skyring");
  // The specification says to ignore a relative path.
  const isSet = othersHome === undefined && XDG_DATA_HOME?.startsWith("/");
  return join(isSet && XDG_DATA_HOME || join(home, ".local/share"), "skyring");
}
