// An edge node of a pool as a process, under the permissions of its task.

import { testToken } from "../http/token_fetch.ts";
import { builtArguments } from "./built_command.ts";
import { freePort } from "./free_port.ts";
import { checkout } from "./node_child.ts";
import { until } from "./until.ts";

/** Another program than the package of this checkout. */
export interface EdgeProgram {
  readonly deno: string;
  readonly args: readonly string[];
}

/** Runs a test with the address of an edge node, and the id of the process that was started. */
export async function withEdge(
  pool: { readonly nodes: readonly { readonly url: string }[] },
  use: (url: string, pid: number) => Promise<void>,
  { deno, args }: EdgeProgram = {
    deno: Deno.execPath(),
    args: builtArguments("server/apps/edge/main.ts", ["--allow-net", "--allow-env"]),
  },
): Promise<void> {
  const port = freePort();
  const child = new Deno.Command(deno, {
    args: [...args, `--port=${port}`],
    cwd: checkout,
    env: { SKYRING_JOIN: pool.nodes.map(({ url }) => url).join(","), SKYRING_TOKEN: testToken },
    stdin: "null",
    stdout: "null",
    stderr: "inherit",
  }).spawn();
  try {
    const url = `http://127.0.0.1:${port}`;
    await until("the edge node", async () => {
      const response = await fetch(`${url}/ready`);
      await response.body?.cancel();
      return response.ok;
    });
    await use(url, child.pid);
  } finally {
    await child[Symbol.asyncDispose](); // Unlike kill(), this allows that it has exited.
  }
}
