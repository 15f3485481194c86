// Without the admin token, `skyring edge` serves the same requests as the script for edge runtimes.

import { linkIdIn, needOf, strangerAt } from "../../../shared/access/memory/request_shares.ts";
import { isRefusal } from "../../../shared/base/errors.ts";
import { readEdgeSettings } from "../../../web/edge/edge_settings.ts";
import { createPublicEdge, failureResponse } from "../../../web/edge/public_edge.ts";
import { visitorAddress } from "../../api/app/gateway_word.ts";
import { checkHost } from "../../api/http/auth.ts";
import { headOf, slowDown } from "../../api/http/http_shares.ts";
import { shareOf } from "../../api/http/plain_request.ts";
import { isOverloaded } from "../../api/http/request_memory.ts";
import { loggedOf } from "../../api/http/request_end.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Log } from "../../platform/work/log.ts";
import type { EdgeConfig } from "./edge_settings.ts";
import type { EdgeRoutes } from "./edge_server.ts";
import type { FrequentBlocks } from "./frequent_blocks.ts";
import { memoryRuntime } from "./memory_cache.ts";
import { limitWarnings } from "../../../web/edge/warnings.ts";

/** The parts of an edge node's process. */
export interface EdgeParts {
  readonly config: EdgeConfig;
  readonly port: number;
  /** The origins of the nodes. */
  readonly nodes: readonly string[];
  readonly store: FrequentBlocks;
  readonly log: Log;
}

/** An edge node that is ready to listen. */
export interface EdgeService extends EdgeRoutes {
  /** Creates a code for one login, if it serves the dashboard. */
  readonly createLoginCode?: () => string;
}

/** Serves links and public files. @throws {SkyringError} bad_setting */
export function createPublicService({ config, nodes, store, log }: EdgeParts): EdgeService {
  const serve = createPublicEdge(
    readEdgeSettings((name) => name === "SKYRING_JOIN" ? nodes.join() : Deno.env.get(name)),
    limitWarnings((error) => log.warn("edge_node_unreachable", { error })),
  );
  const runtime = memoryRuntime(store);
  // This logs a wrong --join before the first visitor arrives.
  const probe = new Request("http://localhost/ready", { method: "HEAD" });
  serve(probe, { ...runtime, address: undefined }).catch(() => undefined);
  const allowHosts = config.allowHosts.map((name) => name.toLowerCase());
  const hosts = { allowHosts, loopback: isLoopback(config.host) };
  return {
    async handler(request, { remoteAddress }) {
      const { headers, signal } = request;
      try {
        const url = new URL(request.url);
        checkHost({ headers, url }, hosts);
        const address = visitorAddress(request, { peer: remoteAddress, config });
        // Only a node can verify a credential, so every visitor counts as a stranger here.
        const need = needOf(headOf(request.method, (name) => headers.get(name)), url);
        await shareOf(request)?.take(strangerAt(address, linkIdIn(url.pathname)), need);
        return await serve(request, { ...runtime, address, signal });
      } catch (error) {
        if (isOverloaded(error)) return slowDown(error, request);
        const isExpected = isRefusal(error) || signal.aborted;
        if (!isExpected) log.error("http_failed", { ...loggedOf(request), error });
        return failureResponse(error, request);
      }
    },
  };
}
