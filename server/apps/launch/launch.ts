// Starts a program of Skyring in Deno and ends with it. A node or gateway gets only the rights that
// its settings need: a data folder on another disk is one of them. Node.js runs this file, too: the
// npm package brings Deno with it.

import { spawn } from "node:child_process";
import { lstatSync, readdirSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { type Config, resolveConfig, takeFlags } from "./config.ts";
import { denoPath } from "./deno_program.ts";
import { gatewayRights, nodeRights } from "./permissions.ts";
import { homeFolder, pathPlaces, programFolder } from "../../platform/program/program.ts";
import { askToStop, onStopSignals } from "../../platform/work/system.ts";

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
      // A service manager must not take a crash for an order to stop.
      const crashCode = signal === null ? 1 : 128 + constants.signals[signal];
      resolve(code ?? (toldAt === undefined ? crashCode : interruptedCode));
    });
  });
  return { pid, ended: ended.finally(unlisten) };
}

/** Rights of a node with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfNode(args: readonly string[]): string[] {
  const { config, read } = readSettings(args);
  const { dataRoot, data, name } = config;
  // A link may put a node's folder, or its blocks, on another disk.
  const folders = data !== undefined
    ? [data]
    : name !== undefined
    ? [join(dataRoot, name)]
    : pathsIn(dataRoot);
  const links = folders.flatMap((folder) => [folder, join(folder, "blocks")]).filter(isLink);
  const write = [dataRoot, data, config.backupFolder, ...links];
  return nodeRights({
    read: [programFolder, ...read, ...write, ...pathsIn(dataRoot).filter(isLink)],
    write,
    chain: config.tlsCert,
  });
}

/** Rights of a gateway with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfGateway(args: readonly string[]): string[] {
  const { config, read } = readSettings(takeFlags(args, { nodes: "value" }).rest);
  return gatewayRights({
    read: [programFolder, ...read, config.dataRoot, ...pathsIn(config.dataRoot).filter(isLink)],
    write: join(config.dataRoot, "gateway"),
    httpsLan: config.httpsLan,
    chain: config.tlsCert,
  });
}

function pathsIn(folder: string): string[] {
  try {
    return readdirSync(folder).map((name) => join(folder, name));
  } catch {
    return []; // the node makes a missing folder, and tells why it cannot use another one
  }
}

/** Whether a path is a symbolic link. */
export function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    return false; // it is missing, or the node cannot use it either
  }
}

/** The settings, and the files that belong to them. @throws {SkyringError} bad_setting */
export function readSettings(
  args: readonly string[],
): { readonly config: Config; readonly read: readonly (string | undefined)[] } {
  const read: string[] = [];
  const config = resolveConfig({
    args,
    environment: process.env,
    ...pathPlaces(),
    home: homeFolder(),
    readFile: (path) => {
      read.push(path);
      return readTextFile(path);
    },
  });
  return { config, read: [...read, config.tlsCert, config.tlsKey] };
}
