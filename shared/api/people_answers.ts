// The requests and answers about users, groups, their keys and the audit log.

import * as v from "valibot";
import { keyGrantShape, type KeyLimits } from "../access/people/key_grants.ts";
import { accessLevels, actions, callerKinds, type Maker, roles } from "../access/people/rights.ts";
import { newQuota } from "../files/buckets/quota_values.ts";
import { answer, bytes, count, link, listOf, type Shaped, text, texts, time } from "./fields.ts";
import { revokeKeysField } from "./login_answers.ts";
import { cappedTime } from "./inputs.ts";
import { isUnreadable } from "./record_answers.ts";

const access = v.picklist(accessLevels);
const role = v.picklist(roles);
const folder = v.pipe(
  text,
  v.description("A folder name with a trailing slash; an empty string means the whole pool"),
);
const isPaused = v.optional(
  v.pipe(v.boolean(), v.description("Set while it grants nothing, because its folder was deleted")),
);
const grants = v.array(v.object({ folder, access, isPaused }));
const grantChanges = v.pipe(
  v.array(v.strictObject({ folder: text, access: v.picklist([...accessLevels, "none"]) })),
  v.description(
    "Permissions to set; `none` revokes one. Folders that are not listed are unchanged",
  ),
);
const displayName = v.pipe(
  v.optional(text),
  v.description("The display name, such as Anna Meier"),
);
const quotaMeaning = "The quota of the user's home folder, in bytes";

/** A user. */
export const userAnswer = answer(
  "User",
  v.object({
    name: text,
    displayName,
    role,
    folder,
    quota: v.pipe(v.nullable(bytes), v.description(quotaMeaning)),
    used: bytes,
    maySeed: v.boolean(),
    grants: v.pipe(grants, v.description("Excludes permissions from groups")),
    inherited: v.optional(
      v.pipe(texts, v.description("The folders that the user owns as an heir")),
    ),
    groups: texts,
    hasPassword: v.boolean(),
    invitedUntil: v.pipe(v.nullable(time), v.description("When a pending invitation expires")),
    madeAt: time,
    suspendedAt: v.optional(time),
    isUnreadable,
    isQuotaUnreadable: isUnreadable,
    requiresSecondFactor: v.pipe(
      v.optional(v.boolean()),
      v.description("Whether this user needs a second factor regardless of the login policy"),
    ),
    secondFactor: v.optional(
      v.object({ isEnabled: v.boolean(), isRequired: v.boolean(), recoveryCodesLeft: v.number() }),
    ),
    failedLogins: v.pipe(
      v.optional(v.number()),
      v.description("Consecutive wrong passwords and codes from unknown browsers"),
    ),
    sso: v.optional(v.object({
      subject: v.pipe(text, v.description("The user's identity at the single sign-on provider")),
      isRefused: v.pipe(
        v.optional(v.boolean()),
        v.description(
          "Whether the user is suspended because the provider refused their last login",
        ),
      ),
      keysPauseAt: v.pipe(
        v.nullable(time),
        v.description(
          "When the user's keys will be suspended, unless the user logs in before then",
        ),
      ),
    })),
  }),
);
export type UserRow = Shaped<typeof userAnswer>;

/** All users. */
export const userListAnswer = answer("UserList", listOf(userAnswer));

const userFields = {
  displayName,
  role: v.optional(role),
  password: v.optional(text),
  quota: v.optional(v.pipe(v.nullable(newQuota), v.description(quotaMeaning))),
  maySeed: v.optional(v.boolean()),
  grants: v.optional(grantChanges),
};

/** A change of a user. What it leaves out stays. */
export const userChangeShape = v.strictObject({
  ...userFields,
  suspended: v.pipe(
    v.optional(v.boolean()),
    v.description("Revokes the user's sessions, and disables their login, keys and links"),
  ),
  requiresSecondFactor: v.optional(v.boolean()),
  revokeKeys: revokeKeysField,
});
export type UserChange = Shaped<typeof userChangeShape>;

/** What becomes of the rights, keys, links and public access that a folder has from before. */
export const formerAccessField = v.pipe(
  v.picklist(["keep", "end"]),
  v.description(
    "Keeps or removes (`end`) existing access and expiry rules; required if there are any",
  ),
);
export type FormerAccess = Shaped<typeof formerAccessField>;

/** A new user. Without a password, they need an invitation. */
export const newUserShape = v.strictObject({
  name: text,
  ...userFields,
  takesFolder: v.pipe(
    v.optional(v.boolean()),
    v.description(
      "Makes an existing folder named after the user their home folder, even if it has files",
    ),
  ),
  formerAccess: v.optional(formerAccessField),
});
export type NewUser = Shaped<typeof newUserShape>;

/** What becomes of the folder of a removed user. `heir` becomes the owner of a kept one. */
export const userRemovalShape = v.object({
  folder: v.picklist(["keep", "trash"]),
  heir: v.optional(text),
});
export type UserRemoval = Shaped<typeof userRemovalShape>;

/** An address at which a user chooses a password, once. */
export const invitationAnswer = answer(
  "Invitation",
  v.object({
    ...link,
    expires: time,
    revokedLinks: v.optional(
      v.pipe(count, v.description("After a reset with both options: how many links it revoked")),
    ),
  }),
);

const follows = v.optional(v.pipe(
  v.array(v.pipe(v.string(), v.minLength(1), v.maxLength(512))),
  v.maxLength(20),
  v.description("Provider groups whose members are added at login. Default: this group's name"),
));

/** A group of users. */
export const groupAnswer = answer(
  "Group",
  v.object({ name: text, members: texts, grants, follows, isUnreadable }),
);
export type GroupRow = Shaped<typeof groupAnswer>;

/** All groups. */
export const groupListAnswer = answer("GroupList", listOf(groupAnswer));

/** A change of a group. It creates a group that is not there. */
export const groupChangeShape = v.strictObject({
  add: v.optional(texts),
  remove: v.optional(texts),
  grants: v.optional(grantChanges),
  follows,
});
export type GroupChange = Shaped<typeof groupChangeShape>;

/** Whether members may share, and with whom the caller can. */
export const sharingAnswer = answer(
  "Sharing",
  v.object({
    isOn: v.pipe(v.boolean(), v.description("Whether members may share from their own folders")),
    users: v.array(v.object({ name: text, displayName })),
    groups: texts,
  }),
);
export type Sharing = Shaped<typeof sharingAnswer>;

/** Gives one user or one group a right on a folder, or with `none` ends it. */
export const rightShape = v.strictObject({
  folder: text,
  user: v.optional(text),
  group: v.optional(text),
  access: v.picklist([...accessLevels, "none"]),
});
export type RightOrder = Shaped<typeof rightShape>;

/** The grants of a key. */
export const keyGrantsField = v.pipe(
  v.array(keyGrantShape),
  v.description("The key gets the union of these grants, instead of its other permissions"),
);

/** Who has made a key. */
export const madeByFields = {
  madeBy: v.pipe(
    v.optional(text),
    v.description("The user who created the key; removing that user revokes it"),
  ),
  madeWith: v.pipe(
    v.optional(text),
    v.description("The key that created this key; revoking that key also revokes this one"),
  ),
};

/** The values of these fields. */
export function madeByOf(maker: Maker | undefined): { madeBy?: string; madeWith?: string } {
  return { ...maker && { madeBy: maker.name }, ...maker?.key && { madeWith: maker.key } };
}

/** The field of a key that lists its paused folders. */
export const pausedInField = v.optional(
  v.pipe(v.array(text), v.description("The deleted folders in which the key's access is paused")),
);

/** Lists the deleted folders in which a key is paused, for a response's `pausedIn`. */
export function pausedInOf(
  { pausedFolders }: Pick<KeyLimits, "pausedFolders">,
): { pausedIn?: string[] } {
  return pausedFolders ? { pausedIn: pausedFolders.map(({ folder }) => folder) } : {};
}

const key = {
  id: text,
  label: text,
  access,
  folder: v.nullable(folder),
  expires: v.nullable(time),
  madeAt: time,
  usedAt: v.pipe(v.nullable(time), v.description("Accurate to within 10 minutes")),
  state: v.optional(
    v.pipe(v.picklist(["paused", "disabled"]), v.description("Set by a revocation")),
  ),
  grants: v.optional(keyGrantsField),
  pausedIn: pausedInField,
  ...madeByFields,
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
  grants: v.optional(keyGrantsField),
  expires: v.nullish(cappedTime),
});
export type NewKey = Shaped<typeof newKeyShape>;

const loginShape = v.object({
  id: text,
  madeAt: time,
  expires: time,
  address: text,
  browser: text,
});
export type LoginRow = Shaped<typeof loginShape>;

/** The logins of a user in the dashboard. */
export const loginListAnswer = answer("LoginList", listOf(loginShape));

/** Who asks, and what they may do. */
export const callerAnswer = answer(
  "Caller",
  v.object({
    kind: v.optional(v.picklist(callerKinds)),
    name: v.pipe(v.optional(text), v.description("The user's name; the admin token has none")),
    id: v.optional(text),
    keyId: v.pipe(v.optional(text), v.description("The key that authenticated this request")),
    sessionId: v.pipe(v.optional(text), v.description("The browser session of this request")),
    expiresAt: v.optional(time),
    role,
    grants: v.array(v.object({
      folder,
      access,
      actions: v.optional(v.array(v.picklist(actions))),
      isPattern: v.optional(v.boolean()),
    })),
    inherited: v.pipe(
      v.optional(texts),
      v.description("Folders that the user inherited from removed users"),
    ),
    maySeed: v.boolean(),
    mayWrite: v.boolean(),
    isLimited: v.optional(v.boolean()),
  }),
);

/** What a gateway asks a node about its visitor. */
export const visitorQuestionShape = v.object({
  credential: v.optional(
    v.union([
      v.object({ key: text, isHeartbeat: v.optional(v.boolean()) }),
      v.object({ sessions: texts }),
    ]),
  ),
  login: v.optional(
    v.object({
      name: text,
      password: text,
      /** The client's network, by which guesses are throttled. */
      client: text,
      /** What their browser got at an earlier login. */
      device: v.optional(text),
      /** A description of their browser, for the list of their logins. */
      browser: v.optional(text),
      /** The client's full IP address. */
      address: v.optional(text),
      /** The token from the first step of a two-step login, sent instead of name and password. */
      challenge: v.optional(text),
      setupId: v.optional(text),
      /** A code from the authenticator app, or a recovery code. */
      code: v.optional(text),
    }),
  ),
  /** Users' sessions, not yet verified, and the IDs of verified sessions of the admin token. */
  logout: v.optional(v.object({ sessions: texts, tokenSessions: texts })),
  tokenSessions: v.optional(texts),
  /** Create or use up the code of a one-time login URL. */
  createCode: v.optional(v.boolean()),
  redeemCode: v.optional(text),
});
export type VisitorQuestion = Shaped<typeof visitorQuestionShape>;

/** The answer to that. It has no `caller` if the credential opens nothing. */
export const visitorAnswer = answer(
  "Visitor",
  v.object({
    hasUsers: v.boolean(),
    sso: v.optional(v.object({ label: text, passwords: v.boolean() })),
    caller: v.optional(v.object(callerAnswer.entries)),
    haveEnded: v.optional(v.boolean()),
    createdCode: v.optional(text),
    isRedeemed: v.optional(v.boolean()),
    /** It has recovery codes only if the user set up a second factor in this login. */
    login: v.optional(v.object({ session: text, device: text, recoveryCodes: v.optional(texts) })),
  }),
);
export type VisitorAnswer = Shaped<typeof visitorAnswer>;

const auditEntry = v.object({
  at: time,
  by: v.pipe(
    v.nullable(text),
    v.description(
      'A user name or "single sign-on"; null for the admin token and for automatic changes',
    ),
  ),
  node: text,
  action: v.pipe(text, v.description("What was done, such as user.create or key.revoke")),
  subject: text,
  detail: text,
});
export type AuditEntry = Shaped<typeof auditEntry>;

/** A page of the audit log, the newest entry first. */
export const auditListAnswer = answer("AuditList", listOf(auditEntry));
