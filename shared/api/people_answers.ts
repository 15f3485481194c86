// The requests and answers about users, groups, their keys and the audit log.

import * as v from "valibot";
import { accessLevels, roles } from "../people/rights.ts";
import { answer, bytes, link, listOf, type Shaped, text, texts, time } from "./fields.ts";

const access = v.picklist(accessLevels);
const role = v.picklist(roles);
const folder = v.pipe(text, v.description('With its last slash; "" is the whole pool'));
const grants = v.array(v.object({ folder, access }));
const grantChanges = v.pipe(
  v.array(v.strictObject({ folder: text, access: v.picklist([...accessLevels, "none"]) })),
  v.description("Rights to set or, with none, to take away. The others stay"),
);
const quota = v.pipe(v.nullable(bytes), v.description("The most bytes in the user's own folder"));

/** A user. */
export const userAnswer = answer(
  "User",
  v.object({
    name: text,
    role,
    folder,
    quota,
    used: bytes,
    maySeed: v.boolean(),
    grants: v.pipe(grants, v.description("Without those of the groups")),
    groups: texts,
    hasPassword: v.boolean(),
    invitedUntil: v.pipe(v.nullable(time), v.description("When an open invitation expires")),
    madeAt: time,
  }),
);
export type UserRow = Shaped<typeof userAnswer>;

/** All users. */
export const userListAnswer = answer("UserList", listOf(userAnswer));

const userFields = {
  role: v.optional(role),
  password: v.optional(text),
  quota: v.optional(quota),
  maySeed: v.optional(v.boolean()),
  grants: v.optional(grantChanges),
};

/** A change of a user. What it leaves out stays. */
export const userChangeShape = v.strictObject(userFields);
export type UserChange = Shaped<typeof userChangeShape>;

/** A new user. Without a password, they need an invitation. */
export const newUserShape = v.strictObject({
  name: text,
  ...userFields,
  takesFolder: v.pipe(
    v.optional(v.boolean()),
    v.description("Gives the user the folder of that name although it has files"),
  ),
});
export type NewUser = Shaped<typeof newUserShape>;

/** What becomes of the folder of a removed user. `heir` gets the right to write in a kept one. */
export const userRemovalShape = v.object({
  folder: v.picklist(["keep", "trash"]),
  heir: v.optional(text),
});
export type UserRemoval = Shaped<typeof userRemovalShape>;

/** An address at which a user chooses a password, once. */
export const invitationAnswer = answer("Invitation", v.object({ ...link, expires: time }));

/** A group of users. */
export const groupAnswer = answer("Group", v.object({ name: text, members: texts, grants }));
export type GroupRow = Shaped<typeof groupAnswer>;

/** All groups. */
export const groupListAnswer = answer("GroupList", listOf(groupAnswer));

/** A change of a group. It creates a group that is not there. */
export const groupChangeShape = v.strictObject({
  add: v.optional(texts),
  remove: v.optional(texts),
  grants: v.optional(grantChanges),
});
export type GroupChange = Shaped<typeof groupChangeShape>;

const key = {
  id: text,
  label: text,
  access,
  folder: v.nullable(folder),
  expires: v.nullable(time),
  madeAt: time,
  usedAt: v.pipe(v.nullable(time), v.description("Up to 10 minutes too early")),
};
const keyShape = v.object(key);
export type KeyRow = Shaped<typeof keyShape>;

/** The keys of a user. */
export const userKeyListAnswer = answer("UserKeyList", listOf(keyShape));

/** A new key of a user. Only this answer has its secret. */
export const userKeyAnswer = answer("UserKey", v.object({ ...key, secret: text, endpoint: text }));

/** A wish for a key. By default it has all rights of its user, for ever. */
export const newKeyShape = v.strictObject({
  label: text,
  access: v.optional(access),
  folder: v.nullish(text),
  expires: v.nullish(time),
});
export type NewKey = Shaped<typeof newKeyShape>;

/** Who asks, and what they may do. */
export const callerAnswer = answer(
  "Caller",
  v.object({
    name: v.pipe(v.optional(text), v.description("The admin token has none")),
    id: v.optional(text),
    role,
    grants,
    maySeed: v.boolean(),
    mayWrite: v.boolean(),
    isLimited: v.optional(v.boolean()),
  }),
);

/** What a gateway asks a node about its visitor. */
export const visitorQuestionShape = v.object({
  credential: v.optional(v.union([v.object({ key: text }), v.object({ sessions: texts })])),
  login: v.optional(
    v.object({ name: text, password: text, client: text, device: v.optional(text) }),
  ),
});

/** The answer to that. It has no `caller` if the credential opens nothing. */
export const visitorAnswer = answer(
  "Visitor",
  v.object({
    hasUsers: v.boolean(),
    caller: v.optional(v.object(callerAnswer.entries)),
    login: v.optional(v.object({ session: text, device: text })),
  }),
);

const auditEntry = v.object({
  at: time,
  by: v.pipe(v.nullable(text), v.description("null for the admin token, and for the pool itself")),
  node: text,
  action: v.pipe(text, v.description("Such as user.create, key.revoke or node.forget")),
  subject: text,
  detail: text,
});
export type AuditEntry = Shaped<typeof auditEntry>;

/** A page of the audit log, the newest entry first. */
export const auditListAnswer = answer("AuditList", listOf(auditEntry));
