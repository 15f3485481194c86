// /api/sso: the setting for the login by OpenID Connect, and which user is which person there.

import { ssoAnswer, ssoChangeShape, ssoLinkShape } from "../../../shared/api/sso_answers.ts";
import { changeSso, removeSso, requireSso, ssoView } from "../../engine/team/sso/sso_setting.ts";
import { linkUser } from "../../engine/team/sso/sso_users.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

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
  route(app, "GET /api/sso", {
    summary: "The single sign-on configuration",
    gives: ssoAnswer,
    handle: async () => jsonResponse(await ssoView(services)),
  });
  route(app, "PUT /api/sso", {
    summary: "Configures single sign-on, or changes the given fields",
    body: ssoChangeShape,
    gives: ssoAnswer,
    handle: async ({ req }) =>
      jsonResponse(await changeSso(services, await readJson(req.raw, ssoChangeShape))),
  });
  routeAction(app, "DELETE /api/sso", {
    summary: "Turns off single sign-on; users and their folders are kept",
    handle: () => removeSso(services),
  });
  routeAction(app, "PUT /api/users/:name/sso", {
    summary: "Links a user to an account at the provider",
    body: ssoLinkShape,
    handle: async ({ req }) => {
      const { subject } = await readJson(req.raw, ssoLinkShape);
      await linkBySubject(services, req.param("name"), subject);
    },
  });
  routeAction(app, "DELETE /api/users/:name/sso", {
    summary: "Unlinks a user from the provider, and logs out their sessions",
    handle: ({ req }) => linkBySubject(services, req.param("name")),
  });
}
