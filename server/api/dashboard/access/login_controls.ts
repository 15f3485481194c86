// The forms with which admins control logins, on the People page and on the page of one user.

import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  idleMinutesRange,
  secondFactorRules,
} from "../../../../shared/access/people/login_policy.ts";
import { personHref } from "../../../../web/pages/access/rights.tsx";
import { changeLoginPolicy } from "../../../engine/access/people/login_policy.ts";
import { resetSecondFactor } from "../../../engine/access/people/second_factor.ts";
import {
  endAllLogins,
  endLogin,
  logOutEveryone,
} from "../../../engine/access/people/user_logins.ts";
import { changeUser } from "../../../engine/access/people/users.ts";
import type { Services } from "../../app/services.ts";
import { queryInteger } from "../../http/requests.ts";
import { fieldOf, type FormPage } from "../base/form_page.ts";

type AddForm = FormPage<never>["form"];

/** Adds the admin forms that change the login policy and log out all users. */
export function addPolicyForms(form: AddForm, services: Services): void {
  form("/ui/people/login-policy", async (asked) => {
    const idle = fieldOf(asked, "idleMinutes");
    await changeLoginPolicy(services, {
      secondFactor: secondFactorRules.find((rule) => rule === fieldOf(asked, "secondFactor")),
      idleMinutes: idle ? queryInteger(idle, { name: "idle minutes", ...idleMinutesRange }) : null,
    });
    return "/ui/people?done=saved";
  });
  form("/ui/people/logout", async ({ fields }) => {
    if (!fields.has("all")) {
      throw new SkyringError("bad_setting", "Cannot log out all users without confirmation");
    }
    await logOutEveryone(services);
    return "/ui/people?done=loggedOut";
  });
}

/** Adds the admin forms that suspend a user, manage their second factor, or log them out. */
export function addUserLoginForms(form: AddForm, services: Services): void {
  for (const action of ["suspend", "reinstate"]) {
    form(`/ui/person/${action}`, async (asked) => {
      const name = fieldOf(asked, "name");
      await changeUser(services, { name, suspended: action === "suspend" });
      return `${personHref(name)}&done=${action}`;
    });
  }
  form("/ui/person/second-factor", async (asked) => {
    const [name, requiresSecondFactor] = [
      fieldOf(asked, "name"),
      fieldOf(asked, "required") === "yes",
    ];
    await changeUser(services, { name, requiresSecondFactor });
    return `${personHref(name)}&done=saved`;
  });
  form("/ui/person/second-factor/reset", async (asked) => {
    const name = fieldOf(asked, "name");
    await resetSecondFactor(services, name);
    return `${personHref(name)}&done=reset`;
  });
  form("/ui/person/logout", async (asked) => {
    const [name, isAll] = [fieldOf(asked, "name"), asked.fields.has("all")];
    if (isAll) await endAllLogins(services, name);
    else await endLogin(services, { name, id: fieldOf(asked, "id") });
    return `${personHref(name)}&done=${isAll ? "loggedOut" : "ended"}`;
  });
}
