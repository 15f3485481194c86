// Re-encrypts the stored secrets of access keys, users' keys and single sign-on, so that they
// survive a manual rotation of the pool secret. Every node does this. One that lacks the new secret
// leaves the seals of the others alone.

import type { OwnKind, OwnRecords } from "../../files/own/own_records.ts";
import { chosenKeys, resealed } from "../auth/stored_keys.ts";
import { ssoRecords, userRecords } from "../people/account_records.ts";
import { mapSealed, type SealedSecret } from "../auth/sealed_fields.ts";

const kinds: readonly OwnKind<Record<string, unknown>>[] = [chosenKeys, userRecords, ssoRecords];

/** Seals every secret that `poolKeys` open with all of them. @throws as OwnRecords does */
export async function resealSecrets(
  own: OwnRecords,
  poolKeys: readonly Uint8Array[],
): Promise<void> {
  const reseal = (secret: SealedSecret): string[] | undefined => resealed(secret, poolKeys);
  for (const kind of kinds) {
    for await (const { id, value, isUnreadable } of own.all(kind, { tolerate: true })) {
      if (isUnreadable || mapSealed(value, { id, reseal }) === value) continue;
      await own.changeIfThere(kind, { id, edit: (latest) => mapSealed(latest, { id, reseal }) });
    }
  }
  // The work is unfinished while a record is unreadable. index() then throws.
  for (const kind of kinds) await own.index(kind);
}
