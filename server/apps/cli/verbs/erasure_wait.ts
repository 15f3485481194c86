// Waits until a node that has left with --erase reports the result. It deletes its data after it
// has stopped, so the pool knows nothing about the erasure until that has ended.

import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { erasureJobId } from "../../../../shared/upkeep/admin/job.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { startProgress } from "../../../command/progress.ts";
import { endOf, showJob } from "./job_verbs.ts";

/** Deleting terabytes from a hard disk takes minutes, but a node that crashed never reports. */
const waitMsMax = 30 * 60_000;
const pollMs = 500;
const advice = "Check that it logs folder_erased; if it does not, start it again to finish";

/** Shows a leave job, and then its erasure. @throws {CliFailure} if either does not succeed */
export async function followErasure(
  command: Command,
  { leaveId, servedBy }: { readonly leaveId: string; readonly servedBy: unknown },
): Promise<void> {
  const { terminal } = command;
  const job = await showJob(command, leaveId);
  terminal.give(job);
  endOf(command, job);
  if (job.node === servedBy) {
    const text = `${job.name} has left the pool, but cannot confirm the erasure, because it ` +
      `received this command and is stopping. ${advice}`;
    throw new CliFailure(exitCodes.failed, text);
  }
  const id = erasureJobId(leaveId);
  if (!await waitForReport(command, id)) {
    const text = `${job.name} has left the pool, but has not confirmed the erasure. ${advice}`;
    throw new CliFailure(exitCodes.failed, text);
  }
  endOf(command, await showJob(command, id));
}

async function waitForReport(
  { client, terminal, now, signal }: Command,
  id: string,
): Promise<boolean> {
  const label = "waiting for the erasure";
  const progress = startProgress({ label, total: undefined, terminal, now });
  try {
    for (let waitedMs = 0; waitedMs < waitMsMax; waitedMs += pollMs) {
      if (
        await undefinedIf(
          isSkyringError,
          callApi(client, jobApi.getJob, { params: { id } }),
        )
      ) return true;
      await waitFor(pollMs, signal);
      signal.throwIfAborted();
    }
    return false;
  } finally {
    progress.end();
  }
}
