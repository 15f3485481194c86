// Makes the accounts of a node, and tells their audit log which nodes come and go.

import type { OwnRecords } from "../../../engine/files/own/own_records.ts";
import { Accounts } from "../../../engine/access/people/accounts.ts";
import type { EngineParts } from "../base/engine_parts.ts";
import type { NodeCatalog } from "./node_catalog.ts";
import { newAuditEntry, storeAuditEntry } from "../../../engine/access/people/audit.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { waitForFirstSync } from "./first_sync_wait.ts";
import { revocationProgress } from "../../../engine/access/revocation/revocation_records.ts";

/** The accounts over a node's catalog. */
export function makeAccounts(
  { config, network, seat, log }: EngineParts,
  { own, catalog, sync }: Pick<NodeCatalog, "catalog" | "sync"> & { readonly own: OwnRecords },
): Accounts {
  const { self, netmap } = network;
  const startedAt = performance.now();
  return new Accounts({
    own,
    catalog,
    isInStep: () => sync.canAuthenticate,
    waitUntilInStep: () =>
      waitForFirstSync({
        isSynced: () => sync.canAuthenticate,
        reachesOthers: () =>
          netmap.roster()?.members.some(({ id }) => id !== self && netmap.isUsable(id)) ?? false,
        uptimeMs: () => performance.now() - startedAt,
      }),
    isRevoking() {
      const id = network.consensus.roster()?.revocation?.publicKey;
      return id !== undefined && revocationProgress(own, id) === undefined;
    },
    nodeName: seat.name,
    // Most pools have the default name, so the label includes the start of the pool's ID.
    poolLabel: () => `${config.group}-${netmap.roster()?.lineage.slice(0, 6) ?? ""}`,
    now: Date.now,
    log,
  });
}

/**
 * Logs who a new roster adds or drops, also if nobody ordered it. One member does so: the first one
 * that answers, of those in both rosters. Call it before the node takes the roster.
 */
export async function auditRoster(
  roster: Roster,
  { accounts, network: { self, netmap } }: Pick<EngineParts, "network"> & {
    readonly accounts: Accounts;
  },
): Promise<void> {
  // A node that catches up goes through changes that others have logged.
  if (!accounts.options.isInStep()) return;
  const before = netmap.roster()?.members.map(({ id }) => id) ?? [];
  const after = roster.members.map(({ id }) => id);
  if (after.find((id) => before.includes(id) && netmap.isUsable(id)) !== self) return;
  const deeds = [
    ...after.filter((id) => !before.includes(id)).map((id) => ({ action: "node.added", id })),
    ...before.filter((id) => !after.includes(id)).map((id) => ({ action: "node.removed", id })),
  ].map(({ action, id }) => ({ action, subject: netmap.nameOf(id), detail: id }));
  if (deeds.length === 0 || !(await accounts.directory()).isUsed) return;
  // A change of the roster can cost the quorum for a moment, as in a revocation.
  const entries = deeds.map((deed) => newAuditEntry({ accounts, caller: {} }, deed));
  for (const entry of entries) await storeAuditEntry(accounts, entry, { retries: 10 });
}
