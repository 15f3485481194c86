// The forms with which admins manage groups, and the permissions of users and groups.

import { permissionWarning } from "../../../../shared/access/people/access_losses.ts";
import { folderOfRight } from "../../../../shared/access/people/account_forms.ts";
import type { Access } from "../../../../shared/access/people/rights.ts";
import type { GroupRow } from "../../../../shared/api/people_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  deleteGroupForm,
  grantForm,
  membersForm,
  newGroupForm,
  revokeGrantForm,
  sharingSwitchForm,
} from "../../../../web/pages/access/people_forms.ts";
import { groupHref } from "../../../../web/pages/access/rights.tsx";
import { changeGroup, listGroups } from "../../../engine/access/people/groups.ts";
import { changeUser } from "../../../engine/access/people/users.ts";
import {
  changeHolder,
  removeGroupAndShares,
  switchSharing,
} from "../../../engine/team/shares/sharing.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { atField, fieldError } from "../base/form_values.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormContext, type FormDone, serveForm } from "../base/serve_form.ts";
import { typedFolder } from "../base/typed_folders.ts";
import { savedEverywhere } from "./user_forms.ts";

/** Adds the forms. */
export function serveGroupForms(app: App, ui: Ui): void {
  const { services } = ui;
  serveForm(app, {
    ui,
    spec: newGroupForm,
    async run({ values: { group: name } }) {
      if ((await listGroups(services)).some((group) => group.name === name)) {
        throw fieldError("group", `The group ${name} already exists`, "conflict");
      }
      await atField("group", changeGroup(services, { name }));
      return { next: groupHref(name) };
    },
  });
  serveForm(app, {
    ui,
    spec: membersForm,
    stored: async ({ name }) => ({ member: (await findGroup(services, name)).members }),
    async run({ subject: { name }, values: { member: { add = [], remove = [] } = {} } }) {
      await changeGroup(services, { name, add: [...add], remove: [...remove] });
      return { told: savedEverywhere };
    },
  });
  serveForm(app, {
    ui,
    spec: deleteGroupForm,
    async run({ subject: { name } }) {
      await removeGroupAndShares(services, name);
      return { told: "The group was deleted.", next: "/ui/people" };
    },
  });
  serveForm(app, {
    ui,
    spec: grantForm,
    async run({ subject, values: { folder: typed, access }, confirm }) {
      const folder = typed === "/"
        ? typed
        : await typedFolder(services, { field: "folder", typed, confirm });
      return await changeGrant(services, { ...subject, folder, access, confirm });
    },
  });
  serveForm(app, {
    ui,
    spec: revokeGrantForm,
    run: ({ subject, confirm }) => changeGrant(services, { ...subject, access: "none", confirm }),
  });
  serveForm(app, {
    ui,
    spec: sharingSwitchForm,
    async run({ subject: { sharing } }) {
      await switchSharing(services, sharing === "on");
      return { told: savedEverywhere };
    },
  });
}

/** A change would create a group that has been deleted meanwhile. @throws not_found */
export async function findGroup(services: Services, name: string): Promise<GroupRow> {
  const group = (await listGroups(services)).find((one) => one.name === name);
  if (group === undefined) throw new SkyringError("not_found", `Cannot find group ${name}`);
  return group;
}

async function changeGrant(
  services: Services,
  { kind, name, folder, access, confirm }:
    & Readonly<Record<"kind" | "name" | "folder", string>>
    & Pick<FormContext, "confirm">
    & { readonly access: Access | "none" },
): Promise<FormDone> {
  const holder = { kind: kind === "group" ? "group" : "user", name } as const;
  if (holder.kind === "group") await findGroup(services, name);
  const warning = permissionWarning(holder, { folder: folderOfRight(folder), access });
  if (warning !== undefined) confirm(warning);
  const save = holder.kind === "user" ? changeUser : changeGroup;
  const change = { name, grants: [{ folder, access }] };
  await changeHolder(
    services,
    { holder, change },
    async (checked) => void await save(services, checked),
  );
  return { told: savedEverywhere };
}
