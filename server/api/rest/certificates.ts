// /api/certificates: gives a gateway its HTTPS certificate, since it cannot read pool records.
// Admins list and replace certificates here.

import {
  certificateActionShape,
  certificateAnswer,
  certificateRequestShape,
  certificatesAnswer,
} from "../../../shared/api/certificate_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** A gateway is not notified when a certificate is replaced early, so it has to poll. */
const gatewayPollMs = 60_000;

/** Adds the routes that issue, list and replace certificates. */
export function routeCertificates(app: App, services: Services): void {
  const { caller, certificates } = services;
  route(app, "POST /api/certificates", {
    summary: "Obtains or renews a gateway's HTTPS certificate; requires the admin token",
    body: certificateRequestShape,
    gives: certificateAnswer,
    handle: async ({ req: { raw } }) => {
      // The response contains a private key. Only gateways need it, and they use the admin token.
      if (caller.kind !== "token") {
        throw new SkyringError("forbidden", "Access denied: this requires the admin token");
      }
      const status = await certificates.request(await readJson(raw, certificateRequestShape));
      return jsonResponse({ ...status, askAgainMs: Math.min(status.askAgainMs, gatewayPollMs) });
    },
  });
  route(app, "GET /api/certificates", {
    summary: "Lists the HTTPS certificates and the pool CA",
    gives: certificatesAnswer,
    handle: async () => jsonResponse(await certificates.list()),
  });
  route(app, "POST /api/certificates/actions", {
    summary: "Starts renewing the HTTPS certificates, or upgrades or replaces the pool CA",
    body: certificateActionShape,
    gives: certificatesAnswer,
    handle: async ({ req: { raw } }) => {
      const body = await readJson(raw, certificateActionShape);
      const entry = { action: "certificate.change", subject: "", detail: body.action };
      await withAudit(services, entry, () => certificates.change(body));
      return jsonResponse(await certificates.list());
    },
  });
}
