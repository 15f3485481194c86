// Creates, lists, changes and removes users. A user's own folder is a bucket, and the user's quota
// is the quota of that bucket. So it holds through every API, also for uploads in parts.

import type {
  NewUser,
  UserChange,
  UserRemoval,
  UserRow,
} from "../../../../shared/api/people_answers.ts";
import type { Role } from "../../../../shared/access/people/rights.ts";
import { keysPauseAt } from "../../../../shared/access/people/sso.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { tidyDisplayName } from "../../../../shared/access/people/account_forms.ts";
import { hasTopFolder } from "../../files/buckets/buckets.ts";
import { assertLimitsConfirmed } from "../../files/buckets/limit_consent.ts";
import { changeSettings, knownSettings } from "../../files/buckets/settings.ts";
import { activityRecords, keyUseRecords, type StoredUser, userRecords } from "./account_records.ts";
import { storeAuditEntry } from "./audit.ts";
import { isRefused, listedGrants, type NamedUser } from "./directory.ts";
import { bequeath, dropEarlierHeirs, planBequest } from "./heirs.ts";
import {
  beginCommand,
  type Bequest,
  discardIfRejected,
  findCommand,
  finishCommand,
  keepClaimed,
  type PendingCommand,
} from "./pending_commands.ts";
import { randomId } from "../auth/credentials.ts";
import { newPassword } from "./new_password.ts";
import {
  assertAccountName,
  assertAdmin,
  assertSelfOrAdmin,
  editUser,
  editUserAndKeys,
  grantWords,
  makeFolders,
  noUser,
  type PeoplePorts,
  requireUser,
  timeOfGrants,
  userToShow,
  withGrants,
} from "./user_changes.ts";
import { requiresSecondFactor } from "../../../../shared/access/people/login_policy.ts";
import { removeComputersOf } from "./computer_records.ts";
import { quotaOfNewUser } from "../../../../shared/formats/records/pending_command.ts";

/** Confirms a quota that would purge earlier versions or the trash. */
export interface Forced {
  readonly force?: boolean | undefined;
}

/** The detail of the audit entry of a removal, by what happens to the user's folder. */
export const removalDetails = { keep: "folder kept", trash: "folder moved to the trash" } as const;

/** All users, by name. Only admins may ask. */
export async function listUsers(ports: PeoplePorts): Promise<readonly UserRow[]> {
  assertAdmin(ports.caller, "read");
  const { users } = await ports.accounts.directory();
  return await Array.fromAsync(users.values(), (user) => rowOf(ports, user));
}

/** One user, for an admin or for that user. @throws {SkyringError} not_found, forbidden */
export async function findUser(ports: PeoplePorts, name: string): Promise<UserRow> {
  assertSelfOrAdmin(ports.caller, name, "read");
  return await rowOf(ports, await userToShow(ports, name));
}

/**
 * Creates a user with a folder of that name, or finishes an interrupted run of the same command.
 * `claimFolder` runs after all other checks.
 * @throws {SkyringError} bad_name, bad_setting, forbidden; conflict if the name or the folder is in
 * use, or a node is too old
 */
export async function addAccount(
  ports: PeoplePorts,
  { claimFolder, sso, force = false, ...wish }: NewUser & Pick<StoredUser, "sso"> & Forced & {
    readonly claimFolder: () => Promise<void>;
  },
): Promise<UserRow> {
  const { accounts, own } = ports;
  const { name, role = "member", maySeed = false } = wish;
  assertAdmin(ports.caller);
  assertAccountName(name);
  const grants = [{ folder: name, access: "write" } as const, ...wish.grants ?? []];
  const stored: StoredUser = {
    id: randomId(),
    displayName: tidyDisplayName(wish.displayName ?? ""),
    role,
    madeAt: ports.now(),
    sessionKey: randomId(),
    maySeed,
    grants: withGrants([], grants, await timeOfGrants(ports, wish.grants)),
    groups: [],
    keys: [],
    sso,
    ...await newPassword(ports, wish),
  };
  const taken = new SkyringError(
    "conflict",
    `Cannot create user ${name}: that user already exists`,
  );
  const deed = { action: "user.create", subject: name, detail: wordsOf({ ...wish, role }) };
  const wantedQuota = wish.quota === undefined ? undefined : String(wish.quota ?? "");
  const existing = (await own.get(userRecords, name))?.value.user;
  if (existing) {
    const pending = await findCommand(ports, [deed.action, name, existing.id]);
    const attempt = { client: "user.create", target: name, stored: existing.password };
    // A first login through the provider looks for its own user, and must not get another's.
    const isRepeat = pending !== undefined && sso === undefined &&
      pending.cleanup[0] === wantedQuota && requestedPart(existing) === requestedPart(stored) &&
      (wish.password === undefined || await accounts.passwords.check(wish.password, attempt));
    if (!isRepeat) throw taken;
    await finishNewUser(ports, { pending, user: existing });
    return await rowOf(ports, { name, stored: existing });
  }
  if (!wish.takesFolder) await assertFolderFree(ports, name);
  await assertLimitsConfirmed(ports, { bucket: name, change: { quota: wish.quota }, force });
  await claimFolder();
  const previousQuota = String((await knownSettings(own, name)).quota ?? "");
  const pending = await beginCommand(ports, {
    key: [deed.action, name, stored.id],
    deed,
    cleanup: wantedQuota === undefined ? [] : [wantedQuota, previousQuota],
  });
  const step = own.change(userRecords, {
    id: name,
    edit(record) {
      if (record?.user && record.user.id !== stored.id) throw taken;
      return { user: stored };
    },
  });
  await discardIfRejected(ports, { pending, step });
  await finishNewUser(ports, { pending, user: stored });
  return await rowOf(ports, { name, stored });
}

/** What a new user's request has decided, as a text that is equal for equal requests. */
function requestedPart({ role, displayName, maySeed, password, grants }: StoredUser): string {
  const permissions = grants.map(({ folder, access }) => `${access} ${folder}`).sort();
  return JSON.stringify([role, displayName, maySeed, password !== undefined, permissions]);
}

/** Gives a user who was just stored their quota and folders, and writes the audit entry. */
export async function finishNewUser(
  ports: PeoplePorts,
  { pending, user }: { readonly pending: PendingCommand; readonly user: StoredUser },
): Promise<void> {
  const { cleanup: [, previous], entry: { subject: name } } = pending;
  // A quota that somebody has set since the command started stays.
  const isUnchanged = String((await knownSettings(ports.own, name)).quota ?? "") === previous;
  const quota = quotaOfNewUser(pending);
  if (isUnchanged && quota !== undefined) await setQuota(ports, { name, quota });
  await makeFolders(ports.pool, user.grants);
  await finishCommand(ports, pending);
}

/**
 * Changes a user. A new password ends their sessions. A member may change their own display name.
 * @throws as addAccount(), and not_found
 */
export async function changeUser(
  ports: PeoplePorts,
  { name, force = false, ...change }: UserChange & Forced & { readonly name: string },
): Promise<UserRow> {
  if (Object.keys(change).join() === "displayName") assertSelfOrAdmin(ports.caller, name);
  else assertAdmin(ports.caller);
  const { suspended, revokeKeys } = change;
  if (suspended && name === ports.caller.name) {
    throw new SkyringError("conflict", "Cannot suspend your own account: ask another admin");
  }
  const { displayName: formerName } = await requireUser(ports.own, name);
  const password = await newPassword(ports, { ...change, name, formerName });
  await assertLimitsConfirmed(ports, { bucket: name, change: { quota: change.quota }, force });
  const givenAt = await timeOfGrants(ports, change.grants);
  const deed = { action: "user.change", subject: name, detail: wordsOf(change) };
  const pending = await beginCommand(ports, { key: Object.values(deed), deed });
  const step = editUserAndKeys(ports.own, {
    name,
    revokeKeys,
    edit: (user) => ({
      ...user,
      ...password,
      displayName: tidyDisplayName(change.displayName ?? user.displayName ?? ""),
      ...roleChange(user, { role: change.role, now: ports.now() }),
      ...suspended && { suspendedAt: user.suspendedAt ?? ports.now(), sessionKey: randomId() },
      ...suspended === false && { suspendedAt: undefined },
      requiresSecondFactor: (change.requiresSecondFactor ?? user.requiresSecondFactor) || undefined,
      maySeed: change.maySeed ?? user.maySeed,
      grants: withGrants(user.grants, change.grants, givenAt),
    }),
  });
  const stored = await discardIfRejected(ports, { pending, step });
  const { quota, ...others } = change;
  try {
    await setQuota(ports, { name, quota });
  } catch (error) {
    await finishCommand(ports, pending, wordsOf(others));
    throw error;
  }
  await finishCommand(ports, pending);
  await makeFolders(ports.pool, change.grants);
  return await rowOf(ports, { name, stored });
}

/**
 * Removes a user, with their sessions, keys and links, or finishes an interrupted removal. With
 * `folder: "trash"`, `closeFolder` runs before the account is removed and `trashFolder` after it.
 * @throws {SkyringError} not_found, forbidden, bad_setting, conflict
 */
export async function removeAccount(
  ports: PeoplePorts,
  { name, folder, heir, planned, closeFolder, trashFolder }: UserRemoval & {
    readonly name: string;
    /** The bequest of the interrupted removal that this call finishes. */
    readonly planned?: Bequest | undefined;
    readonly closeFolder: () => Promise<void>;
    readonly trashFolder: () => Promise<void>;
  },
): Promise<void> {
  const { own, caller } = ports;
  assertAdmin(caller);
  if (heir !== undefined && (folder === "trash" || heir === name)) {
    const text = `Cannot give ${name}/ to ${heir}: the folder must be kept, and the new owner ` +
      "must be another user";
    throw new SkyringError("bad_setting", text);
  }
  const key = ["user.remove", name];
  const detail = removalDetails[folder];
  const user = await undefinedIf("not_found", requireUser(own, name));
  const interrupted = user === undefined ? await findCommand(ports, key) : undefined;
  if (user === undefined && interrupted?.folderFate !== folder) throw noUser(name);
  if (interrupted !== undefined && heir !== undefined && heir !== interrupted.bequest?.heir) {
    const text = `Cannot give ${name}/ to ${heir}: ${name} has already been removed, with ` +
      `${interrupted.bequest?.heir ?? "nobody"} as the heir`;
    throw new SkyringError("conflict", text, { data: { name } });
  }
  const pending = interrupted ?? await beginCommand(ports, {
    key,
    deed: { action: "user.remove", subject: name, detail },
    folderFate: folder,
    cleanup: user === undefined ? [] : [user.id, ...user.keys.map(({ id }) => id)],
    bequest: user &&
      (heir === undefined ? planned : await planBequest(ports, { name, user, heir })),
  });
  if (user !== undefined) await dropEarlierHeirs(ports, `${name}/`);
  if (folder === "trash") await discardIfRejected(ports, { pending, step: closeFolder() });
  if (user !== undefined) await editUser(own, { name, edit: () => null });
  await bequeath(ports, pending);
  if (folder === "trash") {
    // Emptying the folder can take long or fail. The final entry replaces this one.
    const entry = { ...pending.entry, detail: "folder not yet moved to the trash" };
    await storeAuditEntry(ports.accounts, { ...pending, entry });
  }
  const [userId = "", ...keyIds] = pending.cleanup;
  for (const id of keyIds) await own.remove(keyUseRecords, id);
  const { logins, guesses, idleSessions } = ports.accounts;
  for (const records of [logins, guesses, idleSessions]) await records.forget(userId);
  await own.remove(activityRecords, userId);
  await removeComputersOf(own, userId);
  if (folder === "trash") await keepClaimed(ports, { pending, step: trashFolder() });
  await finishCommand(ports, pending);
}

/** The fields of a user that a role replaces. */
export function roleChange(
  user: StoredUser,
  { role = user.role, now }: { readonly role: Role | undefined; readonly now: number },
): Pick<StoredUser, "role" | "demotedAt"> {
  return { role, ...user.role === "admin" && role !== "admin" && { demotedAt: now } };
}

/** Else the name of a new user would open what others have stored, or deleted. */
async function assertFolderFree(ports: PeoplePorts, name: string): Promise<void> {
  const isUsed = await hasTopFolder(ports, { bucket: name }) ||
    (await ports.pool.trashSize(`${name}/`)).files > 0;
  if (!isUsed) return;
  const text = `Cannot create user ${name}: the folder ${name}/ exists, or has files in the ` +
    "trash. Choose another name, or give the user that folder";
  throw new SkyringError("conflict", text, { data: { folder: `${name}/` } });
}

/** Whether the invitation of a user has neither expired nor ended with the admin who made it. */
export async function isOpenInvitation(
  { invitation, inviter }: StoredUser,
  { accounts, now }: Pick<PeoplePorts, "accounts" | "now">,
): Promise<boolean> {
  if (invitation === undefined || now() >= invitation.expiresAt) return false;
  const maker = inviter?.hash === invitation.hash ? inviter.maker : undefined;
  return maker === undefined || await accounts.callerOf(maker) !== undefined;
}

async function setQuota(
  ports: PeoplePorts,
  { name, quota }: { readonly name: string; readonly quota: number | null | undefined },
): Promise<void> {
  if (quota === undefined) return;
  if (quota === null && (await knownSettings(ports.own, name)).quota === undefined) return;
  await changeSettings(ports, { bucket: name, edit: () => ({ quota: quota ?? undefined }) });
}

async function rowOf(
  { accounts, own, buckets, now }: PeoplePorts,
  { name, stored, isUnreadable }: NamedUser & { readonly isUnreadable?: boolean },
): Promise<UserRow> {
  const { role, maySeed, grants, madeAt, invitation } = stored;
  const directory = await accounts.directory();
  const { groups, sso, loginPolicy } = directory;
  const failures = async (factor: "password" | "code") => {
    const guess = { user: { name, stored }, factor, source: "unknown" } as const;
    return (await undefinedIf("corrupt", accounts.guesses.stored(guess)))?.count ?? 0;
  };
  const settings = await undefinedIf("corrupt", knownSettings(own, name));
  const used = await buckets.usedBy(name);
  const { inherited } = directory.users.get(name)?.caller ?? {};
  return {
    name,
    ...stored.displayName && { displayName: stored.displayName },
    role,
    folder: `${name}/`,
    quota: settings?.quota ?? null,
    ...isUnreadable && { isUnreadable },
    ...settings === undefined && { isQuotaUnreadable: true },
    used,
    maySeed,
    grants: listedGrants(grants),
    ...inherited && { inherited: [...inherited] },
    groups: [...groups].flatMap(([group, { id }]) => stored.groups.includes(id) ? [group] : []),
    hasPassword: stored.password !== undefined,
    invitedUntil: invitation && await isOpenInvitation(stored, { accounts, now })
      ? invitation.expiresAt
      : null,
    madeAt,
    ...stored.suspendedAt !== undefined && { suspendedAt: stored.suspendedAt },
    requiresSecondFactor: stored.requiresSecondFactor === true,
    secondFactor: {
      isEnabled: stored.secondFactor !== undefined,
      isRequired: requiresSecondFactor(stored, loginPolicy),
      recoveryCodesLeft: stored.secondFactor?.recoveryHashes.length ?? 0,
    },
    failedLogins: await failures("password") + await failures("code"),
    ...stored.sso && (stored.sso.issuer === sso?.issuer || isRefused(stored, directory)) && {
      sso: {
        subject: stored.sso.subject,
        keysPauseAt: keysPauseAt(stored, sso) ?? null,
        ...isRefused(stored, directory) && { isRefused: true },
      },
    },
  };
}

function wordsOf(change: UserChange): string {
  const { role, password, quota, maySeed, grants, displayName } = change;
  const { suspended, requiresSecondFactor: isRequired, revokeKeys } = change;
  return [
    suspended !== undefined && (suspended ? "suspended" : "reinstated"),
    isRequired !== undefined && `second factor ${isRequired ? "required" : "optional"}`,
    revokeKeys && "keys revoked",
    displayName !== undefined && `display name "${tidyDisplayName(displayName) ?? ""}"`,
    role !== undefined && `role ${role}`,
    password !== undefined && "password set",
    quota !== undefined && (quota === null ? "no quota" : `quota ${formatSize(quota)}`),
    maySeed !== undefined && (maySeed ? "may seed" : "may not seed"),
    ...grantWords(grants),
  ].filter(Boolean).join(", ");
}
