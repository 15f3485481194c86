// Leave, stop, forget and resize of any node, through any node. ?dry-run=1 answers the plan and
// changes nothing. ?force=1 goes on where the order would be refused. A job answers 202 and the
// address that shows its progress. Here are also the jobs of all nodes, and two orders to the pool:
// collect, which is a job, and heal, which answers a stream of lines with a report at the end.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { jobApi } from "../../../../shared/api/endpoints/job_endpoints.ts";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { orderedAnswer, startedJobAnswer } from "../../../../shared/api/job_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import type { Ordered, OrderOptions } from "../../../engine/upkeep/admin/node_actions.ts";
import { serve } from "../../app/serve.ts";
import { jsonLines, type JsonResponse, jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { listOf } from "./nodes.ts";

/** Adds the routes. */
export function routeNodeActions(app: App, { nodeActions: actions }: Services): void {
  for (const verb of ["leave", "stop", "kill"] as const) {
    serve(
      app,
      nodeApi[`${verb}Node`],
      async ({ params, query }) => answerOf(await actions[verb](params.id, optionsOf(query))),
    );
  }
  serve(
    app,
    nodeApi.eraseNode,
    async ({ params, query }) =>
      answerOf(await actions.leave(params.id, { ...optionsOf(query), erase: true })),
  );
  serve(app, nodeApi.drillNode, async ({ params, query, body }) => {
    const options = { ...optionsOf(query), ...body };
    return answerOf(await actions.kill(params.id, options));
  });
  serve(app, nodeApi.startNode, ({ params }) => actions.start(params.id));
  serve(
    app,
    nodeApi.forgetNode,
    async ({ params, query }) => jsonResponse(await actions.forget(params.id, optionsOf(query))),
  );
  serve(app, nodeApi.resizeNode, async ({ params, query, body }) => {
    return answerOf(await actions.resize(params.id, body.bytes, optionsOf(query)));
  });
}

/** An accepted job: its id, its state, and the address of its progress. */
function startedJob(
  job: Extract<Ordered, { kind: "job" }>["job"],
): JsonResponse<Shaped<typeof startedJobAnswer>> {
  const location = `/api/jobs/${job.id}`;
  return jsonResponse({ ...job, job: job.id }, { status: 202, headers: { location } });
}

function answerOf(ordered: Ordered): JsonResponse<Shaped<typeof orderedAnswer>> {
  switch (ordered.kind) {
    case "plan":
      return jsonResponse({ plan: ordered.plan });
    case "job":
      return startedJob(ordered.job);
    case "done":
      return jsonResponse({ stopping: true }, { status: 202 });
    default:
      return ordered satisfies never;
  }
}

function optionsOf(query: Parsed<typeof nodeApi.stopNode>["query"]): OrderOptions {
  return { dryRun: query["dry-run"], force: query.force };
}

/** Adds the routes. */
export function routeJobs(app: App, services: Services): void {
  const { nodeActions: actions, heal, caller } = services;
  serve(app, jobApi.listJobs, ({ query }) => {
    const keyOf = (job: { readonly startedAt: number; readonly id: string }) =>
      `${String(job.startedAt).padStart(16, "0")} ${job.id}`;
    const includesEnded = caller.kind !== "user" || query.ended;
    return listOf(includesEnded ? actions.jobs() : actions.jobsOf(caller), { query, keyOf });
  });
  for (const endpoint of [jobApi.getJob, jobApi.getCopyJob, jobApi.getUndoJob]) {
    serve(app, endpoint, async ({ params }) => jsonResponse(await actions.job(params.id)));
  }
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
