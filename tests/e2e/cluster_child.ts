// A cluster of real nodes as one child process, on ports of its own.

import { testToken } from "../http/token_fetch.ts";
import { builtArguments } from "./built_command.ts";
import { freeBasePort, gatewayPortOf } from "./free_port.ts";

/** A running cluster. */
export interface ClusterChild {
  readonly basePort: number;
  /** URL of the node at this place, from zero. */
  node(index: number): string;
  readonly gateway: string;
  /** A folder for the test; data folders lie under `data/` in it, named by their node's port. */
  readonly folder: string;
}

/** The flags that start a cluster there. */
export function portFlags(basePort: number): string[] {
  return [`--base-port=${basePort}`, `--gateway-port=${gatewayPortOf(basePort)}`];
}

/** Runs a test with a cluster of real nodes that ends whatever happens. */
export async function withRealCluster(
  options: {
    readonly nodes: number;
    /** Nodes that may be added meanwhile. */
    readonly more?: number;
    /** Its token; it makes one when this is null. */
    readonly token?: string | null;
  },
  use: (cluster: ClusterChild) => Promise<void>,
): Promise<void> {
  const { nodes, more = 0, token = testToken } = options;
  const folder = await Deno.makeTempDir({ prefix: "skyring-cluster-" });
  const basePort = freeBasePort(nodes + more);
  const child = new Deno.Command(Deno.execPath(), {
    args: [
      ...builtArguments("server/apps/cluster/main.ts"),
      ...[...portFlags(basePort), "--nodes", String(nodes)],
      ...["--group", `test-${basePort}`, "--no-mdns", "--capacity", "1GiB"],
      ...(token === null ? [] : [`--token=${token}`]),
    ],
    cwd: folder,
    env: { SKYRING_HOME: folder },
    stdin: "null",
    stdout: "null",
    stderr: "null",
  }).spawn();
  const urlOf = (port: number) => `http://127.0.0.1:${port}`;
  try {
    await use({
      basePort,
      folder,
      gateway: urlOf(gatewayPortOf(basePort)),
      node: (index) => urlOf(basePort + 2 * index),
    });
  } finally {
    child.kill("SIGTERM");
    await child.status;
    await Deno.remove(folder, { recursive: true });
  }
}
