// Which features a pool must have switched on before it stores a record. It is one rule for every
// way into a pool: a first write, the restore of a backup, and the offers of a pool that has ended.

import {
  accountsFeature,
  deletionPausesFeature,
  erasureFeature,
  frozenFeature,
  poolSettingsFeature,
  privatePastFeature,
} from "../base/version.ts";
import type { RecordKey, Value } from "../cluster/consensus/value.ts";
import {
  accountFolder,
  isOwnName,
  policyFolder,
  settingsFolder,
  valueHeader,
} from "../names/own_names.ts";
import { decodeCurrent, decodeEntry, type FileEntry } from "./file_entry.ts";
import type { FileLabels } from "./file_record.ts";
import { labelOf } from "./frozen.ts";

/** Inside a JSON string, the quotes would be escaped, so this matches only a field's name. */
const pauseField = /[{,]"paused(Folders|Public)":/;

/** The features without which the pool would ignore or mishandle this record. */
export function featuresOfRecord(key: RecordKey, { body }: Pick<Value, "body">): readonly string[] {
  if (key.kind !== "file") return [];
  const headers = isOwnName(key.name) ? decodeCurrent(body)?.headers : undefined;
  const entry = decodeEntry({ body });
  return [
    ...featuresOfOwnRecord(key.name, headers),
    ...namesCode(body) ? [erasureFeature] : [],
    ...hasPrivatePast(entry) ? [privatePastFeature] : [],
    ...[entry.current, ...entry.expiring].some(labelOf) ? [frozenFeature] : [],
  ];
}

/** Whether a record has a displaced file, or a version with an audience. */
export function hasPrivatePast({ expiring }: FileEntry): boolean {
  return expiring.some((one) => one.audience ?? one.displacedId);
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

/** The features that an internal record needs. Without headers, only its name counts. */
export function featuresOfOwnRecord(
  name: string,
  headers?: FileLabels["headers"],
): readonly string[] {
  return [
    ...name.startsWith(accountFolder) ? [accountsFeature] : [],
    ...name.startsWith(policyFolder) ? [erasureFeature] : [],
    ...name.startsWith(settingsFolder) ? [poolSettingsFeature] : [],
    ...pauseField.test(headers?.[valueHeader] ?? "") ? [deletionPausesFeature] : [],
  ];
}
