// Connects `skyring revoke`, and the upkeep of links and keys, to the parts of a node.

import { isOnlyRelay } from "../../../../shared/upkeep/health/link_problems.ts";
import { CredentialUpkeep } from "../../../engine/access/revocation/credential_upkeep.ts";
import {
  type Revocations,
  revoke,
  type RevokePorts,
  unrevokedFormerNodes,
} from "../../../engine/upkeep/admin/revoke.ts";
import { lossesOf } from "../../../engine/upkeep/replication/losses.ts";
import { systemClock } from "../../../platform/work/clock.ts";
import type { CommonParts } from "../base/engine_parts.ts";
import { lossPorts } from "./node_control.ts";
import type { NodeEngines } from "../engines/node_engines.ts";
import type { NodeHealth } from "./node_health.ts";
import type { NodeTokens } from "./node_tokens.ts";
import type { NodeView } from "./node_view.ts";
import { backupsOn } from "./node_control.ts";

interface RevocationParts extends CommonParts, NodeTokens {
  readonly engines: NodeEngines;
  readonly credentials: CredentialUpkeep;
  readonly view: NodeView;
  readonly health: NodeHealth;
}

/** Creates the upkeep of credentials. */
export function makeCredentials(
  { seat: { lock: { folder } }, network: { keyring, consensus, accessKeys } }: Pick<
    CommonParts,
    "seat" | "network"
  >,
  { own, catalog }: NodeEngines,
): CredentialUpkeep {
  return new CredentialUpkeep({
    own,
    catalog,
    folder,
    keyring,
    poolKeys: accessKeys,
    roster: () => consensus.roster(),
    now: Date.now,
  });
}

/** The service behind the routes and pages of revocations. */
export function makeRevocations(parts: RevocationParts): Revocations {
  const { tokens, tokenTalk, credentials, health } = parts;
  const { self, consensus, keyring, netmap, host } = parts.network;
  const ports: RevokePorts = {
    self,
    name: parts.seat.name,
    consensus,
    keyring,
    tokens,
    tokenTalk,
    credentials,
    clock: systemClock,
    nodes: parts.view.nodes,
    nameOf: netmap.nameOf,
    online: () => [self, ...host.connected().filter((id) => netmap.isUsable(id))],
    expelled: () => health.report().expelled,
    isOnlyRelay: (id) => isOnlyRelay(health.report(), id),
    backupsOn: (id) => backupsOn(parts.engines, id),
    losses: (query) => lossesOf(lossPorts(parts, query.signal), query),
  };
  return {
    revoke: (request) => revoke(ports, request),
    formerNodes: () => unrevokedFormerNodes(ports),
    status: (caller) => credentials.status(caller),
    decide: (caller, decision) => credentials.decide(caller, decision),
  };
}
