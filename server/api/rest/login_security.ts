// The routes for second factors, password resets and the login policy.

import {
  confirmationShape,
  factorProofShape,
  factorSetupAnswer,
  loginPolicyAnswer,
  loginPolicyChangeShape,
  passwordResetShape,
  recoveryCodesAnswer,
} from "../../../shared/api/login_answers.ts";
import { invitationAnswer } from "../../../shared/api/people_answers.ts";
import { inviteUser } from "../../engine/access/people/invitations.ts";
import { changeLoginPolicy, viewLoginPolicy } from "../../engine/access/people/login_policy.ts";
import {
  beginSetup,
  type Confirmation,
  disableSecondFactor,
  finishSetup,
  renewRecoveryCodes,
  resetSecondFactor,
} from "../../engine/access/people/second_factor.ts";
import { addressOf } from "../app/gateway_word.ts";
import { linkFields } from "../app/shared_urls.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import type { Connection } from "../http/http_sockets.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes for second factors, password resets and the login policy. */
export function routeLoginSecurity(app: App, services: Services): void {
  routeOwnFactor(app, services);
  route(app, "GET /api/login-policy", {
    summary: "Who needs a second factor, and when idle sessions expire",
    gives: loginPolicyAnswer,
    handle: async () => jsonResponse(await viewLoginPolicy(services)),
  });
  route(app, "PATCH /api/login-policy", {
    summary: "Changes the login policy",
    body: loginPolicyChangeShape,
    gives: loginPolicyAnswer,
    handle: async ({ req }) => {
      const change = await readJson(req.raw, loginPolicyChangeShape);
      return jsonResponse(await changeLoginPolicy(services, change));
    },
  });
  routeAction(app, "DELETE /api/users/:name/second-factor", {
    summary: "Removes a user's lost second factor, and revokes their sessions",
    handle: ({ req }) => resetSecondFactor(services, req.param("name")),
  });
  // A password reset has its own route instead of being an option of the invitation route. Older
  // nodes would silently ignore such an option, and leave the user's sessions and keys valid.
  route(app, "POST /api/users/:name/password-reset", {
    summary: "Creates an invitation link, and optionally revokes the user's sessions and keys",
    body: passwordResetShape,
    gives: invitationAnswer,
    statuses: [201],
    handle: async ({ req }) => {
      const reset = await readJson(req.raw, passwordResetShape);
      const { path, expires } = await inviteUser(services, req.param("name"), reset);
      const link = linkFields(path, req.raw, services.config);
      return jsonResponse({ ...link, expires }, { status: 201 });
    },
  });
}

function routeOwnFactor(app: App, services: Services): void {
  const read = async (request: Request, connection: Connection): Promise<Confirmation> => ({
    ...await readJson(request, confirmationShape),
    address: addressOf(request, { config: services.config, connection }),
  });
  route(app, "POST /api/me/second-factor", {
    summary: "Starts setting up an authenticator app; PUT completes the setup",
    access: "member",
    body: confirmationShape,
    gives: factorSetupAnswer,
    handle: async ({ req, env }) =>
      jsonResponse(await beginSetup(services, await read(req.raw, env))),
  });
  route(app, "PUT /api/me/second-factor", {
    summary: "Enables the new authenticator app, and revokes the caller's sessions",
    access: "member",
    body: factorProofShape,
    gives: recoveryCodesAnswer,
    handle: async ({ req }) => {
      const proof = await readJson(req.raw, factorProofShape);
      return jsonResponse({ recoveryCodes: await finishSetup(services, proof) });
    },
  });
  routeAction(app, "POST /api/me/second-factor/disable", {
    summary: "Removes the caller's second factor, and revokes their sessions",
    access: "member",
    body: confirmationShape,
    handle: async ({ req, env }) => disableSecondFactor(services, await read(req.raw, env)),
  });
  route(app, "POST /api/me/second-factor/recovery-codes", {
    summary: "Replaces the caller's recovery codes",
    access: "member",
    body: confirmationShape,
    gives: recoveryCodesAnswer,
    handle: async ({ req, env }) =>
      jsonResponse({ recoveryCodes: await renewRecoveryCodes(services, await read(req.raw, env)) }),
  });
}
