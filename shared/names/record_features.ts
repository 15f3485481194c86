// Which features a pool must have switched on before it stores a record. It is one rule for every
// way into a pool: a first write, the restore of a backup, and the offers of a pool that has ended.

import { hasVersions, type RecordKey, type Value } from "../consensus/value.ts";
import { isSecretName } from "./own_names.ts";

/** The features that keep out the nodes which would serve or damage this record. */
export function featuresOfRecord(
  key: RecordKey,
  value?: Pick<Value, "body">,
): readonly string[] {
  if (key.kind !== "file") return [];
  return [
    ...isSecretName(key.name) ? ["secrets"] : [],
    ...value !== undefined && hasVersions(value.body) ? ["versions"] : [],
  ];
}
