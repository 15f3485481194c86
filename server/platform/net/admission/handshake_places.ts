// Limits inbound connections that are not admitted yet, and shares their places fairly among
// networks. libp2p has one limit for all handshakes, so a single attacker could keep members out.
// Addresses of known members lose their places last.

import type { Connection, MultiaddrConnection, Transport, Upgrader } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import { handshakesMax } from "../../../../shared/base/connection_limits.ts";
import { Places } from "../../../../shared/base/places.ts";

/** The places of one node for all its listeners. */
export interface HandshakePlaces {
  /** Returns the same transport, but each accepted connection takes a place. */
  guard<T extends Transport>(transport: T): T;
  /** The connection is admitted or refused, and frees its place. */
  settled(connection: Connection): void;
}

/** libp2p adds the peer's id to a connection's address when it knows it, so the id is removed. */
function keyOf(address: Multiaddr): string {
  return address.toString().replace(/\/p2p\/[^/]+$/, "");
}

/** Free places. `isMember` tells whether an IP address belongs to a known member. @throws never */
export function createHandshakePlaces(isMember: (ip: string) => boolean): HandshakePlaces {
  const places = new Places<string>(handshakesMax);
  const open = new Map<string, MultiaddrConnection>();
  const enter = (connection: MultiaddrConnection) => {
    const { remoteAddr } = connection;
    const key = keyOf(remoteAddr);
    const ip = remoteAddr.getComponents()[0]?.value ?? "";
    open.set(key, connection);
    connection.addEventListener("close", () => {
      open.delete(key);
      places.leave(key);
    });
    const victim = places.enter(key, ip);
    if (isMember(ip)) places.setBusy(key, true);
    if (victim !== undefined) {
      open.get(victim)?.abort(
        new Error("Cannot continue handshake: too many handshakes are in progress"),
      );
    }
  };
  const guarded = (upgrader: Upgrader): Upgrader =>
    Object.create(upgrader, {
      upgradeInbound: {
        value: (...[connection, upgrade]: Parameters<Upgrader["upgradeInbound"]>) => {
          enter(connection);
          return upgrader.upgradeInbound(connection, upgrade);
        },
      },
    });
  return {
    guard(transport) {
      const createListener = transport.createListener.bind(transport);
      transport.createListener = (listener) =>
        createListener({ ...listener, upgrader: guarded(listener.upgrader) });
      return transport;
    },
    settled: ({ remoteAddr }) => places.leave(keyOf(remoteAddr)),
  };
}
