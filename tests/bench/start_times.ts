// How long a user waits for the tasks of a checkout, compared with the last release:
//
//   deno task bench --only start --runs 3            all rows
//   deno task bench --only start --rows clone,pool   some of: clone, download, pool, restart
//
// Only `download` needs the npm registry. The others use the packages in this machine's cache.

import { existsSync, readdirSync, statSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { freeBasePort, freePort } from "../e2e/free_port.ts";
import { copySources, type RunningTask, startTask } from "../e2e/fresh_checkout.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { lastRelease, presentProgram, programOf } from "../release/releases.ts";
import { childrenCpuSeconds } from "./process_meter.ts";
import { quantile } from "./report.ts";
import type { Bench } from "./scenarios.ts";

const MB = 1e6;
const repetitions = 3;
const patience = { everyMs: 50, withinMs: 600_000 };

/** The sources of one version, and a folder for its files. */
interface Side {
  readonly of: string;
  readonly sources: string;
  readonly folder: string;
  /** The beginning of the name of the last script that its first start builds. */
  readonly lastBuild: string;
}

type Figures = Readonly<Record<`${string}, ${"s" | "MB"}`, number>>;

/** Adds each row with both figures and their ratio. The two versions take turns. */
export async function startTimes(
  { report, folder }: Bench,
  rows: readonly string[] = ["clone", "download", "pool", "restart"],
): Promise<void> {
  const sides: Side[] = [
    {
      of: lastRelease.version,
      sources: (await programOf(lastRelease)).checkout,
      lastBuild: "node-",
    },
    { of: "checkout", sources: presentProgram.checkout, lastBuild: "cli-" },
  ].map((side) => ({ ...side, folder: join(folder, side.of) }));
  const compare = async (measure: (side: Side) => Promise<Figures>, count: number) => {
    const results: Figures[][] = sides.map(() => []);
    for (let run = 0; run < count; run++) {
      for (const [index, side] of sides.entries()) results[index]?.push(await measure(side));
    }
    for (const key of Object.keys(results[0]?.[0] ?? {}) as (keyof Figures)[]) {
      const medians = results.map((runs) => quantile(runs.map((run) => run[key] ?? NaN), 0.5));
      const [name = "", unit = ""] = key.split(/, (?=\w+$)/);
      report.compare(name, unit, sides.map(({ of }, at) => ({ of, value: medians[at] ?? NaN })));
    }
  };
  if (rows.includes("download")) await compare(measureDownload, 1);
  if (rows.every((row) => row === "download")) return;
  // This also builds the checkouts for the other rows.
  await compare(measureClone, 1);
  if (rows.includes("pool")) await compare(measurePool, repetitions);
  if (rows.includes("restart")) await compare(measureRestart, repetitions);
}

/** Deno caches compiled sources by path, so a new copy starts as a fresh clone does. */
async function measureClone({ sources, folder, lastBuild }: Side): Promise<Figures> {
  const checkout = copySources({ from: sources, to: join(folder, "checkout") });
  const startedAt = performance.now();
  await using node = startNode(checkout, {});
  await untilOk(node, "/");
  const seconds = secondsSince(startedAt);
  await untilBuilt(checkout, lastBuild);
  // The first start of a built script fills Deno's code cache, and the other rows should not.
  await node[Symbol.asyncDispose]();
  await using again = startNode(checkout, {});
  await untilOk(again, "/ready");
  return { "fresh clone to the first dashboard, s": seconds };
}

/** Counts everything up to the end of the build, including what the launcher fetches later. */
async function measureDownload({ sources, folder, lastBuild }: Side): Promise<Figures> {
  const checkout = copySources({ from: sources, to: join(folder, "download") });
  const cache = join(folder, "cache");
  await using proxy = await startCountingProxy();
  await using node = startNode(checkout, { DENO_DIR: cache, HTTPS_PROXY: proxy.url });
  await untilOk(node, "/");
  await untilBuilt(checkout, lastBuild);
  const unpacked = readdirSync(join(cache, "npm"), { recursive: true })
    .map((name) => statSync(join(cache, "npm", String(name))))
    .reduce((sum, info) => sum + (info.isFile() ? info.size : 0), 0);
  return {
    "first start downloads, MB": proxy.bytes() / MB,
    "the same, unpacked, MB": unpacked / MB,
  };
}

/** Like a load balancer, this writes only once the first node says that it is ready. */
async function measurePool({ folder }: Side): Promise<Figures> {
  const port = freeBasePort(3);
  const flags = ["--nodes=3", `--base-port=${port}`, `--gateway-port=${freePort()}`, "--no-mdns"];
  const env = { SKYRING_HOME: join(folder, "checkout") };
  await Deno.remove(join(env.SKYRING_HOME, "data"), { recursive: true });
  const [startedAt, cpuBefore] = [performance.now(), childrenCpuSeconds()];
  await using task = startTask(["cluster", ...flags], { checkout: env.SKYRING_HOME, env });
  const waiting = { ...patience, detail: task.output };
  const isMember = async (index: number) => {
    const response = await fetchWithToken(`http://127.0.0.1:${port + 2 * index}/api/status`);
    const status = await response.json();
    return status.ready === true && status.roster?.members === 3;
  };
  await until("a pool of three", () => isMember(0), waiting);
  await until("three copies", async () => {
    const body = crypto.getRandomValues(new Uint8Array(65_536));
    const url = `http://127.0.0.1:${port}/api/files/first`;
    return (await (await fetchWithToken(url, { method: "PUT", body })).json()).replicas?.least ===
      3;
  }, waiting);
  const written = secondsSince(startedAt);
  for (const index of [1, 2]) await until("the other nodes", () => isMember(index), waiting);
  const ready = secondsSince(startedAt);
  await task[Symbol.asyncDispose]();
  return {
    "three nodes, until three copies, s": written,
    "three nodes, until all are ready, s": ready,
    "three nodes, CPU with the stop, s": childrenCpuSeconds() - cpuBefore,
  };
}

async function measureRestart({ folder }: Side): Promise<Figures> {
  const [checkout, env] = [join(folder, "checkout"), { SKYRING_HOME: join(folder, "alone") }];
  if (!existsSync(env.SKYRING_HOME)) {
    await using first = startNode(checkout, env);
    await untilOk(first, "/ready");
  }
  const [startedAt, cpuBefore] = [performance.now(), childrenCpuSeconds()];
  await using node = startNode(checkout, env);
  await untilOk(node, "/api/status");
  const seconds = secondsSince(startedAt);
  await node[Symbol.asyncDispose]();
  return {
    "restart, until it serves, s": seconds,
    "restart, CPU with the stop, s": childrenCpuSeconds() - cpuBefore,
  };
}

function startNode(checkout: string, env: Record<string, string>): RunningTask & { url: string } {
  const port = freePort();
  const task = startTask(["node", `--port=${port}`, "--p2p-port=0", "--no-mdns"], {
    checkout,
    env,
  });
  return { ...task, url: `http://127.0.0.1:${port}` };
}

async function untilOk({ url, output }: ReturnType<typeof startNode>, path: string): Promise<void> {
  await until(path, async () => {
    const response = await fetchWithToken(url + path, { headers: { accept: "text/html" } });
    await response.arrayBuffer();
    return response.ok;
  }, { ...patience, everyMs: 20, detail: output });
}

async function untilBuilt(checkout: string, prefix: string): Promise<void> {
  const isBuilt = () =>
    readdirSync(join(checkout, "built")).some((name) => name.startsWith(prefix));
  await until("the build", isBuilt, patience);
}

function secondsSince(startedAt: number): number {
  return (performance.now() - startedAt) / 1_000;
}

/** An HTTPS proxy on loopback that counts the bytes which it receives from servers. */
async function startCountingProxy() {
  let bytes = 0;
  const server = createServer((client) => {
    client.once("data", (request) => {
      const [, host, port] = /^CONNECT ([^:]+):(\d+) /.exec(String(request)) ?? [];
      if (host === undefined) return void client.destroy();
      const remote = connect(Number(port), host, () => {
        client.write("HTTP/1.1 200 OK\r\n\r\n");
        remote.on("data", ({ length }) => bytes += length);
        client.pipe(remote).pipe(client);
      });
      remote.on("error", () => client.destroy());
      client.on("close", () => remote.destroy());
    });
    client.on("error", () => client.destroy());
  });
  const port = freePort();
  await new Promise<void>((resolve) => server.listen(port, "127.0.0.1", resolve));
  return {
    url: `http://127.0.0.1:${port}`,
    bytes: () => bytes,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
