// Runs a command to its end, and measures it. Only one may run at a time.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";
import { childrenCpuSeconds, peakBytesOf } from "./process_meter.ts";
import { v8Arguments } from "../../server/apps/launch/permissions.ts";

export interface CommandCost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly peakMib: number;
}

/** @throws unless the command exits with 0 */
export async function measureCommand(
  program: string,
  options: Deno.CommandOptions,
): Promise<CommandCost> {
  const startedAt = performance.now();
  const cpuBefore = childrenCpuSeconds();
  const child = new Deno.Command(program, { ...options, stdout: "null", stderr: "piped" }).spawn();
  let peakBytes = 0;
  const timer = setInterval(() => {
    try {
      peakBytes = peakBytesOf(child.pid) || peakBytes;
    } catch {
      clearInterval(timer); // the process has ended
    }
  }, 20);
  const { success, stderr } = await child.output().finally(() => clearInterval(timer));
  assert.ok(success, `${options.args?.join(" ")}\n${new TextDecoder().decode(stderr)}`);
  return {
    seconds: (performance.now() - startedAt) / 1_000,
    cpuSeconds: childrenCpuSeconds() - cpuBefore,
    peakMib: peakBytes / 2 ** 20,
  };
}

/**
 * Measures `skyring LINE`, with `folder` as its current folder and its home, and with the V8 flags
 * that the launcher gives to `backup` and `rescue`.
 */
export function measureSkyring(
  line: string,
  { program, url, folder }: { program: Program; url: string; folder: string },
): Promise<CommandCost> {
  const main = join(program.checkout, "server/apps/cli/main.ts");
  return measureCommand(Deno.execPath(), {
    args: ["run", "--quiet", "--no-check", "-A", ...v8Arguments(), main, ...line.split(" ")],
    cwd: folder,
    env: { SKYRING_CWD: folder, SKYRING_HOME: folder, SKYRING_NODE: url, SKYRING_TOKEN: testToken },
  });
}
