// Connects `skyring revoke`, and the upkeep of links and keys, to the parts of a node.

import { isRefusal } from "../../../shared/base/errors.ts";
import { formatCount } from "../../../shared/base/units.ts";
import {
  reportedKeyCharactersMax,
  reportedKeysMax,
} from "../../../shared/cluster/membership/node_report.ts";
import { isOnlyRelay } from "../../../shared/upkeep/health/link_problems.ts";
import { CredentialUpkeep } from "../../engine/access/revocation/credential_upkeep.ts";
import { type Revocations, revoke, type RevokePorts } from "../../engine/upkeep/admin/revoke.ts";
import { lossesOf } from "../../engine/upkeep/replication/losses.ts";
import { openFirstSecret } from "../../platform/disk/first_secret.ts";
import { systemClock } from "../../platform/work/clock.ts";
import type { StepReport } from "../../platform/work/workers.ts";
import type { CommonParts } from "./engine_parts.ts";
import { lossPorts } from "./node_control.ts";
import type { NodeEngines } from "./node_engines.ts";
import type { NodeHealth } from "./node_health.ts";
import { isOnDuty } from "./node_network.ts";
import type { NodeTokens } from "./node_tokens.ts";
import type { NodeView } from "./node_view.ts";

interface RevocationParts extends CommonParts, NodeTokens {
  readonly engines: NodeEngines;
  readonly credentials: CredentialUpkeep;
  readonly view: NodeView;
  readonly health: NodeHealth;
}

const retryMs = 1_000;
const pollMs = 10_000;

/** Creates the upkeep of credentials. Call it before the network starts. */
export async function makeCredentials(
  { seat: { lock: { folder } }, network: { keyring, consensus, accessKeys } }: CommonParts,
  { own, catalog }: NodeEngines,
): Promise<CredentialUpkeep> {
  return new CredentialUpkeep({
    own,
    catalog,
    folder,
    keyring,
    firstSecret: await openFirstSecret(folder, consensus.roster()?.lineage),
    poolKeys: accessKeys,
    roster: () => consensus.roster(),
    now: Date.now,
  });
}

/** Starts the worker that follows changes of the pool's keys. */
export function startCredentials(
  { network, workers, engines, credentials }: RevocationParts,
): void {
  const { keyring, consensus } = network;
  let old: readonly string[] = [];
  network.report.add(() => {
    const ids = old.slice(0, reportedKeysMax).map((id) => id.slice(0, reportedKeyCharactersMax));
    return { keysOfOldSecret: old.length === 0 ? undefined : { count: old.length, ids } };
  });
  const update = async (signal: AbortSignal): Promise<StepReport> => {
    if (!consensus.status().member || !engines.sync.synced) {
      return { more: false, progress: "waiting until the pool is writable" };
    }
    try {
      await credentials.run({ isOnDuty: isOnDuty(network), signal });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress: error.message }; // The next step resumes the work.
    } finally {
      old = await credentials.keysOfOldSecrets();
    }
    if (credentials.status().state === "running") {
      return { more: false, progress: "waiting for a revocation to finish", restMs: retryMs };
    }
    const progress = `${formatCount(old.length, "key")} still encrypted with an old pool secret`;
    return { more: false, progress, restMs: pollMs, isPolling: true };
  };
  // The secret is saved last, so that a full disk does not delay the revocation of sessions.
  const step = (signal: AbortSignal): Promise<StepReport> =>
    update(signal).finally(() => keyring.save());
  const worker = workers.start({ name: "access keys", everyMs: retryMs, step });
  consensus.onRoster(() => worker.wake());
}

/** The service behind the routes and pages of revocations. */
export function makeRevocations(parts: RevocationParts): Revocations {
  const { tokens, tokenTalk, credentials, health } = parts;
  const { self, consensus, keyring, features, netmap, host } = parts.network;
  const ports: RevokePorts = {
    self,
    name: parts.seat.name,
    consensus,
    keyring,
    features,
    tokens,
    tokenTalk,
    credentials,
    clock: systemClock,
    nodes: parts.view.nodes,
    nameOf: netmap.nameOf,
    online: () => [self, ...host.connected().filter((id) => netmap.isUsable(id))],
    expelled: () => health.report().expelled,
    isOnlyRelay: (id) => isOnlyRelay(health.report(), id),
    losses: (query) => lossesOf(lossPorts(parts, query.signal), query),
  };
  return {
    revoke: (request) => revoke(ports, request),
    status: (caller) => credentials.status(caller),
    decide: (caller, decision) => credentials.decide(caller, decision),
  };
}
