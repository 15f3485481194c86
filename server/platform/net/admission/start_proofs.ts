// Makes and checks the signatures of shared/peer/start_proof.ts. This node signs its own start.
// When a peer id appears in two connections, it asks the older process whether it still runs.

import type { Connection, Libp2p, PrivateKey, Stream } from "@libp2p/interface";
import { fromString } from "uint8arrays/from-string";
import { toString } from "uint8arrays/to-string";
import { messageOf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import {
  isRestored,
  type SignedStart,
  type StartProof,
  startStatement,
  twinStatement,
} from "../../../../shared/peer/start_proof.ts";
import { createMailbox } from "../../../../shared/peer/mailbox.ts";
import { channelProtocol } from "../../../../shared/peer/protocol.ts";

/** Messages are a boot or a signature, so nothing is longer. */
const messageBytesMax = 64;
const lanTimeoutMs = 2_000;
/**
 * When a second process connects with the same peer ID, the first is asked whether it still runs.
 * This is the longest wait for its reply. A node that restarts after a power failure must wait this
 * long to connect, so the value must be below the timeout for admitting a connection.
 */
const distantTimeoutMsMax = 8_000;

/** The last known start of each member. */
export interface StartMarks {
  last(id: NodeId): SignedStart | undefined;
  /** Stores the start of an admitted member. Never throws. */
  note(id: NodeId, start: SignedStart): void;
}

export interface StartProofOptions {
  readonly group: string;
  readonly privateKey: PrivateKey;
  readonly bootId: string;
  /** The number of this node's starts; undefined for a tab. */
  readonly starts: number | undefined;
}

/** Signs statements about this node, and checks those of others. */
export interface StartProofs {
  readonly own: SignedStart | undefined;
  /** Answers members that ask whether this process still runs. */
  attach(node: Libp2p, mayAsk: (connection: Connection) => boolean): Promise<void>;
  /** A proof that the process behind a connection runs beside another start. Never rejects. */
  twinOf(connection: Connection, boots: Boots, distanceMs: number): Promise<StartProof | undefined>;
  /** Whether a proof shows a twin of this process, or a later start. */
  believes(proof: StartProof): Promise<"twin" | "later_start" | undefined>;
}

interface Boots {
  /** The start of the process that is asked. */
  readonly boot: string;
  readonly beside: string;
}

/** Whether the peer of a connection signed this start. */
export async function hasSigned(connection: Connection, start: SignedStart): Promise<boolean> {
  const { publicKey } = connection.remotePeer;
  return await publicKey?.verify(startStatement(start), start.signature) ?? false;
}

/** Signs this start. */
export async function createStartProofs(options: StartProofOptions): Promise<StartProofs> {
  const { privateKey, bootId, starts } = options;
  const { publicKey } = privateKey;
  const protocol = channelProtocol(options.group, "twin");
  const mark = { starts: starts ?? 0, boot: bootId };
  const own = starts === undefined
    ? undefined
    : { ...mark, signature: await privateKey.sign(startStatement(mark)) };

  async function answer(stream: Stream): Promise<void> {
    const mail = createMailbox(stream, conversation(distantTimeoutMsMax));
    const asked = await mail.next();
    if (asked !== undefined) {
      const beside = toString(asked, "hex");
      mail.send(await privateKey.sign(twinStatement({ boot: bootId, beside })));
    }
    await mail.close();
  }

  return {
    own,
    async attach(node, mayAsk) {
      await node.handle(protocol, async (stream, connection) => {
        if (mayAsk(connection)) return await answer(stream);
        stream.abort(new Error("Cannot sign the request: the peer is not authenticated"));
      }, { maxInboundStreams: 2, maxOutboundStreams: 2 });
    },
    async twinOf(connection, boots, distanceMs) {
      try {
        // Requesting the peer's signature takes up to three round trips. Allow six, for packet
        // loss.
        const options = conversation(Math.min(distantTimeoutMsMax, lanTimeoutMs + 6 * distanceMs));
        const mail = createMailbox(await connection.newStream(protocol, options), options);
        mail.send(fromString(boots.beside, "hex"));
        const signature = await mail.next();
        await mail.close();
        const key = connection.remotePeer.publicKey;
        const signed = signature !== undefined &&
          await key?.verify(twinStatement(boots), signature);
        return signed ? { boot: boots.boot, signature } : undefined;
      } catch (error) {
        connection.log("its process is not responding: %s", messageOf(error));
        return undefined;
      }
    },
    async believes({ boot, starts: counted, signature }) {
      if (boot === bootId) return undefined;
      if (counted === undefined) {
        const said = twinStatement({ boot, beside: bootId });
        return await publicKey.verify(said, signature) ? "twin" : undefined;
      }
      const later = { starts: counted, boot };
      if (own === undefined || !isRestored(own, later)) return undefined;
      return await publicKey.verify(startStatement(later), signature) ? "later_start" : undefined;
    },
  };
}

function conversation(timeoutMs: number) {
  return { messageBytesMax, signal: AbortSignal.timeout(Math.ceil(timeoutMs)) };
}
