// All users and groups as this node's catalog has them, in memory. So a request finds its caller
// without a quorum and without the disk.

import type { UserRow } from "../../../../shared/api/people_answers.ts";
import { limitedBy } from "../../../../shared/access/people/key_grants.ts";
import {
  type Caller,
  controls,
  type Grant,
  type Maker,
  may,
  owns,
} from "../../../../shared/access/people/rights.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import {
  defaultLoginPolicy,
  groupRecords,
  loginPolicyId,
  loginPolicyRecords,
  sharingId,
  sharingRecords,
  ssoId,
  ssoRecords,
  type StoredGroup,
  type StoredKey,
  type StoredLoginPolicy,
  type StoredSso,
  type StoredUser,
  userRecords,
} from "./account_records.ts";
import { compareReaders, type Permission } from "../../../../shared/access/people/past_rights.ts";
import type { PoolPorts, ReaderMove } from "../../files/pool_ports.ts";

/** A user with the rights of their groups. */
export interface KnownUser {
  readonly name: string;
  readonly stored: StoredUser;
  readonly caller: Caller;
  /** If true, `stored` has the readable fields, and the user counts as suspended. */
  readonly isUnreadable: boolean;
}

/** A user's name and record. */
export type NamedUser = Pick<KnownUser, "name" | "stored">;

export interface Directory {
  /** By name, in the order of the names. */
  readonly users: ReadonlyMap<string, KnownUser>;
  readonly groups: ReadonlyMap<string, StoredGroup>;
  /** By id, also the expired ones. */
  readonly keys: ReadonlyMap<string, { readonly user: KnownUser; readonly key: StoredKey }>;
  readonly sso: StoredSso | undefined;
  /** If true, nobody can tell whether passwords are allowed, or when linked users' keys pause. */
  readonly isSsoUnreadable: boolean;
  /** The groups whose records are unreadable. They have only their readable permissions. */
  readonly unreadableGroups: ReadonlySet<string>;
  readonly membersShare: boolean;
  readonly loginPolicy: StoredLoginPolicy;
  /** Whether the pool has ever had a user. */
  readonly isUsed: boolean;
}

/** Compares who reaches two names, for the pool's moves (files/pool_ports.ts). */
export function accessRules(
  accounts: { directory(): Promise<Directory> },
): Pick<PoolPorts, "losesReaders" | "losesWriters" | "gainsOwner" | "compareReaders"> {
  const someUser = async (test: (caller: Caller) => boolean) =>
    (await accounts.directory()).users.values().some(({ caller }) => test(caller));
  return {
    losesReaders: (from, to) =>
      someUser((user) => may(user, "read", from) && !may(user, "read", to)),
    losesWriters: (from, to) =>
      someUser((user) => (may(user, "write", from) || owns(user, from)) && !may(user, "read", to)),
    gainsOwner: (from, to) => someUser((user) => controls(user, to) && !controls(user, from)),
    async compareReaders({ folder, ...move }) {
      const directory = await accounts.directory();
      const members = directory.users.values().flatMap(({ caller }) =>
        caller.permissions ? [caller.permissions] : []
      );
      // A group counts even without members, because people can join it later.
      const readers = [...members, ...directory.groups.values().map(permissionsOf)];
      const carried = folder ? carriedPermissions(directory, folder) : [];
      return compareReaders(
        readers.map((own) => [
          ...own,
          ...carried.filter(({ holder }) => own.some((one) => one.holder === holder)),
        ]),
        move,
      );
    },
  };
}

/** The permissions that have moved with a folder, as they were under its old name. */
function carriedPermissions(
  { users, groups }: Directory,
  { from, to, isCarried = () => true }: NonNullable<ReaderMove["folder"]>,
): Permission[] {
  const [source, target] = [from.normalize("NFC"), to.normalize("NFC")];
  const holders = [
    ...users.values().map(({ name, stored }) => ["user-right", name, stored] as const),
    ...groups.entries().map(([name, group]) => ["group-right", name, group] as const),
  ];
  return holders.flatMap(([kind, id, holder]) => {
    const grants = holder.grants.filter(({ folder, access }) =>
      folder.startsWith(target) && isCarried({ kind, id, folder, access })
    );
    return permissionsOf({ id: holder.id, grants })
      .map((one) => ({ ...one, folder: source + one.folder.slice(target.length) }));
  });
}

function permissionsOf({ id, grants }: Pick<StoredGroup, "id" | "grants">): Permission[] {
  // File records name holders, so only a part of the ID is used.
  const holder = id.slice(-12);
  return grants.filter(({ pause }) => !pause)
    .map(({ folder, access, givenAt = 0 }) => (
      { folder, holder, givenAt, isReadOnly: access === "read" }
    ));
}

/**
 * The maker of something, with the rights that they have now through the key that they used. This
 * is the one rule by which what a credential makes ends with it. @returns undefined once it has
 */
export function callerOfMaker(
  directory: Directory,
  { maker, now }: { readonly maker: Maker; readonly now: number },
): Caller | undefined {
  const user = directory.users.get(maker.name);
  if (user?.stored.id !== maker.id) return undefined;
  const { role, demotedAt = 0 } = user.stored;
  if (maker.adminAt !== undefined && (role !== "admin" || maker.adminAt <= demotedAt)) {
    return undefined;
  }
  return maker.key === undefined ? user.caller : callerOfKey(directory, { id: maker.key, now });
}

/** Who comes with the key of a user; undefined if it does not work. */
export function callerOfKey(
  directory: Directory,
  { id, now }: { readonly id: string; readonly now: number },
): Caller | undefined {
  const { user, key } = directory.keys.get(id) ?? {};
  if (user === undefined || key === undefined || now >= (key.expiresAt ?? Infinity)) {
    return undefined;
  }
  if (!hasItsMaker(directory, { key, now })) return undefined;
  return { ...limitedBy(user.caller, key), keyId: id, expiresAt: key.expiresAt };
}

/** Whether the key of a user has not ended with its maker. */
export function hasItsMaker(
  directory: Directory,
  { key: { maker }, now }: { readonly key: StoredKey; readonly now: number },
): boolean {
  return maker === undefined || callerOfMaker(directory, { maker, now }) !== undefined;
}

/**
 * Whether the provider has refused a user, and has not admitted them since. That suspends them
 * until it does, or until an admin unlinks them or removes single sign-on.
 */
export function isRefused({ refusedAt, sso: link }: StoredUser, directory: Directory): boolean {
  const hasProvider = directory.sso !== undefined || directory.isSsoUnreadable;
  return hasProvider && link !== undefined && refusedAt !== undefined;
}

/** Whether an admin has suspended a user, or the provider refuses them. */
export function isLockedOut(user: StoredUser, directory: Directory): boolean {
  return user.suspendedAt !== undefined || isRefused(user, directory);
}

/** Whether a user is suspended, or acts through a key that a suspended user has created. */
export function isSuspended(
  directory: Directory,
  { name, key }: Pick<Maker, "name" | "key">,
): boolean {
  const user = directory.users.get(name)?.stored;
  if (user !== undefined && isLockedOut(user, directory)) return true;
  const maker = directory.keys.get(key ?? "")?.key.maker;
  return maker !== undefined && isSuspended(directory, maker);
}

/** The login policy in this node's catalog. An unreadable field has its strictest value. */
export async function readLoginPolicy(own: OwnRecords): Promise<StoredLoginPolicy> {
  const record = await own.peek(loginPolicyRecords, loginPolicyId, { tolerate: true });
  return record?.value ?? defaultLoginPolicy;
}

/** Includes paused permissions, so that whoever revokes all listed ones leaves none to resume. */
export function listedGrants(grants: StoredUser["grants"]): UserRow["grants"] {
  return grants.map(({ folder, access, pause }) => ({
    folder,
    access,
    ...pause && { isPaused: true },
  }));
}

/** The permissions that are in effect. */
function plainGrants(grants: StoredUser["grants"]): Pick<Grant, "folder" | "access">[] {
  return grants.filter(({ pause }) => !pause).map(({ folder, access }) => ({ folder, access }));
}

/** A group as one member has it, who keeps the permissions on the folders that they deleted. */
function withKeptGrants(group: StoredGroup, userId: string): StoredGroup {
  const grants = group.grants.map((grant) =>
    grant.pause?.keptFor === userId ? { ...grant, pause: undefined } : grant
  );
  return { ...group, grants };
}

/** Reads all of it. @throws as OwnRecords.all() */
export async function readDirectory(own: OwnRecords): Promise<Directory> {
  const tolerant = { tolerate: true };
  const [groups, unreadableGroups] = [new Map<string, StoredGroup>(), new Set<string>()];
  for await (const { id, value: { group }, isUnreadable } of own.all(groupRecords, tolerant)) {
    if (group !== null) groups.set(id, group);
    if (isUnreadable) unreadableGroups.add(id);
  }
  const ssoRecord = await own.peek(ssoRecords, ssoId, tolerant);
  const sso = ssoRecord?.isUnreadable ? undefined : ssoRecord?.value.sso ?? undefined;
  const records = await Array.fromAsync(own.all(userRecords, tolerant));
  const homes = records.flatMap(({ id, value }) => value.user === null ? [] : `${id}/`);
  const users = records.flatMap(({ id: name, value: { user }, ...record }): KnownUser[] => {
    if (user === null) return [];
    const { isUnreadable = false, madeAt } = record;
    const stored = isUnreadable ? { ...user, suspendedAt: user.suspendedAt ?? madeAt } : user;
    const { id, role, maySeed } = stored;
    const joined = [...groups.values()].filter((group) => stored.groups.includes(group.id))
      .map((group) => withKeptGrants(group, id));
    const grants = [stored, ...joined].flatMap((holder) => plainGrants(holder.grants));
    const rights = { role, grants, maySeed: maySeed || role === "admin", mayWrite: true };
    // The folder of a user has no other owner, even if its name once belonged to a removed one.
    const inherited = stored.grants.filter(({ folder, isInherited }) =>
      isInherited && !homes.some((home) => folder.startsWith(home))
    ).map(({ folder }) => folder);
    const heir = inherited.length > 0 && { inherited };
    const permissions = role === "admin" ? undefined : [stored, ...joined].flatMap(permissionsOf)
      .map((one) =>
        owns({ name, inherited }, one.folder) ? { ...one, givenAt: 0, isReadOnly: false } : one
      );
    const caller: Caller = { kind: "user", name, id, ...rights, ...heir, permissions };
    return [{ name, stored, caller, isUnreadable }];
  });
  return {
    users: new Map(users.map((user) => [user.name, user])),
    groups,
    keys: new Map(users.flatMap((user) => user.stored.keys.map((key) => [key.id, { user, key }]))),
    sso,
    isSsoUnreadable: ssoRecord?.isUnreadable === true,
    unreadableGroups,
    membersShare: (await own.peek(sharingRecords, sharingId, tolerant))?.value.isOn ?? true,
    loginPolicy: await readLoginPolicy(own),
    isUsed: records.length > 0 || Boolean(ssoRecord?.value.sso),
  };
}
