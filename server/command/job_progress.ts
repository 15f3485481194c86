// Shows the progress of a job that changes a folder. Such a job belongs to the pool, so the user
// must learn whether it continues when the command ends early.

import { jobApi } from "../../shared/api/endpoints/job_endpoints.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { counted, countedOf, whole } from "../../shared/base/words.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { JobProgress, Stayed } from "../../web/client/jobs.ts";
import { within } from "../platform/work/until_aborted.ts";
import { type ExitCode, exitCodes } from "./cli_failure.ts";
import type { Command } from "./command.ts";
import { startProgress } from "./progress.ts";

/** The process exits one second after Ctrl-C. */
const cancelMsMax = 800;

/** Runs `work`, which reports its progress. Without a job, it reports only a number of files. */
export async function withJobProgress<Result>(
  command: Command,
  work: (
    show: (progress: Partial<JobProgress> & { readonly done: number }) => void,
  ) => Promise<Result>,
  { startsJob = true, cancelsOnInterrupt = false }: {
    readonly startsJob?: boolean;
    readonly cancelsOnInterrupt?: boolean;
  } = {},
): Promise<Result> {
  const { terminal, now, signal } = command;
  const progress = startProgress({ label: "0 files", total: undefined, terminal, now });
  let job: string | undefined;
  try {
    return await work(({ id, done, total }) => {
      job = id;
      progress.label(total ? countedOf({ done, total }, "file") : counted(done, "file"));
    }).finally(progress.end);
  } catch (error) {
    if (cancelsOnInterrupt && signal.aborted) {
      terminal.warn(await cancelJob(command, job));
      throw error;
    }
    const hasEnded = hasCode(error, "conflict", "forbidden", "unauthorized", "full", "internal");
    if (job !== undefined && !hasEnded) {
      terminal.warn(`job ${job} continues in the pool; skyring jobs shows its progress`);
    }
    // The node may have started a job before it could send its first response.
    const isUnanswered = !(error instanceof SkyringError) ||
      hasCode(error, "unreachable", "timeout");
    if (job === undefined && startsJob && isUnanswered) {
      terminal.warn("if the job has started, it continues in the pool; check with skyring jobs");
    }
    throw error;
  }
}

/** @returns a message that says whether the job has stopped */
async function cancelJob({ client }: Command, id: string | undefined): Promise<string> {
  // The node cancels the job itself, unless its first response was already on the way.
  if (id === undefined) return "if a job has started, it should stop now; check with skyring jobs";
  const request = callApi(client, jobApi.cancelJob, { params: { id }, isCleanup: true });
  return await within(request, cancelMsMax).catch(() => undefined)
    ? `cancelled job ${id}; its changes so far are not reverted`
    : `job ${id} may still be running; stop it with skyring jobs --cancel ${id}`;
}

/** Warns of the files that a job left as they were. @returns the exit code if there are any */
export function warnOfStayed(
  { terminal }: Command,
  { stayed, failed = stayed.length }: {
    readonly stayed: readonly Stayed[];
    readonly failed?: number | undefined;
  },
): ExitCode | undefined {
  for (const { name, detail } of stayed) {
    terminal.warn(detail.includes(` ${name}:`) ? detail : `skipped ${name}: ${detail}`);
  }
  if (failed > stayed.length) terminal.warn(`and ${whole(failed - stayed.length)} more`);
  return failed === 0 ? undefined : exitCodes.failed;
}
