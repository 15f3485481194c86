// Entry of a cluster's gateway process. The cluster sends its settings and runs its orders. The
// gateway ends when the pipe between them ends.

import { type ErrorCode, hasCode, messageOf } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Gateway } from "../gateway/gateway.ts";
import { startSeated } from "../gateway/gateway_process.ts";
import { createProcessLog } from "../launch/process_output.ts";
import { logUncaught } from "../../platform/work/uncaught.ts";
import { clusterRoutes } from "./cluster_routes.ts";
import { createLineStream } from "./line_stream.ts";
import { createRemoteCluster, type FromGateway, type ToGateway } from "./order_line.ts";
import { onStopSignals } from "../../platform/work/system.ts";

const refusals: readonly ErrorCode[] = ["bad_setting", "locked", "conflict"];
const readyPollMs = 100;
const stopped = Promise.withResolvers<void>();
// Ctrl-C reaches all processes of a terminal, but the cluster stops its gateway itself.
onStopSignals((signal) => void (signal !== "SIGINT" && stopped.resolve()));

const encoder = new TextEncoder();
const send = (message: FromGateway) => {
  const bytes = encoder.encode(`${JSON.stringify(message)}\n`);
  for (let at = 0; at < bytes.length;) at += Deno.stdout.writeSync(bytes.subarray(at));
};
const cluster = createRemoteCluster(send);

async function serve({ gateway }: Extract<ToGateway, { kind: "begin" }>): Promise<void> {
  const { config } = gateway;
  logUncaught(createProcessLog(config));
  const running = await startSeated({ ...gateway, routes: clusterRoutes(cluster.orders) });
  const { dashboard, line } = running.gateway;
  send({ kind: "ready", dashboard: dashboard(), line });
  // An upload before that would get fewer copies at first.
  void reportReadiness(running.gateway);
  await stopped.promise;
  await running.stop();
}

async function reportReadiness(gateway: Pick<Gateway, "allAreReady">): Promise<void> {
  let isStopping = false;
  void stopped.promise.then(() => isStopping = true);
  while (!isStopping && !await gateway.allAreReady()) await waitFor(readyPollMs);
  if (!isStopping) send({ kind: "nodes_ready" });
}

/** Reads messages from the cluster until the pipe ends. */
async function listen(): Promise<void> {
  for await (const line of Deno.stdin.readable.pipeThrough(createLineStream())) {
    const message: ToGateway = JSON.parse(line);
    if (message.kind !== "begin") cluster.receive(message);
    else serve(message).then(() => Deno.exit(0), fail);
  }
  stopped.resolve();
}

function fail(error: unknown): never {
  console.error(`skyring: ${messageOf(error)}`);
  // Exit code 2 prevents another start, because it would be refused again.
  Deno.exit(hasCode(error, ...refusals) ? 2 : 1);
}

await listen().catch(fail);
