// Waits for a job that changes a folder. The node answers within a second, and the client repeats
// its request until the job is done.

import { jobApi } from "../../shared/api/endpoints/job_endpoints.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";

/** The job of an operation, with its progress in files. */
export interface JobProgress {
  readonly id: string;
  readonly done: number;
  readonly total: number;
}

/** A name that an operation left as it was, and why. */
export interface Stayed {
  readonly name: string;
  readonly code: string;
  readonly detail: string;
}

interface Answer {
  readonly isDone: boolean;
  readonly job?: JobProgress | undefined;
}

interface Polling<Job> extends CallOptions {
  readonly job: Job;

  readonly read: (value: unknown) => Job;
  /** Gets each state of the running job. */
  readonly onAnswer: (job: Job) => void;
}

/** How long a node waits for a job before it responds with the progress. */
export const jobWaitMs = 1_000;
const pollMs = 250;
/** Long enough for the job's node to restart, or for another node to take the job over. */
const silenceMsMax = 120_000;

/** Polls a job until it has ended, and returns its last state. */
export async function pollJob<Job extends { readonly id: string; readonly state: string }>(
  connection: Connection,
  { job, read, onAnswer, ...call }: Polling<Job>,
): Promise<Job> {
  for (let heardAt = Date.now(); job.state === "running" || job.state === "waiting";) {
    onAnswer(job);
    await waitFor(pollMs, call.signal);
    try {
      const request = requestFor(jobApi.getJob, { ...call, params: { id: job.id } });
      job = read((await connection.askJson(...request)).value);
      heardAt = Date.now();
    } catch (error) {
      const isAborted = call.signal?.aborted || connection.signal?.aborted;
      const isFinal = isAborted || hasCode(error, "unauthorized", "forbidden");
      if (isFinal || Date.now() - heardAt > silenceMsMax) throw error;
    }
  }
  return job;
}

/** Repeats a request, with the query that waits for its job. @returns the last answer */
export async function runAtNode<Read extends Answer>(
  send: (query: { readonly wait: number; readonly job: string | undefined }) => Promise<Read>,
  onAnswer: (answer: Read) => void,
): Promise<Read> {
  let job: string | undefined;
  for (;;) {
    const answer: Read = await send({ wait: jobWaitMs, job });
    onAnswer(answer);
    if (answer.isDone) return answer;
    job = answer.job?.id ?? job;
  }
}
