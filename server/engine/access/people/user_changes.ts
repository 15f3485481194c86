// What all changes of accounts share: who may order them, and how a user's record is changed.

import type { UserChange } from "../../../../shared/api/people_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  accountNameFor,
  accountNameRule,
  folderOfRight,
  isAccountName,
} from "../../../../shared/access/people/account_forms.ts";
import type { Caller, Grant } from "../../../../shared/access/people/rights.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import type { Pool } from "../../files/pool.ts";
import type { FormerKeys } from "../../cluster/membership/keyring.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { keyUseRecords, type StoredUser, userRecords, withKeysRevoked } from "./account_records.ts";
import type { Accounts } from "./accounts.ts";
import type { Buckets } from "../../files/buckets/bucket_rules.ts";
import type { Directory, NamedUser } from "./directory.ts";
import { keysPauseAt } from "../../../../shared/access/people/sso.ts";
import { randomId } from "../auth/credentials.ts";
import { privatePastFeature } from "../../../../shared/base/version.ts";

/** A node's accounts, and who asks. */
export interface PeoplePorts {
  readonly buckets: Pick<Buckets, "usedBy" | "freshUsage">;
  readonly accounts: Accounts;
  readonly caller: Caller;
  readonly own: OwnRecords;
  readonly pool: Pool;
  /** The pool's keys for access keys, the newest first. */
  readonly accessKeys: () => readonly Uint8Array[];
  readonly formerKeys: () => FormerKeys | undefined;
  readonly now: () => number;
}

/** A change of the rights on one folder. */
export type GrantChange = NonNullable<UserChange["grants"]>[number];

/** All rights of a user or group must fit into one record. */
export const grantsMax = 100;

/** Refuses everybody but admins. @throws {SkyringError} forbidden */
export function assertAdmin({ role, mayWrite }: Caller, access: Grant["access"] = "write"): void {
  if (role === "admin" && (mayWrite || access === "read")) return;
  throw new SkyringError("forbidden", "Cannot manage users: only admins can");
}

/** Refuses everybody but admins and this user. @throws {SkyringError} forbidden */
export function assertSelfOrAdmin(caller: Caller, name: string, access?: Grant["access"]): void {
  if (caller.name !== name) return assertAdmin(caller, access);
  if (!caller.isLimited) return;
  throw new SkyringError("forbidden", "Cannot manage this account with a restricted key");
}

/** The caller's user name. @throws {SkyringError} for the admin token or a restricted key */
export function accountNameOf(caller: Caller): string {
  if (caller.name === undefined) {
    const text = "This needs a user account, but you are logged in with the admin token";
    throw new SkyringError("bad_request", text, { data: { needs: "user" } });
  }
  assertSelfOrAdmin(caller, caller.name);
  return caller.name;
}

/** Refuses a name that no user or group can have. @throws {SkyringError} bad_name */
export function assertAccountName(name: string): void {
  if (isAccountName(name)) return;
  const hint = /\p{L}/u.test(name) ? `, such as ${accountNameFor(name)}` : "";
  throw new SkyringError("bad_name", `Cannot use this name: expected ${accountNameRule}${hint}`);
}

/** The present record of a user, read through a quorum. @throws {SkyringError} not_found */
export async function requireUser(own: OwnRecords, name: string): Promise<StoredUser> {
  const user = isAccountName(name) ? (await own.get(userRecords, name))?.value.user : undefined;
  if (user === undefined || user === null) throw noUser(name);
  return user;
}

/** Like requireUser(), for display: of an unreadable record, it returns the readable fields. */
export async function userToShow(
  { own, accounts }: Pick<PeoplePorts, "own" | "accounts">,
  name: string,
): Promise<NamedUser & { readonly isUnreadable?: boolean }> {
  const known = (await accounts.directory()).users.get(name);
  return known?.isUnreadable ? known : { name, stored: await requireUser(own, name) };
}

/**
 * Changes a user, so that no other change is lost. `edit` may run several times, and throw.
 * @returns what was stored @throws {SkyringError} not_found
 */
export async function editUser<Next extends StoredUser | null>(
  own: OwnRecords,
  { name, edit }: { readonly name: string; readonly edit: (user: StoredUser) => Next },
): Promise<Next> {
  let next = edit(await requireUser(own, name));
  await own.change(userRecords, {
    id: name,
    edit(record) {
      if (!record?.user) throw noUser(name);
      return { user: next = edit(record.user) };
    },
  });
  return next;
}

/** Like editUser(), and with `revokeKeys` it revokes all of the user's keys in the same write. */
export async function editUserAndKeys(
  own: OwnRecords,
  { name, edit, revokeKeys }: {
    readonly name: string;
    readonly edit: (user: StoredUser) => StoredUser;
    readonly revokeKeys: boolean | undefined;
  },
): Promise<StoredUser> {
  if (!revokeKeys) return await editUser(own, { name, edit });
  const { keys } = await requireUser(own, name);
  const stored = await editUser(own, { name, edit: (user) => withKeysRevoked(edit(user)) });
  await Promise.allSettled(keys.map(({ id }) => own.remove(keyUseRecords, id)));
  return stored;
}

/** The user without their single sign-on account, and without the groups that the provider gave. */
export function withoutSsoLink(
  user: StoredUser,
  { directory, now }: { readonly directory: Directory; readonly now: number },
): StoredUser {
  const keysPaused = now >= (keysPauseAt(user, directory.sso) ?? Infinity) || undefined;
  // Whoever was linked before must not stay logged in.
  const ended = user.sso && { sessionKey: randomId(), groups: ownGroups(user) };
  return { ...user, sso: undefined, keysPaused, refusedAt: undefined, ...ended };
}

/** The groups to which an admin has added a user. The provider does not take these away. */
export function ownGroups({ groups, sso }: StoredUser): string[] {
  return groups.filter((id) => !sso?.groups.includes(id));
}

/** The time for the permissions that `changes` give; undefined if they only revoke. */
export async function timeOfGrants(
  ports: PeoplePorts,
  changes: readonly GrantChange[] = [],
): Promise<number | undefined> {
  return changes.every(({ access }) => access === "none")
    ? undefined
    : await timeOfNewAccess(ports);
}

/** Returns a time that is later than every deletion that any node has confirmed. */
export async function timeOfNewAccess({ own, pool }: PeoplePorts): Promise<number> {
  await own.useFeature(privatePastFeature);
  await pool.find([]);
  return own.clock.tick();
}

/**
 * Permissions after changes. New ones, and those raised to write access, get the time `givenAt`.
 * @throws {SkyringError} bad_name, forbidden, too_large
 */
export function withGrants(
  grants: StoredUser["grants"],
  changes: readonly (GrantChange & { readonly isShared?: boolean })[] = [],
  givenAt = 0,
): StoredUser["grants"] {
  const next = new Map(grants.map((grant) => [grant.folder, grant]));
  for (const { access, isShared, ...change } of changes) {
    const folder = folderOfRight(change.folder);
    if (access === "none") next.delete(folder);
    else if (access !== "write" || !next.get(folder)?.isInherited) {
      // A paused permission belongs to a deleted folder.
      const known = next.get(folder);
      const isRaised = known?.access === "read" && access === "write";
      const time = known && !known.pause && !isRaised ? known.givenAt : givenAt;
      next.set(folder, {
        folder,
        access,
        ...isShared && { isShared },
        ...time && { givenAt: time },
      });
    }
  }
  if (next.size > grantsMax && next.size > grants.length) {
    throw new SkyringError(
      "too_large",
      `Cannot grant permissions on more than ${grantsMax} folders: revoke some, grant access to ` +
        "a parent folder instead, or use another group",
    );
  }
  return [...next.values()];
}

/** Creates the folders that rights are given on, so that people find them while they are empty. */
export async function makeFolders(pool: Pool, changes: readonly GrantChange[] = []): Promise<void> {
  for (const change of changes.filter(({ access }) => access !== "none")) {
    await keepFolder(folderOfRight(change.folder).slice(0, -1), pool, { implied: true });
  }
}

/** Changes of rights, for the audit log. */
export function grantWords(changes: readonly GrantChange[] = []): string[] {
  return changes.map(({ folder, access }) =>
    `${access === "none" ? "no access" : access} on ${folderOfRight(folder) || "/"}`
  );
}

/** The error for a name that no user has. */
export function noUser(name: string): SkyringError {
  return new SkyringError("not_found", `Cannot find user ${name}`, { data: { name } });
}
