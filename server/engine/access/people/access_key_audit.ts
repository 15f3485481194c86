// Records the creation and revocation of access keys, so that the pool can finish a revocation
// after a crash (folders/interrupted_commands.ts).

import { type KeyPorts, revokeUnaudited } from "../auth/access_keys.ts";
import { keyUseRecords } from "./account_records.ts";
import type { AuditPorts } from "./audit.ts";
import { findCommand, finishCommand, withAudit } from "./pending_commands.ts";

/** Runs the write that creates or revokes an access key. @throws as `change` */
export function withKeyAudit(
  ports: AuditPorts,
  { verb, id }: { readonly verb: "create" | "revoke"; readonly id: string },
  change: () => Promise<void>,
): Promise<void> {
  return withAudit(ports, { action: `access.${verb}`, subject: id }, async () => {
    await change();
    if (verb === "revoke") return await ports.accounts.options.own.remove(keyUseRecords, id);
    // An admin may reuse an id, and an interrupted revocation must not apply to the new key.
    const revocation = await findCommand(ports, ["access.revoke", id, ""]);
    if (revocation !== undefined) await finishCommand(ports, revocation);
  });
}

/** Finishes an interrupted revocation. @throws {SkyringError} not_found, conflict */
export async function revokeAccessKey(
  ports: Pick<KeyPorts, "own" | "rootKey">,
  id: string,
): Promise<void> {
  await ports.own.remove(keyUseRecords, id);
  await revokeUnaudited(ports, id);
}
