// The forms that set up single sign-on, and link a user to their account at the provider.

import { type SsoChange, ssoLinkShape } from "../../../../shared/api/sso_answers.ts";
import { ssoLinkForm } from "../../../../web/pages/access/people_forms.ts";
import { removeSsoForm, ssoForm, ssoValues } from "../../../../web/pages/access/sso_setting.tsx";
import { findUser } from "../../../engine/access/people/users.ts";
import { changeSso, removeSso, ssoView } from "../../../engine/team/sso/sso_setting.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { checkForm } from "../../http/requests.ts";
import { linkBySubject } from "../../rest/people/sso.ts";
import { atField } from "../base/form_values.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { savedEverywhere } from "./user_forms.ts";

/** Adds the forms. */
export function serveSsoForms(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, {
    ui,
    spec: ssoForm,
    stored: async (_, request) =>
      ssoValues({ ...await ssoView(services), origin: visitedOrigin(request, services.config) }),
    async run(input) {
      await changeSso(services, changeOf(input));
      return { told: savedEverywhere };
    },
  });
  serveForm(app, {
    ui,
    spec: removeSsoForm,
    async run() {
      await removeSso(services);
      return {
        told: "Single sign-on was turned off. Users without a password need an invitation.",
      };
    },
  });
  serveForm(app, {
    ui,
    spec: ssoLinkForm,
    stored: async ({ name }) => ({ subject: (await findUser(services, name)).sso?.subject ?? "" }),
    async run({ subject: { name }, values: { subject = "" } }) {
      const link = async () => {
        if (subject !== "") checkForm(ssoLinkShape, { subject });
        await linkBySubject(services, name, subject);
      };
      await atField("subject", link());
      return { told: savedEverywhere };
    },
  });
}

/** A new issuer keeps nothing of the old setting, so it needs the unedited fields too. */
function changeOf({ values, allValues }: FormInput<typeof ssoForm>): SsoChange {
  const { secret, ...change } = values.issuer === undefined ? values : allValues();
  return { ...change, ...secret && { secret } };
}
