// /api/address: the address that the pool uses in links, invitations and device setup.

import { addressAnswer, addressBody, echoAnswer } from "../../../shared/api/address_answers.ts";
import { text } from "../../../shared/api/fields.ts";
import { echoProof, isVisitorAddress } from "../../engine/access/https/address_check.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { addressOf, visitedOrigin } from "../app/gateway_word.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes that read and set the pool's address. */
export function routeAddress(app: App, services: Services): void {
  route(app, "GET /api/address", {
    summary: "The pool's address, and the nodes that answer its mDNS name",
    gives: addressAnswer,
    handle: () => jsonResponse(services.address.status()),
  });
  route(app, "GET /api/address/echo", {
    summary: "How this request arrived, for checking a proxy or tunnel",
    access: "public",
    query: { nonce: text },
    gives: echoAnswer,
    handle: ({ req, env: connection }) => {
      const visitor = addressOf(req.raw, { config: services.config, connection });
      return jsonResponse({
        proof: echoProof(req.query("nonce") ?? "", services),
        origin: visitedOrigin(req.raw, services.config),
        seesVisitor: isVisitorAddress(visitor, req.header("x-forwarded-for")),
      });
    },
  });
  route(app, "PUT /api/address", {
    summary: "Sets the pool's address to a URL or NAME.local; null removes the URL",
    body: addressBody,
    gives: addressAnswer,
    handle: async ({ req: { raw } }) => {
      await changeAddress(services, (await readJson(raw, addressBody)).address);
      return jsonResponse(services.address.status());
    },
  });
}

/** Changes the address, and records that in the audit log. @throws as PoolAddress.set() */
export function changeAddress(services: Services, address: string | null): Promise<void> {
  const entry = { action: "address.set", subject: address ?? "automatic" };
  return withAudit(services, entry, () => services.address.set(address));
}
