// Questions to our own DHT: who provides a root, and where a member is. Inside a group, the netmap
// knows both earlier. The DHT helps nodes that are not in the group yet or have lost contact.

import { peerIdFromString } from "@libp2p/peer-id";
import { CID } from "multiformats/cid";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { asNodeId, type Cid, type NodeId } from "../../../../shared/base/ids.ts";
import type { SkyringLibp2p } from "./libp2p_node.ts";

/** A peer that claims to have some content, and its addresses. */
export interface Provider {
  readonly id: NodeId;
  readonly addresses: readonly string[];
}

export interface Providers {
  /** The addresses of a peer as others know them, with its id; empty when nobody knows it. */
  findPeer(id: NodeId, signal: AbortSignal): Promise<readonly string[]>;
  /** Announces that this node has a root. Resolves when the nearest peers have been told. */
  provide(cid: Cid, signal: AbortSignal): Promise<void>;
  /** Peers that announced a root, as they are found; at most `limit`, without this node. */
  findProviders(
    cid: Cid,
    options: { readonly signal: AbortSignal; readonly limit: number },
  ): AsyncIterable<Provider>;
}

/** Provider records of a started node. */
export function createProviders(options: {
  readonly node: () => SkyringLibp2p | undefined;
  readonly self: NodeId;
}): Providers {
  function dht() {
    const node = options.node();
    if (node !== undefined) return node.services.dht;
    throw new SkyringError("not_ready", "Cannot use the DHT: the network has not started yet");
  }

  return {
    async provide(cid, signal) {
      const told = dht().provide(CID.parse(cid), { signal });
      while ((await told[Symbol.asyncIterator]().next()).done !== true) signal.throwIfAborted();
    },
    async findPeer(id, signal) {
      try {
        const told = dht().findPeer(peerIdFromString(id), { signal, useCache: false });
        for await (const event of told) {
          if (event.name !== "FINAL_PEER") continue;
          return event.peer.multiaddrs.map((address) => `${address}/p2p/${id}`);
        }
      } catch (error) {
        // The library throws both when nobody knows and when nobody answers.
        options.node()?.logger.forComponent("skyring:dht")(
          "cannot find %s: %s",
          id,
          messageOf(error),
        );
      }
      return [];
    },
    async *findProviders(cid, { signal, limit }) {
      const told = new Set<string>([options.self]);
      for await (const event of dht().findProviders(CID.parse(cid), { signal })) {
        if (event.name !== "PROVIDER") continue;
        for (const { id, multiaddrs } of event.providers) {
          if (told.has(id.toString())) continue;
          told.add(id.toString());
          yield {
            id: asNodeId(id.toString()),
            addresses: multiaddrs.map((address) => address.toString()),
          };
          if (told.size > limit) return;
        }
      }
    },
  };
}
