// The records of users and groups. A user's keys and groups lie in the user's own record, so one
// write ends all that they may do. A removed user keeps an empty record: the restore of a backup
// adds only what a pool lacks, and must not bring them back.

import * as v from "valibot";
import { ssoSettingShape } from "../../../../shared/api/sso_answers.ts";
import {
  accountFolder,
  loginPolicyFolder,
  ownFolders,
  sharingFolder,
  ssoFolder,
} from "../../../../shared/names/own_names.ts";
import { randomId } from "../auth/credentials.ts";
import { accessLevels, roles } from "../../../../shared/access/people/rights.ts";
import {
  idleMinutesRange,
  loginPolicyShape,
} from "../../../../shared/access/people/login_policy.ts";
import { pauseShape } from "../../../../shared/access/people/pause_records.ts";
import {
  readablePart,
  storedField,
  type UnreadableRecord,
} from "../../../../shared/names/unreadable_record.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { makerShape } from "../../../../shared/access/people/maker_shape.ts";
import { type UserKey, userKeyFormat } from "../../../../shared/formats/records/user_key.ts";
import type { RecordFormat } from "../../../../shared/names/record_format.ts";
import { withoutStaleRefusal } from "../../../../shared/formats/v0_10/user_refusal.ts";

const access = v.picklist(accessLevels);
const grants = v.array(v.looseObject({
  folder: v.string(),
  access,
  /** The owner of the folder gave it, and no admin. */
  isShared: v.optional(v.boolean()),
  /** Its holder has inherited the folder. */
  isInherited: v.optional(v.boolean()),
  /** A hybrid time in ms. The permission hides versions that ended earlier (past_rights.ts). */
  givenAt: v.optional(v.number()),
  /** Set while the permission grants nothing, because its folder was deleted. */
  pause: v.optional(pauseShape),
}));

const user = v.looseObject({
  id: v.string(),
  displayName: v.optional(v.string()),
  role: v.picklist(roles),
  madeAt: v.number(),
  password: v.optional(v.string()),
  /** Seals the user's sessions. A new one ends them all. */
  sessionKey: v.string(),
  /** The ID of the last revocation that has replaced `sessionKey`. */
  revocation: v.optional(v.string()),
  secondFactor: v.optional(v.looseObject({
    /**
     * The TOTP secret. It is unencrypted, since a reader of this record can forge sessions anyway.
     */
    secret: v.string(),
    /** The time step of the last accepted code. Only later steps are valid. */
    lastStep: v.number(),
    /**
     * A random ID chosen by the request that last redeemed a code. If two requests submit the same
     * code, only the one that finds its own ID here succeeds.
     */
    lastUse: v.optional(v.string()),
    recoveryHashes: v.array(v.string()),
  })),
  requiresSecondFactor: v.optional(v.boolean()),
  suspendedAt: v.optional(v.number()),
  invitation: v.optional(
    v.object({ hash: v.string(), expiresAt: v.number() }),
  ),
  /** Who made the invitation with this hash. The format keeps it outside `invitation`. */
  inviter: v.optional(v.object({ hash: v.string(), maker: v.optional(makerShape) })),
  /** When they last ceased to be an admin. A later promotion revives nothing that they had made. */
  demotedAt: v.optional(v.number()),
  /** Who they are at a provider, when it last vouched for them, and the groups that it gave. */
  sso: v.optional(v.object({
    issuer: v.string(),
    subject: v.string(),
    seenAt: v.number(),
    groups: v.array(v.string()),
    /** The admin who has linked them. Until the first login, the link ends with that admin. */
    maker: v.optional(makerShape),
  })),
  /** Set when the provider refuses them, or their link ends during a pause. A login clears it. */
  keysPaused: v.optional(v.boolean()),
  /** When the provider last refused them. */
  refusedAt: v.optional(v.number()),
  /** The id of the last removed user whose folders they inherited. */
  inheritedFrom: v.optional(v.string()),
  maySeed: v.boolean(),
  grants,
  /** Their ids. */
  groups: v.array(v.string()),
  keys: v.array(userKeyFormat.schema),
  /**
   * The IDs and labels of the user's most recently revoked keys. A ransomware recovery uses the
   * label to show which computer made a change, even after its key was revoked.
   */
  revokedKeys: v.optional(v.array(v.object({ id: v.string(), label: v.string() }))),
});

/** The fields that restrict logging in. Losing one would make it easier. */
const loginFields = [
  "id",
  "password",
  "secondFactor",
  "requiresSecondFactor",
  "suspendedAt",
  "refusedAt",
  "sso",
] as const;

const group = v.looseObject({
  id: v.string(),
  grants,
  /** The provider groups whose members join it. Default: its own name. */
  follows: v.optional(v.array(v.string())),
});

const sso = v.looseObject({
  ...ssoSettingShape.entries,
  /** The client's secret (stored_keys.ts). */
  sealed: v.array(v.string()),
  /** Signs the cookie of a login that has begun, so that any node can finish it. */
  stateKey: v.string(),
});

export type StoredSso = v.InferOutput<typeof sso>;
export type StoredKey = UserKey;
/** A user as the record has them, before their keys are upgraded. */
type UserFields = v.InferOutput<v.ObjectSchema<typeof user.entries, undefined>>;
export type StoredUser = Omit<UserFields, "keys"> & { keys: StoredKey[] };
export type StoredGroup = v.InferOutput<typeof group>;

const userFormat: RecordFormat<{ user: StoredUser | null }, { user: UserFields | null }> = {
  schema: v.object({ user: v.nullable(user) }),
  upgrade: ({ user }) => ({
    user: user && { ...withoutStaleRefusal(user), keys: user.keys.map(userKeyFormat.upgrade) },
  }),
  toStored: ({ user }) => ({
    user: user && { ...user, keys: user.keys.map(userKeyFormat.toStored) },
  }),
};

/** The id of such a record is the name of its user. */
export const userRecords = {
  folder: `${accountFolder}users/`,
  shape: userFormat,
  isUrgent: true,
  safeValue: (record: UnreadableRecord) => ({ user: safeUser(record) }),
  mayUseReserve: (before: { user: StoredUser | null }, after: { user: StoredUser | null }) =>
    filledBytes(after.user) <= filledBytes(before.user),
  adviceIfFull: "Revoke some of this user's keys or permissions first",
} as const;

/** The id of such a record is the name of its group. */
export const groupRecords = {
  folder: `${accountFolder}groups/`,
  shape: v.object({ group: v.nullable(group) }),
  isUrgent: true,
  safeValue: (record: UnreadableRecord) => ({ group: safeGroup(record) }),
  mayUseReserve: (before: { group: StoredGroup | null }, after: { group: StoredGroup | null }) =>
    filledBytes(after.group) <= filledBytes(before.group),
  adviceIfFull: "Revoke some of this group's permissions first",
} as const;

/** There is one such record, with the id `ssoId`. A removed setting keeps an empty one too. */
export const ssoRecords = {
  folder: ssoFolder,
  shape: v.object({ sso: v.nullable(sso) }),
  isUrgent: true,
  safeValue: (record: UnreadableRecord) => ({ sso: safeSso(record) }),
} as const;

/** The id of that record, and of the secret in it. */
export const ssoId = "provider";

/** Whether members may share. There is at most one such record, with the id `sharingId`. */
export const sharingRecords = {
  folder: sharingFolder,
  shape: v.object({ isOn: v.boolean() }),
  isUrgent: true,
  safeValue: (): { isOn: boolean } => ({ isOn: false }),
} as const;

/** The id of that record. */
export const sharingId = "members";

const loginPolicy = v.object({
  ...loginPolicyShape.entries,
  /** When the session timeout was last enabled or shortened. Earlier inactivity is ignored. */
  idleSince: v.number(),
});

/** The storage schema of the login policy, a single record with the ID `loginPolicyId`. */
export const loginPolicyRecords = {
  folder: loginPolicyFolder,
  shape: loginPolicy,
  isUrgent: true,
  safeValue: ({ stored }: UnreadableRecord): StoredLoginPolicy => ({
    secondFactor: "all",
    idleMinutes: idleMinutesRange.min,
    idleSince: 0,
    ...readablePart(loginPolicy, stored).kept,
  }),
} as const;
export type StoredLoginPolicy = v.InferOutput<typeof loginPolicy>;

/** The id of the login policy's record. */
export const loginPolicyId = "pool";

/** The policy of a pool whose admins have never changed it. */
export const defaultLoginPolicy: StoredLoginPolicy = {
  secondFactor: "optional",
  idleMinutes: null,
  idleSince: 0,
};

/** When a key was last used, by its id. These change often, and decide nothing. */
export const keyUseRecords = {
  folder: `${ownFolders.secret}key-uses/`,
  shape: v.object({ at: v.number() }),
} as const;

/** What the dashboard remembers for a user, by the user's id. It affects no permission. */
export const activityRecords = {
  folder: `${ownFolders.secret}user-activity/`,
  shape: v.object({
    /** Hashes of the shared folders that the user has seen listed. */
    seenShares: v.optional(v.array(v.string())),
    /** The time of the last upload through a link that the user has seen listed. */
    seenUploadsAt: v.optional(v.number()),
    /** How many files each of the listed changes had then, by the hash of its key. */
    seenUploads: v.optional(v.record(v.string(), v.number())),
  }),
} as const;

const revokedKeysMax = 10;

/**
 * Returns a copy of the user's record with the key `id` revoked, or with all keys revoked if `id`
 * is omitted. The IDs and labels of those keys are added to `revokedKeys`.
 */
export function withKeysRevoked(user: StoredUser, id?: string): StoredUser {
  const revoked = user.keys.filter((key) => id === undefined || key.id === id);
  const labels = [...user.revokedKeys ?? [], ...revoked.map(({ id, label }) => ({ id, label }))];
  const keys = user.keys.filter((key) => !revoked.includes(key));
  return { ...user, keys, revokedKeys: labels.slice(-revokedKeysMax) };
}

/** Returns the user with some fields of one key replaced. */
export function withKeyChanged(
  user: StoredUser,
  id: string,
  change: (key: StoredKey) => Partial<StoredKey>,
): StoredUser {
  return {
    ...user,
    keys: user.keys.map((key) => key.id === id ? { ...key, ...change(key) } : key),
  };
}

/**
 * Measures what members can add to a record: keys, and the folders of permissions. All other fields
 * are bounded, so changing them may use the record's reserve. So may an inheritance, which is part
 * of a removal.
 */
function filledBytes(
  holder: { readonly grants: StoredUser["grants"]; readonly keys?: StoredKey[] } | null,
): number {
  const { grants = [], keys = [] } = holder ?? {};
  const folders = grants.flatMap(({ folder, isInherited }) => isInherited ? [] : folder);
  const limits = keys.map((one) => [one.id, one.label, one.grants]);
  return utf8Of(JSON.stringify([folders, limits])).length;
}

/** Drops unreadable keys and permissions. Damage to how the user logs in suspends the account. */
function safeUser({ id: name, stored, madeAt, modifiedAt }: UnreadableRecord): UserFields {
  const { kept, isLost } = readablePart(user, storedField(stored, "user"));
  const isLoginLost = loginFields.some(isLost);
  return {
    id: `reset-${name}-${modifiedAt}`,
    role: "member",
    madeAt,
    maySeed: false,
    grants: [],
    groups: [],
    keys: [],
    ...kept,
    ...isLost("demotedAt") && { demotedAt: modifiedAt },
    ...(isLost("secondFactor") || isLost("requiresSecondFactor")) && { requiresSecondFactor: true },
    ...isLost("keysPaused") && { keysPaused: true },
    ...isLost("inviter") && { invitation: undefined },
    ...isLoginLost && { suspendedAt: kept.suspendedAt ?? modifiedAt },
    sessionKey: randomId(), // A logout or a revocation may have failed on this record.
  };
}

function safeGroup({ id: name, stored, modifiedAt }: UnreadableRecord): StoredGroup {
  const { kept, isLost } = readablePart(group, storedField(stored, "group"));
  // Without `follows`, a group admits the members of the provider's group of the same name.
  const follows = isLost("follows") && { follows: kept.follows ?? [] };
  return { id: `reset-${name}-${modifiedAt}`, grants: [], ...kept, ...follows };
}

/** Without a setting, passwords would work. A lost provider also loses its client secret. */
function safeSso({ stored }: UnreadableRecord): StoredSso {
  const { kept, isLost } = readablePart(sso, storedField(stored, "sso"));
  const unknown = "https://unknown.invalid";
  const isProviderLost = (["issuer", "client", "url", "groupsClaim"] as const).some(isLost);
  return {
    issuer: unknown,
    client: "unknown",
    url: unknown,
    label: "Single sign-on",
    allowGroups: [],
    adminGroups: [],
    everybody: false,
    groupsClaim: "groups",
    scope: "",
    passwords: false,
    keyDays: 1,
    ...kept,
    sealed: isProviderLost ? [] : kept.sealed ?? [],
    stateKey: randomId(), // A revocation may have passed over this record.
  };
}
