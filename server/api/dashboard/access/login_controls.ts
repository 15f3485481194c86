// The forms that control logins: the pool's policy, and one user's sessions and second factor.

import {
  loginPolicyForm,
  loginPolicyValues,
  logOutAllForm,
  reinstateForm,
  requireFactorForm,
  resetFactorForm,
  suspendForm,
} from "../../../../web/pages/access/login_controls.tsx";
import { endSessionForm, endSessionsForm } from "../../../../web/pages/access/logins.tsx";
import { changeLoginPolicy, viewLoginPolicy } from "../../../engine/access/people/login_policy.ts";
import { resetSecondFactor } from "../../../engine/access/people/second_factor.ts";
import {
  endAllLogins,
  endLogin,
  logOutEveryone,
} from "../../../engine/access/people/user_logins.ts";
import { changeUser } from "../../../engine/access/people/users.ts";
import type { App } from "../../app/routes.ts";
import type { Ui } from "../base/page_routes.ts";
import { serveButton, serveForm } from "../base/serve_form.ts";
import { savedEverywhere } from "./user_forms.ts";

const loggedOut = "All sessions were signed out.";

/** Adds the forms. Members use those for sessions on their Account page. */
export function serveLoginControls(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, {
    ui,
    spec: loginPolicyForm,
    stored: async () => loginPolicyValues(await viewLoginPolicy(services)),
    async run({ values }) {
      await changeLoginPolicy(services, values);
      return { told: savedEverywhere };
    },
  });
  serveButton(app, {
    ui,
    spec: logOutAllForm,
    told: loggedOut,
    act: () => logOutEveryone(services),
  });
  serveButton(app, {
    ui,
    spec: suspendForm,
    told: "The user was suspended. Their login, keys and links no longer work.",
    act: ({ name }) => changeUser(services, { name, suspended: true }),
  });
  serveButton(app, {
    ui,
    spec: reinstateForm,
    told: "The user was reinstated. Their login, keys and links work again.",
    act: ({ name }) => changeUser(services, { name, suspended: false }),
  });
  serveButton(app, {
    ui,
    spec: requireFactorForm,
    told: savedEverywhere,
    act: ({ name, required }) =>
      changeUser(services, { name, requiresSecondFactor: required === "yes" }),
  });
  serveButton(app, {
    ui,
    spec: resetFactorForm,
    told: "The second factor was removed, and the user was logged out.",
    act: ({ name }) => resetSecondFactor(services, name),
  });
  serveButton(app, {
    ui,
    spec: endSessionForm,
    access: "member",
    told: "The session was signed out.",
    act: (session) => endLogin(services, session),
  });
  serveButton(app, {
    ui,
    spec: endSessionsForm,
    access: "member",
    told: loggedOut,
    act: ({ name }) => endAllLogins(services, name),
  });
}
