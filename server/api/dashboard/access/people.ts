// The pages on which admins manage users and groups. The engine checks who may do what.

import { listLogins } from "../../../engine/access/people/user_logins.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  formerAccessIn,
  type GroupRow,
  type UserChange,
} from "../../../../shared/api/people_answers.ts";
import { readQuota } from "../../../../shared/files/buckets/quota_values.ts";
import { accessLevels, type Role } from "../../../../shared/access/people/rights.ts";
import { GroupPage } from "../../../../web/pages/access/group.tsx";
import { PeoplePage } from "../../../../web/pages/access/people.tsx";
import { PersonPage, type PersonView, quotaText } from "../../../../web/pages/access/person.tsx";
import { groupHref, personHref } from "../../../../web/pages/access/rights.tsx";
import { changeGroup, listGroups } from "../../../engine/access/people/groups.ts";
import {
  changeHolder,
  removeGroupAndShares,
  switchSharing,
  viewSharing,
} from "../../../engine/team/shares/sharing.ts";
import { inviteUser } from "../../../engine/access/people/invitations.ts";
import { listUserKeys, revokeUserKey } from "../../../engine/access/people/user_keys.ts";
import { changeUser, findUser, listUsers } from "../../../engine/access/people/users.ts";
import type { FolderPorts } from "../../../engine/jobs/folders/attachments.ts";
import { removeUser } from "../../../engine/team/shares/user_removal.ts";
import { addUser } from "../../../engine/jobs/folders/reused_names.ts";
import { knownAttachments } from "../../../engine/jobs/folders/folder_view.ts";
import { keysCreatedBy } from "./key_rows.ts";
import { type SsoChange, ssoLinkShape } from "../../../../shared/api/sso_answers.ts";
import { changeSso, removeSso, ssoView } from "../../../engine/team/sso/sso_setting.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import { checkForm, queryInteger } from "../../http/requests.ts";
import { linkBySubject } from "../../rest/people/sso.ts";
import type { App } from "../../app/routes.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import { linkAddress } from "../../app/shared_urls.ts";
import type { Ui } from "../base/page_routes.ts";
import { viewLoginPolicy } from "../../../engine/access/people/login_policy.ts";
import { addPolicyForms, addUserLoginForms } from "./login_controls.ts";
import { reviewField } from "../../../../web/pages/base/outcome.tsx";

const done = {
  saved: "The change was saved and applies to all nodes.",
  revoked: "The key was revoked.",
  ended: "The session was signed out.",
  removed: "The user was removed. Their login, keys and links no longer work.",
  unset: "Single sign-on was turned off. Users without a password need an invitation.",
  suspend: "The user was suspended. Their login, keys and links no longer work.",
  reinstate: "The user was reinstated. Their login, keys and links work again.",
  reset: "The second factor was removed, and the user was logged out.",
  loggedOut: "All sessions were signed out.",
  deleted: "The group was deleted.",
};

/** Adds the pages. */
export function routePeoplePages(app: App, ui: Ui): void {
  const { services } = ui;
  const invite = routePerson(app, ui);
  routeGroup(app, ui);
  const { form } = formPage(app, {
    ui,
    path: "/ui/people",
    done,
    async render({ frame, outcome, fields, error, request }) {
      const [users, groups] = [await listUsers(services), await listGroups(services)];
      const folder = error?.data["folder"];
      const takenFolder = typeof folder === "string" ? folder : fields.get("takes");
      const hasFormerAccess = error?.data["formerAccess"] !== undefined;
      const origin = visitedOrigin(request, services.config);
      const sso = {
        ...await ssoView(services),
        origin,
        typed: fields.has("issuer") ? fields : null,
      };
      const { isOn: membersShare } = await viewSharing(services);
      return PeoplePage({
        frame,
        view: {
          ...outcome,
          users,
          groups,
          typed: fields,
          takenFolder,
          hasFormerAccess,
          sso,
          membersShare,
          loginPolicy: await viewLoginPolicy(services),
        },
      });
    },
  });
  form("/ui/people", async (asked) => {
    const name = await addUserFrom(services, asked);
    if ((await ssoView(services)).setting?.passwords === false) return personHref(name);
    return await invite({ ...asked, fields: new URLSearchParams({ name }) });
  });
  addPolicyForms(form, services);
  form("/ui/people/sharing", async (asked) => {
    await switchSharing(services, fieldOf(asked, "sharing") === "on");
    return "/ui/people?done=saved";
  });
  form("/ui/people/sso", async (asked) => {
    await changeSso(services, ssoChangeIn(asked));
    return "/ui/people?done=saved";
  });
  form("/ui/people/sso/remove", async () => {
    await removeSso(services);
    return "/ui/people?done=unset";
  });
  form("/ui/people/group", async (asked) => {
    const { name } = await changeGroup(services, { name: fieldOf(asked, "group").toLowerCase() });
    return groupHref(name);
  });
}

/** @returns the new user's name */
async function addUserFrom(services: Ui["services"], asked: Asked): Promise<string> {
  const { fields } = asked;
  const name = fieldOf(asked, "name").toLowerCase();
  const quota = quotaIn(asked);
  await addUser(services, {
    name,
    displayName: fieldOf(asked, "displayName") || undefined,
    role: roleIn(asked),
    quota,
    force: !fields.has(reviewField),
    takesFolder: fieldOf(asked, "takes") === `${name}/`,
    formerAccess: formerAccessIn(fields),
  });
  return name;
}

/** @returns what answers with a new invitation */
function routePerson(app: App, ui: Ui): (asked: Asked) => Promise<Response> {
  const { services } = ui;
  const { form, show } = formPage<PersonView["invitation"]>(app, {
    ui,
    path: "/ui/person",
    done,
    async render({ frame, outcome, secret: invitation, ...asked }) {
      const name = fieldOf(asked, "name");
      const [user, keys] = [await findUser(services, name), await listUserKeys(services, name)];
      const groups = await listGroups(services);
      const others = (await userNames(ui)).filter((other) => other !== name);
      const { attached } = await knownAttachments(services, user.folder);
      const view = { ...outcome, now: services.now(), user, groups, keys, others, invitation };
      const logins = await listLogins(services, name);
      const madeKeys = await keysCreatedBy(services, name);
      const { sso } = await services.accounts.waysIn();
      const typed = asked.error && asked.fields.has("role") ? asked.fields : null;
      return PersonPage({ frame, view: { ...view, attached, logins, madeKeys, sso, typed } });
    },
  });
  const invite = async (asked: Asked) => {
    const { path, expires } = await inviteUser(services, fieldOf(asked, "name"), {
      revokeSessions: asked.fields.has("revokeSessions"),
      revokeKeys: asked.fields.has("revokeKeys"),
    });
    return await show(asked, { ...linkAddress(path, asked.request, ui.services), expires });
  };
  form("/ui/person/invite", invite);
  form("/ui/person", (asked) => saveUser(services, asked));
  form("/ui/person/rights", async (asked) => {
    const name = fieldOf(asked, "name");
    await changeGrant(services, { asked, kind: "user", name });
    return `${personHref(name)}&done=saved`;
  });
  form("/ui/person/revoke", async (asked) => {
    const name = fieldOf(asked, "name");
    await revokeUserKey(services, { name, id: fieldOf(asked, "id") });
    return `${personHref(name)}&done=revoked`;
  });
  form("/ui/person/sso", async (asked) => {
    const name = fieldOf(asked, "name");
    const subject = fieldOf(asked, "subject");
    if (subject !== "") checkForm(ssoLinkShape, { subject });
    await linkBySubject(services, name, subject);
    return `${personHref(name)}&done=saved`;
  });
  addUserLoginForms(form, services);
  form("/ui/person/remove", async (asked) => {
    const folder = fieldOf(asked, "folder");
    if (folder !== "keep" && folder !== "trash") {
      throw new SkyringError(
        "bad_setting",
        "Cannot remove a user: choose whether to keep their folder",
      );
    }
    const heir = fieldOf(asked, "heir") || undefined;
    await removeUser(services, { name: fieldOf(asked, "name"), folder, heir });
    return "/ui/people?done=removed";
  });
  return invite;
}

/** @returns the address of the next page */
async function saveUser(services: Ui["services"], asked: Asked): Promise<string> {
  const user = await findUser(services, fieldOf(asked, "name"));
  const { name } = user;
  const role = roleIn(asked);
  const maySeed = asked.fields.has("seeds");
  const displayName = asked.fields.get("displayName") ?? user.displayName ?? "";
  const change: UserChange = {
    ...(displayName !== (user.displayName ?? "") && { displayName }),
    ...(role !== user.role && { role }),
    ...(maySeed !== user.maySeed && { maySeed }),
    // The form shows the quota rounded.
    ...(fieldOf(asked, "quota") !== quotaText(user) && { quota: quotaIn(asked) }),
  };
  const force = !asked.fields.has(reviewField);
  if (Object.keys(change).length > 0) await changeUser(services, { name, ...change, force });
  for (const group of await listGroups(services)) {
    const isIn = asked.fields.getAll("in").includes(group.name);
    if (isIn === group.members.includes(name)) continue;
    await changeGroup(services, { name: group.name, [isIn ? "add" : "remove"]: [name] });
  }
  return `${personHref(name)}&done=saved`;
}

function routeGroup(app: App, ui: Ui): void {
  const { services } = ui;
  /** A change would create a group that somebody has deleted meanwhile. */
  const groupOf = async (asked: Asked): Promise<GroupRow> => {
    const name = fieldOf(asked, "name");
    const group = (await listGroups(services)).find((one) => one.name === name);
    if (group === undefined) throw new SkyringError("not_found", `Cannot find group ${name}`);
    return group;
  };
  const { form } = formPage(app, {
    ui,
    path: "/ui/group",
    done,
    async render({ frame, outcome, ...asked }) {
      const view = { ...outcome, group: await groupOf(asked), users: await userNames(ui) };
      return GroupPage({ frame, view });
    },
  });
  form("/ui/group", async (asked) => {
    const { name, members } = await groupOf(asked);
    const wanted = asked.fields.getAll("member");
    const add = wanted.filter((user) => !members.includes(user));
    const remove = members.filter((user) => !wanted.includes(user));
    if (add.length + remove.length > 0) await changeGroup(services, { name, add, remove });
    return `${groupHref(name)}&done=saved`;
  });
  form("/ui/group/rights", async (asked) => {
    const { name } = await groupOf(asked);
    await changeGrant(services, { asked, kind: "group", name });
    return `${groupHref(name)}&done=saved`;
  });
  form("/ui/group/delete", async (asked) => {
    await removeGroupAndShares(services, fieldOf(asked, "name"));
    return "/ui/people?done=deleted";
  });
}

async function userNames({ services }: Ui): Promise<string[]> {
  return [...(await services.accounts.directory()).users.keys()];
}

function roleIn(asked: Asked): Role {
  return fieldOf(asked, "role") === "admin" ? "admin" : "member";
}

function quotaIn(asked: Asked): number | null {
  const text = fieldOf(asked, "quota");
  const quota = readQuota(text || "none");
  if ("value" in quota) return quota.value;
  throw new SkyringError("bad_setting", `Cannot use the quota ${text}: ${quota.advice}`);
}

async function changeGrant(
  services: FolderPorts,
  { asked, ...holder }: {
    readonly asked: Asked;
    readonly kind: "user" | "group";
    readonly name: string;
  },
): Promise<void> {
  const folder = fieldOf(asked, "folder");
  const access = [...accessLevels, "none" as const].find((one) => one === fieldOf(asked, "access"));
  // An empty name would stand for the whole pool.
  if (folder !== "" && access !== undefined) {
    const save = holder.kind === "user" ? changeUser : changeGroup;
    const change = { name: holder.name, grants: [{ folder, access }] };
    return await changeHolder(
      services,
      { holder, change },
      async (checked) => void await save(services, checked),
    );
  }
  throw new SkyringError(
    "bad_setting",
    "Cannot change permissions: expected a folder and an access level",
  );
}

function ssoChangeIn(asked: Asked): SsoChange {
  const text = (name: string) => fieldOf(asked, name);
  const list = (name: string) => text(name).split(",").map((one) => one.trim()).filter(Boolean);
  return {
    issuer: text("issuer"),
    client: text("client"),
    ...text("secret") && { secret: text("secret") },
    url: text("url"),
    label: text("label"),
    allowGroups: list("allowGroups"),
    adminGroups: list("adminGroups"),
    everybody: asked.fields.has("everybody"),
    passwords: asked.fields.has("passwords"),
    groupsClaim: text("groupsClaim") || "groups",
    scope: text("scope"),
    keyDays: queryInteger(text("keyDays") || "30", { name: "days", min: 0, max: 3_660 }),
  };
}
