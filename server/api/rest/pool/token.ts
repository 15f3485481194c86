// /api/token: changes the admin token of all nodes. No route gives a token away.

import { securityApi } from "../../../../shared/api/endpoints/security_endpoints.ts";
import { serve } from "../../app/serve.ts";
import { jsonResponse } from "../../http/responses.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the route. */
export function routeToken(app: App, { changeToken, config }: Services): void {
  serve(app, securityApi.changeToken, async ({ body }) => {
    const { token } = body;
    return jsonResponse({ unconfirmed: [...await changeToken(checkedToken(token, config))] });
  });
}

/** A text that may become the admin token. @throws {SkyringError} bad_request */
export function checkedToken(token: string, { readToken }: Services["config"]): string {
  if (/^[!-+\--~]{16,256}$/.test(token) && token !== readToken) return token;
  const text =
    "Cannot use the token: it must be 16 to 256 ASCII characters without commas or spaces, " +
    "and must differ from the read token";
  throw new SkyringError("bad_request", text);
}
