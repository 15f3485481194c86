// A node chooses its ports some time before it listens on them, and another node that starts then
// would choose the same. So it also binds the UDP port of that number, on loopback. The system
// gives that to one process only, whatever its user, and takes it back when the process ends.

import { createSocket, type Socket } from "node:dgram";

/** The ports that one node has chosen. */
export class PortClaims {
  readonly #sockets: Socket[] = [];

  /** Claims a port. @returns false when another node has it */
  take(host: string, port: number): Promise<boolean> {
    if (port === 0) return Promise.resolve(true);
    const socket = createSocket("udp4");
    return new Promise((resolve) => {
      socket.on("error", (error) => {
        socket.close();
        // Where UDP is not allowed, a node goes without the claim.
        resolve(Reflect.get(error, "code") !== "EADDRINUSE");
      });
      socket.bind(port, /^127\.[\d.]+$/.test(host) ? host : "127.0.0.1", () => {
        this.#sockets.push(socket.unref());
        resolve(true);
      });
    });
  }

  /** Gives all ports back. */
  async release(): Promise<void> {
    const closed = (socket: Socket) => new Promise<void>((resolve) => socket.close(resolve));
    await Promise.all(this.#sockets.splice(0).map(closed));
  }
}
