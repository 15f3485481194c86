// /api/jobs: long work of any kind is followed by its job's ID, at any node. Here are also the
// operations on the whole pool that start a job, and heal, which streams its progress instead.

import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { startedJobAnswer } from "../../../../shared/api/job_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { jobEnded, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { serve } from "../../app/serve.ts";
import { jsonLines, type JsonResponse, jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { listOf } from "./nodes.ts";

/** A job on another node costs a message each time that it is read. */
const pollMs = 250;

/** Adds the routes. */
export function routeJobs(app: App, services: Services): void {
  const { nodeActions: actions, heal, caller } = services;
  serve(app, jobApi.listJobs, ({ query }) => {
    const keyOf = (job: { readonly startedAt: number; readonly id: string }) =>
      `${String(job.startedAt).padStart(16, "0")} ${job.id}`;
    const includesEnded = caller.kind !== "user" || query.ended;
    return listOf(includesEnded ? actions.jobs() : actions.jobsOf(caller), { query, keyOf });
  });
  serve(app, jobApi.getJob, async ({ params, query, request: { signal } }) => {
    const read = () => actions.job(params.id);
    return jsonResponse(await awaitEnd(read, { waitMs: query.wait, signal }));
  });
  serve(app, jobApi.cancelJob, async ({ params }) => jsonResponse(await actions.cancel(params.id)));
  serve(app, jobApi.collect, async ({ query }) => startedJob(await actions.collect(query)));
  serve(app, jobApi.verifyBlocks, async () => startedJob(await actions.checkAll()));
  serve(app, jobApi.heal, ({ request }) => {
    const stop = services.health.report().problems.find(({ code }) => code === "no_quorum");
    if (stop !== undefined) {
      throw new SkyringError("read_only", `Cannot heal: ${stop.message}`, { retriable: true });
    }
    return new Response(streamOf(jsonLines(heal(request.signal))), {
      headers: { "content-type": "application/x-ndjson" },
    });
  });
}

/** An accepted job: its id, its state, and the address of its progress. */
export function startedJob(
  job: JobSnapshot,
): JsonResponse<Shaped<typeof startedJobAnswer>> {
  const location = `/api/jobs/${job.id}`;
  return jsonResponse({ ...job, job: job.id }, { status: 202, headers: { location } });
}

/** The state of a job when it has ended, or after `waitMs`. */
async function awaitEnd(
  read: () => Promise<JobSnapshot>,
  { waitMs, signal }: { readonly waitMs: number; readonly signal: AbortSignal },
): Promise<JobSnapshot> {
  for (const endsAt = performance.now() + waitMs;;) {
    const job = await read();
    const leftMs = endsAt - performance.now();
    if (jobEnded(job) || leftMs <= 0 || signal.aborted) return job;
    await waitFor(Math.min(pollMs, leftMs), signal);
  }
}
