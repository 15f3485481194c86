// /api/sso: the setting for the login by OpenID Connect, and which user is which person there.

import { loginApi } from "../../../../shared/api/endpoints/login_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { changeSso, removeSso, requireSso, ssoView } from "../../../engine/team/sso/sso_setting.ts";
import { linkUser } from "../../../engine/team/sso/sso_users.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Links a user as an admin orders it, or without a subject to nobody. @throws as linkUser() */
export async function linkBySubject(
  services: Services,
  name: string,
  subject?: string,
): Promise<void> {
  const person = subject ? { issuer: (await requireSso(services)).issuer, subject } : null;
  await linkUser(services, { name, person });
}

/** Adds the routes. */
export function routeSso(app: App, services: Services): void {
  serve(app, loginApi.getSso, async () => jsonResponse(await ssoView(services)));
  serve(
    app,
    loginApi.configureSso,
    async ({ body }) => jsonResponse(await changeSso(services, body)),
  );
  serve(app, loginApi.removeSso, () => removeSso(services));
  serve(app, userApi.linkSsoAccount, async ({ params, body }) => {
    await linkBySubject(services, params.name, body.subject);
  });
  serve(app, userApi.unlinkSsoAccount, ({ params }) => linkBySubject(services, params.name));
}
