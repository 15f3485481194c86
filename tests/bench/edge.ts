// What an edge node costs its pool and its host, beside the last release and nginx. Each serves
// links of one node through a metered connection, with a cache of 64 MiB where it has a limit.
// --rows chooses among the keys of contenders(). nginx and workerd are skipped if they are not on
// the PATH. The large file has twice the size of --mib.

import assert from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { freePort } from "../e2e/free_port.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { denoServe, type Served, startServer, workerd } from "../edge/runtimes.ts";
import { shareFile } from "../edge/shared_file.ts";
import { startUplink } from "../edge/uplink.ts";
import { isPresent } from "../gate/needs.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { lastRelease, presentProgram, programOf, succeed } from "../release/releases.ts";
import { familyOf, peakBytesOf, preciseCpuMsOf } from "./process_meter.ts";
import type { Bench } from "./scenarios.ts";
import { quantile } from "./report.ts";

const visitors = 100;
const visitorGapMs = 100;
const popularBytes = 40 * MiB;
const repeats = 10;

/** The least that a runtime's Cache API can cost: one entry, without authorization or checks. */
const floorScript = `export default {
  async fetch(request, env) {
    const url = (env.NODE ?? Deno.env.get("NODE")) + new URL(request.url).pathname;
    if (request.method === "HEAD") return fetch(url, { method: "HEAD" });
    const cache = await caches.open("floor");
    const cached = await cache.match(url);
    if (cached) return cached;
    const bytes = await (await fetch(url)).bytes();
    await cache.put(url, new Response(bytes, { headers: { "cache-control": "max-age=3600" } }));
    return new Response(bytes);
  },
};`;

interface Contender extends Served {
  readonly script?: string;
  /** Only its CPU time is measured. */
  readonly isReference?: boolean;
}

type Start = (node: string) => Promise<Contender>;

/** Measures each edge node in turn. */
export async function edgeCosts({ report, folder, bytes }: Bench, rows?: string[]): Promise<void> {
  await NodePool.with({ nodes: 1 }, async (pool) => {
    const node = pool.node(0).url;
    const links = [];
    for (const [seed, size] of [popularBytes, 100 * MiB, 2 * bytes].entries()) {
      links.push({ ...await shareFile(node, { seed, size }), size });
    }
    const results = [];
    for (const [of, start] of Object.entries(contenders(folder))) {
      if (rows?.includes(of) === false) continue;
      const figures = await measure(start, { node, links });
      console.log(of, figures);
      results.push({ of, figures });
    }
    for (const label of new Set(results.flatMap(({ figures }) => Object.keys(figures)))) {
      const [name, unit] = label.split(": ");
      const row = results.map(({ of, figures }) => ({ of, value: figures[label] }));
      report.compare(name, unit, row.filter(({ value }) => value !== undefined));
    }
  });
}

async function measure(start: Start, { node, links: [popular, small, large] }) {
  await using uplink = await startUplink(node);
  await using edge = await start(uplink.url);
  const total = (meter) => familyOf(edge.pid).reduce((sum, pid) => sum + meter(pid), 0);
  const download = async ({ url, size }) => {
    const args = ["-qfsS", "-o", "/dev/null", "-w", "%{size_download}", edge.url + url];
    assert.equal(Number(await succeed("curl", args, { timeoutMs: 900_000 })), size);
  };
  const copiesDuring = async (work: () => Promise<unknown>) => {
    // A peer could fetch blocks past the meter, so the node's own count of those is used too.
    const before = { uplink: uplink.sentBytes, peers: await takenByPeers(node) };
    await work();
    const byPeers = await takenByPeers(node) - before.peers;
    return Math.max(uplink.sentBytes - before.uplink, byPeers) / popularBytes;
  };
  const figures = { "CPU time to the first response: ms": total(preciseCpuMsOf) };
  if (edge.isReference) await download(popular);
  else {
    await download(small);
    const smallPeak = total(peakBytesOf);
    await download(large);
    figures["peak memory for 100 MiB: MiB"] = smallPeak / MiB;
    figures[`peak memory for ${large.size / MiB} MiB: times that`] = total(peakBytesOf) / smallPeak;
    const visit = (_, index) => waitFor(index * visitorGapMs).then(() => download(popular));
    figures[`sent by the pool for ${visitors} visitors: copies`] = await copiesDuring(() =>
      Promise.all(Array.from({ length: visitors }, visit))
    );
  }
  const costs = [];
  figures[`sent for ${repeats} repeated downloads: copies`] = await copiesDuring(async () => {
    for (let count = 0; count < repeats; count++) {
      const beforeMs = total(preciseCpuMsOf);
      await download(popular);
      costs.push(total(preciseCpuMsOf) - beforeMs);
    }
  });
  figures["CPU time per MiB of those: ms"] = quantile(costs, 0.5) / (popularBytes / MiB);
  if (edge.script) figures["minified script: kB"] = scriptBytesIn(dirname(edge.script)) / 1_000;
  return figures;
}

function scriptBytesIn(folder: string): number {
  return [...Deno.readDirSync(folder)].filter(({ name }) => name.endsWith(".js"))
    .reduce((sum, { name }) => sum + Deno.statSync(join(folder, name)).size, 0);
}

async function takenByPeers(node: string): Promise<number> {
  const { items } = await (await fetchWithToken(`${node}/api/tabs`)).json();
  return items.reduce((sum, { taken }) => sum + taken, 0);
}

function contenders(folder: string): Record<string, Start> {
  const bundle = async ({ checkout: cwd }, entry: string, flags: string[] = []) => {
    const outdir = Deno.makeTempDirSync({ dir: folder });
    const args = ["bundle", "--minify", "--code-splitting", ...flags, "--outdir", outdir, entry];
    await succeed(Deno.execPath(), args, { cwd });
    return join(outdir, `${basename(entry, ".ts")}.js`);
  };
  const command = async (program, variables) => {
    const script = await bundle(program, "server/apps/edge/main.ts");
    const port = freePort();
    const env = { SKYRING_PORT: `${port}`, SKYRING_CAPACITY: "64MiB", ...variables };
    const args = [Deno.execPath(), "run", "--no-config", "--allow-net", "--allow-env", script];
    return { ...await startServer(args, { port, env }), script };
  };
  const handlerIn = (runtime): Start => async (node) => {
    const script = await bundle(presentProgram, "web/edge/edge.ts", ["--platform=browser"]);
    return { ...await runtime(script, { SKYRING_JOIN: node }), script };
  };
  const floorIn = (runtime): Start => async (node) => {
    const script = join(Deno.makeTempDirSync({ dir: folder }), "floor.js");
    await Deno.writeTextFile(script, floorScript);
    return { ...await runtime(script, { NODE: node }), isReference: true };
  };
  const trusted = (node: string) => ({ SKYRING_JOIN: node, SKYRING_TOKEN: testToken });
  return {
    last: async (node) => command(await programOf(lastRelease), trusted(node)),
    "last-default": async (node) => ({
      ...await command(await programOf(lastRelease), { ...trusted(node), SKYRING_CAPACITY: "" }),
      isReference: true,
    }),
    token: (node) => command(presentProgram, trusted(node)),
    command: (node) => command(presentProgram, { SKYRING_JOIN: node, SKYRING_TOKEN: "" }),
    deno: handlerIn(denoServe),
    "deno-floor": floorIn(denoServe),
    ...isPresent("workerd") && { workerd: handlerIn(workerd), "workerd-floor": floorIn(workerd) },
    ...isPresent("nginx") && { nginx: (node) => startNginx(node, folder) },
  };
}

/** It also lets the node authorize each download, but it verifies no content. */
function startNginx(node: string, folder: string): Promise<Served> {
  const port = freePort();
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) =>
    `${kind}_temp_path ${kind};`
  );
  Deno.writeTextFileSync(
    join(folder, "nginx.conf"),
    `daemon off; pid nginx.pid; ${Deno.uid() === 0 ? "user root;" : ""} events {}
    http {
      access_log off; ${temporary.join(" ")}
      proxy_http_version 1.1;
      proxy_cache_path cache keys_zone=links:1m max_size=64m;
      server {
        listen 127.0.0.1:${port};
        location / { proxy_pass ${node}; }
        location = /authorize { internal; proxy_method HEAD; proxy_pass ${node}$request_uri; }
        location /s/ {
          auth_request /authorize;
          proxy_pass ${node};
          slice 4m; proxy_set_header Range $slice_range;
          proxy_cache links; proxy_cache_key $uri$slice_range; proxy_cache_valid 206 1h;
          proxy_cache_lock on; proxy_cache_lock_age 1m; proxy_cache_lock_timeout 1m;
          proxy_ignore_headers Cache-Control Vary;
        }
      }
    }`,
  );
  return startServer(["nginx", "-p", folder, "-c", "nginx.conf", "-e", "stderr"], { port });
}
