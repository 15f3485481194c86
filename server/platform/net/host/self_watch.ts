// Detects our own peer id on the other side of a handshake. libp2p refuses such a connection right
// after noise has checked the key, so only the encrypter sees it. The other side is this process
// itself, or a process with a copy of our data folder. Both sides tell their start over the
// encrypted connection. Only an owner of our key can do that, so nobody in between can forge it.

import type {
  ConnectionEncrypter,
  MessageStream,
  MultiaddrConnection,
  PeerId,
  SecuredConnection,
} from "@libp2p/interface";
import { byteStream } from "@libp2p/utils";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import { messageOf } from "../../../../shared/base/errors.ts";

const sayWithinMs = 1_000;
const bootBytes = 8;

/** The other side of a connection has our own peer id. */
export interface SelfSighting {
  readonly address: string;
  /** The start that the other side told; undefined when it told none in time. */
  readonly bootId: string | undefined;
}

export interface SelfWatchOptions {
  readonly selfId: PeerId;
  /** The random name of this start. */
  readonly bootId: string;
  readonly onSelf: (sighting: SelfSighting) => void;
}

/** An encrypter that reports connections to our own key. */
export function watchedEncrypter(
  encrypter: ConnectionEncrypter,
  options: SelfWatchOptions,
): ConnectionEncrypter {
  type Secure = ConnectionEncrypter["secureInbound"];
  const watch = (secure: Secure): Secure => async (connection, secureOptions) => {
    const secured: SecuredConnection = await secure.call(encrypter, connection, secureOptions);
    if (secured.remotePeer.equals(options.selfId)) {
      const address = (connection as MultiaddrConnection).remoteAddr?.toString() ?? "unknown";
      options.onSelf({ address, bootId: await exchangeBoots(secured.connection, options.bootId) });
    }
    return secured;
  };
  return Object.create(encrypter, {
    secureInbound: { value: watch(encrypter.secureInbound) },
    secureOutbound: { value: watch(encrypter.secureOutbound) },
  });
}

/** Exchanges starts, then closes the connection, which libp2p would refuse anyway. */
async function exchangeBoots(
  connection: MessageStream,
  bootId: string,
): Promise<string | undefined> {
  const signal = AbortSignal.timeout(sayWithinMs);
  try {
    const stream = byteStream(connection);
    await stream.write(fromString(bootId, "hex"), { signal });
    const said = await stream.read({ bytes: bootBytes, signal });
    await connection.close({ signal });
    return toString(said.subarray(), "hex");
  } catch (error) {
    connection.log("the peer did not send its boot ID: %s", messageOf(error));
    return undefined;
  }
}
