// Asks the DHT for the holders of a block that its owners lack. In a large pool this spares the
// members a question to all of them. Records may be old, so each provider is asked first.

import type { Cid, NodeId } from "../../../shared/base/ids.ts";
import type { Providers } from "../../platform/net/host/providers.ts";
import { heldBy, type HoldersPorts } from "./holders.ts";

/** Finds members that hold a block. It never rejects: without an answer, it finds none. */
export type FindHolders = (cid: Cid, signal: AbortSignal) => Promise<readonly NodeId[]>;

interface DhtPorts extends HoldersPorts {
  readonly providers: Pick<Providers, "findProviders">;
  /** Whether the pool is so large that a search of the DHT asks fewer than all members. */
  readonly isLarge: () => boolean;
}

/** The question to all members must still fit into the time of a search. */
const searchMs = 1_000;
const providersMax = 6;

/** The search of one node. */
export function createDhtHolders(ports: DhtPorts): FindHolders {
  return async (cid, ended) => {
    if (!ports.isLarge()) return [];
    const signal = AbortSignal.any([ended, AbortSignal.timeout(searchMs)]);
    try {
      const found = ports.providers.findProviders(cid, { signal, limit: providersMax });
      for await (const { id: peer } of found) {
        const query = { peer, cids: [cid], lease: false, timeoutMs: searchMs, signal };
        if ((await heldBy(ports, query))?.[0] === true) return [peer];
      }
    } catch {
      // The library throws when the time is over, and when nobody answers.
    }
    return [];
  };
}
