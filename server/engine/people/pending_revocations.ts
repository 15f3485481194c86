// Makes revocations resumable. A command that removes a user, group, key, login or permission
// deletes its own target, so a second run could not tell an interrupted command from a wrong name.
// The command therefore stores a record first, and deletes it after its audit entry is written.
//
// Invariant: access never depends on such a record. It only lets the same command finish the
// cleanup and write the audit entry exactly once.

import * as v from "valibot";
import { isRefusal } from "../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { ownFolders } from "../../../shared/names/own_names.ts";
import { auditEntryShape, type Deed, newAuditEntry, storeAuditEntry } from "./audit.ts";
import type { PeoplePorts } from "./user_changes.ts";

const shape = v.object({
  id: v.string(),
  auditId: v.string(),
  entry: auditEntryShape,
  /** What the cleanup needs to know once the target is gone, such as ids or folder names. */
  cleanup: v.array(v.string()),
});

const pendingRecords = { folder: `${ownFolders.secret}pending-revocations/`, shape } as const;

/** A revocation that has started, with the audit entry to write when it has taken effect. */
export type PendingRevocation = v.InferOutput<typeof shape>;

/** Identifies a command and its target, such as `["group.remove", "office"]`. */
type RevocationKey = readonly string[];

type Ports = Pick<PeoplePorts, "accounts" | "caller" | "own">;

/** Records a revocation. Call it after all checks and before the first write. */
export async function beginRevocation(
  ports: Ports,
  { key, deed, cleanup = [] }: {
    readonly key: RevocationKey;
    readonly deed: Deed;
    readonly cleanup?: readonly string[];
  },
): Promise<PendingRevocation> {
  const pending = { id: idOf(key), ...newAuditEntry(ports, deed), cleanup: [...cleanup] };
  await logRefusal(
    ports,
    ports.own.change(pendingRecords, { id: pending.id, edit: () => pending }),
  );
  return pending;
}

/** The interrupted revocation with this key, if any. @throws {SkyringError} no_quorum */
export async function findRevocation(
  { own }: Ports,
  key: RevocationKey,
): Promise<PendingRevocation | undefined> {
  return (await own.get(pendingRecords, idOf(key)))?.value;
}

/** Writes the audit entry of a completed revocation, and deletes its record. */
export async function finishRevocation(ports: Ports, pending: PendingRevocation): Promise<void> {
  await storeAuditEntry(ports.accounts, pending);
  await logRefusal(ports, ports.own.remove(pendingRecords, pending.id));
}

/** A revocation must take effect even if the pool refuses its record. */
async function logRefusal({ accounts }: Ports, write: Promise<void>): Promise<void> {
  try {
    await write;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    accounts.options.log.warn("revocation_record_not_written", { error });
  }
}

function idOf(key: RevocationKey): string {
  return toHex(sha256Text(JSON.stringify(key))).slice(0, 32);
}
