// Runs a command to its end, and measures it. Only one may run at a time.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";
import { childrenCpuSeconds, familyOf, peakBytesOf } from "./process_meter.ts";
import { v8Arguments } from "../../server/apps/launch/permissions.ts";

export interface CommandCost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** Of its largest process. */
  readonly peakMib: number;
}

/** `output` is empty unless `stdout` is "piped". @throws unless the command exits with 0 */
export async function measureCommand(
  program: string,
  { stdout = "null", ...options }: Deno.CommandOptions,
): Promise<CommandCost & { readonly output: string }> {
  const startedAt = performance.now();
  const cpuBefore = childrenCpuSeconds();
  const child = new Deno.Command(program, { ...options, stdout, stderr: "piped" }).spawn();
  let peakBytes = 0;
  const timer = setInterval(() => {
    try {
      peakBytes = Math.max(peakBytes, ...familyOf(child.pid).map((pid) => peakBytesOf(pid) || 0));
    } catch {
      return; // a process has just ended
    }
  }, 20);
  const ended = await child.output().finally(() => clearInterval(timer));
  const decoder = new TextDecoder();
  assert.ok(ended.success, `${options.args?.join(" ")}\n${decoder.decode(ended.stderr)}`);
  return {
    output: stdout === "piped" ? decoder.decode(ended.stdout) : "",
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
