// The Deno that runs Skyring: where it is, whether it is new enough, and how to start it.
// Node.js and old versions of Deno load this file, too.

import { spawn, spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { constants } from "node:os";
import process from "node:process";
import { SkyringError } from "../../../shared/base/errors.ts";
import { askToStop, onStopSignals } from "../../platform/work/system.ts";

/** The version that the gate runs, and that packages bring with them. */
export const denoVersion = "2.9.11";
const [majorMin, minorMin] = [2, 9];
const probeMsMax = 30_000;
/** With these and the path of a bundled script, Deno parses it into its cache. */
export const parseArguments: readonly string[] = ["cache", "--quiet", "--no-config", "--no-lock"];

const isDeno = "Deno" in globalThis;
/** A second signal within this time is the same Ctrl-C, which `deno task` has forwarded. */
const echoMs = 700;
/** Exit code of a shell for a program that Ctrl-C ended. */
const interruptedCode = 130;

/** A program that runs in Deno. */
export interface DenoChild {
  readonly pid: number | undefined;
  /** Its exit code. It rejects when Deno cannot be started. */
  readonly ended: Promise<number>;
}

/** This Deno; in Node.js, that of the package `deno` beside this one, or the one on the path. */
export function denoPath(): string {
  return isDeno ? process.execPath : packagedDeno() ?? "deno";
}

function packagedDeno(): string | undefined {
  try {
    // Its own command is a script of Node.js, which would not pass signals on.
    return createRequire(import.meta.url)("deno/install_api.cjs").runInstall();
  } catch {
    return undefined; // npm has no Deno for this system, or was told to leave it out
  }
}

/** Refuses a Deno that is missing or too old. @throws {SkyringError} bad_setting */
export function requireNewDeno(): void {
  if (!isDeno && packagedDeno() !== undefined) return;
  const version = isDeno ? Deno.version.deno : /^deno (\S+)/.exec(outputOf(["--version"]))?.[1];
  const [major = 0, minor = 0] = version?.split(".").map(Number) ?? [];
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return;
  const state = version === undefined
    ? "Deno is not on the PATH: get it from https://deno.com"
    : `this is Deno ${version}: run "deno upgrade"`;
  const needed = `Deno ${majorMin}.${minorMin} or later`;
  throw new SkyringError("bad_setting", `Skyring needs ${needed}, but ${state}`);
}

/** Those of the flags that V8 knows. It may drop one at any time, and then refuses to start. */
export function knownV8Flags(flags: readonly string[]): readonly string[] {
  if (isDeno && (Deno.version.deno === denoVersion || Deno.build.standalone)) return flags;
  const listed = outputOf(["run", "--v8-flags=--help"]).matchAll(/^ +--([\w-]+) /gm);
  const known = new Set([...listed].map(([, name]) => name));
  return flags.filter((flag) => known.has(flag.replace(/^--(?:no-)?|=.*$/g, "")));
}

/**
 * Has another process parse a bundled script into Deno's cache. A node that is the first to parse
 * its script keeps 90 MiB more for as long as it runs. A failure costs only that memory.
 */
export function parseAhead(script: string): void {
  outputOf([...parseArguments, script]);
}

/**
 * Starts Deno with these arguments, and passes signals on. A supervised program also stops when
 * this process is gone.
 */
export function startDeno(
  args: readonly string[],
  { isSupervised, environment = {} }: {
    readonly isSupervised: boolean;
    readonly environment?: Readonly<Record<string, string>>;
  },
): DenoChild {
  const child = spawn(denoPath(), [...args], {
    stdio: [isSupervised ? "pipe" : "inherit", "inherit", "inherit"],
    env: { ...process.env, ...environment, ...isSupervised && { SKYRING_SUPERVISED: "launcher" } },
  });
  const { pid } = child;
  let toldAt: number | undefined;
  const unlisten = onStopSignals(() => {
    const isEcho = toldAt === undefined || performance.now() - toldAt < echoMs;
    toldAt ??= performance.now();
    if (pid === undefined) return;
    // After child.kill(), Deno forgets the exit code of the child.
    if (isEcho) askToStop({ pid, closeInput: () => child.stdin?.end() });
    else process.kill(pid, "SIGKILL");
  });
  const ended = new Promise<number>((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code, signal) => {
      // A service manager must be able to tell a crash from a requested stop.
      const crashCode = signal === null ? 1 : 128 + constants.signals[signal];
      resolve(code ?? (toldAt === undefined ? crashCode : interruptedCode));
    });
  });
  return { pid, ended: ended.finally(unlisten) };
}

/** Empty when Deno cannot be started. */
function outputOf(args: readonly string[]): string {
  return spawnSync(denoPath(), args, { encoding: "utf8", timeout: probeMsMax }).stdout ?? "";
}
