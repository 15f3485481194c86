// /api/users, /api/groups, /api/rights, /api/sharing and /api/audit. The engine checks who may do
// what (engine/access/people/).

import * as v from "valibot";
import { isOn, text } from "../../../shared/api/fields.ts";
import {
  auditListAnswer,
  groupAnswer,
  groupChangeShape,
  groupListAnswer,
  invitationAnswer,
  loginListAnswer,
  newKeyShape,
  newUserShape,
  rightShape,
  sharingAnswer,
  userAnswer,
  userChangeShape,
  userKeyAnswer,
  userKeyListAnswer,
  userListAnswer,
  userRemovalShape,
} from "../../../shared/api/people_answers.ts";
import {
  endAllLogins,
  endLogin,
  listLogins,
  logOutEveryone,
} from "../../engine/access/people/user_logins.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { auditPage } from "../../engine/access/people/audit.ts";
import { changeGroup, listGroups } from "../../engine/access/people/groups.ts";
import {
  changeHolder,
  changeRight,
  removeGroupAndShares,
  switchSharing,
  viewSharing,
} from "../../engine/team/shares/sharing.ts";
import { inviteUser } from "../../engine/access/people/invitations.ts";
import { listUserKeys, makeUserKey, revokeUserKey } from "../../engine/access/people/user_keys.ts";
import { changeUser, findUser, listUsers } from "../../engine/access/people/users.ts";
import { removeUser } from "../../engine/team/shares/user_removal.ts";
import { addUser } from "../../engine/jobs/folders/reused_names.ts";
import { linkFields } from "../app/shared_urls.ts";
import { encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { visitedOrigin } from "../app/gateway_word.ts";
import { type App, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

const sharingBody = v.strictObject({ isOn: v.boolean() });

/** Adds the routes. */
export function routePeople(app: App, services: Services): void {
  routeUsers(app, services);
  routeUserKeys(app, services);
  routeLogins(app, services);
  routeGroups(app, services);
  routeSharing(app, services);
  route(app, "GET /api/audit", {
    summary: "Who changed users, permissions, keys and nodes, newest first",
    query: pageQuery,
    gives: auditListAnswer,
    handle: async ({ req }) => {
      const { items, next } = await auditPage(services, pageOf(req.url));
      return jsonResponse({ items, next: encodeCursor(next) });
    },
  });
}

function routeUsers(app: App, services: Services): void {
  route(app, "GET /api/users", {
    summary: "All users",
    gives: userListAnswer,
    handle: async () => jsonResponse({ items: await listUsers(services), next: null }),
  });
  route(app, "POST /api/users", {
    summary: "Creates a user, with a folder of that name",
    body: newUserShape,
    gives: userAnswer,
    statuses: [201],
    handle: async ({ req }) =>
      jsonResponse(await addUser(services, await readJson(req.raw, newUserShape)), { status: 201 }),
  });
  route(app, "GET /api/users/:name", {
    summary: "One user",
    access: "member",
    gives: userAnswer,
    handle: async ({ req }) => jsonResponse(await findUser(services, req.param("name"))),
  });
  route(app, "PATCH /api/users/:name", {
    summary: "Changes a user's role, password, quota or permissions, or suspends the user",
    body: userChangeShape,
    gives: userAnswer,
    handle: async ({ req }) => {
      const name = req.param("name");
      const change = await readJson(req.raw, userChangeShape);
      const apply = (checked: typeof change) => changeUser(services, { ...checked, name });
      return jsonResponse(
        await changeHolder(services, { holder: { kind: "user", name }, change }, apply),
      );
    },
  });
  routeAction(app, "DELETE /api/users/:name", {
    summary: "Removes a user and revokes their keys and links; `heir` inherits a kept home folder",
    query: { folder: userRemovalShape.entries.folder, heir: text },
    handle: async ({ req }) => {
      const removal = v.safeParse(userRemovalShape, req.query());
      if (!removal.success) {
        const text =
          "Cannot remove the user: choose what happens to their folder, with folder=keep or " +
          "folder=trash";
        throw new SkyringError("bad_setting", text);
      }
      await removeUser(services, { ...removal.output, name: req.param("name") });
    },
  });
  route(app, "POST /api/users/:name/invitation", {
    summary: "Creates an invitation link that lets a user choose a password",
    gives: invitationAnswer,
    statuses: [201],
    handle: async ({ req }) => {
      const { path, expires } = await inviteUser(services, req.param("name"));
      const link = linkFields(path, req.raw, services.config);
      return jsonResponse({ ...link, expires }, { status: 201 });
    },
  });
}

function routeUserKeys(app: App, services: Services): void {
  route(app, "GET /api/users/:name/keys", {
    summary: "The keys of a user",
    access: "member",
    gives: userKeyListAnswer,
    handle: async ({ req }) =>
      jsonResponse({ items: await listUserKeys(services, req.param("name")), next: null }),
  });
  route(app, "POST /api/users/:name/keys", {
    summary: "Creates a key for S3, WebDAV and the API",
    access: "member",
    body: newKeyShape,
    gives: userKeyAnswer,
    statuses: [201],
    handle: async ({ req }) => {
      const wish = await readJson(req.raw, newKeyShape);
      const key = await makeUserKey(services, { ...wish, name: req.param("name") });
      const endpoint = visitedOrigin(req.raw, services.config);
      return jsonResponse({ ...key, endpoint }, { status: 201 });
    },
  });
  routeAction(app, "DELETE /api/users/:name/keys/:id", {
    summary: "Revokes a user's key, and all links and keys that were created with it",
    access: "member",
    handle: ({ req }) => revokeUserKey(services, req.param()),
  });
}

function routeLogins(app: App, services: Services): void {
  route(app, "GET /api/users/:name/logins", {
    summary: "The browsers in which a user is logged in",
    access: "member",
    gives: loginListAnswer,
    handle: async ({ req }) =>
      jsonResponse({ items: await listLogins(services, req.param("name")), next: null }),
  });
  routeAction(app, "DELETE /api/logins", {
    summary: "Logs out the sessions of all users; requires `all=1`",
    query: { all: isOn },
    handle: async ({ req }) => {
      if (req.query("all") !== "1") {
        throw new SkyringError("bad_setting", "Cannot log out all users: confirm with all=1");
      }
      await logOutEveryone(services);
    },
  });
  routeAction(app, "DELETE /api/users/:name/logins", {
    summary: "Logs out all of a user's sessions",
    access: "member",
    handle: ({ req }) => endAllLogins(services, req.param("name")),
  });
  routeAction(app, "DELETE /api/users/:name/logins/:id", {
    summary: "Logs out a user's session",
    access: "member",
    handle: ({ req }) => endLogin(services, req.param()),
  });
}

function routeGroups(app: App, services: Services): void {
  route(app, "GET /api/groups", {
    summary: "All groups",
    gives: groupListAnswer,
    handle: async () => jsonResponse({ items: await listGroups(services), next: null }),
  });
  route(app, "PATCH /api/groups/:name", {
    summary: "Creates a group, or changes its members or permissions",
    body: groupChangeShape,
    gives: groupAnswer,
    handle: async ({ req }) => {
      const name = req.param("name");
      const change = await readJson(req.raw, groupChangeShape);
      const apply = (checked: typeof change) => changeGroup(services, { ...checked, name });
      return jsonResponse(
        await changeHolder(services, { holder: { kind: "group", name }, change }, apply),
      );
    },
  });
  routeAction(app, "DELETE /api/groups/:name", {
    summary: "Removes a group",
    handle: ({ req }) => removeGroupAndShares(services, req.param("name")),
  });
}

function routeSharing(app: App, services: Services): void {
  routeAction(app, "PUT /api/rights", {
    summary: "Shares a folder with a user or a group, or revokes that access",
    access: "member",
    body: rightShape,
    handle: async ({ req }) => changeRight(services, await readJson(req.raw, rightShape)),
  });
  route(app, "GET /api/sharing", {
    summary: "Whether members may share, and whom the caller can share with",
    access: "member",
    gives: sharingAnswer,
    handle: async () => jsonResponse(await viewSharing(services)),
  });
  routeAction(app, "PUT /api/sharing", {
    summary: "Allows or forbids new shares by members",
    body: sharingBody,
    handle: async ({ req }) => switchSharing(services, (await readJson(req.raw, sharingBody)).isOn),
  });
}
