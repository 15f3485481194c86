// /api/policies: whether the files of the pool or of a folder are stored as copies or in a code.
// ?dry-run=1 answers the plan and changes nothing. A change answers 202 and the job that converts.

import { policyApi } from "../../../../shared/api/endpoints/policy_endpoints.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type {
  policyChangeAnswer,
  policyListAnswer,
} from "../../../../shared/api/policy_answers.ts";
import type { ListedPolicy } from "../../../../shared/upkeep/policies/policy.ts";
import { type Asked, serve } from "../../app/serve.ts";
import { type JsonResponse, jsonResponse } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the routes. */
export function routePolicies(app: App, { policies }: Services): void {
  serve(app, policyApi.listPolicies, async () => {
    const { items, usual, suggestion = null } = await policies.list();
    return jsonResponse({ items: items.map(shown), next: null, usual, suggestion });
  });
  const change = async (
    folder: string,
    { query, body, request: { signal } }: Pick<
      Asked<typeof policyApi.setPoolPolicy | typeof policyApi.unsetPoolPolicy>,
      "query" | "body" | "request"
    >,
  ): Promise<JsonResponse<Shaped<typeof policyChangeAnswer>>> => {
    const form = body && { need: body.need ?? 1, replicas: body.replicas };
    const options = { dryRun: query["dry-run"], force: query.force, signal, form };
    const { plan, job } = await policies.change(folder, options);
    if (job === undefined) return jsonResponse({ plan });
    const headers = { location: `/api/jobs/${job.id}` };
    return jsonResponse({ ...job, job: job.id, plan }, { status: 202, headers });
  };
  serve(app, policyApi.setPoolPolicy, (asked) => change("", asked));
  serve(app, policyApi.unsetPoolPolicy, (asked) => change("", asked));
  serve(app, policyApi.setFolderPolicy, (asked) => change(asked.params.folder, asked));
  serve(app, policyApi.unsetFolderPolicy, (asked) => change(asked.params.folder, asked));
}

function shown(
  { conversion, ...policy }: ListedPolicy,
): Shaped<typeof policyListAnswer>["items"][number] {
  const state = conversion === null ? "done" : conversion.isStopped ? "stopped" : "converting";
  return { ...policy, state, job: conversion?.job ?? null };
}
