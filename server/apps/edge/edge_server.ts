// The HTTP port of `skyring edge`. It is the server of nodes and gateways, and has their limits.
//
// Deno.serve() cannot be used: while a response is pending, it buffers whatever else the client
// sends, without a limit. Source: https://github.com/denoland/deno/pull/36869

import type { FetchHandler } from "../../api/http/adapter.ts";
import {
  createHttpServer,
  type HttpServer,
  type HttpServerOptions,
} from "../../api/http/server.ts";
import { discardPiece } from "../../platform/net/sockets/socket_buffers.ts";
import { joinUpgrades, type UpgradeOptions } from "../gateway/upgrades.ts";

/** How long transfers may continue after a stop signal. Deno Deploy kills the process after 5 s. */
const stopGraceMs = 4_000;

/** What an edge node serves. Only one with the admin token has `s3` and `upgrades`. */
export interface EdgeRoutes extends Pick<HttpServerOptions, "s3"> {
  readonly handler: FetchHandler;
  readonly upgrades?: UpgradeOptions;
}

/** A server that is not listening yet. */
export function createEdgeServer(
  { handler, s3, upgrades }: EdgeRoutes,
  options: Pick<HttpServerOptions, "host" | "port" | "log" | "memory">,
): Pick<HttpServer, "start" | "stop"> {
  // Cached blocks are sent as copies, so no piece of a response has a second reader.
  const http = createHttpServer(handler, { ...options, s3, stopGraceMs, onWritten: discardPiece });
  const leaveUpgrades = upgrades && joinUpgrades(http.node, upgrades);
  return {
    start: http.start,
    stop() {
      leaveUpgrades?.();
      return http.stop();
    },
  };
}
