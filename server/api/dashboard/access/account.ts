// On these pages users accept an invitation and manage their account.

import { userSessionsIn } from "../../http/session.ts";
import { sessionIdIn, type SessionOwner } from "../../../engine/auth/credentials.ts";
import { endLogin, listLogins } from "../../../engine/people/user_logins.ts";
import { browserText } from "../../../../shared/words/people_words.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { limitsOfChoice } from "../../../../shared/words/key_words.ts";
import { AccountPage } from "../../../../web/pages/access/account.tsx";
import { InvitationPage } from "../../../../web/pages/access/invitation.tsx";
import type { NewUserKey } from "../../../../web/pages/access/user_keys.tsx";
import { acceptInvitation, changePassword, invitedBy } from "../../../engine/people/invitations.ts";
import { listUserKeys, makeUserKey, revokeUserKey } from "../../../engine/people/user_keys.ts";
import { changeUser, findUser } from "../../../engine/people/users.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { statusOf } from "../../http/problems.ts";
import { queryInteger } from "../../http/requests.ts";
import { clientOf, visitedOrigin } from "../../app/gateway_word.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import { visitorPage } from "../../links/link_visit.ts";
import { loggedIn } from "../../app/login.ts";
import { styleSheet } from "../../app/static_files.ts";
import { readForm } from "../../app/form_fields.ts";
import type { Ui } from "../base/page_routes.ts";

const dayMs = 86_400_000;

/** Adds the page of one's own account. */
export function routeAccountPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { caller, config, now } = services;
  const ownName = () => userNameOf(services);
  const { form, show } = formPage<NewUserKey>(app, {
    ui,
    path: "/ui/account",
    access: "member",
    done: {
      revoked: "The key was revoked, along with all links and keys that were created with it.",
      ended: "The session was signed out.",
      name: "Your name was saved.",
      password: "Your password was changed. Your keys still work.",
    },
    async render({ frame, outcome, request, secret: made }) {
      const name = ownName();
      // Reads of one record are serialized, so listLogins(), which needs two reads, starts first.
      const [logins, user, keys] = await allInOrder([
        listLogins(services, name),
        findUser(services, name),
        listUserKeys(services, name),
      ]);
      const view = { ...outcome, now: now(), user, keys, made, grants: caller.grants };
      const ownIds = userSessionsIn(request.headers).map(sessionIdIn);
      return AccountPage({
        frame,
        view: { ...view, logins, ownIds, sso: (await services.accounts.waysIn()).sso },
      });
    },
  });
  form("/ui/account/key", async (asked) => {
    const days = queryInteger(fieldOf(asked, "days") || "0", { name: "days", min: 0, max: 3_660 });
    const key = await makeUserKey(services, {
      name: ownName(),
      label: fieldOf(asked, "label"),
      ...limitsOfChoice({
        level: fieldOf(asked, "access"),
        places: [fieldOf(asked, "folder")].filter(Boolean),
        allowed: fieldOf(asked, "allow"),
      }),
      expires: days === 0 ? null : now() + days * dayMs,
    });
    return await show(asked, { ...key, endpoint: visitedOrigin(asked.request, config) });
  });
  form("/ui/account/name", async (asked) => {
    await changeUser(services, { name: ownName(), displayName: fieldOf(asked, "displayName") });
    return "/ui/account?done=name";
  });
  form("/ui/account/revoke", async (asked) => {
    await revokeUserKey(services, { name: ownName(), id: fieldOf(asked, "id") });
    return "/ui/account?done=revoked";
  });
  form("/ui/account/logout", async (asked) => {
    await endLogin(services, { name: ownName(), id: fieldOf(asked, "id") });
    return "/ui/account?done=ended";
  });
  form("/ui/account/password", async (asked) => {
    const { fields } = asked;
    const change = { old: fields.get("old") ?? "", password: newPasswordIn(fields) };
    const user = await changePassword(services, change);
    return await logInAs(user, { ...asked, services, next: "/ui/account?done=password" });
  });
}

/** The name of the calling user. @throws {SkyringError} bad_request for the admin token */
export function userNameOf({ caller }: Services): string {
  if (caller.name !== undefined) return caller.name;
  throw new SkyringError(
    "bad_request",
    "Cannot show an account: the admin token does not belong to a user",
  );
}

/** Logs in a user who has just chosen their password. */
async function logInAs(
  user: SessionOwner,
  { request, connection, services: { accounts, config }, next }:
    & Pick<Asked, "request" | "connection">
    & {
      readonly services: Services;
      readonly next: string;
    },
): Promise<Response> {
  const address = clientOf(request, { config, connection });
  const browser = browserText(request.headers.get("user-agent") ?? "");
  return loggedIn(await accounts.loginOf(user, { address, browser }), { request, config, next });
}

/** Adds the page behind an invitation. Strangers reach it, so it shows nothing of the pool. */
export function routeInvitation(app: App, services: Services): void {
  const show = async (code: string, error?: SkyringError, typed?: string): Promise<Response> => {
    const name = await invitedBy(services, code) ?? null;
    const { users } = await services.accounts.directory();
    const displayName = typed ?? users.get(name ?? "")?.stored.displayName ?? "";
    const refusal = error === undefined ? null : `${error.message}.`;
    const status = name === null ? 404 : error === undefined ? 200 : statusOf(error.code);
    return visitorPage(InvitationPage({ style: styleSheet.text, name, displayName, refusal }), {
      status,
    });
  };
  openTo(app, "public").get("/invitation/:code{.*}", ({ req }) => show(req.param("code")));
  openTo(app, "public").post("/invitation/:code{.*}", async ({ req, env }) => {
    const [code, request] = [req.param("code"), req.raw];
    let displayName: string | undefined;
    try {
      const fields = await readForm(request);
      displayName = fields.get("displayName") ?? "";
      const user = await acceptInvitation(services, {
        code,
        password: newPasswordIn(fields),
        displayName,
      });
      return await logInAs(user, { request, connection: env, services, next: "/" });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return await show(code, error, displayName);
    }
  });
}

function newPasswordIn(fields: URLSearchParams): string {
  const password = fields.get("password") ?? "";
  if (password === fields.get("again")) return password;
  throw new SkyringError("bad_setting", "Cannot save the password: the two entries differ");
}
