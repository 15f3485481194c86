// Who asks, and the one rule for what they may do with a name. Rights are given on folders, hold
// for everything below, and only add up: no right takes another one away.

import { isOwnName } from "../names/own_names.ts";

/** An admin may do all that the admin token may. A member reaches only some folders. */
export const roles = ["admin", "member"] as const;
export type Role = typeof roles[number];

/** Who may write may also read. */
export const accessLevels = ["read", "write"] as const;
export type Access = typeof accessLevels[number];

/** A right on a folder. */
export interface Grant {
  /** With its last slash, in NFC. "" is the whole pool. */
  readonly folder: string;
  readonly access: Access;
}

/** Who makes a request, with the rights that they have now. */
export interface Caller {
  /** undefined for the admin token. */
  readonly name?: string | undefined;
  /** A later user of the same name has another id. undefined for the admin token. */
  readonly id?: string | undefined;
  readonly role: Role;
  /** Those of the user and of their groups. */
  readonly grants: readonly Grant[];
  /** A tab that seeds can read every block of the pool. */
  readonly maySeed: boolean;
  /** False with a key that only reads. */
  readonly mayWrite: boolean;
  /** True with a key that has fewer rights than its user. It cannot make keys or passwords. */
  readonly isLimited?: boolean | undefined;
}

/** What a key takes away from the rights of its user. */
export interface KeyLimits {
  readonly access: Access;
  /** undefined: all folders of its user. */
  readonly folder?: string | undefined;
}

/** Whoever has the admin token. */
export const tokenHolder: Caller = { role: "admin", grants: [], maySeed: true, mayWrite: true };

/** Whether a caller may read or change a name. For a prefix, that holds for all names below it. */
export function may(caller: Caller, access: Access, name: string): boolean {
  if (access === "write" && !caller.mayWrite) return false;
  if (caller.role === "admin") return true;
  if (isOwnName(name)) return false;
  const composed = name.normalize("NFC");
  return caller.grants.some((grant) =>
    composed.startsWith(grant.folder) && (access === "read" || grant.access === "write")
  );
}

/**
 * The prefixes that hold all readable names below a prefix. None lies in another.
 * @returns them in the order of lists, which is that of code points
 */
export function readableBelow(caller: Caller, prefix: string): readonly string[] {
  if (may(caller, "read", prefix)) return [prefix];
  const folders = [...new Set(caller.grants.map(({ folder }) => folder))]
    .filter((folder) => folder.startsWith(prefix) && !isOwnName(folder));
  return folders
    .filter((folder) => !folders.some((other) => other !== folder && folder.startsWith(other)))
    .sort(compareAsListed);
}

/** Whether a caller may read anything in a folder. The way to their own folders is no secret. */
export function sees(caller: Caller, folder: string): boolean {
  return folder === "" || readableBelow(caller, folder).length > 0;
}

/** A caller who comes with a key. The result never has a right that the user lacks. */
export function limitedBy(caller: Caller, { access, folder }: KeyLimits): Caller {
  const mayWrite = caller.mayWrite && access === "write";
  if (folder === undefined) return mayWrite ? caller : { ...caller, mayWrite, isLimited: true };
  const all: readonly Grant[] = caller.role === "admin"
    ? [{ folder: "", access: "write" }]
    : caller.grants;
  const grants = all.flatMap((grant): Grant[] => {
    if (grant.folder.startsWith(folder)) return [grant];
    return folder.startsWith(grant.folder) ? [{ folder, access: grant.access }] : [];
  });
  return { ...caller, role: "member", grants, maySeed: false, mayWrite, isLimited: true };
}

/** Compares two names as the catalog orders them, by their bytes in UTF-8. */
export function compareAsListed(one: string, other: string): number {
  for (let at = 0; at < one.length && at < other.length; at++) {
    const difference = (one.codePointAt(at) ?? 0) - (other.codePointAt(at) ?? 0);
    if (difference !== 0) return difference;
  }
  return one.length - other.length;
}
