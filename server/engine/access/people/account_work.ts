// The loop of accounts. It disconnects tabs whose tickets were revoked, and deletes the old records
// of tabs.

import { dropOldSeeders, isBarred } from "./seeders.ts";
import { isRefusal, messageOf } from "../../../../shared/base/errors.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { WorkerOptions } from "../../../platform/work/workers.ts";
import { Accounts } from "./accounts.ts";
import type { KnownTokens } from "./tab_logins.ts";
import { dailyTaskOverdueMs } from "../../../../shared/base/task_ledger.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

export interface AccountWorkOptions {
  readonly accounts: Accounts;
  readonly tokens: KnownTokens;
  readonly tabs: {
    connected(): readonly { readonly id: NodeId; readonly since: number }[];
    drop(peer: NodeId): void;
  };
  readonly conditions: Conditions;
}

const lookMs = 10_000;
const dropMs = 3_600_000;

/** Creates the worker. */
export function createAccountWorker(options: AccountWorkOptions): WorkerOptions {
  const { accounts, conditions } = options;
  const { now } = accounts.options;
  // A node that cannot write must still disconnect the tabs that it knows to be revoked.
  const dropBarredTabs = async (): Promise<void> => {
    for (const tab of options.tabs.connected()) {
      if (await isBarred(options, tab)) options.tabs.drop(tab.id);
    }
  };
  const step: WorkerOptions["step"] = async (_, isDiskResting, task) => {
    await dropBarredTabs();
    if (!accounts.options.isInStep()) return { more: false, progress: "waiting for the accounts" };
    const { users, isUsed } = await accounts.directory();
    const progress = counted(users.size, "user");
    let completedAt = task?.completedAt ?? now();
    try {
      await accounts.tabLogins.publish(options.tokens);
      if (!isDiskResting) await accounts.storeUses();
      const missing = conditions.missing(["isOnDuty", "mayDelete"]);
      if (missing?.name === "isOnDuty") return { more: false, progress, completedAt: now() };
      if (missing !== undefined) return { more: false, progress, obstacle: missing.reason };
      if (!isDiskResting && Math.abs(now() - completedAt) > dropMs) {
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
  return {
    name: "accounts",
    needs: ["isWritable"],
    everyMs: lookMs,
    overdueMs: () => dailyTaskOverdueMs,
    step,
    whileWaiting: dropBarredTabs,
  };
}
