// /api/device-logins: the requests of `skyring connect`, which has no key yet.

import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { pollDeviceLogin, startDeviceLogin } from "../../../engine/access/people/device_logins.ts";
import { addressOf } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeDeviceLogins(app: App, services: Services): void {
  serve(app, loginApi.startDeviceLogin, ({ body, request, connection }) => {
    const from = addressOf(request, { config: services.config, connection });
    const { computer } = body;
    const { request: query, ...codes } = startDeviceLogin(services, { computer, from });
    const shortUrl = "/ui/connect";
    return jsonResponse({
      ...codes,
      shortUrl,
      url: `${shortUrl}?${new URLSearchParams(query)}`,
    });
  });
  serve(
    app,
    loginApi.pollDeviceLogin,
    async ({ body }) => jsonResponse(await pollDeviceLogin(services, body.deviceCode)),
  );
}
