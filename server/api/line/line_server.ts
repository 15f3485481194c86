// The listener of the line protocol. stop() ends all its connections.

import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";
import { SkyringError } from "../../../shared/base/errors.ts";
import { lineConnectionsMax } from "../../../shared/base/limits.ts";
import { Places } from "../../../shared/base/places.ts";
import type { Log } from "../../platform/work/log.ts";
import { allowsPlainText, type PlainTextRule } from "../http/plain_refusal.ts";
import type { RequestMemory } from "../http/request_memory.ts";
import { createLineService, type LineServiceOptions } from "./line_service.ts";
import { runSession } from "./line_session.ts";
import { LineSocket } from "./line_socket.ts";

export interface LineServerOptions extends LineServiceOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  /** Whether connections need no AUTH. */
  readonly open: boolean;
  /** With --https, other machines cannot use this protocol, which has no encryption. */
  readonly https?: PlainTextRule | undefined;
  readonly memory?: RequestMemory | undefined;
  readonly log: Log;
  /** Called when bytes of a file have left: their buffer may be reused. */
  readonly onWritten?: (bytes: Uint8Array) => void;
  /** Smaller, for tests. */
  readonly idleMs?: number;
  readonly authMs?: number;
  readonly connectionsMax?: number;
}

export interface LineServer {
  /** Listens; resolves with the port in use. @throws {SkyringError} conflict */
  start(): Promise<number>;
  /** Stops listening and closes what is open. */
  stop(): Promise<void>;
}

/** A line protocol server, not yet listening. @throws never */
export function createLineServer(options: LineServerOptions): LineServer {
  const service = createLineService(options);
  const sessions = new Map<LineSocket, Promise<void>>();
  const places = new Places<LineSocket>(options.connectionsMax ?? lineConnectionsMax);
  const server: Server = createServer({ allowHalfOpen: true, noDelay: true }, (raw) => {
    const socket = new LineSocket(raw, options.onWritten);
    // A reset, because a clean end would look like the end of an answer.
    places.enter(socket, socket.remoteAddress)?.reset();
    const session = runSession(socket, {
      ...options,
      service,
      isExposed: !allowsPlainText(raw, options.https),
      onAdmitted: () => places.trust(socket),
      onBusy: (busy) => places.setBusy(socket, busy),
    })
      .catch((error) => {
        options.log.debug("line_session_failed", { error });
        socket.reset();
      })
      .finally(() => {
        sessions.delete(socket);
        places.leave(socket);
      });
    sessions.set(socket, session);
  });
  return {
    start: () => listen(server, options),
    stop: async () => {
      if (!server.listening) return;
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const socket of sessions.keys()) socket.reset();
      await Promise.all(sessions.values());
      await closed;
    },
  };
}

async function listen(server: Server, { host, port, log }: LineServerOptions): Promise<number> {
  await once(server.listen(port, host), "listening").catch((cause) => {
    const message = `Cannot listen on ${host}:${port} for the line protocol: ${cause.message}`;
    throw new SkyringError("conflict", message, { data: { host, port }, cause });
  });
  server.on("error", (error) => log.error("line_server_error", { error }));
  return (server.address() as AddressInfo).port;
}
