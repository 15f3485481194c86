// Restores one of the pool's own records. A backup may bring the keys of the pool that it is of.
// They open the record, and all secrets in it are sealed again with the keys of this pool. The
// former keys are not kept, so they can make no new access key here.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { lastSegment } from "../../../../shared/base/paths.ts";
import type { RestoredRecord } from "../../../../shared/api/access_answers.ts";
import type { PoolKeys } from "../../../../shared/api/backup_answers.ts";
import type { givenRecordShape } from "../../../../shared/api/saved_records.ts";
import {
  isSecretName,
  linkFolder,
  ownFolders,
  valueHeader,
} from "../../../../shared/names/own_names.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import { secretOf } from "../../access/auth/derived_keys.ts";
import { mapSealed, type SealedSecret } from "../../access/auth/sealed_fields.ts";
import { openSecret, sealSecret } from "../../access/auth/stored_keys.ts";
import { restoredSecretRecords, restoredSecrets } from "../../access/auth/restored_secrets.ts";
import {
  addRecord,
  needsOtherKey,
  type OpenedRecord,
  openRecord,
} from "../../files/own/own_backup.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { openIfThere } from "../../files/pool_reads.ts";
import { skippedPartsOf } from "./skipped_parts.ts";

interface RestorePorts {
  readonly own: OwnRecords;
  /** The newest first. */
  readonly poolKeys: () => readonly Uint8Array[];
  /** The keys that revocations have retired. They open this pool's earlier backups. */
  readonly retiredKeys?: () => readonly Uint8Array[];
}

const anyFields = v.record(v.string(), v.unknown());

type Keys = Record<"former" | "present", readonly Uint8Array[]>;

/** Adds a record, unless the pool has it or has deleted it. @throws as openRecord(), addRecord() */
export async function restoreRecord(
  ports: RestorePorts,
  { keys, ...saved }: v.InferOutput<typeof givenRecordShape>,
): Promise<RestoredRecord> {
  const present = ports.poolKeys();
  const former = keys?.access.map((key) => Buffer.from(key, "base64")) ?? [];
  const ours = [...present, ...ports.retiredKeys?.() ?? []];
  const opened = openRecord(saved, { poolKeys: () => [...ours, ...former] });
  const isOtherPool = keys !== undefined && !ours.some((key) => former[0]?.equals(key));
  if (!isOtherPool) {
    const restored = await addOrCompare(ports.own, { record: opened, keys: [...ours, ...former] });
    const needsSecret = restored.outcome !== "deleted" &&
      needsOtherKey(saved, [...ours, ...former]);
    return needsSecret ? { ...restored, needsSecret } : restored;
  }
  const record = resealRecord(opened, { former, present });
  const id = idOf(record);
  const secret = formerSecretOf(record, keys);
  // A key or link that the pool has already has ended with the change of its secret.
  if (secret !== undefined && await ports.own.files.peek(record.name) === undefined) {
    const sealed = sealSecret({ id, secret }, present);
    await ports.own.change(restoredSecretRecords, { id, edit: (known) => known ?? { sealed } });
  }
  const isRestoredSecret = record.name.startsWith(restoredSecretRecords.folder);
  // Its key or link is of a still earlier pool, so the secret that was derived above is wrong.
  if (isRestoredSecret && (await restoredSecrets(ports, id)).length > 0) {
    const value = v.parse(restoredSecretRecords.shape, JSON.parse(valueOf(record)));
    await ports.own.change(restoredSecretRecords, { id, edit: () => value });
  }
  return await addOrCompare(ports.own, { record, keys: present });
}

async function addOrCompare(
  own: OwnRecords,
  { record, keys }: { readonly record: OpenedRecord; readonly keys: readonly Uint8Array[] },
): Promise<RestoredRecord> {
  const restored = await addRecord({ own }, record);
  const isCompared = restored.outcome === "present" && restored.subject !== null;
  const info = isCompared ? (await openIfThere(record.name, own.files))?.info : undefined;
  if (info === undefined) return restored;
  // The same secret is sealed differently each time.
  const reseal = (secret: SealedSecret) => [openSecret(secret, keys) ?? ""];
  const fieldsOf = (json: string | undefined) =>
    mapSealed(parseJsonAs(anyFields, json ?? "") ?? {}, { id: idOf(record), reseal });
  const skipped = skippedPartsOf(record.name, {
    saved: fieldsOf(valueOf(record)),
    present: fieldsOf(info.headers?.[valueHeader]),
    // Only a restore gives a record a modification time.
    isOriginal: info.mtime === undefined,
  });
  return { ...restored, skipped };
}

function idOf({ name }: OpenedRecord): string {
  return lastSegment(name);
}

function valueOf({ headers }: OpenedRecord): string {
  return headers[valueHeader] ?? "{}";
}

function formerSecretOf(record: OpenedRecord, { access, links }: PoolKeys): string | undefined {
  if (record.name.startsWith(linkFolder)) return links;
  if (!record.name.startsWith(ownFolders.access)) return undefined;
  return access.map((key) => secretOf(idOf(record), Buffer.from(key, "base64"))).join(" ");
}

function resealRecord(record: OpenedRecord, { former, present }: Keys): OpenedRecord {
  if (!isSecretName(record.name) || !valueOf(record).includes('"sealed"')) return record;
  const value = mapSealed<unknown>(JSON.parse(valueOf(record)), {
    id: idOf(record),
    reseal({ id, sealed }) {
      const secret = openSecret({ id, sealed }, former);
      return secret === undefined ? undefined : sealSecret({ id, secret }, present);
    },
  });
  return { ...record, headers: { ...record.headers, [valueHeader]: JSON.stringify(value) } };
}
