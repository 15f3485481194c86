// Adds latency between nodes in one process, where network namespaces cannot separate them.

import { Socket } from "node:net";

/** Delays everything that arrives on the selected connections, until the result is disposed. */
export function delaySockets(ms: number, isDelayed: (socket: Socket) => boolean): Disposable {
  const { push } = Socket.prototype;
  const choices = new WeakMap<Socket, boolean>();
  Socket.prototype.push = function (this: Socket, chunk, encoding) {
    // Remember whether each socket is delayed. `isDelayed` needs the socket's address, which is
    // gone once the socket closes. Asking again then could let the EOF overtake delayed data.
    if (!choices.has(this)) choices.set(this, isDelayed(this));
    if (!choices.get(this)) return push.call(this, chunk, encoding);
    // Timers of equal length fire in order, which preserves the order of the stream.
    setTimeout(() => this.destroyed || push.call(this, chunk, encoding), ms);
    return true;
  };
  return { [Symbol.dispose]: () => void (Socket.prototype.push = push) };
}
