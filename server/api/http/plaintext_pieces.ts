// Frees the plaintext of a long HTTPS body once it is parsed. TLS allocates a buffer for each
// piece, and the HTTP parser copies the body's bytes out of it. Only a full collection would free
// the original, and the kernel would clear new pages for each piece until then.
//
// Invariant: a piece is freed only if the body continues after it, and the parser has copied
// from it. The bytes after a body may belong to another reader, such as a WebSocket.

import type { IncomingMessage } from "node:http";
import { discardPiece } from "../../platform/net/sockets/socket_buffers.ts";

/** Frees each decrypted piece of a request's body after parsing. The body must have a reader. */
export function freePlaintextOf(incoming: IncomingMessage): void {
  const { socket } = incoming;
  // A plain socket is read by the parser itself, which a listener would prevent.
  if (incoming.complete || !Reflect.get(socket, "encrypted")) return;
  let parsed: ArrayBufferLike | undefined;
  // The parser calls push() at once. The body's `data` event waits while its reader is behind.
  const { push } = incoming;
  incoming.push = (chunk: Uint8Array | null): boolean => {
    parsed = chunk?.buffer;
    return push.call(incoming, chunk);
  };
  const afterParser = (piece: Uint8Array): void => {
    if (incoming.complete) socket.off("data", afterParser);
    else if (parsed !== undefined && parsed !== piece.buffer) discardPiece(piece);
    parsed = undefined;
  };
  socket.on("data", afterParser);
}
