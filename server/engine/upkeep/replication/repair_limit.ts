// The pool's limit on repair bandwidth, which an admin can change while the nodes run. It applies
// to each node separately. A node started with --repair-rate uses the lower of the two.

import * as v from "valibot";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { repairRateMin } from "../../../../shared/base/limits.ts";
import { formatRate } from "../../../../shared/base/units.ts";
import { repairFolder } from "../../../../shared/names/own_names.ts";
import { type FollowedCatalog, RecordIndex } from "../../files/own/record_index.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** There is at most one such record. */
export const repairLimitRecords = {
  folder: repairFolder,
  shape: v.object({ bytesPerSecond: v.number() }),
  isUrgent: true,
} as const;
const id = "limit";

/** The limit in bytes per second, as this node knows it; null if there is none. */
export async function readRepairLimit(own: OwnRecords): Promise<number | null> {
  return (await own.peek(repairLimitRecords, id, { tolerate: true }))?.value.bytesPerSecond ?? null;
}

/** Returns a function that gives the current limit without waiting; Infinity if there is none. */
export function followRepairLimit(catalog: FollowedCatalog): () => number {
  const index = new RecordIndex(catalog, repairLimitRecords).load();
  return () => index.all().find((record) => record.id === id)?.value.bytesPerSecond ?? Infinity;
}

/** Sets the limit, or removes it with null. @throws {SkyringError} bad_setting; as OwnRecords */
export async function writeRepairLimit(
  own: OwnRecords,
  bytesPerSecond: number | null,
): Promise<void> {
  if (bytesPerSecond === null) return await own.remove(repairLimitRecords, id);
  if (bytesPerSecond < repairRateMin) {
    const text = `Cannot limit repair to ${formatRate(bytesPerSecond)}: the minimum is 64KiB/s`;
    throw new SkyringError("bad_setting", text, { data: { minimum: repairRateMin } });
  }
  await own.change(repairLimitRecords, { id, edit: () => ({ bytesPerSecond }) });
}
