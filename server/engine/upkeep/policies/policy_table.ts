// The policies as this node's catalog has them, in memory. Every write asks for one, so a lookup
// reads no record.

import { erasureFeature } from "../../../../shared/base/version.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import {
  policiesMax,
  type Policy,
  policyFor,
  policyIdOf,
  policyRecords,
  type PolicyTable,
} from "../../../../shared/upkeep/policies/policy.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { FormRules } from "../../files/pool_ports.ts";
import { unreadableError } from "../../../../shared/names/unreadable_record.ts";
import { parseOwnRecord } from "../../files/own/record_index.ts";

/** The policies of a node. */
export interface KnownPolicies extends FormRules {
  /** It is the same object until a policy changes. */
  table(): PolicyTable;
}

interface Known {
  readonly table: PolicyTable;
  /** The names of the unreadable records. */
  readonly unreadable: ReadonlySet<string>;
  readonly cleared: number;
}

/** Follows the policies in a catalog. policyFor() throws `corrupt` below an unreadable one. */
export function knownPolicies(
  { catalog, useFeature }: {
    readonly catalog: Pick<Catalog, "names" | "onChange" | "cleared">;
    readonly useFeature: (name: string, signal: AbortSignal) => Promise<void>;
  },
): KnownPolicies {
  const { folder: prefix } = policyRecords;
  let known: Known | undefined;
  catalog.onChange((changes) => {
    if (changes.some(({ entry }) => entry.key.name.startsWith(prefix))) known = undefined;
  });
  const read = (): Known => {
    if (known?.cleared === catalog.cleared) return known;
    const [table, unreadable] = [new Map<string, Policy>(), new Set<string>()];
    // Pools that have met may have more than one pool can set.
    const range = { prefix, after: undefined, limit: 10 * policiesMax };
    for (const { key, value } of catalog.names("file", range)) {
      const policy = parseOwnRecord(policyRecords, value.body);
      if (policy !== undefined) table.set(policy.folder, policy);
      else unreadable.add(key.name);
    }
    return known = { table, unreadable, cleared: catalog.cleared };
  };
  return {
    table: () => read().table,
    policyFor(name) {
      const { table, unreadable } = read();
      const policy = policyFor(table, name);
      if (unreadable.size === 0 || isOwnName(name)) return policy;
      // The policy of a parent folder could store or convert the file with fewer copies.
      const lost = ["", ...name.matchAll(/\//g).map(({ index }) => name.slice(0, index + 1))]
        .filter((folder) => policy?.isUnset !== false || folder.length > policy.folder.length)
        .map((folder) => prefix + policyIdOf(folder)).find((one) => unreadable.has(one));
      if (lost !== undefined) throw unreadableError(lost);
      return policy;
    },
    useCodes: (signal = new AbortController().signal) => useFeature(erasureFeature, signal),
  };
}
