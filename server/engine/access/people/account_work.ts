// The loop of accounts. It keeps the secrets of users' keys sealed with the pool's present keys,
// disconnects tabs whose tickets were revoked, and deletes old entries of the audit log.

import { resealed } from "../auth/stored_keys.ts";
import { ssoId, ssoRecords, type StoredSso } from "./account_records.ts";
import { dropOldSeeders, isBarred } from "./seeders.ts";
import { isRefusal } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import type { StepReport, Workers } from "../../../platform/work/workers.ts";
import { Accounts } from "./accounts.ts";
import { dropOldEntries } from "./audit.ts";
import { resealUserKeys } from "./user_keys.ts";
import type { KnownTokens } from "./tab_logins.ts";

export interface AccountWorkOptions {
  readonly accounts: Accounts;
  readonly workers: Pick<Workers, "start">;
  readonly poolKeys: () => readonly Uint8Array[];
  readonly tokens: KnownTokens;
  readonly tabs: {
    connected(): readonly { readonly id: NodeId; readonly since: number }[];
    drop(peer: NodeId): void;
  };
  readonly isWritable: () => boolean;
  /** Whether this node does the work of the pool, and not another member. */
  readonly isOnDuty: () => boolean;
}

/** A change of the group's secret takes one restart of each node, and then another. */
const lookMs = 10_000;
const dropMs = 3_600_000;

async function resealSso(accounts: Accounts, poolKeys: readonly Uint8Array[]): Promise<void> {
  const sealedNow = (sso?: StoredSso | null) => sso && resealed({ ...sso, id: ssoId }, poolKeys);
  if (!sealedNow((await accounts.directory()).sso)) return;
  await accounts.options.own.changeIfThere(ssoRecords, {
    id: ssoId,
    edit: ({ sso }) => ({ sso: sso && { ...sso, sealed: sealedNow(sso) ?? sso.sealed } }),
  });
}

/** Starts the loop. */
export function startAccountWork(options: AccountWorkOptions): void {
  const { accounts, poolKeys } = options;
  const { own, now } = accounts.options;
  let droppedAt = now();
  const step = async (_: AbortSignal, isDiskResting = false): Promise<StepReport> => {
    for (const tab of options.tabs.connected()) {
      if (await isBarred(options, tab)) options.tabs.drop(tab.id);
    }
    if (!options.isWritable() || !accounts.options.isInStep()) {
      return { more: false, progress: "waiting until the pool is writable" };
    }
    const { users, isUsed } = await accounts.directory();
    try {
      await resealUserKeys(accounts, poolKeys());
      await resealSso(accounts, poolKeys());
      await accounts.tabLogins.publish(options.tokens);
      if (!isDiskResting && options.isOnDuty() && Math.abs(now() - droppedAt) > dropMs) {
        droppedAt = now();
        await accounts.tabLogins.dropOld();
        if (isUsed) {
          await dropOldEntries(own, now());
          await dropOldSeeders(accounts);
        }
      }
    } catch (error) {
      if (!isRefusal(error)) throw error; // A later step tries again.
    }
    return { more: false, progress: formatCount(users.size, "user") };
  };
  options.workers.start({ name: "accounts", everyMs: lookMs, step });
}
