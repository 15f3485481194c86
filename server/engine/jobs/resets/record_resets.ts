// Lists the unreadable internal records, and resets them. A reset stores the safe value of the
// record's kind, or deletes the record. Where that alone would allow or delete more than before,
// the reset is refused, or first withdraws what the record restricted.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { formatDuration } from "../../../../shared/base/units.ts";
import type { UnreadableRow } from "../../../../shared/api/record_answers.ts";
import { bucketRecords, mayHaveLock } from "../../../../shared/files/buckets/bucket_settings.ts";
import { holdMs, holdRecords } from "../../../../shared/jobs/undo/hold.ts";
import type { UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { settingRecords } from "../../../../shared/upkeep/admin/pool_settings.ts";
import { madeKeys, revokedKeys } from "../../access/auth/access_keys.ts";
import { ssoRecords, userRecords } from "../../access/people/account_records.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import { assertAdmin, editUser, type PeoplePorts } from "../../access/people/user_changes.ts";
import { pausedIfExposed } from "../../access/revocation/key_changes.ts";
import { assertNoLock } from "../../files/buckets/lock_guard.ts";
import { type DamagePorts, listDamaged, resetDamaged } from "./damage_resets.ts";
import { entryOf, type KindEntry, recordKinds, subjectOf } from "./record_kinds.ts";

type Ports = PeoplePorts & DamagePorts;

const idCharacters = 12;

/** The unreadable and the damaged records. @throws {SkyringError} forbidden */
export async function listUnreadable(ports: Ports): Promise<UnreadableRow[]> {
  assertAdmin(ports.caller, "read");
  const damaged = await listDamaged(ports);
  const records = await ports.own.watch(recordKinds).all();
  return [...damaged, ...await Array.fromAsync(records, (record) => rowOf(ports, record))];
}

/** Resets a record of that list. @throws {SkyringError} not_found, forbidden, conflict */
export async function resetRecord(ports: Ports, id: string): Promise<UnreadableRow> {
  const { own, caller } = ports;
  assertAdmin(caller);
  const damaged = await resetDamaged(ports, id);
  if (damaged !== undefined) return damaged;
  await own.refresh();
  const record = (await own.watch(recordKinds).all()).find((one) => idOf(one) === id);
  if (record === undefined) {
    throw new SkyringError("not_found", `Cannot find an unreadable record with the ID ${id}`);
  }
  const [row, { kind }] = [await rowOf(ports, record), entryOf(record)];
  const what = `reset the record of ${row.subject}`;
  if (row.obstacle !== null) throw new SkyringError("forbidden", `Cannot ${what}: ${row.obstacle}`);
  const deed = { action: "record.reset", subject: row.subject, detail: row.fields.join(", ") };
  await withAudit(ports, deed, async () => {
    await withdrawAccess(ports, record);
    await own.reset(kind, { record, value: resetValue(ports, record) });
  });
  return row;
}

async function rowOf(ports: Ports, record: UnreadableRecord): Promise<UnreadableRow> {
  const { fields, modifiedAt } = record;
  return {
    id: idOf(record),
    subject: subjectOf(record),
    fields: [...fields],
    modifiedAt: Math.floor(modifiedAt),
    effect: entryOf(record).effect,
    obstacle: await obstacleOf(ports, record),
  };
}

/** A hash, because the name of a record can be secret. */
function idOf({ name }: UnreadableRecord): string {
  return toHex(sha256Text(name)).slice(0, idCharacters);
}

async function obstacleOf(ports: Ports, record: UnreadableRecord): Promise<string | null> {
  const { own, now, allowsDespiteLock } = ports;
  const advice = "Use a node that was started with --allow-despite-lock";
  const losesLock = isOf(record, bucketRecords) && mayHaveLock(record) &&
    bucketRecords.safeValue(record).lock === undefined;
  if (losesLock && !allowsDespiteLock) {
    return `the bucket may have object lock, which a reset would remove. ${advice}`;
  }
  if (isOf(record, settingRecords) && !allowsDespiteLock) {
    const isFree = await undefinedIf("forbidden", assertNoLock(own, "reset").then(() => true));
    if (!isFree) return `it could lower the number of copies of locked versions. ${advice}`;
  }
  const heldMs = isOf(record, holdRecords) ? record.modifiedAt + holdMs - now() : 0;
  if (heldMs <= 0) return null;
  return `it may protect earlier versions for another ${formatDuration(heldMs)}. To release ` +
    "them now, switch off the hold setting of their bucket";
}

async function withdrawAccess({ own, accounts }: Ports, record: UnreadableRecord): Promise<void> {
  // A derived key works without its record.
  if (isOf(record, madeKeys) && !await own.get(revokedKeys, record.id, { tolerate: true })) {
    await own.change(revokedKeys, { id: record.id, edit: () => ({}) });
  }
  if (!isOf(record, ssoRecords)) return;
  // The keys of linked users pause only while the setting names their provider.
  for (const { name, stored, isUnreadable } of (await accounts.directory()).users.values()) {
    if (stored.sso === undefined || isUnreadable) continue;
    await editUser(own, { name, edit: (user) => ({ ...user, keysPaused: true }) });
  }
}

function resetValue(
  { accessKeys }: Ports,
  record: UnreadableRecord,
): Record<string, unknown> | undefined {
  if (!isOf(record, userRecords)) return entryOf(record).kind.safeValue?.(record);
  const { user } = userRecords.safeValue(record);
  // A revocation passes over an unreadable record, and so does a change of the provider.
  const keys = user.keys.map((key) => pausedIfExposed(key, accessKeys()));
  return { user: { ...user, keys, ...user.sso && { keysPaused: true } } };
}

function isOf({ name }: UnreadableRecord, { folder }: Pick<KindEntry["kind"], "folder">): boolean {
  return name.startsWith(folder);
}
