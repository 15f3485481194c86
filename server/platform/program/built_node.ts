// The names of a checkout's scripts in `built/`. Deno needs three times as long to load a node from
// its two thousand source files, and browsers cannot load the sources at all. Each name contains a
// stamp of the sources, so a script of earlier sources is never run or served.
// server/apps/package/checkout_build.ts builds them.

import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** The variable that gives a node the path of a file which exists while its launcher builds. */
export const buildMarkerVariable = "SKYRING_BUILD_MARKER";

const allSources = ["server", "shared", "web"];
/** For each build, the folders of its sources, and the end of its path after the stamp. */
const builds = {
  browser: { folders: ["shared", "web"], suffix: ".json" },
  node: { folders: allSources, suffix: "" },
  cli: { folders: allSources, suffix: "/main.js" },
} as const;
const buildSettings = ["deno.json", "deno.lock", "server/apps/package/checkout_build.ts"];
/**
 * The build folder from which this code runs, if any. A build points each module's URL at its
 * source file, so only the directory name shows where the script really is.
 */
const ownBuild = /^.*[/\\]built[/\\]node-[0-9a-f]{16}/.exec(import.meta.dirname ?? "")?.[0];
const justChosenMs = 2_000;

/** The browser scripts in one file, a folder with the servers, or the command line client. */
export type BuildName = keyof typeof builds;

/** The path of a build of the current sources, which may not exist yet. @throws system errors */
export function builtPathOf(checkout: string, name: BuildName): string {
  const { folders, suffix } = builds[name];
  return join(checkout, "built", `${name}-${stampOf(checkout, folders)}${suffix}`);
}

/** The folder of the servers' build of the current sources. @throws system errors */
export function serversBuildOf(checkout: string): string {
  // `deno task` has just found this build current. Checking again would stat every source file.
  const isJustChosen = ownBuild !== undefined && performance.now() < justChosenMs;
  return isJustChosen ? ownBuild : builtPathOf(checkout, "node");
}

/**
 * Returns a thread's built script, which loads faster than its source. Returns the source if the
 * script is missing, as after a newer build has deleted it. @throws never
 */
export function quickestThreadOf(source: URL): URL {
  if (ownBuild === undefined) return source;
  const inServer = relative(join(ownBuild, "../../server"), fileURLToPath(source));
  const built = join(ownBuild, inServer.replace(/\.ts$/, ".js"));
  return existsSync(built) ? pathToFileURL(built) : source;
}

/**
 * A hash of the sources' names, sizes and modification times, which is faster than reading them.
 * @returns 16 hexadecimal digits @throws system errors
 */
export function stampOf(checkout: string, folders: readonly string[]): string {
  const lines: string[] = [];
  const note = (path: string): void => {
    const { size, mtime } = Deno.statSync(`${checkout}/${path}`);
    lines.push(`${path} ${size} ${mtime?.getTime()}`);
  };
  const walk = (folder: string): void => {
    for (const { name, isDirectory } of Deno.readDirSync(`${checkout}/${folder}`)) {
      if (isDirectory) walk(`${folder}/${name}`);
      else if (!name.startsWith(".")) note(`${folder}/${name}`);
    }
  };
  for (const folder of folders) walk(folder);
  for (const path of buildSettings) note(path);
  return hashOf(lines.sort().join("\n"));
}

/** Two FNV-1a hashes with different multipliers. Loading node:crypto would take longer. */
function hashOf(text: string): string {
  let [high, low] = [0x811c9dc5, 0x811c9dc5];
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    high = Math.imul(high ^ code, 0x01000193);
    low = Math.imul(low ^ code, 0x5bd1e995);
  }
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
}
