// The pool's own records in a backup. Those with secrets leave a node only sealed with the pool's
// key, so they can be restored only where that key is known or given. A restore adds what a pool
// has never had. It replaces no record, and brings back none that was deleted, such as a revoked
// key. Unfinished uploads, jobs and commands, and reports of backups, syncs and purges are omitted.
// So is the pool's address, which a restored copy must not take from the original.

import { Buffer } from "node:buffer";
import { createHmac } from "node:crypto";
import { managedNonce } from "@noble/ciphers/utils.js";
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import * as v from "valibot";
import { plainShape, type savedRecordShape } from "../../../../shared/api/saved_records.ts";
import { hasCode, messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import type { FileInfo, ReadOptions } from "../read_results.ts";
import { dateOf } from "../../../../shared/files/file_attributes.ts";
import { subjectOfRecord } from "../../../../shared/names/own_subjects.ts";
import type { RestoredRecord } from "../../../../shared/api/access_answers.ts";
import {
  addressFolder,
  backupFolder,
  commandFolder,
  computerFolder,
  deviceLoginFolder,
  earlyPurgeFolder,
  isOwnRecord,
  isSecretName,
  jobFolder,
  linkFolder,
  ownFolders,
  receiptFolder,
  revocationFolder,
  settingsFolder,
  tabLoginFolder,
  valueHeader,
} from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "./own_records.ts";
import { lineageBeginning } from "../../../../shared/base/ids.ts";
import { settingRecords } from "../../../../shared/upkeep/admin/pool_settings.ts";

/** A page ends after the record with which it has so many bytes. */
const pageBytes = 4 * MiB;
/** In the order of their names. */
const savedFolders = Object.values(ownFolders).filter((one) => one !== ownFolders.uploads).sort();
const unsavedFolders = [
  earlyPurgeFolder,
  backupFolder,
  jobFolder,
  commandFolder,
  computerFolder,
  deviceLoginFolder,
  tabLoginFolder,
  addressFolder,
  revocationFolder,
  receiptFolder,
];

/** A record in a backup. */
export type SavedRecord = v.InferOutput<typeof savedRecordShape>;
/** Such a record without its seal. */
export type OpenedRecord = v.InferOutput<typeof plainShape>;

interface BackupPorts {
  readonly own: OwnRecords;
  /** The newest first. */
  readonly poolKeys: () => readonly Uint8Array[];
}

/**
 * One page of records. The cursor is sealed too, because it may name a secret record. `unreadable`
 * has the names whose content no node has. @throws {SkyringError} no_quorum, bad_setting
 */
export async function saveRecords(
  ports: BackupPorts,
  { cursor, limit, stale }: ReadOptions & {
    readonly cursor: string | undefined;
    readonly limit: number;
  },
): Promise<{ items: SavedRecord[]; unreadable: string[]; next: string | null }> {
  const after = cursor === undefined ? undefined : unsealed(cursor, ports);
  const [items, unreadable]: [SavedRecord[], string[]] = [[], []];
  let [count, bytes] = [0, 0];
  for (const prefix of savedFolders) {
    const page = await ports.own.files.entries({ prefix, after, limit, fresh: true });
    if (page.stale && !stale) {
      const text = "Cannot list all files for the backup: too few nodes respond. To save what " +
        "this node knows, run `skyring backup --stale`";
      throw new SkyringError("no_quorum", text, { retriable: true });
    }
    for (const { info } of page.items.filter((entry) => entry.kind === "file")) {
      try {
        const isSaved = !unsavedFolders.some((folder) => info.name.startsWith(folder));
        if (isSaved) items.push(await savedRecordOf(info, ports));
      } catch (error) {
        // A record that was deleted after the listing is left out.
        if (!hasCode(error, "unavailable", "not_found")) throw error;
        if (hasCode(error, "unavailable")) unreadable.push(info.name);
      }
      bytes += info.size + JSON.stringify(info.headers ?? {}).length;
      if (++count < limit && bytes < pageBytes) continue;
      return { items, unreadable, next: sealed(info.name, ports) };
    }
  }
  return { items, unreadable, next: null };
}

/** A record for a read-only caller. Pool settings contain lineages in their names and values. */
export function withShortLineages(record: SavedRecord): SavedRecord {
  if ("sealed" in record || !record.name.startsWith(settingsFolder)) return record;
  const headers = Object.entries(record.headers).map((
    [name, text],
  ) => [name, shortenLineages(text)]);
  return { ...record, name: shortenLineages(record.name), headers: Object.fromEntries(headers) };
}

/** Opens a record with any of these keys. @throws {SkyringError} bad_setting, bad_name */
export function openRecord(saved: SavedRecord, ports: Pick<BackupPorts, "poolKeys">): OpenedRecord {
  const isSealed = "sealed" in saved;
  const record = isSealed ? v.parse(plainShape, JSON.parse(unsealed(saved.sealed, ports))) : saved;
  const name = allowed(checkOldName(record.name));
  if (isOwnRecord(name) && isSecretName(name) === isSealed) return { ...record, name };
  throw new SkyringError("bad_name", `Cannot restore ${name}: it is not a backup record`);
}

/** Whether a saved link or access key was derived from none of these keys, and so cannot work. */
export function needsOtherKey(saved: SavedRecord, poolKeys: readonly Uint8Array[]): boolean {
  if ("sealed" in saved || saved.keyCheck === undefined) return false;
  return !poolKeys.some((key) => keyCheckOf(key) === saved.keyCheck);
}

/**
 * Adds a record, unless the pool has it or has deleted it.
 * @throws {SkyringError} conflict beside a node that is too old for it
 */
export async function addRecord(
  ports: Pick<BackupPorts, "own">,
  record: OpenedRecord,
): Promise<RestoredRecord> {
  const isSettings = record.name.startsWith(settingsFolder);
  const name = isSettings ? await restoredSettingsName(ports.own, record.name) : record.name;
  await ports.own.prepareFor(name, record.headers);
  const subject = subjectOfRecord(name, record.headers[valueHeader]);
  const content = new Blob([Buffer.from(record.content, "base64")]);
  try {
    await ports.own.files.push(content.stream(), {
      name,
      contentLength: content.size,
      mtime: record.madeAt,
      condition: { kind: "unused" },
      labels: () => ({ headers: record.headers }),
    });
    return { outcome: "added", subject };
  } catch (error) {
    if (!hasCode(error, "precondition_failed")) throw error;
    return { outcome: error.data["cid"] === "" ? "deleted" : "present", subject };
  }
}

/** Under another name, restored settings cannot lower the pool's (pool_settings.ts). */
async function restoredSettingsName(own: OwnRecords, name: string): Promise<string> {
  const index = await own.index(settingRecords, { tolerate: true });
  const present = index.all().map(({ id }) => settingsFolder + id);
  return present.find((one) => shortenLineages(one) === shortenLineages(name)) ??
    `${name}-restored`;
}

function shortenLineages(text: string): string {
  return text.replace(/[0-9a-f]{64}/g, lineageBeginning);
}

async function savedRecordOf(info: FileInfo, ports: BackupPorts): Promise<SavedRecord> {
  const { name, size, headers = {} } = info;
  const file = size === 0 ? undefined : await ports.own.files.openContent(info);
  const pieces = await Array.fromAsync(file?.read({ start: 0, end: size }) ?? []);
  const content = Buffer.concat(pieces).toString("base64");
  const record = { name, madeAt: dateOf(info), headers, content };
  if (isSecretName(name)) {
    return { name: ownFolders.secret, sealed: sealed(JSON.stringify(record), ports) };
  }
  const [poolKey] = ports.poolKeys();
  const isDerived = name.startsWith(linkFolder) || name.startsWith(ownFolders.access);
  return isDerived && poolKey ? { ...record, keyCheck: keyCheckOf(poolKey) } : record;
}

/** Identifies a pool key without revealing it. */
function keyCheckOf(poolKey: Uint8Array): string {
  return createHmac("sha256", poolKey).update("skyring key check").digest("hex").slice(0, 16);
}

function cipherOf(poolKey: Uint8Array) {
  const key = createHmac("sha256", poolKey).update("skyring backup").digest();
  return managedNonce(xchacha20poly1305)(key);
}

function sealed(text: string, { poolKeys }: BackupPorts): string {
  const [poolKey = new Uint8Array(0)] = poolKeys();
  return Buffer.from(cipherOf(poolKey).encrypt(Buffer.from(text))).toString("base64url");
}

function unsealed(text: string, { poolKeys }: Pick<BackupPorts, "poolKeys">): string {
  let reason = "";
  for (const poolKey of poolKeys()) {
    try {
      return Buffer.from(cipherOf(poolKey).decrypt(Buffer.from(text, "base64url"))).toString();
    } catch (error) {
      reason = messageOf(error);
    }
  }
  const message =
    "Cannot decrypt this backup record: it is damaged, or from a pool with a different secret";
  throw new SkyringError("bad_setting", message, { data: { reason } });
}
