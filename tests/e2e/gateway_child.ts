// A gateway as a child process with the rights of its task, before nodes of a pool.

import assert from "node:assert/strict";
import { join } from "node:path";
import { testToken } from "../http/token_fetch.ts";
import { builtArguments } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import type { Program } from "./node_child.ts";
import type { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

export interface GatewayChild {
  readonly url: string;
  readonly linePort: number;
  readonly pid: number;
  /** All that it printed so far. */
  output(): string;
}

/** Runs `use` with a gateway of this checkout. */
export async function withGateway(
  pool: NodePool,
  use: (gateway: GatewayChild) => Promise<void>,
  flags: readonly string[] = [],
): Promise<void> {
  await using gateway = await startGateway(pool, { flags });
  await use(gateway);
}

/** Starts a gateway before the pool's first node alone: the others it finds itself. */
export async function startGateway(
  pool: NodePool,
  { flags = [], release }: { readonly flags?: readonly string[]; readonly release?: Program },
): Promise<GatewayChild & AsyncDisposable> {
  const entry = "server/apps/gateway/main.ts";
  const [port, linePort] = [freePort(), freePort()];
  const permissions = [
    ...["--allow-net", "--allow-env=SKYRING_*", "--ignore-env"],
    ...["--allow-read", `--allow-write=${pool.folder}`],
  ];
  const child = new Deno.Command(Deno.execPath(), {
    args: [
      ...release === undefined
        ? builtArguments(entry, permissions)
        : ["run", "--quiet", "--no-check", ...permissions, join(release.checkout, entry)],
      ...[`--port=${port}`, `--line-port=${linePort}`],
      ...[`--nodes=${pool.node(0).url}`, `--token=${testToken}`, ...flags],
    ],
    cwd: pool.folder,
    env: { SKYRING_HOME: pool.folder },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let text = "";
  const reading = [child.stdout, child.stderr].map(async (stream) => {
    for await (const part of stream.pipeThrough(new TextDecoderStream())) text += part;
  });
  const url = `http://127.0.0.1:${port}`;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    child.kill("SIGTERM");
    const { code } = await child.status;
    await Promise.all(reading);
    assert.equal(code, 0, text);
  });
  await until("the gateway's nodes", async () => {
    const response = await fetch(`${url}/ready`);
    await response.body?.cancel();
    return response.status === 200;
  }, { detail: () => text });
  return Object.assign(cleanup.move(), { url, linePort, pid: child.pid, output: () => text });
}

/** Peak resident memory of a process, in bytes. */
export function peakMemoryOf(pid: number): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(status.match(/VmHWM:\s+(\d+) kB/)?.[1]) * 1_024;
}
