// /api/certificates: gives a gateway its HTTPS certificate, since it cannot read pool records.

import {
  certificateAnswer,
  certificateRequestShape,
} from "../../../shared/api/certificate_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the route. */
export function routeCertificates(app: App, { caller, certificates }: Services): void {
  route(app, "POST /api/certificates", {
    summary: "Obtains or renews a gateway's HTTPS certificate; requires the admin token",
    body: certificateRequestShape,
    gives: certificateAnswer,
    handle: async ({ req: { raw } }) => {
      // The response contains a private key. Only gateways need it, and they use the admin token.
      if (caller.kind !== "token") {
        throw new SkyringError("forbidden", "Access denied: this requires the admin token");
      }
      return jsonResponse(await certificates.request(await readJson(raw, certificateRequestShape)));
    },
  });
}
