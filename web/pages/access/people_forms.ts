// The declarations of the forms with which admins manage users and groups.

import * as v from "valibot";
import { accessLevels } from "../../../shared/access/people/rights.ts";
import type { UserRow } from "../../../shared/api/people_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { readQuota } from "../../../shared/files/buckets/quota_values.ts";
import { required, sizeBy, ticked, trimmed } from "../base/field_shapes.ts";
import type { ShareLink } from "../base/file_view.ts";
import { type FormSpec, resultType, type Shown } from "../base/form_spec.ts";

/** An invitation that was just created. */
export type Invitation = Pick<
  ShareLink,
  "url" | "fallbackUrl" | "reach" | "isConfigured" | "isAdmin" | "expires"
>;

const accountName = v.pipe(required("Enter a name"), v.toLowerCase());
const role = v.picklist(["member", "admin"]);
const quota = sizeBy((text) => readQuota(text || "none"));

/** "New user". It leads to the user's page, which shows their invitation. */
export const newUserForm = {
  action: "/ui/forms/users/create",
  subject: [],
  fields: {
    name: accountName,
    displayName: trimmed,
    role,
    quota,
    takes: v.string(),
    formerAccess: v.picklist(["", "end", "keep"]),
  },
  result: resultType<Invitation>(),
} as const satisfies FormSpec;

/** "Settings" on a user's page. */
export const userForm = {
  action: "/ui/forms/users/change",
  subject: ["name"],
  edits: true,
  fields: { displayName: v.string(), role, quota, in: ticked, seeds: v.boolean() },
} as const satisfies FormSpec;

/** "Create a new invitation" and "Reset password". */
export const invitationForm = {
  action: "/ui/forms/users/invite",
  subject: ["name"],
  fields: { revokeSessions: v.boolean(), revokeKeys: v.boolean() },
  result: resultType<Invitation>(),
} as const satisfies FormSpec;

/** Links a user to their account at the single sign-on provider. */
export const ssoLinkForm = {
  action: "/ui/forms/users/sso",
  subject: ["name"],
  edits: true,
  fields: { subject: trimmed },
} as const satisfies FormSpec;

/** Removes a user. */
export const removeUserForm = {
  action: "/ui/forms/users/remove",
  subject: ["name"],
  fields: {
    folder: v.picklist(["keep", "trash"], "Choose whether to keep their folder"),
    heir: trimmed,
  },
} as const satisfies FormSpec;

/** "Create group". */
export const newGroupForm = {
  action: "/ui/forms/groups/create",
  subject: [],
  fields: { group: accountName },
} as const satisfies FormSpec;

/** "Members" on a group's page. */
export const membersForm = {
  action: "/ui/forms/groups/members",
  subject: ["name"],
  edits: true,
  fields: { member: ticked },
} as const satisfies FormSpec;

/** Deletes a group. */
export const deleteGroupForm = {
  action: "/ui/forms/groups/delete",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** "Grant access". `kind` is "user" or "group". */
export const grantForm = {
  action: "/ui/forms/permissions/grant",
  subject: ["kind", "name"],
  fields: { folder: required("Enter a folder, or / for all"), access: v.picklist(accessLevels) },
} as const satisfies FormSpec;

/** "Revoke" beside a permission. */
export const revokeGrantForm = {
  action: "/ui/forms/permissions/revoke",
  subject: ["kind", "name", "folder"],
  fields: {},
} as const satisfies FormSpec;

/** Switches sharing by members "on" or "off". */
export const sharingSwitchForm = {
  action: "/ui/forms/sharing/switch",
  subject: ["sharing"],
  fields: {},
} as const satisfies FormSpec;

/** What "Settings" shows for a user. */
export function userValues(user: UserRow): Shown<typeof userForm> {
  const { displayName = "", role, quota, groups, maySeed } = user;
  return {
    displayName,
    role,
    quota: quota === null ? "" : formatSize(quota),
    in: groups,
    seeds: maySeed,
  };
}
