// /api/revocation: shuts out lost machines, and manages the links and keys that this pauses. The
// caller chooses the new admin token, so a lost response locks nobody out.

import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import type {
  RevocationDecision,
  RevocationPlan,
  RevocationStatus,
  RevokeRequest,
} from "../../../../shared/api/revocation_answers.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";
import { checkedToken } from "./token.ts";

/** Adds the routes. */
export function routeRevocation(app: App, services: Services): void {
  serve(
    app,
    securityApi.revokeMachines,
    async ({ body }) => jsonResponse(await revokeMachines(services, body)),
  );
  serve(app, securityApi.getRevocation, async () => jsonResponse(await readRevocation(services)));
  serve(
    app,
    securityApi.decideOnRevocation,
    async ({ body }) => await applyDecision(services, body),
  );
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
