// An edge node of a pool as a process, under the permissions of its task.

import { testToken } from "../http/token_fetch.ts";
import { freePort } from "./free_port.ts";
import { checkout } from "./node_child.ts";
import type { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

/** Runs a test with the address of an edge node. */
export async function withEdge(pool: NodePool, use: (url: string) => Promise<void>): Promise<void> {
  const port = freePort();
  const child = new Deno.Command(Deno.execPath(), {
    args: ["task", "--quiet", "edge", `--port=${port}`],
    cwd: checkout,
    env: { SKYRING_JOIN: pool.nodes.map(({ url }) => url).join(","), SKYRING_TOKEN: testToken },
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn();
  try {
    const url = `http://127.0.0.1:${port}`;
    await until("the edge node", async () => (await fetch(`${url}/health`)).ok);
    await use(url);
  } finally {
    child.kill("SIGTERM");
    await child.status;
  }
}
