// Makes a paused node:tls socket stop reading. Deno 2.9.6 only stops delivering: it keeps reading
// from the TCP connection, and buffers all plaintext. A sender that is faster than the receiver's
// disk would then fill the receiver's memory.
// Source: Deno, ext/node/ops/tls_wrap.rs, read_stop()

import type { Socket } from "node:net";
import { discardPiece } from "./socket_buffers.ts";

interface Handle {
  readStart(): number;
  readStop(): number;
  onread(buffer?: unknown, ...rest: unknown[]): unknown;
  /** The TCP connection below a TLS handle. */
  readonly _nativeTcpHandle?: Handle;
}

/** Makes pausing a connected TLS socket stop its TCP reads. Other sockets stay unchanged. */
export function addBackpressure(socket: Socket): void {
  const tls: Handle | undefined = Reflect.get(socket, "_handle");
  const tcp = tls?._nativeTcpHandle;
  if (tls === undefined || tcp === undefined || Object.hasOwn(tls, "readStop")) return;
  const { readStart, readStop } = tls;
  const { onread } = tcp;
  // TLS copies the ciphertext. Left to the garbage collector, it would force full collections.
  tcp.onread = (buffer, ...rest) => {
    const result = onread.call(tcp, buffer, ...rest);
    if (buffer instanceof ArrayBuffer) discardPiece(new Uint8Array(buffer));
    return result;
  };
  let isStopped = false;
  tls.readStop = () => {
    isStopped = true;
    tcp.readStop();
    return readStop.call(tls);
  };
  tls.readStart = () => {
    // This comes first, because delivering the buffered bytes may stop the socket again.
    if (isStopped) tcp.readStart();
    isStopped = false;
    return readStart.call(tls);
  };
}
