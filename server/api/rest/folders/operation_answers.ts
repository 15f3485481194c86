// What routes have in common that start a job and answer within seconds. The client repeats its
// request until the answer says that the job is done.

import { jobWaitMsMax } from "../../../../shared/api/parameters.ts";
import type { Operation, Outcome } from "../../../engine/jobs/folders/operations.ts";
import type { Services } from "../../app/services.ts";

/** Starts an operation, or waits for the job that the query names. */
export async function runOrFollow(
  { operations, caller }: Pick<Services, "operations" | "caller">,
  { query: { job: id, wait: waitMs = jobWaitMsMax }, operation, signal }: {
    readonly query: { readonly job?: string | undefined; readonly wait?: number | undefined };
    readonly operation: Operation;
    /** Cancels a new job whose client disconnects before it has learned the job's ID. */
    readonly signal?: AbortSignal;
  },
): Promise<Outcome> {
  return id === undefined
    ? await operations.run(caller, operation, { waitMs, signal })
    : await operations.follow(caller, { id, waitMs });
}

/** The common fields of the answer. Only the last answer counts `files`. */
export function progressFields({ isDone, files, stayed, failed, job }: Outcome) {
  if (!isDone) return { files: 0, stayed: [], isDone, job };
  const listed = stayed.map(({ name, code, detail }) => ({ name, code, detail }));
  return { files, stayed: listed, isDone, ...failed > listed.length && { failed } };
}
