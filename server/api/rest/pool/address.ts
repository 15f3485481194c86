// /api/address: the address that the pool uses in links, invitations and device setup.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { echoProof, isVisitorAddress } from "../../../engine/access/https/address_check.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { addressOf, visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes that read and set the pool's address. */
export function routeAddress(app: App, services: Services): void {
  serve(app, settingApi.getAddress, () => jsonResponse(services.address.status()));
  serve(app, settingApi.echoAddress, ({ query, request, connection }) => {
    const visitor = addressOf(request, { config: services.config, connection });
    return jsonResponse({
      proof: echoProof(query.nonce, services),
      origin: visitedOrigin(request, services.config),
      seesVisitor: isVisitorAddress(visitor, request.headers.get("x-forwarded-for") ?? undefined),
    });
  });
  serve(app, settingApi.setAddress, async ({ body }) => {
    await changeAddress(services, body.address);
    return jsonResponse(services.address.status());
  });
}

/** Changes the address, and records that in the audit log. @throws as PoolAddress.set() */
export function changeAddress(services: Services, address: string | null): Promise<void> {
  const entry = { action: "address.set", subject: address ?? "automatic" };
  return withAudit(services, entry, () => services.address.set(address));
}
