// `backup --every`: runs a backup whenever one is due, until it is stopped. The time of the last
// run comes from the target, so a restart neither skips a run nor repeats one.

import { healthApi } from "../../shared/api/endpoints/health_endpoints.ts";
import { pauseAfter, retryDelayMs, runsUpTo } from "../../shared/backup/run_times.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { callApi } from "../../web/client/api_call.ts";
import { CliFailure, failureOf } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { timeText } from "../command/terminal.ts";
import { backUp, type JobOrder } from "./backup_job.ts";
import { Reporter } from "./backup_reporter.ts";
import { readBackup } from "./backup_target.ts";
import { countingCrashes, readCrashes } from "./local_state.ts";

/** A timer stands still while the computer sleeps, so the wall clock is read this often. */
const lookMs = 30_000;

/** Never returns. @throws the signal's reason; {CliFailure} that only a new start can mend */
export async function backUpRegularly(
  given: BackupPorts & { readonly reconnect?: () => Promise<BackupPorts["client"]> },
  order: JobOrder & { readonly everyMs: number },
): Promise<never> {
  const { output, signal } = given;
  const { everyMs, target: { cacheFolder } } = order;
  let ports = given;
  // A wrong token needs a person. A node that does not answer may still be starting.
  await callApi(ports.client, healthApi.getHealth).catch((error) => {
    if (hasCode(error, "unauthorized", "forbidden")) throw error;
  });
  await new Reporter(ports, order).announce();
  let dueAt = Math.min(Date.now(), await lastRunAt(order)) + everyMs;
  const pause = pauseAfter(await readCrashes(cacheFolder), Date.now());
  if (pause !== undefined) {
    const state = pause.retryAt > Date.now() ? "is paused" : "keeps crashing";
    output.warn(`the backup ${state}. ${pause.error}`);
    await new Reporter(ports, order).end({ state: "failed", error: pause.error });
    dueAt = Math.max(dueAt, pause.retryAt);
  }
  for (let [failures, isFirst] = [0, true];; isFirst = false) {
    if (dueAt > Date.now()) output.remark?.(`the next run is at ${timeText(dueAt)}`);
    // A clock that was put back must not delay a run.
    const waitMsMax = Math.max(everyMs, isFirst ? dueAt - Date.now() : 0);
    while (dueAt > Date.now() && dueAt <= Date.now() + waitMsMax) {
      await waitFor(Math.min(lookMs, dueAt - Date.now()), signal);
      signal.throwIfAborted();
    }
    dueAt = Date.now() + everyMs;
    try {
      // The node may have moved, or have another token.
      if (failures > 0) {
        ports = { ...given, client: await given.reconnect?.() ?? given.client };
      }
      await countingCrashes(cacheFolder, () => backUp(ports, order));
      failures = 0;
    } catch (error) {
      signal.throwIfAborted();
      const cause = error instanceof CliFailure ? error.cause : error;
      if (isFirst && hasCode(cause, "bad_setting", "cannot_decrypt")) throw error;
      output.warn(failureOf(error).message);
      dueAt = Date.now() + Math.min(retryDelayMs(++failures), everyMs);
    }
  }
}

/** A target that cannot be read is due now: the run then reports why. */
async function lastRunAt({ target }: JobOrder): Promise<number> {
  try {
    using backup = await readBackup(target);
    return runsUpTo(backup.runs, Date.now())[0] ?? -Infinity;
  } catch {
    return -Infinity;
  }
}
