// The pages on which admins manage users and groups. The engine checks who may do what.

import { GroupPage } from "../../../../web/pages/access/group.tsx";
import { PeoplePage } from "../../../../web/pages/access/people.tsx";
import { PersonPage } from "../../../../web/pages/access/person.tsx";
import { listGroups } from "../../../engine/access/people/groups.ts";
import { viewLoginPolicy } from "../../../engine/access/people/login_policy.ts";
import { listUserKeys } from "../../../engine/access/people/user_keys.ts";
import { listLogins } from "../../../engine/access/people/user_logins.ts";
import { findUser, listUsers } from "../../../engine/access/people/users.ts";
import { accessPortsOf } from "../../links/link_ports.ts";
import { knownAttachments } from "../../../engine/jobs/folders/folder_view.ts";
import { viewSharing } from "../../../engine/team/shares/sharing.ts";
import { ssoView } from "../../../engine/team/sso/sso_setting.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { folderSuggestions } from "../base/typed_folders.ts";
import { findGroup, serveGroupForms } from "./group_forms.ts";
import { keysCreatedBy } from "./key_rows.ts";
import { serveLoginControls } from "./login_controls.ts";
import { serveSsoForms } from "./sso_forms.ts";
import { serveUserForms } from "./user_forms.ts";
import { permanentLinks } from "../../../engine/access/links/data_set_links.ts";

/** Adds the pages and their forms. */
export function routePeoplePages(app: App, ui: Ui): void {
  const { services } = ui;
  const userNames = async () => [...(await services.accounts.directory()).users.keys()];
  app.get("/ui/people", async ({ req: { raw } }) => {
    const view = {
      users: await listUsers(services),
      space: await unlessRefused(services.pool.space("")),
      groups: await listGroups(services),
      sso: { ...await ssoView(services), origin: visitedOrigin(raw, services.config) },
      membersShare: (await viewSharing(services)).isOn,
      loginPolicy: await viewLoginPolicy(services),
    };
    return await page(ui, raw, (frame) => PeoplePage({ frame, view }));
  });
  app.get("/ui/person", async ({ req }) => {
    const name = req.query("name")?.trim() ?? "";
    const user = await findUser(services, name);
    const view = {
      now: services.now(),
      user,
      keys: await listUserKeys(services, name),
      groups: await listGroups(services),
      others: (await userNames()).filter((other) => other !== name),
      attached: (await knownAttachments(accessPortsOf(services), user.folder)).attached,
      published: await permanentLinks(services.own, name),
      logins: await listLogins(services, name),
      madeKeys: await keysCreatedBy(services, name),
      sso: (await services.accounts.waysIn()).sso,
      folders: await folderSuggestions(services),
    };
    return await page(ui, req.raw, (frame) => PersonPage({ frame, view }));
  });
  app.get("/ui/group", async ({ req }) => {
    const view = {
      group: await findGroup(services, req.query("name")?.trim() ?? ""),
      users: await userNames(),
      folders: await folderSuggestions(services),
    };
    return await page(ui, req.raw, (frame) => GroupPage({ frame, view }));
  });
  serveUserForms(app, ui);
  serveGroupForms(app, ui);
  serveLoginControls(app, ui);
  serveSsoForms(app, ui);
}
