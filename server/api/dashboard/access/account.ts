// On these pages users accept an invitation and manage their account.

import { setupIdIn, userSessionsIn } from "../../http/session.ts";
import { sessionIdIn } from "../../../engine/access/auth/credentials.ts";
import { endAllLogins, endLogin, listLogins } from "../../../engine/access/people/user_logins.ts";
import { browserText } from "../../../../shared/words/people_words.ts";
import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { limitsOfChoice } from "../../../../shared/words/key_words.ts";
import { AccountPage } from "../../../../web/pages/access/account.tsx";
import { InvitationPage } from "../../../../web/pages/access/invitation.tsx";
import { LogInAgainPage } from "../../../../web/pages/access/log_in_again.tsx";
import type { NewUserKey } from "../../../../web/pages/access/user_keys.tsx";
import {
  acceptInvitation,
  changePassword,
  invitedBy,
} from "../../../engine/access/people/invitations.ts";
import {
  listUserKeys,
  makeUserKey,
  revokeUserKey,
} from "../../../engine/access/people/user_keys.ts";
import { changeUser, findUser } from "../../../engine/access/people/users.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { statusOf } from "../../http/problems.ts";
import { queryInteger } from "../../http/requests.ts";
import { addressOf, visitedOrigin } from "../../app/gateway_word.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { httpsOffer } from "../../app/shared_urls.ts";
import { type Asked, fieldOf, type FormPage, formPage } from "../base/form_page.ts";
import { passwordPage, visitorPage } from "../../links/link_visit.ts";
import { challengePage, loggedIn, recoveryCodesPage } from "../../app/login.ts";
import { readForm } from "../../app/form_fields.ts";
import type { Ui } from "../base/page_routes.ts";
import { logLogin } from "../../../engine/access/auth/login_log.ts";
import type { NamedUser } from "../../../engine/access/people/directory.ts";
import { challengeFor } from "../../../engine/access/people/password_login.ts";
import {
  beginSetup,
  type Confirmation,
  disableSecondFactor,
  renewRecoveryCodes,
} from "../../../engine/access/people/second_factor.ts";
import { accountNameOf } from "../../../engine/access/people/user_changes.ts";

const dayMs = 86_400_000;

/** Adds the page of one's own account. */
export function routeAccountPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { caller, config, now } = services;
  const ownName = () => accountNameOf(services.caller);
  const { form, show } = formPage<NewUserKey>(app, {
    ui,
    path: "/ui/account",
    access: "member",
    done: {
      revoked: "The key was revoked, along with all links and keys that were created with it.",
      ended: "The session was signed out.",
      name: "Your name was saved.",
      password: "Your password was changed. Your keys still work.",
      secured: "Your password was changed, and your keys were revoked.",
      disabled: "Your second factor was turned off.",
    },
    async render({ frame, outcome, request, secret: made }) {
      const name = ownName();
      // Start listLogins() first: it makes two reads in a row, so it takes the longest. Reads of
      // one record are queued, so starting it last would add the other lookups' time.
      const [logins, user, keys] = await allInOrder([
        listLogins(services, name),
        findUser(services, name),
        listUserKeys(services, name),
      ]);
      const view = { ...outcome, now: now(), user, keys, made, grants: caller.grants };
      const ownIds = userSessionsIn(request.headers).map(sessionIdIn);
      const trust = httpsOffer("/ui/account", request, services.config);
      return AccountPage({
        frame,
        view: { ...view, logins, ownIds, trust, sso: (await services.accounts.waysIn()).sso },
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
    if (asked.fields.has("all")) await endAllLogins(services, ownName());
    else await endLogin(services, { name: ownName(), id: fieldOf(asked, "id") });
    return "/ui/account?done=ended";
  });
  addLoginForms(form, services);
}

/** Adds the forms that change a user's password or second factor after reauthentication. */
function addLoginForms(form: FormPage<never>["form"], services: Services): void {
  const confirmationIn = ({ request, connection, fields }: Asked): Confirmation => ({
    password: fields.get("old") ?? "",
    code: fields.get("code") ?? "",
    address: addressOf(request, { ...services, connection }),
  });
  form("/ui/account/password", async (asked) => {
    const password = newPasswordIn(asked.fields);
    const [given, revokeKeys] = [confirmationIn(asked), asked.fields.has("revokeKeys")];
    const change = { ...given, old: given.password, password, revokeKeys };
    const user = await changePassword(services, change);
    const next = `/ui/account?done=${revokeKeys ? "secured" : "password"}`;
    return await logInAs(user, { ...asked, services, next, isConfirmed: true });
  });
  form("/ui/account/second-factor/setup", async (asked) => {
    const { request } = asked;
    const setupId = setupIdIn(request.headers);
    const challenge = await beginSetup(services, { ...confirmationIn(asked), setupId });
    return challengePage(challenge, { request, config: services.config, next: "/ui/account" });
  });
  form(
    "/ui/account/second-factor/codes",
    async (asked) =>
      recoveryCodesPage(await renewRecoveryCodes(services, confirmationIn(asked)), "/ui/account"),
  );
  form("/ui/account/second-factor/disable", async (asked) => {
    const user = await disableSecondFactor(services, confirmationIn(asked));
    const next = "/ui/account?done=disabled";
    return await logInAs(user, { ...asked, services, next, isConfirmed: true });
  });
}

/**
 * Starts a new session for a user after a password change or an invitation. If a second factor is
 * still required, it returns the page that asks for one instead.
 */
async function logInAs(
  user: NamedUser,
  { request, connection, services: { accounts, config, log }, next, isConfirmed }:
    & Pick<Asked, "request" | "connection">
    & {
      readonly services: Services;
      readonly next: string;
      /** Whether this request verified the user's existing credentials. False for an invitation. */
      readonly isConfirmed: boolean;
    },
): Promise<Response> {
  const hasEnteredCode = isConfirmed && user.stored.secondFactor !== undefined;
  try {
    const challenge = hasEnteredCode ? undefined : await challengeFor(accounts, { user });
    if (challenge !== undefined) return challengePage(challenge, { request, config, next });
    const address = addressOf(request, { config, connection });
    const browser = browserText(request.headers.get("user-agent") ?? "");
    const login = await accounts.loginOf(user, { address, browser });
    if (!isConfirmed) logLogin(log, { address, method: "invitation", user: user.name });
    return loggedIn(login, { request, config, next });
  } catch (error) {
    if (!isRefusal(error)) throw error;
    // The account change is already stored, so the user must not be told that it failed.
    const html = LogInAgainPage({ reason: error.message });
    return visitorPage(html, { status: statusOf(error.code) });
  }
}

/** Adds the page behind an invitation. Strangers reach it, so it shows nothing of the pool. */
export function routeInvitation(app: App, services: Services): void {
  const show = async (
    { code, request }: { readonly code: string; readonly request: Request },
    error?: SkyringError,
    typed?: string,
  ): Promise<Response> => {
    const name = await invitedBy(services, code) ?? null;
    const { users } = await services.accounts.directory();
    const displayName = typed ?? users.get(name ?? "")?.stored.displayName ?? "";
    const refusal = error === undefined ? null : `${error.message}.`;
    const status = name === null ? 404 : error === undefined ? 200 : statusOf(error.code);
    const trust = httpsOffer(`/invitation/${code}`, request, services.config);
    const html = InvitationPage({ name, displayName, refusal, trust });
    return passwordPage(html, { status, trust });
  };
  openTo(app, "public").get(
    "/invitation/:code{.*}",
    ({ req }) => show({ code: req.param("code"), request: req.raw }),
  );
  openTo(app, "public").post("/invitation/:code{.*}", async ({ req, env }) => {
    const [code, request] = [req.param("code"), req.raw];
    let displayName: string | undefined;
    try {
      const fields = await readForm(request);
      displayName = fields.get("displayName") ?? "";
      const name = await invitedBy(services, code);
      if (name === undefined) return await show({ code, request });
      const password = newPasswordIn(fields);
      const user = await acceptInvitation(services, { code, password, displayName });
      return await logInAs(user, {
        request,
        connection: env,
        services,
        next: "/",
        isConfirmed: false,
      });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return await show({ code, request }, error, displayName);
    }
  });
}

/** Reads a new password from a form, and rejects a mistyped one. */
function newPasswordIn(fields: URLSearchParams): string {
  const password = fields.get("password") ?? "";
  if (password === fields.get("again")) return password;
  throw new SkyringError("bad_setting", "Cannot save the password: the two entries differ");
}
