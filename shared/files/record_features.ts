// Which features a pool must have switched on before it stores a record. It is one rule for every
// way into a pool: a first write, the restore of a backup, and the offers of a pool that has ended.

import { accountsFeature, erasureFeature, poolSettingsFeature } from "../base/version.ts";
import type { RecordKey, Value } from "../cluster/consensus/value.ts";
import { accountFolder, policyFolder, settingsFolder } from "../names/own_names.ts";
import { decodeEntry } from "./file_entry.ts";

/** The features without which the pool would ignore or mishandle this record. */
export function featuresOfRecord(key: RecordKey, { body }: Pick<Value, "body">): readonly string[] {
  if (key.kind !== "file") return [];
  return [...featuresOfOwnRecord(key.name), ...namesCode(body) ? [erasureFeature] : []];
}

/** Whether any version of a file is stored as shards. */
function namesCode(body: Uint8Array): boolean {
  const isCoded = (one: { readonly need?: number | undefined } | undefined) =>
    one?.need !== undefined;
  const { current, expiring, objectVersions } = decodeEntry({ body });
  return isCoded(current) || expiring.some(isCoded) ||
    objectVersions.some((item) =>
      item.kind === "page" ? item.coded !== undefined : item.kind === "file" && isCoded(item)
    );
}

/** The features that an internal record with this name needs. */
export function featuresOfOwnRecord(name: string): readonly string[] {
  if (name.startsWith(accountFolder)) return [accountsFeature];
  if (name.startsWith(policyFolder)) return [erasureFeature];
  return name.startsWith(settingsFolder) ? [poolSettingsFeature] : [];
}
