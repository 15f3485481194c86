// Who asks, and the one rule for what they may do with a name. Every credential becomes a Caller.
// Grants hold for all names that begin with their prefix, and only add up: none takes another away.

import { isOwnName } from "../../names/own_names.ts";
import type { Permission } from "./past_rights.ts";

/** An admin may do all that the admin token may. A member reaches only some folders. */
export const roles = ["admin", "member"] as const;
export type Role = typeof roles[number];

/** Who may write may also read. */
export const accessLevels = ["read", "write"] as const;
export type Access = typeof accessLevels[number];

/** `replace` also covers the tags, headers and copies of a file, and `delete` its old versions. */
export const actions = ["list", "read", "create", "replace", "delete"] as const;
export type Action = typeof actions[number];

/** A `user` comes with a login or with one of their keys. An `access-key` belongs to no user. */
export const callerKinds = ["stranger", "token", "read-token", "user", "access-key"] as const;

/** A right on a folder. */
export interface Grant {
  /** With its last slash, in NFC. "" is the whole pool. The grant of a key may have any prefix. */
  readonly folder: string;
  readonly access: Access;
  /** Only these actions; by default all that `access` includes. */
  readonly actions?: readonly Action[] | undefined;
  /** Whether a `*` before the first slash stands for any characters. */
  readonly isPattern?: boolean | undefined;
}

/** Who makes a request, with the rights that they have now. */
export interface Caller {
  readonly kind: typeof callerKinds[number];
  /** Only a user has one. */
  readonly name?: string | undefined;
  /** A later user of the same name has another id. */
  readonly id?: string | undefined;
  /** The key that came with the request, and when it expires in ms. */
  readonly keyId?: string | undefined;
  readonly expiresAt?: number | undefined;
  /** The browser session that came with the request. */
  readonly sessionId?: string | undefined;
  readonly role: Role;
  /** Those of the user and of their groups, or of the key. */
  readonly grants: readonly Grant[];
  /** Of a member: decides which earlier versions they see, even if a key narrows `grants`. */
  readonly permissions?: readonly Permission[] | undefined;
  /** The folders of removed users that this user has inherited, each with its last slash. */
  readonly inherited?: readonly string[] | undefined;
  /** A tab that seeds can read every block of the pool. */
  readonly maySeed: boolean;
  /** False with a key that only reads. */
  readonly mayWrite: boolean;
  /** True with a key that has fewer rights than its user. It cannot make keys or passwords. */
  readonly isLimited?: boolean | undefined;
  /** True for an access key that may also change the settings of its buckets. */
  readonly isBucketAdmin?: boolean | undefined;
}

/** The user who has made a key, link, invitation or ticket, and the key that they used for it. */
export interface Maker {
  readonly id: string;
  readonly name: string;
  readonly key?: string | undefined;
  /** When they made it, in ms, if only an admin could. It then ends with that role. */
  readonly adminAt?: number | undefined;
}

/** Whoever has the admin token. */
export const tokenHolder: Caller = {
  kind: "token",
  role: "admin",
  grants: [],
  maySeed: true,
  mayWrite: true,
};

/** Whoever has the token that only reads. */
export const readTokenHolder: Caller = {
  ...tokenHolder,
  kind: "read-token",
  maySeed: false,
  mayWrite: false,
};

/** Whoever has shown nothing. */
export const stranger: Caller = { ...readTokenHolder, kind: "stranger", role: "member" };

const actionsOfAccess: Readonly<Record<Access, readonly Action[]>> = {
  read: ["list", "read"],
  write: actions,
};

/** Whether a caller may learn the whole lineage, from which older pools derived their keys. */
export function maySeeLineage({ role, mayWrite }: Caller): boolean {
  return role === "admin" && mayWrite;
}

/** What a grant allows. */
export function actionsOf({ access, actions }: Grant): readonly Action[] {
  return actions ?? actionsOfAccess[access];
}

/** Whether an action changes anything. */
export function isChange(action: Action): boolean {
  return !actionsOfAccess.read.includes(action);
}

/**
 * Whether a caller may do something with a name. For a prefix, that holds for all names below it.
 * `write` asks for all actions at once.
 */
export function may(caller: Caller, need: Action | "write", name: string): boolean {
  if (need === "write") return actions.every((action) => may(caller, action, name));
  if (isChange(need) && !caller.mayWrite) return false;
  if (caller.role === "admin") return true;
  if (isOwnName(name)) return false;
  const composed = name.normalize("NFC");
  return caller.grants.some((grant) => {
    const prefix = prefixAt(grant, composed);
    return prefix !== undefined && composed.startsWith(prefix) && actionsOf(grant).includes(need);
  });
}

/**
 * The prefixes that hold all names below a prefix with which a caller may do something. None lies
 * in another. Patterns are tried on the top folder of `prefix`, or if it has none, on `topFolders`.
 * @returns them in the order of lists, which is that of code points
 */
export function allowedBelow(
  caller: Caller,
  { action, prefix, topFolders = [] }: {
    readonly action: Action;
    readonly prefix: string;
    readonly topFolders?: readonly string[];
  },
): readonly string[] {
  if (may(caller, action, prefix)) return [prefix];
  const places = prefix.includes("/") ? [prefix] : ["", ...topFolders];
  const all = caller.grants.filter((grant) => actionsOf(grant).includes(action))
    .flatMap((grant) => places.flatMap((place) => prefixAt(grant, place) ?? []));
  const found = [...new Set(all)].filter((one) => one.startsWith(prefix) && !isOwnName(one));
  return found
    .filter((one) => !found.some((other) => other !== one && one.startsWith(other)))
    .sort(compareAsListed);
}

/** Whether a caller may do anything in a folder. The way to their own folders is no secret. */
export function sees(caller: Caller, folder: string): boolean {
  // The top folder's page calls this for every share in the pool, so it avoids building the sorted
  // lists of allowedBelow().
  const isInside = (grant: Grant): boolean => {
    const prefix = prefixAt(grant, folder.includes("/") ? folder : "");
    return prefix?.startsWith(folder) === true && !isOwnName(prefix) &&
      actions.some((action) => actionsOf(grant).includes(action));
  };
  return folder === "" || caller.grants.some(isInside) ||
    actions.some((action) => may(caller, action, folder));
}

/** The prefix of a grant in the top folder of a name; undefined if its pattern does not fit. */
export function prefixAt({ folder, isPattern }: Grant, name: string): string | undefined {
  if (!isPattern) return folder;
  const [end, slash] = [name.indexOf("/"), folder.indexOf("/")];
  const top = name.slice(0, end);
  return end > 0 && fits(top, folder.slice(0, slash)) ? top + folder.slice(slash) : undefined;
}

function fits(text: string, pattern: string): boolean {
  const [first = "", ...parts] = pattern.split("*");
  const last = parts.pop() ?? "";
  let at = first.length;
  for (const part of parts) {
    const found = text.indexOf(part, at);
    if (found === -1) return false;
    at = found + part.length;
  }
  return text.startsWith(first) && text.endsWith(last) && at <= text.length - last.length;
}

/** Whether it is a user who is no admin. */
export function isMember({ kind, role }: Caller): boolean {
  return kind === "user" && role !== "admin";
}

/** Whether a caller may change who can read their buckets, and how long the data stays. */
export function managesBuckets({ role, mayWrite, isBucketAdmin }: Caller): boolean {
  return mayWrite && (role === "admin" || isBucketAdmin === true);
}

/** The own folder of a member; undefined for all others. */
export function homeOf(caller: Caller): string | undefined {
  return isMember(caller) ? `${caller.name}/` : undefined;
}

/** Whether a name is in the caller's own folder or in an inherited one, or is such a folder. */
export function owns(
  { name: user, inherited = [] }: Pick<Caller, "name" | "inherited">,
  name: string,
): boolean {
  return user !== undefined && [`${user}/`, ...inherited].some((home) => name.startsWith(home));
}

/** Whether a caller has the last word on what colleagues do with a name: their links and trash. */
export function controls(caller: Caller, name: string): boolean {
  return caller.role === "admin" || owns(caller, name);
}

/** Whether a caller may list and revoke a link: their own, or any into a folder they control. */
export function mayRevokeLink(
  caller: Caller,
  { folder, isOwn }: { readonly folder: string; readonly isOwn: boolean },
): boolean {
  // The address of a link has all permissions of its maker, and a restricted key has fewer.
  return !caller.isLimited && (isOwn || controls(caller, folder));
}

/** A change of the right that a user or group has on a folder. */
export interface RightChange {
  readonly folder: string;
  readonly access: Access | "none";
  /** The right that they have there now. `isShared`: the folder's owner gave it, and no admin. */
  readonly present?: { readonly isShared?: boolean | undefined } | undefined;
  /** Whether the right is the caller's own. */
  readonly isOfCaller?: boolean;
  /** The setting of the pool. */
  readonly membersShare: boolean;
}

/**
 * Why a caller may not make such a change; undefined if they may. A member shares only what is in
 * their own folder. Its owner and its holder can always end a share.
 */
export function whyNotShare(caller: Caller, change: RightChange): string | undefined {
  const { folder, access, present, isOfCaller, membersShare } = change;
  if (caller.isLimited || !caller.mayWrite) return "a restricted key cannot change permissions";
  if (caller.role === "admin") return undefined;
  const ends = access === "none";
  if (!owns(caller, folder) && !(ends && isOfCaller)) {
    return "members can share only from their own folder";
  }
  if (present !== undefined && !present.isShared) return "an admin granted this permission";
  if (ends) return undefined;
  if (!membersShare) return "an admin has disabled sharing by members";
  return may(caller, "write", folder) ? undefined : "you do not have write access there";
}

/** What the things that a caller makes depend on; undefined if they outlive the credential. */
export function makerOf(
  { id, name = "", keyId: key }: Caller,
  adminAt?: number,
): Maker | undefined {
  return id === undefined ? undefined : { id, name, key, adminAt };
}

/** The expiry of something that a caller makes, which is no later than that of their key. */
export function expiryWithin<Wish extends number | undefined>(
  { expiresAt }: Pick<Caller, "expiresAt">,
  wish: Wish,
): Wish | number {
  return expiresAt !== undefined && expiresAt < (wish ?? Infinity) ? expiresAt : wish;
}

/** Compares two names as the catalog orders them, by their bytes in UTF-8. */
export function compareAsListed(one: string, other: string): number {
  for (let at = 0; at < one.length && at < other.length; at++) {
    const difference = (one.codePointAt(at) ?? 0) - (other.codePointAt(at) ?? 0);
    if (difference !== 0) return difference;
  }
  return one.length - other.length;
}
