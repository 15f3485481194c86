// The worker that updates links, keys and sessions after the pool's keys have changed.

import { isRefusal } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  type NodeReport,
  reportedKeyCharactersMax,
  reportedKeysMax,
} from "../../../../shared/cluster/membership/node_report.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { Keyring } from "../../cluster/membership/keyring.ts";
import type { CredentialUpkeep } from "./credential_upkeep.ts";

interface CredentialWorkerOptions {
  readonly credentials: CredentialUpkeep;
  readonly keyring: Pick<Keyring, "save" | "firstSecret">;
  readonly handover: { onChange(listener: () => void): void };
  readonly consensus: { onRoster(listener: () => void): void };
  readonly conditions: Conditions;
  /** Adds fields to this node's health report. */
  readonly report: { add(fields: () => NodeReport): void };
}

const retryMs = 1_000;
const pollMs = 10_000;

/** Creates the worker. */
export function createCredentialWorker(options: CredentialWorkerOptions): WorkerOptions {
  const { credentials, keyring, handover, consensus, conditions, report } = options;
  let old: readonly string[] = [];
  report.add(() => {
    const ids = old.slice(0, reportedKeysMax).map((id) => id.slice(0, reportedKeyCharactersMax));
    return { keysOfOldSecret: old.length === 0 ? undefined : { count: old.length, ids } };
  });
  const update = async (signal: AbortSignal): Promise<StepReport> => {
    try {
      await credentials.run({ isOnDuty: conditions.hold(["isOnDuty"]), signal });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return { more: false, progress: error.message }; // The next step resumes the work.
    } finally {
      old = await credentials.keysOfOldSecrets();
    }
    if (keyring.firstSecret()) return { more: true, progress: "updating links and keys" };
    if (credentials.status().state === "running") {
      return { more: false, progress: "waiting for a revocation to finish", restMs: retryMs };
    }
    const progress = `${counted(old.length, "key")} still encrypted with an old pool secret`;
    return { more: false, progress, restMs: pollMs, isPolling: true };
  };
  return {
    name: "access keys",
    // Part of the work is local, and must not wait for a quorum.
    needs: ["isMember", "isCatalogSynced"],
    everyMs: retryMs,
    // The secret is saved last, so that a full disk does not delay the revocation of sessions.
    step: (signal) => update(signal).finally(() => keyring.save()),
    whileWaiting: () => keyring.save(),
    onStart(wake) {
      consensus.onRoster(wake);
      handover.onChange(wake);
    },
  };
}
