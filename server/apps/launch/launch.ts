// Starts a program of Skyring in Deno and ends with it. A node or gateway gets only the rights that
// its settings need: a data folder on another disk is one of them. Node.js runs this file, too: the
// npm package brings Deno with it.

import { spawn } from "node:child_process";
import { constants } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { type Config, resolveConfig, takeFlags } from "./config.ts";
import { denoPath } from "./deno_program.ts";
import { gatewayRights, nodeRights } from "./permissions.ts";
import { homeFolder, pathPlaces, programFolder } from "./program.ts";

/** A second signal within this time is the same Ctrl-C, which `deno task` has forwarded. */
const echoMs = 700;
/** Exit code of a shell for a program that Ctrl-C ended. */
const interruptedCode = 130;

/**
 * Runs Deno with these arguments until it ends, and passes signals on. A supervised program also
 * stops when this process is gone. @returns its exit code @throws when Deno cannot be started
 */
export function runDeno(args: readonly string[], isSupervised: boolean): Promise<number> {
  const child = spawn(denoPath(), [...args], {
    stdio: [isSupervised ? "pipe" : "inherit", "inherit", "inherit"],
    env: { ...process.env, ...(isSupervised ? { SKYRING_SUPERVISED: "launcher" } : {}) },
  });
  let toldAt: number | undefined;
  const tell = () => {
    const isEcho = toldAt === undefined || performance.now() - toldAt < echoMs;
    toldAt ??= performance.now();
    // After child.kill(), Deno forgets the exit code of the child.
    if (child.pid !== undefined) process.kill(child.pid, isEcho ? "SIGTERM" : "SIGKILL");
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, tell);
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code, signal) => {
      // A service manager must not take a crash for an order to stop.
      const crashCode = signal === null ? 1 : 128 + constants.signals[signal];
      resolve(code ?? (toldAt === undefined ? crashCode : interruptedCode));
    });
  });
}

/** Rights of a node with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfNode(args: readonly string[]): string[] {
  const { config, read } = readSettings(args);
  const write = [config.dataRoot, ...(config.data === undefined ? [] : [config.data])];
  return nodeRights({ read: [programFolder, ...read, ...write], write, chain: config.tlsCert });
}

/** Rights of a gateway with these arguments. @throws {SkyringError} bad_setting */
export function rightsOfGateway(args: readonly string[]): string[] {
  const { config, read } = readSettings(takeFlags(args, { nodes: "value" }).rest);
  return gatewayRights({
    read: [programFolder, ...read, config.dataRoot],
    write: join(config.dataRoot, "gateway"),
    chain: config.tlsCert,
  });
}

/** The settings, and the files that belong to them. */
function readSettings(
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
