// /api/certificates: gives a gateway its HTTPS certificate, since it cannot read pool records.
// Admins list and replace certificates here.

import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** A gateway is not notified when a certificate is replaced early, so it has to poll. */
const gatewayPollMs = 60_000;

/** Adds the routes that issue, list and replace certificates. */
export function routeCertificates(app: App, services: Services): void {
  const { certificates } = services;
  serve(app, securityApi.requestCertificate, async ({ body }) => {
    const status = await certificates.request(body);
    return jsonResponse({ ...status, askAgainMs: Math.min(status.askAgainMs, gatewayPollMs) });
  });
  serve(app, securityApi.listCertificates, async () => jsonResponse(await certificates.list()));
  serve(app, securityApi.changeCertificates, async ({ body }) => {
    const entry = { action: "certificate.change", subject: "", detail: body.action };
    await withAudit(services, entry, () => certificates.change(body));
    return jsonResponse(await certificates.list());
  });
}
