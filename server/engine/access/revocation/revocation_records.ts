// The progress of a revocation. Its record is created once all sessions and user keys that the
// revoked machine could reproduce are invalid. Until then, nodes accept neither.

import * as v from "valibot";
import { revocationFolder } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

const shape = v.object({
  /** Whether links and access keys have been carried over too. */
  isFinished: v.boolean(),
  /** The IDs of the edge keys to revoke. A resumed revocation must spare their replacements. */
  edgeKeys: v.optional(v.array(v.string())),
  /** The checklist items that no admin has marked as done. */
  open: v.array(v.string()),
});

/** The records, by the public key of their revocation. */
export const revocationRecords = { folder: revocationFolder, shape, isUrgent: true } as const;

/** A revocation's record in this node's catalog. */
export function revocationProgress(
  own: OwnRecords,
  id: string,
): v.InferOutput<typeof shape> | undefined {
  return own.localIndex(revocationRecords).all().find((record) => record.id === id)?.value;
}
