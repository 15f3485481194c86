// libp2p in a tab: outgoing WebSockets with noise, yamux and identify. It dials the origin of its
// page and a few more nodes, and shows its ticket to each. When a connection ends, it dials again
// after a growing delay.
//
// Invariant: only a connection that this side dialled and that was admitted has a NodeLink, and
// only such a connection may carry streams.

import { type ICryptoInterface, noise } from "@libp2p/noise";
import { identify } from "@libp2p/identify";
import type { Connection, PrivateKey, Stream } from "@libp2p/interface";
import { ping } from "@libp2p/ping";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";
import { messageOf } from "../../shared/base/errors.ts";
import {
  admissionDeadlineMs,
  admissionMessageBytesMax,
  streamBufferBytesMax,
  streamWindowBytesMax,
} from "../../shared/base/limits.ts";
import { admissionProtocol, type Ticket } from "../../shared/peer/admission.ts";
import { dialExchange } from "../../shared/peer/admission_dial.ts";
import type { ExchangeOutcome } from "../../shared/peer/admission_words.ts";
import { createMailbox } from "../../shared/peer/mailbox.ts";
import { channelProtocol } from "../../shared/peer/protocol.ts";
import { explainToTab } from "../../shared/peer/refusal_advice.ts";
import { webSocketDialer } from "../../shared/peer/websockets.ts";
import type { Cipher } from "./cipher.ts";
import { NodeLink, type NodeLinkOptions } from "./node_link.ts";
import { createNoiseCrypto } from "./noise_crypto.ts";

const streamsMax = 8;
const connectionsMax = 16;

export interface TabNetworkOptions extends Omit<NodeLinkOptions, "connection"> {
  readonly privateKey: PrivateKey;
  readonly bootId: string;
  readonly loadCipher: () => Promise<Cipher>;
  readonly onChange: () => void;
}

/** The result of a dial. */
export type DialOutcome =
  | { readonly ok: true; readonly link: NodeLink; readonly closed: Promise<void> }
  /** `otherVersion` is the release of a node that no longer accepts this code. */
  | { readonly ok: false; readonly why: string; readonly otherVersion?: string };

/** The tab's libp2p node. */
export interface TabNetwork {
  /** Nodes that admitted this tab, oldest first. */
  links(): readonly NodeLink[];
  /** Dials a node and shows the ticket. Never rejects. */
  dial(address: string, ticket: Ticket, signal: AbortSignal): Promise<DialOutcome>;
  stop(): Promise<void>;
}

/** Starts libp2p, which dials nothing by itself. */
export async function startTabNetwork(options: TabNetworkOptions): Promise<TabNetwork> {
  const { crypto, quicken } = createNoiseCrypto(options.loadCipher);
  const node = await createNode(options.privateKey, crypto);
  const links = new Map<Connection, NodeLink>();
  const protocol = channelProtocol(options.group, "block");
  await node.handle(protocol, (stream, connection) => {
    const link = links.get(connection);
    if (link === undefined) {
      stream.abort(
        new Error("Cannot serve blocks: unknown peer"),
      );
    } else link.serve(stream);
  }, { maxInboundStreams: streamsMax, maxOutboundStreams: streamsMax });
  node.addEventListener("connection:close", ({ detail }) => {
    if (links.delete(detail)) options.onChange();
  });
  await node.start();
  return {
    links: () => [...links.values()],
    async dial(address, ticket, signal) {
      let connection: Connection | undefined;
      try {
        connection = await node.dial(multiaddr(address), { signal });
        const twin = [...links.values()].find(({ id }) => id === connection?.remotePeer.toString());
        if (twin !== undefined && twin.open) {
          if (!links.has(connection)) await connection.close();
          return { ok: false, why: "connected already" };
        }
        const selfId = node.peerId.toString();
        const answer = await showTicket(connection, { ...options, selfId, ticket });
        if (!answer.ok) {
          connection.abort(new Error("Cannot use connection: the node has refused this tab"));
          const refusal = { ok: false, why: explainToTab(answer.reason) } as const;
          if (answer.reason !== "other_version") return refusal;
          return { ...refusal, otherVersion: answer.speaks?.version ?? "" };
        }
        const link = new NodeLink({ ...options, connection });
        links.set(connection, link);
        quicken(); // later than admission, which needs the bandwidth
        options.onChange();
        return { ok: true, link, closed: closeOf(connection) };
      } catch (error) {
        connection?.abort(new Error("Cannot use connection: the peer is not authenticated"));
        return { ok: false, why: messageOf(error) };
      }
    },
    async stop() {
      await Promise.all([...links.values()].map((link) => link.close("the tab is stopping")));
      links.clear();
      await node.stop();
    },
  };
}

function closeOf(connection: Connection): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  connection.addEventListener("close", () => resolve(), { once: true });
  if (connection.status !== "open") resolve();
  return promise;
}

/** Runs admission. @throws if the connection fails */
async function showTicket(connection: Connection, options: {
  readonly group: string;
  readonly selfId: string;
  readonly bootId: string;
  readonly ticket: Ticket;
}): Promise<ExchangeOutcome> {
  const signal = AbortSignal.timeout(admissionDeadlineMs);
  const stream: Stream = await connection.newStream(admissionProtocol(options.group), { signal });
  const mail = createMailbox(stream, { messageBytesMax: admissionMessageBytesMax, signal });
  const outcome = await dialExchange(mail, {
    ...options,
    remoteId: connection.remotePeer.toString(),
    // A tab knows no secret, so it neither makes nor checks proofs.
    proofs: [],
    equal: () => false,
  });
  void mail.close();
  return outcome;
}

async function createNode(privateKey: PrivateKey, crypto: ICryptoInterface): Promise<Libp2p> {
  return await createLibp2p({
    start: false,
    privateKey,
    addresses: { listen: [] },
    transports: [webSocketDialer()],
    connectionEncrypters: [noise({ crypto })],
    streamMuxers: [yamux({
      maxInboundStreams: streamsMax,
      maxOutboundStreams: streamsMax,
      maxEarlyStreams: 4,
      streamOptions: {
        maxStreamWindowSize: streamWindowBytesMax,
        maxReadBufferLength: streamBufferBytesMax,
        maxWriteBufferLength: streamBufferBytesMax,
      },
    })],
    // The page's policy (connect-src) decides where it may dial.
    connectionGater: { denyDialMultiaddr: () => false },
    connectionManager: { maxConnections: connectionsMax, reconnectRetries: 0, dialTimeout: 10_000 },
    connectionMonitor: {
      pingInterval: 10_000,
      pingTimeout: { minTimeout: 10_000, maxTimeout: 20_000 },
    },
    services: { identify: identify(), ping: ping() },
  });
}
