// One record for each computer that syncs. It has what must survive a restart of the nodes: the
// computer's problems and questions, and the user's instructions that it has not applied yet.

import * as v from "valibot";
import { syncAnswerShape } from "../../../../shared/api/sync_answers.ts";
import { syncReportShape } from "../../../../shared/team/computers/sync_report.ts";
import { computerFolder } from "../../../../shared/names/own_names.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { syncRequestShape } from "../../../../shared/team/computers/sync_settings.ts";

const shape = v.object({
  report: syncReportShape,
  /** When the computer last contacted the pool, not counting heartbeats, which are not stored. */
  seenAt: v.number(),
  /** See sync_trouble.ts. */
  troubledAt: v.optional(v.number()),
  keyId: v.optional(v.string()),
  answers: v.array(syncAnswerShape),
  requests: v.optional(v.array(syncRequestShape)),
});

export type StoredComputer = v.InferOutput<typeof shape>;

/** The id of a record is `OWNER.COMPUTER`, and its search key is the owner. */
export const computerRecords = {
  folder: computerFolder,
  shape,
  keysOf: (_: StoredComputer, id: string): string[] => [ownerIn(id)],
  isUrgent: true,
} as const;

/** The placeholder owner ID for computers that sync with the admin token instead of as a user. */
export const tokenOwnerId = "token";

/** The user's id, or `tokenOwnerId`. */
export function ownerOf({ id }: Pick<Caller, "id">): string {
  return id ?? tokenOwnerId;
}

/** The record id of one of the caller's computers. */
export function recordIdOf(caller: Pick<Caller, "id">, computerId: string): string {
  return `${ownerOf(caller)}.${computerId}`;
}

/** The owner's part of a record id. */
export function ownerIn(recordId: string): string {
  return recordId.slice(0, recordId.lastIndexOf("."));
}

/** Reads a record from memory, so that a heartbeat never waits for a sleeping disk. */
export function storedComputer(own: OwnRecords, recordId: string): StoredComputer | undefined {
  const [first] = own.localIndex(computerRecords).at(ownerIn(recordId), recordId);
  return first?.id === recordId ? first.value : undefined;
}

/** Deletes the records of a user who is being removed. */
export async function removeComputersOf(own: OwnRecords, userId: string): Promise<void> {
  const index = own.localIndex(computerRecords);
  const unreadable = index.unreadable().values().filter(({ id }) => ownerIn(id) === userId);
  for (const { id } of [...index.at(userId), ...unreadable]) await own.remove(computerRecords, id);
}
