// Keeps peers that are not admitted away from the protocols of libraries (DHT, gossip). The
// libraries use this registrar instead of libp2p's. It delays handlers until the connection is
// settled, and reports a peer only when it may take part.
//
// libp2p's own stream middleware has a fault: a second inbound stream runs the handler twice.

import type { Connection, Stream, StreamHandler, Topology } from "@libp2p/interface";
import type { kadDHT } from "@libp2p/kad-dht";

/** libp2p's registrar, as its services see it. */
type Registrar = Parameters<ReturnType<typeof kadDHT>>[0]["registrar"];

/** Whether a connection, or a stream on it, may take part, once it has settled. Never rejects. */
export type Gate = (connection: Connection, stream?: Stream) => Promise<boolean>;

/** A registrar that asks `gate` before handlers and topologies. */
export function gatedRegistrar(registrar: Registrar, gate: Gate): Registrar {
  const guarded = (handler: StreamHandler): StreamHandler => async (stream, connection) => {
    if (await gate(connection, stream)) return await handler(stream, connection);
    refuse(stream);
  };
  const announced = (topology: Topology): Topology => ({
    ...topology,
    onConnect: async (peerId, connection) => {
      if (await gate(connection)) topology.onConnect?.(peerId, connection);
    },
    onDisconnect: (peerId) => topology.onDisconnect?.(peerId),
  });
  return Object.create(registrar, {
    handle: {
      value: (...[protocol, handler, options]: Parameters<Registrar["handle"]>) =>
        registrar.handle(protocol, guarded(handler), options),
    },
    register: {
      value: (...[protocol, topology, options]: Parameters<Registrar["register"]>) =>
        registrar.register(protocol, announced(topology), options),
    },
  });
}

function refuse(stream: Stream): void {
  stream.abort(new Error("Cannot open stream: the peer is not authenticated"));
}

/** libp2p's components for one service, with this registrar. */
export function gatedComponents<T extends { readonly registrar: Registrar }>(
  components: T,
  gate: Gate,
): T {
  return Object.create(components, {
    registrar: { value: gatedRegistrar(components.registrar, gate) },
  });
}
