// Feeds peer timing from libp2p connections, and closes connections that have gone silent. It
// replaces libp2p's monitor, which closes a working connection if a ping is queued behind data.
//
// Probes are yamux pings: every release and every tab responds to them, they pass through relays,
// and they need no stream. The library allows only one ping at a time, so this file uses its
// private methods, with IDs that the library's own pings never reach.

import type { Connection } from "@libp2p/interface";
import { assert } from "../../../../shared/base/assert.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import type { PeerTimingMachine } from "../../../../shared/peer/peer_timing.ts";
import { every } from "../../work/clock.ts";
import { createTimingDriver } from "./timing_driver.ts";

const checkEveryMs = 10_000;
/** A connection is closed after receiving nothing for this long, plus extra time for slow peers. */
const silentMsMax = 20_000;
const keepAliveId = 2 ** 30;
const firstProbeId = keepAliveId + 1;

/** The private fields of a libp2p connection that the monitor uses. */
interface Internals {
  readonly maConn: { onData(data: { readonly byteLength: number }): void };
  readonly muxer: { sendPing(id: number): void; handlePingResponse(id: number): void };
}

interface Watched {
  readonly peer: NodeId;
  /** How long the connection has been silent; undefined if bytes arrived since the last check. */
  silentMs: number | undefined;
}

/** Monitors all connections of one host. */
export class ConnectionMonitor {
  readonly timing: PeerTimingMachine;
  readonly #preferredOf: (peer: NodeId) => Connection | undefined;
  readonly #watched = new Map<Connection, Watched>();
  /** For each peer, the connection on which the round-trip time is measured. */
  readonly #probed = new Map<NodeId, Connection>();
  #stopChecks: (() => void) | undefined;

  /** @param preferredOf returns the connection on which new streams to a peer are opened */
  constructor(preferredOf: (peer: NodeId) => Connection | undefined) {
    this.#preferredOf = preferredOf;
    this.timing = createTimingDriver(({ peer, id }) =>
      ping(this.#probed.get(peer), firstProbeId + id)
    );
  }

  start(): void {
    this.#stopChecks = every(checkEveryMs, () => this.#check());
  }

  stop(): void {
    this.#stopChecks?.();
    for (const peer of this.#probed.keys()) this.timing.reset(peer, { isConnected: false });
  }

  /** Monitors a new connection until it closes. */
  watch(connection: Connection): void {
    if (connection.status !== "open") return;
    const peer = asNodeId(connection.remotePeer.toString());
    const watched: Watched = { peer, silentMs: undefined };
    const { maConn, muxer } = internalsOf(connection);
    const onData = maConn.onData.bind(maConn);
    maConn.onData = (data) => {
      watched.silentMs = undefined;
      this.timing.received(peer, data.byteLength);
      onData(data);
    };
    const onLibraryResponse = muxer.handlePingResponse.bind(muxer);
    muxer.handlePingResponse = (id) => {
      if (id < keepAliveId) onLibraryResponse(id);
      else this.timing.answered({ peer, id: id - firstProbeId }, performance.now());
    };
    this.#watched.set(connection, watched);
    connection.addEventListener("close", () => {
      this.#watched.delete(connection);
      this.update(peer);
    }, { once: true });
  }

  /** Resets a peer's round-trip estimate if its preferred connection has changed. */
  update(peer: NodeId): void {
    const preferred = this.#preferredOf(peer);
    if (preferred === this.#probed.get(peer)) return;
    if (preferred === undefined) this.#probed.delete(peer);
    else this.#probed.set(peer, preferred);
    this.timing.reset(peer, { isConnected: preferred !== undefined });
  }

  #check(): void {
    for (const [connection, watched] of this.#watched) {
      const { peer } = watched;
      watched.silentMs = watched.silentMs === undefined ? 0 : watched.silentMs + checkEveryMs;
      // Silence is measured in whole check intervals. Round the timeout to the nearest interval, so
      // that a timeout of a few ms more does not delay closing by a whole interval.
      if (watched.silentMs + checkEveryMs / 2 > silentMsMax + this.timing.allowanceMs(peer)) {
        connection.abort(new Error("Closing connection: the peer has stopped responding"));
      } else if (connection === this.#probed.get(peer)) this.timing.refresh(peer);
      else ping(connection, keepAliveId);
    }
  }
}

function ping(connection: Connection | undefined, id: number): void {
  if (connection?.status === "open") internalsOf(connection).muxer.sendPing(id);
}

function internalsOf(connection: object): Internals {
  assert("maConn" in connection && "muxer" in connection, "a connection has a socket and a muxer");
  return connection as Internals;
}
