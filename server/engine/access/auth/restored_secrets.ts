// The secrets of derived access keys and of links follow from the pool's keys. One that outlives
// those keys has a record with its original secret: after a restore into another pool, a pool's
// first secret, or a revocation. That record is sealed with the current key and is not resealed by
// a manual rotation, which therefore invalidates it like the others.

import * as v from "valibot";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { openSecret } from "./stored_keys.ts";

/** The id of such a record is that of its key or link. Several secrets are joined by spaces. */
export const restoredSecretRecords = {
  folder: `${ownFolders.secret}restored/`,
  shape: v.object({ sealed: v.array(v.string()) }),
  isUrgent: true,
} as const;

/** The secrets that an access key or a link had before a restore; most often none. */
export async function restoredSecrets(
  { own, poolKeys }: { readonly own: OwnRecords; readonly poolKeys: () => readonly Uint8Array[] },
  id: string,
): Promise<readonly string[]> {
  const stored = (await own.peek(restoredSecretRecords, id, { tolerate: true }))?.value;
  return (stored && openSecret({ id, ...stored }, poolKeys()))?.split(" ") ?? [];
}
