// Runs Deno as a child process. Node.js runs this file too: the npm package includes Deno.

import { spawn } from "node:child_process";
import { constants } from "node:os";
import process from "node:process";
import { askToStop, onStopSignals } from "../../platform/work/system.ts";
import { denoPath } from "./deno_program.ts";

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
