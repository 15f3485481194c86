// Waits for a job that changes a folder. The node answers within a second, and the client repeats
// its request until the job is done.

import { hasCode } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { Ask, CallOptions, Connection } from "./connection.ts";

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

interface OperationRequest<Read> extends CallOptions, Pick<Ask, "needs"> {
  readonly method: string;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly json?: unknown;
  readonly read: (value: unknown) => Read;
  /** Gets each answer. */
  readonly onAnswer: (answer: Read) => void;
}

/** How long a node waits for a job before it responds with the progress. */
export const jobWaitMs = 1_000;
const pollMs = 250;
/** Long enough for the job's node to restart, or for another node to take the job over. */
const silenceMsMax = 120_000;

/** Polls a job at `path` until it has ended, and returns its last state. */
export async function pollJob<Job extends { readonly state: string }>(
  connection: Connection,
  { job, path, read, onAnswer, ...call }:
    & CallOptions
    & Pick<OperationRequest<Job>, "path" | "read" | "onAnswer">
    & { readonly job: Job },
): Promise<Job> {
  for (let heardAt = Date.now(); job.state === "running" || job.state === "waiting";) {
    onAnswer(job);
    await waitFor(pollMs, call.signal);
    try {
      job = read((await connection.askJson("GET", path, call)).value);
      heardAt = Date.now();
    } catch (error) {
      const isAborted = call.signal?.aborted || connection.signal?.aborted;
      const isFinal = isAborted || hasCode(error, "unauthorized", "forbidden");
      if (isFinal || Date.now() - heardAt > silenceMsMax) throw error;
    }
  }
  return job;
}

/** Runs an operation. @returns the last answer */
export async function runAtNode<Read extends Answer>(
  connection: Connection,
  { method, path, query, read, onAnswer, needs, ...request }: OperationRequest<Read>,
): Promise<Read> {
  const search = new URLSearchParams({ ...query, wait: String(jobWaitMs) });
  for (;;) {
    // Any release can report the progress of a job that has started.
    const asked = search.has("job") ? request : { ...request, needs };
    const response = await connection.askJson(method, `${path}?${search}`, asked);
    const answer = read(response.value);
    onAnswer(answer);
    if (answer.isDone) return answer;
    if (answer.job !== undefined) search.set("job", answer.job.id);
  }
}
