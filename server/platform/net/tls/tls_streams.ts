// Opens streams between two nodes over TLS connections of their own. Deno encrypts them in native
// code, which costs half as much as noise and yamux do in JavaScript. Blocks, votes and
// catalogs use them while they have much traffic (demand_links.ts).
//
// The two nodes meet over libp2p, which has checked who they are. Each invites the other, which
// then dials, trusts only the certificate of the invitation, and sends its token. At last both say
// over libp2p that they have both connections (tls_stream.ts needs two).
//
// A stream of notices needs only the connection that its writer dials. So it also works from behind
// a router, where votes would otherwise wait behind the blocks in the one libp2p connection.
//
// Where that fails, as with a firewall between the nodes, the caller uses libp2p. This node tries
// again after some seconds, and waits longer after each failure. That counts for each protocol
// alone, since a peer of an older version may not offer TLS for all. A stream ends with the libp2p
// connection behind it.

import type { Connection, Stream } from "@libp2p/interface";
import { assert } from "../../../../shared/base/assert.ts";
import { backoffMs } from "../../../../shared/base/backoff.ts";
import { ByteReader } from "../../../../shared/base/byte_reader.ts";
import { ByteWriter } from "../../../../shared/base/byte_writer.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { createMailbox, type Mailbox } from "../../../../shared/peer/mailbox.ts";
import { hostOf, isPlainTcp } from "../addresses/address.ts";
import { certificateName } from "./certificate.ts";
import { type DoorPlace, type Invitation, TlsDoor, tokenBytes } from "./tls_door.ts";
import { TlsStream } from "./tls_stream.ts";

const messageBytesMax = 4 * KiB;
const portMax = 65_535;
const meetMs = 5_000;
/** The kernel of a node answers at once, and a firewall never. */
const connectMs = 1_000;
const backoff = { firstMs: 5_000, maxMs: 10 * 60_000 };
/** Firewalls forget connections that are idle for some minutes. */
const idleMs = 60_000;

/** The last attempt for a protocol over a connection that did not work. */
interface Failure {
  readonly retryAt: number;
  readonly retries: number;
}

/** Who makes a connection for a stream. */
export type Dials = "both" | "me" | "peer";

/** The protocol in which two nodes meet for a stream that only its opener writes. */
export const oneWayProtocol = (protocol: string): string => `${protocol}-one-way`;

/** The TLS streams of one node. */
export class TlsStreams {
  readonly #door: TlsDoor;
  readonly #now: () => number;
  readonly #allowanceMs: (connection: Connection) => number;
  readonly #failures = new WeakMap<Connection, Map<string, Failure>>();

  /**
   * @param place where this node listens; its `allowanceMs` extends timeouts on slow connections
   * @param now a monotonic clock, in milliseconds
   */
  constructor(
    { allowanceMs = () => 0, ...place }: DoorPlace & {
      readonly allowanceMs?: (connection: Connection) => number;
    },
    now = () => performance.now(),
  ) {
    this.#allowanceMs = allowanceMs;
    this.#door = new TlsDoor(place);
    this.#now = now;
  }

  /**
   * Opens a stream to the node behind an admitted connection.
   * @returns undefined when the caller must use libp2p @throws never
   */
  async open(
    connection: Connection,
    { protocol, signal, isOneWay = false }: {
      readonly protocol: string;
      readonly signal: AbortSignal;
      /** Only this side writes. */
      readonly isOneWay?: boolean;
    },
  ): Promise<TlsStream | undefined> {
    const failures = this.#failures.get(connection) ?? new Map<string, Failure>();
    this.#failures.set(connection, failures);
    const failure = failures.get(protocol);
    if (failure !== undefined && this.#now() < failure.retryAt) return undefined;
    try {
      const offered = isOneWay ? oneWayProtocol(protocol) : protocol;
      const talk = await connection.newStream(offered, { signal });
      const stream = await this.meet(talk, connection, isOneWay ? "me" : "both");
      failures.delete(protocol);
      return stream;
    } catch (error) {
      connection.log("no TLS stream: %s", messageOf(error));
      const retries = failure?.retries ?? 0;
      const retryAt = this.#now() + backoffMs(retries, backoff);
      failures.set(protocol, { retryAt, retries: retries + 1 });
      return undefined;
    }
  }

  /** Makes a stream with the node at the other end of `talk`. @throws when that does not work */
  async meet(talk: Stream, connection: Connection, dials: Dials = "both"): Promise<TlsStream> {
    const over = new AbortController();
    const { signal } = over;
    const allowanceMs = this.#allowanceMs(connection);
    const limitMs = meetMs + 2 * allowanceMs;
    const timer = setTimeout(() => over.abort(new Error("it took too long")), limitMs);
    const mail = createMailbox(talk, { messageBytesMax, signal });
    try {
      if (!isPlainTcp(connection.remoteAddr)) {
        throw new Error("the connection is not direct TCP, so it may pass through a proxy");
      }
      const invited = dials === "me" ? undefined : await this.#door.invite(signal);
      if (invited !== undefined) mail.send(encodeInvitation(invited.invitation));
      const theirs = dials === "peer" ? undefined : decodeInvitation(await nextOf(mail));
      const all = Promise.all([
        theirs && dial(connection, theirs, { signal, allowanceMs }),
        invited?.arrived.then((made) => closedOn(signal, made)),
      ]).then((made) => {
        mail.send(new Uint8Array(0));
        return made;
      });
      const [[dialled, accepted]] = await Promise.all([all, nextOf(mail)]);
      const [incoming, outgoing] = [accepted ?? dialled, dialled ?? accepted];
      assert(incoming !== undefined && outgoing !== undefined, "one side dials");
      return endingWith(connection, new TlsStream({ incoming, outgoing, idleMs }));
    } catch (error) {
      over.abort(error);
      throw error;
    } finally {
      clearTimeout(timer);
      void mail.close();
    }
  }

  async stop(): Promise<void> {
    await this.#door.close();
  }
}

async function dial(
  { remoteAddr }: Connection,
  { port, cert, token }: Invitation,
  { signal, allowanceMs }: { readonly signal: AbortSignal; readonly allowanceMs: number },
): Promise<Deno.Conn> {
  const within = AbortSignal.any([signal, AbortSignal.timeout(Math.ceil(connectMs + allowanceMs))]);
  const plain = await Deno.connect({ hostname: hostOf(remoteAddr), port, signal: within });
  plain.setNoDelay(true);
  const options = { hostname: certificateName, caCerts: [cert] };
  const secure = closedOn(signal, await Deno.startTls(plain, options));
  await secure.handshake();
  await secure.write(token);
  return secure;
}

/** Closes a connection when the signal aborts, or has aborted. */
function closedOn<T extends Deno.Conn>(signal: AbortSignal, connection: T): T {
  const close = () => connection[Symbol.dispose]();
  if (signal.aborted) close();
  else signal.addEventListener("abort", close, { once: true });
  return connection;
}

/** Ends a stream when the libp2p connection closes. */
function endingWith(connection: Connection, stream: TlsStream): TlsStream {
  const end = () => stream.abort(new Error("the libp2p connection has closed"));
  connection.addEventListener("close", end);
  stream.addEventListener("close", () => connection.removeEventListener("close", end));
  if (connection.status !== "open") end();
  return stream;
}

async function nextOf(mail: Mailbox): Promise<Uint8Array> {
  const message = await mail.next();
  if (message === undefined) throw new Error("the peer gave up");
  return message;
}

function encodeInvitation({ port, cert, token }: Invitation): Uint8Array {
  const writer = new ByteWriter();
  writer.whole(port);
  writer.text(cert);
  writer.bytes(token);
  return writer.done();
}

function decodeInvitation(message: Uint8Array): Invitation {
  const reader = new ByteReader(message);
  return {
    port: reader.whole(portMax),
    cert: reader.text(messageBytesMax),
    token: reader.bytes(tokenBytes),
  };
}
