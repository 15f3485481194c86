// Makes the accounts of a node.

import type { OwnRecords } from "../../engine/own/own_records.ts";
import { Accounts } from "../../engine/people/accounts.ts";
import type { EngineParts } from "./engine_parts.ts";
import type { NodeCatalog } from "./node_catalog.ts";

/** The accounts over a node's catalog. */
export function makeAccounts(
  { network, seat, log }: EngineParts,
  { own, catalog, sync }: NodeCatalog & { readonly own: OwnRecords },
): Accounts {
  return new Accounts({
    own,
    catalog,
    isInStep: () => sync.synced,
    switchOn: () => network.features.use("accounts", new AbortController().signal),
    nodeName: seat.name,
    now: Date.now,
    log,
  });
}
