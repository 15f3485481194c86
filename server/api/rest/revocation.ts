// /api/revocation: shuts out lost machines, and manages the links and keys that this pauses. The
// caller chooses the new admin token, so a lost response locks nobody out.

import {
  decisionBody,
  revocationAnswer,
  type RevocationDecision,
  type RevocationPlan,
  revocationPlanAnswer,
  type RevocationStatus,
  revokeBody,
  type RevokeRequest,
} from "../../../shared/api/revocation_answers.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { checkedToken } from "./token.ts";

/** Adds the routes. */
export function routeRevocation(app: App, services: Services): void {
  route(app, "POST /api/revocation", {
    summary: "Shuts out machines, and replaces the pool secret and the admin token",
    body: revokeBody,
    gives: revocationPlanAnswer,
    handle: async ({ req }) =>
      jsonResponse(await revokeMachines(services, await readJson(req.raw, revokeBody))),
  });
  route(app, "GET /api/revocation", {
    summary: "The paused links and keys, and the open steps, of the latest revocation",
    access: "member",
    gives: revocationAnswer,
    handle: async () => jsonResponse(await readRevocation(services)),
  });
  routeAction(app, "POST /api/revocation/decisions", {
    summary: "Keeps or discards a paused link or key, or marks a step as done",
    access: "member",
    body: decisionBody,
    handle: async ({ req }) => await applyDecision(services, await readJson(req.raw, decisionBody)),
  });
}

/** What remains for the caller, including decisions that were just made through other nodes. */
export async function readRevocation(
  { revocations, own, caller }: Services,
): Promise<RevocationStatus> {
  if (revocations.status(caller).state === "finished") await own.refresh();
  return revocations.status(caller);
}

/** Plans or performs a revocation, with an audit entry. @throws {SkyringError} as revoke() */
export function revokeMachines(
  services: Services,
  request: RevokeRequest,
): Promise<RevocationPlan> {
  const { token, nodes, dryRun, force, keepAccess } = request;
  if (token !== undefined) checkedToken(token, services.config);
  const run = (): Promise<RevocationPlan> => services.revocations.revoke(request);
  if (dryRun) return run();
  const names = nodes.map((node) => services.nodes().find(({ id }) => id === node)?.name ?? node);
  const detail = [force && "by force", keepAccess && "keeping access"].filter(Boolean).join(", ");
  return withAudit(services, {
    action: "node.revoke",
    subject: names.join(", ") || "no node",
    detail,
  }, run);
}

/** Applies a decision, with an audit entry. @throws {SkyringError} not_found, forbidden */
export function applyDecision(services: Services, decision: RevocationDecision): Promise<void> {
  const deed = { action: `revocation.${decision.action}`, subject: decision.id };
  return withAudit(services, deed, () => services.revocations.decide(services.caller, decision));
}
