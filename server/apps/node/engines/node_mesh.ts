// Makes the part of a node that finds its peers and stays connected to them.

import { dialAddressesOf } from "../../../platform/net/addresses/http_address.ts";
import { Mesh } from "../../../engine/cluster/membership/mesh.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import type { PoolCredentials } from "../../../../shared/cluster/membership/pool_choice.ts";
import { readHomeFolders } from "../seat/home_folders.ts";

/** Dials the members, the nodes to join, and the neighbours in this home. */
export function makeMesh(options: EngineParts): Mesh {
  const { network, disk: { database }, config, log, seat } = options;
  const { self, host, netmap, consensus } = network;
  return new Mesh({
    network: host,
    database,
    log,
    join: [...seat.join, ...seat.sibling],
    async neighbours() {
      const nearby = await readHomeFolders({ ...config, folder: seat.lock.folder });
      const ids: readonly string[] | undefined = netmap.roster()?.members.map(({ id }) => id);
      const isAwaited = ({ secrets }: PoolCredentials): boolean =>
        seat.awaits === "local pool" && secrets.includes(network.keyring.secrets()[0] ?? "");
      return nearby.filter((other) => ids?.includes(other.holder?.id ?? "") ?? isAwaited(other))
        .flatMap(({ p2p }) => p2p);
    },
    members: () => (netmap.roster()?.members ?? []).map(({ id }) => id).filter((id) => id !== self),
    isMember: () => consensus.status().member,
    addressesOf: (id) => dialAddressesOf(netmap.profileOf(id) ?? { http: null, addresses: [] }),
    toMeet: () => consensus.status().toMeet,
    find: (id, signal) => host.providers.findPeer(id, signal),
  });
}
