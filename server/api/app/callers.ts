// /api/me tells callers who they are. /api/callers tells a gateway who its visitor is, since a
// gateway has no records.

import * as v from "valibot";
import {
  idleMinutesHeader,
  sessionLeftHeader,
} from "../../../shared/access/people/session_rules.ts";
import { text } from "../../../shared/api/fields.ts";
import {
  callerAnswer,
  visitorAnswer,
  visitorQuestionShape,
} from "../../../shared/api/people_answers.ts";
import { SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { expiryOfSession } from "../../engine/access/auth/credentials.ts";
import { changePassword } from "../../engine/access/people/invitations.ts";
import { changeUser } from "../../engine/access/people/users.ts";
import { adminTokens } from "../http/auth.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { tokenSessionsIn } from "../http/session.ts";
import { type App, route, routeAction } from "./routes.ts";
import type { Services } from "./services.ts";
import { codeField, revokeKeysField } from "../../../shared/api/login_answers.ts";
import { addressOf } from "./gateway_word.ts";
import { logInWithPassword } from "../../engine/access/people/password_login.ts";

const nameBody = v.strictObject({ displayName: text });
const passwordBody = v.strictObject({
  old: text,
  password: text,
  code: codeField,
  revokeKeys: revokeKeysField,
});

/** Adds the routes. */
export function routeCallers(app: App, services: Services): void {
  const { accounts, caller, codes } = services;
  route(app, "GET /api/me", {
    summary: "The caller and their permissions",
    access: "member",
    gives: callerAnswer,
    handle: async ({ req }) =>
      jsonResponse(caller, { headers: await sessionHeaders(req.raw, services) }),
  });
  routeAction(app, "PATCH /api/me", {
    summary: "Changes the caller's display name",
    access: "member",
    body: nameBody,
    handle: async ({ req }) => {
      const change = await readJson(req.raw, nameBody);
      if (caller.name === undefined) {
        throw new SkyringError(
          "bad_request",
          "Cannot change the display name: the admin token does not belong to a user",
        );
      }
      await changeUser(services, { ...change, name: caller.name });
    },
  });
  routeAction(app, "PUT /api/me/password", {
    summary: "Changes the caller's password, and logs out their sessions",
    access: "member",
    body: passwordBody,
    handle: async ({ req, env: connection }) => {
      const address = addressOf(req.raw, { ...services, connection });
      await changePassword(services, { ...await readJson(req.raw, passwordBody), address });
    },
  });
  route(app, "POST /api/callers", {
    summary: "For gateways: verifies a visitor's credentials",
    body: visitorQuestionShape,
    gives: visitorAnswer,
    handle: async ({ req }) => {
      const { credential, login, logout, tokenSessions, createCode, redeemCode } = await readJson(
        req.raw,
        visitorQuestionShape,
      );
      if (logout) await accounts.logOut(logout);
      return jsonResponse({
        ...await accounts.waysIn(),
        caller: credential && await accounts.identify(credential),
        haveEnded: tokenSessions && await accounts.haveEnded(tokenSessions),
        login: login && await logInWithPassword(accounts, login),
        createdCode: createCode ? await codes.create() : undefined,
        isRedeemed: redeemCode ? await codes.redeem(redeemCode) : undefined,
      });
    },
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
