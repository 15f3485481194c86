// /api/policies: whether the files of the pool or of a folder are stored as copies or in a code.
// ?dry-run=1 answers the plan and changes nothing. A change answers 202 and the job that converts.

import type { Context } from "hono";
import { isOn, type Shaped } from "../../../shared/api/fields.ts";
import {
  policyBody,
  policyChangeAnswer,
  policyListAnswer,
} from "../../../shared/api/policy_answers.ts";
import type { Policy } from "../../../shared/upkeep/policies/policy.ts";
import { readJson, textFromPath } from "../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import { optionsOf } from "./node_actions.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** Adds the routes. */
export function routePolicies(app: App, { policies }: Services): void {
  route(app, "GET /api/policies", {
    summary: "Storage policies: which folders use copies and which use an erasure code",
    gives: policyListAnswer,
    handle: async () => {
      const { items, usual, suggestion = null } = await policies.list();
      return jsonResponse({ items: items.map(shown), next: null, usual, suggestion });
    },
  });
  const handle = async (
    { req: { raw } }: Context,
  ): Promise<JsonResponse<Shaped<typeof policyChangeAnswer>>> => {
    const options = { ...optionsOf(raw.url), signal: raw.signal };
    const body = raw.method === "PUT" ? await readJson(raw, policyBody) : undefined;
    const form = body && { need: body.need ?? 1, replicas: body.replicas };
    const { plan, job } = await policies.change(textFromPath(raw.url, 2), { ...options, form });
    if (job === undefined) return jsonResponse({ plan });
    const headers = { location: `/api/jobs/${job.id}` };
    return jsonResponse({ ...job, job: job.id, plan }, { status: 202, headers });
  };
  const query = { "dry-run": isOn, force: isOn };
  const change = { query, gives: policyChangeAnswer, statuses: [200, 202], handle };
  const ofFolder = { ...change, path: "/api/policies/{folder}" };
  route(app, "PUT /api/policies", {
    ...change,
    summary: "Sets the storage policy of the pool, and converts its files",
    body: policyBody,
  });
  route(app, "DELETE /api/policies", {
    ...change,
    summary: "Unsets the pool's storage policy, and converts its files back to copies",
  });
  route(app, "PUT /api/policies/*", {
    ...ofFolder,
    summary: "Sets the storage policy of a folder or bucket, and converts its files",
    body: policyBody,
  });
  route(app, "DELETE /api/policies/*", {
    ...ofFolder,
    summary: "Unsets a folder's storage policy, so that the parent folder's policy applies",
  });
}

function shown(
  { conversion, ...policy }: Policy,
): Shaped<typeof policyListAnswer>["items"][number] {
  const state = conversion === null ? "done" : conversion.isStopped ? "stopped" : "converting";
  return { ...policy, state, job: conversion?.job ?? null };
}
