// What routes have in common that start a job and answer within seconds. The client repeats its
// request until the answer says that the job is done.

import { jobId } from "../../../shared/upkeep/admin/job.ts";
import { count } from "../../../shared/api/fields.ts";
import * as v from "valibot";
import type { Operation, Outcome } from "../../engine/jobs/folders/operations.ts";
import type { Services } from "../app/services.ts";
import { queryInteger } from "../http/requests.ts";

/** Proxies and clients give up on a silent node after 30 to 60 seconds. */
const waitMsMax = 15_000;

/** The query of such a route. */
export const waitQuery = {
  job: v.pipe(jobId, v.description("The job to wait for, from the previous response")),
  wait: v.pipe(count, v.description(`How long to wait, in ms; at most ${waitMsMax}`)),
};

/** Starts an operation, or waits for the job that the query names. */
export async function runOrFollow(
  { operations, caller }: Pick<Services, "operations" | "caller">,
  { url, operation, signal }: {
    readonly url: string;
    readonly operation: Operation;
    /** Cancels a new job whose client disconnects before it has learned the job's ID. */
    readonly signal?: AbortSignal;
  },
): Promise<Outcome> {
  const query = new URL(url).searchParams;
  const limits = { name: "wait", min: 0, max: waitMsMax };
  const waitMs = queryInteger(query.get("wait") ?? String(waitMsMax), limits);
  const id = query.get("job");
  return v.is(jobId, id)
    ? await operations.follow(caller, { id, waitMs })
    : await operations.run(caller, operation, { waitMs, signal });
}

/** The common fields of the answer. Only the last answer counts `files`. */
export function progressFields({ isDone, files, stayed, failed, job }: Outcome) {
  if (!isDone) return { files: 0, stayed: [], isDone, job };
  const listed = stayed.map(({ name, code, detail }) => ({ name, code, detail }));
  return { files, stayed: listed, isDone, ...failed > listed.length && { failed } };
}
