// The policies as this node's catalog has them, in memory. Every write asks for one, so a lookup
// reads no record.

import { erasureFeature } from "../../../../shared/base/version.ts";
import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import { valueHeader } from "../../../../shared/names/own_names.ts";
import {
  policiesMax,
  type Policy,
  policyFor,
  policyRecords,
  type PolicyTable,
} from "../../../../shared/upkeep/policies/policy.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { FormRules } from "../../files/pool_ports.ts";

/** The policies of a node. */
export interface KnownPolicies extends FormRules {
  /** It is the same object until a policy changes. */
  table(): PolicyTable;
}

/** Follows the policies in a catalog. */
export function knownPolicies(
  { catalog, useFeature }: {
    readonly catalog: Pick<Catalog, "names" | "onChange" | "cleared">;
    readonly useFeature: (name: string, signal: AbortSignal) => Promise<void>;
  },
): KnownPolicies {
  const { folder: prefix } = policyRecords;
  let known: { readonly table: PolicyTable; readonly cleared: number } | undefined;
  catalog.onChange((changes) => {
    if (changes.some(({ entry }) => entry.key.name.startsWith(prefix))) known = undefined;
  });
  const read = (): PolicyTable => {
    // Pools that have met may have more than one pool can set.
    const entries = catalog.names("file", { prefix, after: undefined, limit: 10 * policiesMax });
    return new Map(entries.flatMap(({ value }): [string, Policy][] => {
      const json = decodeCurrent(value.body)?.headers?.[valueHeader];
      const policy = parseJsonAs(policyRecords.shape, json);
      return policy ? [[policy.folder, policy]] : [];
    }));
  };
  const table = (): PolicyTable => {
    if (known?.cleared !== catalog.cleared) known = { table: read(), cleared: catalog.cleared };
    return known.table;
  };
  return {
    table,
    policyFor: (name) => policyFor(table(), name),
    useCodes: (signal = new AbortController().signal) => useFeature(erasureFeature, signal),
  };
}
