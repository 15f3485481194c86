// Follows long work, which runs as a job in the pool. Each request waits at the node for about a
// second, and returns the job's progress or its result.

import { jobApi } from "../../shared/api/endpoints/job_endpoints.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import type { movedAnswer } from "../../shared/api/file_answers.ts";
import type { jobAnswer } from "../../shared/api/job_answers.ts";
import { hasCode, SkyringError } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { type ApiClient, callApi } from "./api_call.ts";
import { bothOf, type CallOptions } from "./connection.ts";

/** The state of a job. */
export type Job = Shaped<typeof jobAnswer>;

/** The job of an operation, with its progress in files. */
export type JobProgress = NonNullable<Shaped<typeof movedAnswer>["job"]>;

/** A name that an operation left as it was, and why. */
export type Stayed = Shaped<typeof movedAnswer>["stayed"][number];

interface Following<State> {
  readonly request: () => Promise<State>;
  readonly isRunning: (state: State) => boolean;
  /** Gets each state of the running job. */
  readonly onState: (state: State) => void;
  /** How long requests may keep failing. */
  readonly silenceMs: number;
  readonly signal?: AbortSignal | undefined;
}

interface JobWaiting extends CallOptions {
  readonly onState: (job: Job) => void;
  /** How long each request waits at the node. */
  readonly waitMs?: number;
  /** How long requests may keep failing. */
  readonly silenceMs?: number;
}

/** How long a node waits for a job before it responds with the progress. */
const jobWaitMs = 1_000;
/** The shortest time between two requests. A request that fails may do so at once. */
const paceMs = 250;
/** Long enough for the job's node to restart, or for another node to take the job over. */
const silenceMsDefault = 120_000;

/** Follows a job until it has ended, well or badly. @returns its last state */
export async function awaitJob(
  client: ApiClient & Pick<CallOptions, "signal">,
  id: string,
  { onState, waitMs = jobWaitMs, silenceMs = silenceMsDefault, ...call }: JobWaiting,
): Promise<Job> {
  // The first request does not wait, so that the progress is shown at once.
  let wait: number | undefined;
  return await follow({
    request: () => callApi(client, jobApi.getJob, { ...call, params: { id }, query: { wait } }),
    isRunning: ({ state }) => state === "running" || state === "waiting",
    onState(job) {
      wait = waitMs;
      onState(job);
    },
    silenceMs,
    signal: bothOf(client.signal, call.signal),
  });
}

/** @throws {SkyringError} conflict if a job has failed or was cancelled */
export function requireDone({ id, state, error, note }: Job, action: string): void {
  if (state === "done") return;
  const outcome = state === "failed" ? "failed" : `was ${state}`;
  const text = error?.detail ?? `Cannot ${action}: the job ${outcome}. Last status: ${note}`;
  throw new SkyringError("conflict", text, { data: { id } });
}

/**
 * Runs an operation that returns its own result, and is repeated with the ID of its job until then.
 * Its errors are those of the job, so none is retried here.
 */
export async function runAsJob<Result extends { readonly job?: JobProgress | undefined }>(
  send: (query: { readonly wait: number; readonly job: string | undefined }) => Promise<Result>,
  onJob: ((job: JobProgress) => void) | undefined,
): Promise<Result> {
  let id: string | undefined;
  return await follow({
    request: () => send({ wait: jobWaitMs, job: id }),
    isRunning: ({ job }) => job !== undefined,
    onState({ job }) {
      id = job?.id;
      if (job) onJob?.(job);
    },
    silenceMs: 0,
  });
}

async function follow<State>(
  { request, isRunning, onState, silenceMs, signal }: Following<State>,
): Promise<State> {
  for (let failedAt: number | undefined;;) {
    const askedAt = performance.now();
    const state = await request().catch((error) => {
      failedAt ??= performance.now();
      const isFinal = signal?.aborted || hasCode(error, "unauthorized", "forbidden");
      if (isFinal || performance.now() - failedAt >= silenceMs) throw error;
    });
    if (state !== undefined) {
      if (!isRunning(state)) return state;
      failedAt = undefined;
      onState(state);
    }
    const pauseMs = askedAt + paceMs - performance.now();
    if (pauseMs > 0) await waitFor(pauseMs, signal);
  }
}
