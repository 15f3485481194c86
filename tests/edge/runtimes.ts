// Runs a script with `deno serve` or in workerd, on loopback.

import { Buffer } from "node:buffer";
import { basename, dirname, join } from "node:path";
import { compatibilityDate } from "../../web/pages/pool/nodes/edge_nodes.tsx";
import { freePort } from "../e2e/free_port.ts";
import { until } from "../e2e/until.ts";

export interface Served extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
}

type Variables = Record<string, string>;

/** Starts a server, and waits for its first successful response to /ready. */
export async function startServer(
  [program, ...args]: string[],
  { port, env = {} }: { port: number; env?: Variables },
): Promise<Served> {
  const child = new Deno.Command(program, { args, env, stdin: "null", stdout: "null" }).spawn();
  const url = `http://127.0.0.1:${port}`;
  const stop = () => child[Symbol.asyncDispose]();
  try {
    await until(program, async () => (await fetch(`${url}/ready`, { method: "HEAD" })).ok);
  } catch (error) {
    await stop();
    throw error;
  }
  return { url, pid: child.pid, [Symbol.asyncDispose]: stop };
}

/** Its cache is in a new folder beside the script. */
export function denoServe(
  script: string,
  variables: Variables,
  deno = Deno.execPath(),
): Promise<Served> {
  const port = freePort();
  const folder = Deno.makeTempDirSync({ dir: dirname(script) });
  const flags = ["--quiet", "--no-config", "--allow-net", "--allow-env", "--host=127.0.0.1"];
  const env = { ...variables, DENO_DIR: folder, TMPDIR: folder, DENO_NO_UPDATE_CHECK: "1" };
  return startServer([deno, "serve", ...flags, `--port=${port}`, script], { port, env });
}

/** It runs without Node.js compatibility. */
export async function workerd(script: string, variables: Variables): Promise<Served> {
  await using stack = new AsyncDisposableStack();
  const cache = stack.use(startCacheService());
  const port = freePort();
  const config = join(dirname(script), `${port}.capnp`);
  const bindings = Object.entries(variables).map(([name, text]) =>
    `(name = "${name}", text = "${text}")`
  );
  await Deno.writeTextFile(
    config,
    `using Workerd = import "/workerd/workerd.capnp";
    const config :Workerd.Config = (
      sockets = [(name = "http", address = "127.0.0.1:${port}", service = "main")],
      services = [
        (name = "internet", network = (allow = ["127.0.0.1/32"])),
        (name = "cache", external = (address = "127.0.0.1:${cache.addr.port}", http = ())),
        (name = "main", worker = (
          modules = [(name = "main.js", esModule = embed "${basename(script)}")],
          compatibilityDate = "${compatibilityDate}",
          cacheApiOutbound = "cache",
          bindings = [${bindings}]))]);`,
  );
  const server = stack.use(await startServer(["workerd", "serve", config], { port }));
  // After SIGTERM, workerd would wait for its connections.
  stack.defer(() => Deno.kill(server.pid, "SIGKILL"));
  const owned = stack.move();
  return { ...server, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** workerd has no cache of its own, and sends each call of the Cache API to an HTTP service. */
function startCacheService() {
  const entries = new Map<string, Uint8Array>();
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    if (request.method === "PUT") {
      const message = Buffer.from(await request.arrayBuffer());
      entries.set(request.url, message.subarray(message.indexOf("\r\n\r\n") + 4));
      return new Response(null, { status: 204 });
    }
    const entry = entries.get(request.url);
    const headers = { "cf-cache-status": entry ? "HIT" : "MISS" };
    return new Response(entry, { status: entry ? 200 : 504, headers });
  });
}
