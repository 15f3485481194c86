// /api/me tells callers who they are. /api/callers tells a gateway who its visitor is, since a
// gateway has no records.

import {
  idleMinutesHeader,
  sessionLeftHeader,
} from "../../../shared/access/people/session_rules.ts";
import { loginApi } from "../../../shared/api/endpoints/login_endpoints.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { expiryOfSession } from "../../engine/access/auth/credentials.ts";
import { changePassword } from "../../engine/access/people/invitations.ts";
import { changeUser } from "../../engine/access/people/users.ts";
import { adminTokens } from "../http/auth.ts";
import { jsonResponse } from "../http/responses.ts";
import { tokenSessionsIn } from "../http/session.ts";
import type { App } from "./routes.ts";
import { serve } from "./serve.ts";
import type { Services } from "./services.ts";
import { addressOf } from "./gateway_word.ts";
import { logInWithPassword } from "../../engine/access/people/password_login.ts";

/** Adds the routes. */
export function routeCallers(app: App, services: Services): void {
  const { accounts, caller, codes } = services;
  serve(app, loginApi.getCaller, async ({ request }) => {
    // `permissions` names all of the user's folders, which a restricted key must not learn.
    const { permissions: _, ...shown } = caller;
    return jsonResponse(shown, { headers: await sessionHeaders(request, services) });
  });
  serve(app, loginApi.changeDisplayName, async ({ body: change }) => {
    if (caller.name === undefined) {
      throw new SkyringError(
        "bad_request",
        "Cannot change the display name: the admin token does not belong to a user",
      );
    }
    await changeUser(services, { ...change, name: caller.name });
  });
  serve(app, loginApi.changePassword, async ({ body, request, connection }) => {
    const address = addressOf(request, { ...services, connection });
    await changePassword(services, { ...body, address });
  });
  serve(app, loginApi.verifyVisitor, async ({ body }) => {
    const { credential, login, logout, tokenSessions, createCode, redeemCode } = body;
    if (logout) await accounts.logOut(logout);
    return jsonResponse({
      ...await accounts.waysIn(),
      caller: credential && await accounts.identify(credential),
      haveEnded: tokenSessions && await accounts.haveEnded(tokenSessions),
      login: login && await logInWithPassword(accounts, login),
      createdCode: createCode ? await codes.create() : undefined,
      isRedeemed: redeemCode ? await codes.redeem(redeemCode) : undefined,
    });
  });
}

async function sessionHeaders(
  { headers }: Request,
  services: Services,
): Promise<Record<string, string>> {
  const { caller: { sessionId }, config } = services;
  const now = services.now();
  const ids = sessionId
    ? [sessionId]
    : tokenSessionsIn(headers, { tokens: adminTokens(config), now });
  if (ids.length === 0) return {};
  const directory = await undefinedIf("not_ready", services.accounts.directory());
  const idleMinutes = directory?.loginPolicy.idleMinutes;
  return {
    [sessionLeftHeader]: String(Math.max(...ids.map(expiryOfSession)) - now),
    ...idleMinutes && { [idleMinutesHeader]: String(idleMinutes) },
  };
}
