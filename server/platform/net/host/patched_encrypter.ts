// Applies our patches of TCP and noise to each connection. Only the encrypter sees a connection
// both before and after the handshake.

import type { ConnectionEncrypter, MessageStream, SecuredConnection } from "@libp2p/interface";
import { gatherWrites } from "./gathered_writes.ts";
import { decryptLean } from "./lean_decrypt.ts";

/** An encrypter whose connections are patched. */
export function patchedEncrypter(encrypter: ConnectionEncrypter): ConnectionEncrypter {
  type Secure = ConnectionEncrypter["secureInbound"];
  const patch = (secure: Secure): Secure => async (connection, options) => {
    gatherWrites(connection);
    const secured: SecuredConnection = await secure.call(encrypter, connection, options);
    decryptLean(secured.connection);
    endByLateSends(secured.connection);
    return secured;
  };
  return Object.create(encrypter, {
    secureInbound: { value: patch(encrypter.secureInbound) },
    secureOutbound: { value: patch(encrypter.secureOutbound) },
  });
}

/**
 * Makes a connection end when it can send no more, in place of an error for the sender. A peer that
 * dies closes its end a moment before the connection ends here. yamux 8.0.3 announces a stream that
 * is opened in this moment one microtask later. The send throws there, where nobody can catch it.
 */
function endByLateSends(connection: MessageStream): void {
  const send = connection.send.bind(connection);
  connection.send = (data) => {
    try {
      return send(data);
    } catch (error) {
      connection.abort(error instanceof Error ? error : new Error(String(error)));
      return true;
    }
  };
}
