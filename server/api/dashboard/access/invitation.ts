// The page behind an invitation. Strangers reach it, so it shows nothing of the pool.
//
// An invitation works once, but a phone reloads its page when the user returns from the
// authenticator app. So a repeat of the form gets the first outcome, from a receipt.

import { isRefusal, SkyringError } from "../../../../shared/base/errors.ts";
import { InvitationPage } from "../../../../web/pages/access/invitation.tsx";
import { LogInAgainPage } from "../../../../web/pages/access/log_in_again.tsx";
import { randomId } from "../../../engine/access/auth/credentials.ts";
import { logLogin } from "../../../engine/access/auth/login_log.ts";
import { isLockedOut } from "../../../engine/access/people/directory.ts";
import { acceptInvitation, invitedBy } from "../../../engine/access/people/invitations.ts";
import { readForm } from "../../app/form_fields.ts";
import { addressOf } from "../../app/gateway_word.ts";
import { challengePage, loggedIn } from "../../app/login.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { httpsOffer } from "../../app/shared_urls.ts";
import { statusOf } from "../../http/problems.ts";
import { passwordPage, visitorPage } from "../../links/link_visit.ts";
import type { FormContext } from "../base/serve_form.ts";
import { type NewSession, repeatedPassword, startSession } from "./new_session.ts";

/** How long a repeat gets the first outcome. A second-factor challenge lasts as long. */
const repeatMs = 15 * 60_000;

interface Visit extends Pick<FormContext, "request" | "connection"> {
  readonly code: string;
}

/** Adds the page and its form. */
export function routeInvitation(app: App, services: Services): void {
  const path = "/invitation/:code{.*}";
  openTo(app, "public").get(
    path,
    ({ req }) => show(services, { code: req.param("code"), request: req.raw }),
  );
  openTo(app, "public").post(path, async ({ req, env: connection }) => {
    const visit = { code: req.param("code"), request: req.raw, connection };
    let fields: URLSearchParams | undefined;
    try {
      fields = await readForm(req.raw);
      const session = await acceptOnce(services, { ...visit, fields });
      const step = { request: req.raw, config: services.config, next: "/" };
      if ("login" in session) return loggedIn(session.login, step);
      if ("challenge" in session) return challengePage(session.challenge, step);
      const { code, message: reason } = session.failure;
      return visitorPage(LogInAgainPage({ reason }), { status: statusOf(code) });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      return await show(services, { ...visit, error, typed: fields?.get("displayName") });
    }
  });
}

async function acceptOnce(
  services: Services,
  { fields, ...visit }: Visit & { readonly fields: URLSearchParams },
): Promise<NewSession> {
  const act = () => accept(services, { ...visit, fields });
  if (!fields.get("_once")) return await act();
  const isValid = await invitedBy(services, visit.code) !== undefined;
  const key = { owner: "invitations", secret: `${visit.code}\n${fields}` };
  const { at, result } = await services.accounts.receipts.once(key, {
    act,
    storage: isValid ? "write" : "read",
  });
  if (result !== undefined && services.now() - at <= repeatMs) return result as NewSession;
  throw new SkyringError("not_found", "Cannot use this invitation: it has been used");
}

async function accept(
  services: Services,
  { code, fields, ...visit }: Visit & { readonly fields: URLSearchParams },
): Promise<NewSession> {
  const text = (name: string) => fields.get(name) ?? "";
  const password = repeatedPassword({ password: text("password"), again: text("again") });
  const displayName = text("displayName");
  const user = await acceptInvitation(services, { code, password, displayName });
  const session = await startSession(services, { ...visit, user, hasEnteredCode: false });
  const address = addressOf(visit.request, { ...services, ...visit });
  if ("login" in session) {
    logLogin(services.log, { address, method: "invitation", user: user.name });
  }
  return session;
}

async function show(
  services: Services,
  { code, request, error, typed }: Omit<Visit, "connection"> & {
    readonly error?: SkyringError;
    readonly typed?: string | null | undefined;
  },
): Promise<Response> {
  const name = await invitedBy(services, code) ?? null;
  const directory = await services.accounts.directory();
  const user = directory.users.get(name ?? "")?.stored;
  const isSuspended = user !== undefined && isLockedOut(user, directory);
  const displayName = typed ?? user?.displayName ?? "";
  const refusal = error === undefined ? null : `${error.message}.`;
  const status = name === null ? 404 : error === undefined ? 200 : statusOf(error.code);
  const trust = httpsOffer(`/invitation/${code}`, request, services.config);
  const html = InvitationPage({ name, isSuspended, displayName, refusal, trust, once: randomId() });
  return passwordPage(html, { status, trust });
}
