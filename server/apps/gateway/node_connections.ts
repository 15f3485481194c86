// A gateway's connections to one node. Each serves one request after another, since for a small
// file a new connection costs more than the file. Idle ones end by themselves.

import type { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { connectToNode } from "../../platform/net/sockets/node_socket.ts";

/** Far below the times after which a node or a NAT ends a silent connection. */
const idleMs = 2_000;
/** Enough for two command lines, each of which moves 32 files at once. */
const idleMax = 64;

/** The request that a connection carries now. */
export interface ConnectionUser {
  /** A new connection has reached its node. */
  reached(): void;
  take(bytes: Buffer): void;
  /** The connection has ended; without an error, in order. */
  ended(error: Error | undefined): void;
}

/** One connection. Its listeners stay, and tell its present user. */
export interface NodeConnection {
  readonly socket: Socket;
  user: ConnectionUser | undefined;
  /** When its last request ended; undefined for a new connection. */
  idleSince: number | undefined;
}

/** The connections to the node with one base URL. No method throws. */
export class NodeConnections {
  /** The value of a Host header. */
  readonly host: string;
  /** When any connection last received data or drained its send buffer, by performance.now(). */
  progressAt = 0;
  readonly #base: string;
  /** The one that has been idle for longest is first. */
  readonly #idle: NodeConnection[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isStopped = false;

  constructor(base: string) {
    this.#base = base;
    this.host = new URL(base).host;
  }

  /** A connection for one request: an idle one if `reuses` allows it. */
  take(user: ConnectionUser, { reuses }: { readonly reuses: boolean }): NodeConnection {
    const connection = reuses && this.#idle.pop() || this.#open();
    connection.user = user;
    return connection;
  }

  /** Takes a connection back whose answer has ended. */
  keep(connection: NodeConnection): void {
    const { socket } = connection;
    connection.user = undefined;
    if (this.#isStopped || this.#idle.length >= idleMax) return void socket.destroy();
    connection.idleSince = performance.now();
    socket.resume();
    this.#idle.push(connection);
    this.#timer ??= setTimeout(() => this.#endIdle(), idleMs);
  }

  /** Ends the idle connections, and keeps no more. */
  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    for (const { socket } of this.#idle.splice(0)) socket.destroy();
  }

  #open(): NodeConnection {
    const socket = connectToNode(this.#base).setNoDelay();
    const connection: NodeConnection = { socket, user: undefined, idleSince: undefined };
    const end = (error?: Error) => {
      const { user } = connection;
      const at = this.#idle.indexOf(connection);
      if (at >= 0) this.#idle.splice(at, 1);
      connection.user = undefined;
      socket.destroy();
      user?.ended(error);
    };
    socket.once("connect", () => connection.user?.reached());
    socket.on("data", (bytes: Buffer) => connection.user ? connection.user.take(bytes) : end());
    for (const event of ["data", "drain"]) {
      socket.on(event, () => this.progressAt = performance.now());
    }
    socket.on("error", end);
    socket.on("end", () => end());
    socket.on("close", () => end(new Error("it closed the connection")));
    return connection;
  }

  #endIdle(): void {
    const now = performance.now();
    const leftMs = () => (this.#idle[0]?.idleSince ?? Infinity) + idleMs - now;
    while (leftMs() <= 0) this.#idle.shift()?.socket.destroy();
    this.#timer = this.#idle.length === 0 ? undefined : setTimeout(() => this.#endIdle(), leftMs());
  }
}
