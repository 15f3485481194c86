// The warnings before a change that takes access away or grants it widely. A form shows one and
// waits for consent. An API call that names the change is itself that consent.

import type { Access } from "./rights.ts";

/** A user or a group. */
interface Holder {
  readonly kind: "user" | "group";
  readonly name: string;
}

/** Revoking a key cannot be undone. `label` is the key's label or ID. */
export function keyLoss(label: string): string {
  return `You are about to revoke the key ${label}. Programs that use it lose access ` +
    "permanently, and links and keys that were created with it are revoked too.";
}

/** The warning for a change of a permission; undefined if it needs none. */
export function permissionWarning(
  { kind, name }: Holder,
  { folder, access }: { readonly folder: string; readonly access: Access | "none" },
): string | undefined {
  if (kind === "user" && folder === `${name}/` && access !== "write") {
    const loss = access === "none" ? "open" : "change";
    return `You are about to restrict the home folder of ${name}. They will be unable to ` +
      `${loss} their own files, and their computers will stop syncing them.`;
  }
  if (folder !== "" || access === "none") return undefined;
  const who = kind === "user" ? name : `every member of ${name}`;
  return `You are about to let ${who} ${access === "read" ? "read" : "read, change and delete"} ` +
    "all files of the pool, including other users' home folders.";
}

/** The warning for a role or a right that reaches all files; undefined if neither is given. */
export function privilegeWarning(
  name: string,
  { role, maySeed }: { readonly role?: string | undefined; readonly maySeed?: boolean | undefined },
): string | undefined {
  if (role === "admin") {
    return `You are about to make ${name} an admin. Admins can read, change and delete all files ` +
      "of the pool, and manage its users and nodes.";
  }
  if (!maySeed) return undefined;
  return `You are about to let ${name} seed from a browser tab. Such a tab can read all files of ` +
    "the pool, including other users' home folders.";
}

/** The warning for an admin who demotes or removes their own account. */
export function ownAccountLoss(change: "demote" | "remove"): string {
  return change === "demote"
    ? "You are about to give up your admin role. Only another admin or the admin token can " +
      "restore it."
    : "You are about to remove your own account. You will be logged out, and need another " +
      "account or the admin token to log in again.";
}
