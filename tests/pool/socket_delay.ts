// Adds latency between nodes in one process, where network namespaces cannot separate them.

import { Socket } from "node:net";

/**
 * Delays everything that arrives on connections accepted at `port`, until the result is disposed.
 */
export function delayPort(port: number, { ms }: { readonly ms: number }): Disposable {
  const { push } = Socket.prototype;
  Socket.prototype.push = function (this: Socket, chunk, encoding) {
    if (this.localPort !== port) return push.call(this, chunk, encoding);
    // Timers of equal length fire in order, which preserves the order of the stream.
    setTimeout(() => this.destroyed || push.call(this, chunk, encoding), ms);
    return true;
  };
  return { [Symbol.dispose]: () => void (Socket.prototype.push = push) };
}
