// Leave, stop, forget and resize of any node, through any node. ?dry-run=1 answers the plan and
// changes nothing. ?force=1 goes on where the order would be refused. A job answers 202 and the
// address that shows its progress.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import type { orderedAnswer } from "../../../../shared/api/job_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { Ordered, OrderOptions } from "../../../engine/upkeep/admin/node_actions.ts";
import { serve } from "../../app/serve.ts";
import { type JsonResponse, jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { startedJob } from "./jobs.ts";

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

function optionsOf(
  query: Parsed<typeof nodeApi.stopNode>["query"] & { readonly yes?: boolean },
): OrderOptions {
  return { dryRun: query["dry-run"], force: query.force, ...query.yes && { yes: true } };
}
