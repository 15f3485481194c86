// /api/users, /api/groups, /api/rights, /api/sharing and /api/audit. The engine checks who may do
// what (engine/access/people/).

import { sharingApi } from "../../../../shared/api/endpoints/sharing_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import {
  endAllLogins,
  endLogin,
  listLogins,
  logOutEveryone,
} from "../../../engine/access/people/user_logins.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { auditPage } from "../../../engine/access/people/audit.ts";
import { changeGroup, listGroups } from "../../../engine/access/people/groups.ts";
import {
  changeHolder,
  changeRight,
  removeGroupAndShares,
  switchSharing,
  viewSharing,
} from "../../../engine/team/shares/sharing.ts";
import { inviteUser } from "../../../engine/access/people/invitations.ts";
import {
  listUserKeys,
  makeUserKey,
  revokeUserKey,
} from "../../../engine/access/people/user_keys.ts";
import { changeUser, findUser, listUsers } from "../../../engine/access/people/users.ts";
import { removeUser } from "../../../engine/team/shares/user_removal.ts";
import { addUser } from "../../../engine/jobs/folders/reused_names.ts";
import { serve } from "../../app/serve.ts";
import { linkFields } from "../../app/shared_urls.ts";
import { encodeCursor, pageIn } from "../../http/requests.ts";
import { jsonResponse } from "../../http/responses.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the routes. */
export function routePeople(app: App, services: Services): void {
  routeUsers(app, services);
  routeUserKeys(app, services);
  routeLogins(app, services);
  routeGroups(app, services);
  routeSharing(app, services);
  serve(app, userApi.listAuditEntries, async ({ query }) => {
    const { items, next } = await auditPage(services, pageIn(query));
    return jsonResponse({ items, next: encodeCursor(next) });
  });
}

function routeUsers(app: App, services: Services): void {
  serve(
    app,
    userApi.listUsers,
    async () => jsonResponse({ items: await listUsers(services), next: null }),
  );
  serve(
    app,
    userApi.createUser,
    async ({ body, query }) =>
      jsonResponse(await addUser(services, { ...body, ...query }), { status: 201 }),
  );
  serve(
    app,
    userApi.getUser,
    async ({ params }) => jsonResponse(await findUser(services, params.name)),
  );
  serve(app, userApi.changeUser, async ({ params, query, body: change }) => {
    const { name } = params;
    const apply = (checked: typeof change) => changeUser(services, { ...checked, ...query, name });
    return jsonResponse(
      await changeHolder(services, { holder: { kind: "user", name }, change }, apply),
    );
  });
  serve(app, userApi.removeUser, async ({ params, query }) => {
    await removeUser(services, { ...query, name: params.name });
  });
  serve(app, userApi.inviteUser, async ({ params, request }) => {
    const { path, expires } = await inviteUser(services, params.name);
    const link = linkFields(path, request, services.config);
    return jsonResponse({ ...link, expires }, { status: 201 });
  });
}

function routeUserKeys(app: App, services: Services): void {
  serve(
    app,
    userApi.listUserKeys,
    async ({ params }) =>
      jsonResponse({ items: await listUserKeys(services, params.name), next: null }),
  );
  serve(app, userApi.createUserKey, async ({ params, body: wish, request }) => {
    const key = await makeUserKey(services, { ...wish, name: params.name });
    const endpoint = visitedOrigin(request, services.config);
    return jsonResponse({ ...key, endpoint }, { status: 201 });
  });
  serve(app, userApi.revokeUserKey, ({ params }) => revokeUserKey(services, params));
}

function routeLogins(app: App, services: Services): void {
  serve(
    app,
    userApi.listSessions,
    async ({ params }) =>
      jsonResponse({ items: await listLogins(services, params.name), next: null }),
  );
  serve(app, userApi.logOutEveryone, async ({ query }) => {
    if (!query.all) {
      throw new SkyringError("bad_setting", "Cannot log out all users: confirm with all=1");
    }
    await logOutEveryone(services);
  });
  serve(app, userApi.logOutUser, ({ params }) => endAllLogins(services, params.name));
  serve(app, userApi.logOutSession, ({ params }) => endLogin(services, params));
}

function routeGroups(app: App, services: Services): void {
  serve(
    app,
    sharingApi.listGroups,
    async () => jsonResponse({ items: await listGroups(services), next: null }),
  );
  serve(app, sharingApi.changeGroup, async ({ params, body: change }) => {
    const { name } = params;
    const apply = (checked: typeof change) => changeGroup(services, { ...checked, name });
    return jsonResponse(
      await changeHolder(services, { holder: { kind: "group", name }, change }, apply),
    );
  });
  serve(app, sharingApi.removeGroup, ({ params }) => removeGroupAndShares(services, params.name));
}

function routeSharing(app: App, services: Services): void {
  serve(app, sharingApi.changePermission, ({ body }) => changeRight(services, body));
  serve(app, sharingApi.getSharing, async () => jsonResponse(await viewSharing(services)));
  serve(app, sharingApi.setSharing, ({ body }) => switchSharing(services, body.isOn));
}
