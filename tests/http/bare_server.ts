// The HTTP server with a handler of the test's own.

import type { FetchHandler } from "../../server/api/http/adapter.ts";
import {
  createHttpServer,
  type HttpServer,
  type HttpServerOptions,
} from "../../server/api/http/server.ts";
import { unreadLog } from "./test_logs.ts";

/** Runs a test with a listening server. */
export async function withServer(
  handler: FetchHandler,
  use: (port: number, server: HttpServer) => Promise<void>,
  limits: HttpServerOptions["limits"] = {},
): Promise<void> {
  const server = createHttpServer(handler, {
    host: "127.0.0.1",
    port: 0,
    log: unreadLog,
    limits,
  });
  const port = await server.start();
  try {
    await use(port, server);
  } finally {
    await server.stop();
  }
}

/** A response with a known length. */
export function text(body: string, status = 200): Response {
  return new Response(body, { status, headers: { "content-length": String(body.length) } });
}
