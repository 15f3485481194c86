// Presents the damaged records that no node could repair to an admin, and resets them. After a
// reset, the record can be overwritten, deleted or restored from a backup like any other.

import type { UnreadableRow } from "../../../../shared/api/record_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { recordKeyOf } from "../../../../shared/cluster/consensus/register_key.ts";
import { bucketRecords } from "../../../../shared/files/buckets/bucket_settings.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import { describeRecord } from "../../../../shared/words/record_words.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import type { PeoplePorts } from "../../access/people/user_changes.ts";
import type { PoolDamage, RecordUpkeep } from "../../upkeep/records/record_upkeep.ts";

/** The damaged records of all members. */
export type DamagedRecords = Pick<RecordUpkeep, "list" | "reset">;

export interface DamagePorts {
  readonly damagedRecords?: DamagedRecords;
  readonly allowsDespiteLock?: boolean;
}

const idCharacters = 12;
const effects: Record<PoolDamage["left"], string> = {
  copy: "A reset restores the newest intact copy, which may lack the last change.",
  head: "No running node has its value. After a reset, you can overwrite or delete the key.",
  nothing: "No running node has an intact copy. A reset removes the record: store it again, or " +
    "restore it from a backup.",
  disputed: "Its copies differ, and they are older than the checksums. A reset keeps the voter's " +
    "copy: check the result, and overwrite it if it is wrong.",
};

/** The damaged records of every member that responds. */
export async function listDamaged(ports: DamagePorts): Promise<UnreadableRow[]> {
  return (await ports.damagedRecords?.list() ?? []).map((damage) => rowOf(ports, damage));
}

/**
 * Resets a record of that list. @returns undefined if none has the ID
 * @throws {SkyringError} forbidden, unavailable
 */
export async function resetDamaged(
  ports: DamagePorts & PeoplePorts,
  id: string,
): Promise<UnreadableRow | undefined> {
  const { damagedRecords } = ports;
  const damage = (await damagedRecords?.list())?.find((one) => idOf(one) === id);
  if (damage === undefined) return undefined;
  const row = rowOf(ports, damage);
  const what = `reset the record of ${row.subject}`;
  if (row.obstacle !== null) throw new SkyringError("forbidden", `Cannot ${what}: ${row.obstacle}`);
  // The audit log may itself depend on the damaged record, so the reset comes first.
  if (!await damagedRecords?.reset(damage)) {
    const text = `Cannot ${what}: too few of its voters have an intact copy. Start all nodes, ` +
      "and reset the record on every node that lists it";
    throw new SkyringError("unavailable", text, { retriable: true });
  }
  const deed = { action: "record.reset", subject: row.subject, detail: "damaged" };
  return await withAudit(ports, deed, () => Promise.resolve(row));
}

function rowOf({ allowsDespiteLock }: DamagePorts, damage: PoolDamage): UnreadableRow {
  const { key, left, memberName, foundAt } = damage;
  const name = recordKeyOf(key)?.name ?? "";
  const losesLock = left === "nothing" && name.startsWith(bucketRecords.folder) &&
    !allowsDespiteLock;
  const caution = left === "nothing" && isOwnName(name)
    ? " Whatever it restricted is allowed again."
    : "";
  return {
    id: idOf(damage),
    subject: `${describeRecord(key)}, damaged on ${memberName}`,
    fields: [],
    modifiedAt: Math.floor(foundAt),
    effect: effects[left] + caution,
    obstacle: losesLock
      ? "the bucket may have object lock, which a reset would remove. Use a node that was " +
        "started with --allow-despite-lock"
      : null,
  };
}

/** A hash, because the name of a record can be secret. */
function idOf({ member, key }: PoolDamage): string {
  return toHex(sha256Text(`${member} ${key}`)).slice(0, idCharacters);
}
