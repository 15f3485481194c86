// The page on which users manage their own account.

import { isRefusal } from "../../../../shared/base/errors.ts";
import {
  AccountPage,
  displayNameForm,
  passwordForm,
} from "../../../../web/pages/access/account.tsx";
import { secondFactorForms, SetupEndedPage } from "../../../../web/pages/access/second_factor.tsx";
import { resultOf } from "../../../../web/pages/base/form_spec.ts";
import { sessionIdIn } from "../../../engine/access/auth/credentials.ts";
import type { NamedUser } from "../../../engine/access/people/directory.ts";
import { changePassword } from "../../../engine/access/people/invitations.ts";
import {
  beginSetup,
  type Confirmation,
  disableSecondFactor,
  renewRecoveryCodes,
} from "../../../engine/access/people/second_factor.ts";
import { accountNameOf } from "../../../engine/access/people/user_changes.ts";
import { listUserKeys } from "../../../engine/access/people/user_keys.ts";
import { listLogins } from "../../../engine/access/people/user_logins.ts";
import { changeUser, findUser } from "../../../engine/access/people/users.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import { addressOf } from "../../app/gateway_word.ts";
import {
  challengePage,
  loginCookies,
  lonePage,
  recoveryCodesPage,
  savedLoginPath,
} from "../../app/login.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { httpsOffer } from "../../app/shared_urls.ts";
import { setupIdIn, userSessionsIn } from "../../http/session.ts";
import { withField } from "../base/form_values.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { type FormContext, type FormDone, serveForm } from "../base/serve_form.ts";
import { folderSuggestions } from "../base/typed_folders.ts";
import { sentOf } from "../views/page_forms.ts";
import { repeatedPassword, startSession } from "./new_session.ts";

const accountPath = "/ui/account";
/** Shows the setup key or the new recovery codes. */
const secondFactorPath = "/ui/account/second-factor";
/** The field that each refusal of a confirmation concerns. */
const fieldOfReason: Readonly<Record<string, string>> = {
  wrong_password: "old",
  wrong_code: "code",
  code_required: "code",
};

/** Adds the page and its forms. Those for keys and sessions are shared with the admins' pages. */
export function routeAccountPage(app: App, ui: Ui): void {
  const { services } = ui;
  const ownName = () => accountNameOf(services.caller);
  openTo(app, "member").get(accountPath, async ({ req: { raw } }) => {
    const name = ownName();
    // Start listLogins() first: it makes two reads in a row, so it takes the longest. Reads of
    // one record are queued, so starting it last would add the other lookups' time.
    const [logins, user, keys, folders] = await allInOrder([
      listLogins(services, name),
      findUser(services, name),
      listUserKeys(services, name),
      folderSuggestions(services),
    ]);
    const view = {
      now: services.now(),
      user,
      keys,
      folders,
      logins,
      grants: services.caller.grants,
      ownIds: userSessionsIn(raw.headers).map(sessionIdIn),
      trust: httpsOffer(accountPath, raw, services.config),
      sso: (await services.accounts.waysIn()).sso,
    };
    return await page(ui, raw, (frame) => AccountPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: displayNameForm,
    access: "member",
    stored: async () => ({ displayName: (await findUser(services, ownName())).displayName ?? "" }),
    async run({ values }) {
      await changeUser(services, { ...values, name: ownName() });
      return { told: "Your name was saved." };
    },
  });
  serveForm(app, {
    ui,
    spec: passwordForm,
    access: "member",
    async run(input) {
      const { old, revokeKeys } = input.values;
      const change = { old, revokeKeys, password: repeatedPassword(input.values) };
      const user = await confirmed(
        services,
        input,
        (given) => changePassword(services, { ...given, ...change }),
      );
      const told = revokeKeys
        ? "Your password was changed, and your keys were revoked."
        : "Your password was changed. Your keys still work.";
      return await continueAs(services, { ...input, user, told });
    },
  });
  routeSecondFactor(app, ui);
}

function routeSecondFactor(app: App, ui: Ui): void {
  const { services } = ui;
  const { setup, codes, disable } = secondFactorForms;
  const common = { ui, access: "member" } as const;
  openTo(app, "member").get(secondFactorPath, async ({ req: { raw: request } }) => {
    const last = { forms: { sent: await sentOf(services, request) } };
    const [challenge, renewed] = [resultOf(last, setup), resultOf(last, codes)];
    const step = { request, config: services.config, next: accountPath };
    if (challenge !== undefined) return challengePage(challenge, step);
    return renewed ? recoveryCodesPage(renewed, accountPath) : lonePage(SetupEndedPage(), 200);
  });
  serveForm(app, {
    ...common,
    spec: setup,
    async run(input) {
      const setupId = setupIdIn(input.request.headers);
      const begin = (given: Confirmation) => beginSetup(services, { ...given, setupId });
      return { next: secondFactorPath, result: await confirmed(services, input, begin) };
    },
  });
  serveForm(app, {
    ...common,
    spec: codes,
    async run(input) {
      const renew = (given: Confirmation) => renewRecoveryCodes(services, given);
      return { next: secondFactorPath, result: await confirmed(services, input, renew) };
    },
  });
  serveForm(app, {
    ...common,
    spec: disable,
    async run(input) {
      const user = await confirmed(
        services,
        input,
        (given) => disableSecondFactor(services, given),
      );
      return await continueAs(services, {
        ...input,
        user,
        told: "Your second factor was turned off.",
      });
    },
  });
}

/** Runs a change for which the user has entered their password and code again. */
async function confirmed<Result>(
  services: Services,
  { values, request, connection }: FormContext & { values: Record<"old" | "code", string> },
  change: (given: Confirmation) => Promise<Result>,
): Promise<Result> {
  const address = addressOf(request, { ...services, connection });
  try {
    return await change({ password: values.old, code: values.code, address });
  } catch (error) {
    if (!isRefusal(error)) throw error;
    const isNewPassword = error.code === "bad_setting";
    const field = isNewPassword ? "password" : fieldOfReason[String(error.data["reason"])];
    throw field === undefined ? error : withField(field, error);
  }
}

/** Gives the browser a new session, because the change has revoked its old one. */
async function continueAs(
  services: Services,
  { user, told, ...context }: FormContext & { readonly user: NamedUser; readonly told: string },
): Promise<Omit<FormDone, "result">> {
  const hasEnteredCode = user.stored.secondFactor !== undefined;
  const session = await startSession(services, { ...context, user, hasEnteredCode });
  if (!("login" in session)) return { next: savedLoginPath };
  return { told, cookies: loginCookies(session.login, { ...context, config: services.config }) };
}
