// The loop of accounts. It disconnects tabs whose tickets were revoked, and deletes the old records
// of tabs.

import { dropOldSeeders, isBarred } from "./seeders.ts";
import { isRefusal, messageOf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import type { WorkerOptions, Workers } from "../../../platform/work/workers.ts";
import { Accounts } from "./accounts.ts";
import type { KnownTokens } from "./tab_logins.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";

export interface AccountWorkOptions {
  readonly accounts: Accounts;
  readonly workers: Pick<Workers, "start">;
  readonly tokens: KnownTokens;
  readonly tabs: {
    connected(): readonly { readonly id: NodeId; readonly since: number }[];
    drop(peer: NodeId): void;
  };
  readonly isWritable: () => boolean;
  /** Whether this node does the work of the pool, and not another member. */
  readonly isOnDuty: () => boolean;
}

const lookMs = 10_000;
const dropMs = 3_600_000;

/** Starts the loop. */
export function startAccountWork(options: AccountWorkOptions): void {
  const { accounts } = options;
  const { now } = accounts.options;
  const step: WorkerOptions["step"] = async (_, isDiskResting, task) => {
    for (const tab of options.tabs.connected()) {
      if (await isBarred(options, tab)) options.tabs.drop(tab.id);
    }
    if (!options.isWritable() || !accounts.options.isInStep()) {
      return { more: false, progress: "waiting until the pool is writable" };
    }
    const { users, isUsed } = await accounts.directory();
    const progress = formatCount(users.size, "user");
    let completedAt = task?.completedAt ?? now();
    try {
      await accounts.tabLogins.publish(options.tokens);
      if (!isDiskResting && options.isOnDuty() && Math.abs(now() - completedAt) > dropMs) {
        await accounts.tabLogins.dropOld();
        if (isUsed) await dropOldSeeders(accounts);
        completedAt = now();
      }
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress, obstacle: messageOf(error) }; // A later step tries again.
    }
    return { more: false, progress, completedAt };
  };
  options.workers.start({
    name: "accounts",
    everyMs: lookMs,
    overdueMs: () => dailyTaskOverdueMs,
    step,
  });
}
