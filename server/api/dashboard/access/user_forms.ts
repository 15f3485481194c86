// The forms with which admins create, change, invite and remove users.

import {
  ownAccountLoss,
  privilegeWarning,
} from "../../../../shared/access/people/access_losses.ts";
import type { PasswordReset } from "../../../../shared/api/login_answers.ts";
import { isRefusal } from "../../../../shared/base/errors.ts";
import {
  type Invitation,
  invitationForm,
  newUserForm,
  removeUserForm,
  userForm,
  userValues,
} from "../../../../web/pages/access/people_forms.ts";
import { personHref } from "../../../../web/pages/access/rights.tsx";
import { changeGroup, listGroups } from "../../../engine/access/people/groups.ts";
import { resetPassword } from "../../../engine/team/shares/password_reset.ts";
import { changeUser, findUser } from "../../../engine/access/people/users.ts";
import { addUser } from "../../../engine/jobs/folders/reused_names.ts";
import { removeUser } from "../../../engine/team/shares/user_removal.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { linkAddress } from "../../app/shared_urls.ts";
import { atField, fieldError } from "../base/form_values.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormDone, type FormInput, serveForm } from "../base/serve_form.ts";

/** The notice after a change of a user, a group or a rule for logins. */
export const savedEverywhere = "The change was saved and applies to all nodes.";

/** Adds the forms. */
export function serveUserForms(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, { ui, spec: newUserForm, run: (input) => createUser(services, input) });
  serveForm(app, {
    ui,
    spec: userForm,
    stored: async ({ name }) => userValues(await findUser(services, name)),
    run: (input) => saveUser(services, input),
  });
  serveForm(app, {
    ui,
    spec: invitationForm,
    run: async ({ subject: { name }, values, request }) => ({
      result: await invite(services, { name, request, ...values }),
    }),
  });
  serveForm(app, {
    ui,
    spec: removeUserForm,
    async run({ subject: { name }, values: { folder, heir }, confirm }) {
      if (name === services.caller.name) confirm(ownAccountLoss("remove"));
      await removeUser(services, { name, folder, heir: heir || undefined });
      const told = "The user was removed. Their login, keys and links no longer work.";
      return { told, next: "/ui/people" };
    },
  });
}

async function createUser(
  services: Services,
  { values, force, confirm, request }: FormInput<typeof newUserForm>,
): Promise<FormDone<typeof newUserForm>> {
  const { name, displayName, takes, formerAccess, ...others } = values;
  const warning = privilegeWarning(name, values);
  if (warning !== undefined) confirm(warning);
  const wish = {
    ...others,
    name,
    displayName: displayName || undefined,
    takesFolder: takes === `${name}/`,
    formerAccess: formerAccess || undefined,
    force,
  };
  await atField("name", addUser(services, wish));
  const next = personHref(name);
  try {
    const usesPasswords = (await services.accounts.waysIn()).sso?.passwords !== false;
    if (!usesPasswords) return { next, told: "The user was created." };
    return { next, result: await invite(services, { name, request }) };
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { next, told: `The user was created, but has no invitation yet. ${error.message}.` };
  }
}

async function saveUser(
  services: Services,
  { subject: { name }, values, force, confirm }: FormInput<typeof userForm>,
): Promise<FormDone<typeof userForm>> {
  const { in: groups = { add: [], remove: [] }, seeds: maySeed, ...others } = values;
  const isOwnDemotion = name === services.caller.name && values.role === "member";
  if (isOwnDemotion) confirm(ownAccountLoss("demote"));
  const warning = privilegeWarning(name, { role: values.role, maySeed });
  if (warning !== undefined) confirm(warning);
  // A change would create a group that someone has deleted meanwhile.
  const known = (await listGroups(services)).map((group) => group.name);
  const gone = groups.add.find((group) => !known.includes(group));
  if (gone !== undefined) throw fieldError("in", `Cannot find group ${gone}`, "not_found");
  const change = { ...others, ...maySeed !== undefined && { maySeed } };
  if (Object.keys(change).length > 0) await changeUser(services, { name, ...change, force });
  for (const verb of ["add", "remove"] as const) {
    for (const group of groups[verb].filter((one) => known.includes(one))) {
      await changeGroup(services, { name: group, [verb]: [name] });
    }
  }
  return { told: savedEverywhere, next: isOwnDemotion ? "/ui/account" : undefined };
}

async function invite(
  services: Services,
  { name, request, ...reset }: PasswordReset & { readonly name: string; readonly request: Request },
): Promise<Invitation> {
  const { path, expires } = await resetPassword(services, name, reset);
  return { ...linkAddress(path, request, services), expires };
}
