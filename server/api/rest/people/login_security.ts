// The routes for second factors, password resets and the login policy.

import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { resetPassword } from "../../../engine/team/shares/password_reset.ts";
import { changeLoginPolicy, viewLoginPolicy } from "../../../engine/access/people/login_policy.ts";
import {
  beginSetup,
  type Confirmation,
  disableSecondFactor,
  finishSetup,
  renewRecoveryCodes,
  resetSecondFactor,
} from "../../../engine/access/people/second_factor.ts";
import { addressOf } from "../../app/gateway_word.ts";
import { serve } from "../../app/serve.ts";
import { linkFields } from "../../app/shared_urls.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import type { Connection } from "../../http/http_sockets.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes for second factors, password resets and the login policy. */
export function routeLoginSecurity(app: App, services: Services): void {
  routeOwnFactor(app, services);
  serve(app, loginApi.getLoginPolicy, async () => jsonResponse(await viewLoginPolicy(services)));
  serve(app, loginApi.changeLoginPolicy, async ({ body: change }) => {
    return jsonResponse(await changeLoginPolicy(services, change));
  });
  serve(app, userApi.resetSecondFactor, ({ params }) => resetSecondFactor(services, params.name));
  // A password reset has its own route instead of being an option of the invitation route. Older
  // nodes would silently ignore such an option, and leave the user's sessions and keys valid.
  serve(app, userApi.resetPassword, async ({ params, body: reset, request }) => {
    const { path, ...result } = await resetPassword(services, params.name, reset);
    const link = linkFields(path, request, services.config);
    return jsonResponse({ ...link, ...result }, { status: 201 });
  });
}

function routeOwnFactor(app: App, services: Services): void {
  const read = (
    { body, request, connection }: {
      readonly body: Omit<Confirmation, "address">;
      readonly request: Request;
      readonly connection: Connection;
    },
  ): Confirmation => ({
    ...body,
    address: addressOf(request, { config: services.config, connection }),
  });
  serve(
    app,
    loginApi.beginSecondFactor,
    async (asked) => jsonResponse(await beginSetup(services, read(asked))),
  );
  serve(app, loginApi.enableSecondFactor, async ({ body: proof }) => {
    return jsonResponse({ recoveryCodes: await finishSetup(services, proof) });
  });
  serve(app, loginApi.disableSecondFactor, (asked) => disableSecondFactor(services, read(asked)));
  serve(
    app,
    loginApi.renewRecoveryCodes,
    async (asked) =>
      jsonResponse({ recoveryCodes: await renewRecoveryCodes(services, read(asked)) }),
  );
}
