// Ownership of a removed user's folders. It is a flag on the heir's write permission, and has no
// effect while a user has the folder's name.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { topFolderOf } from "../../../../shared/base/paths.ts";
import type { StoredUser } from "./account_records.ts";
import { storeAuditEntry } from "./audit.ts";
import { isLockedOut } from "./directory.ts";
import type { Bequest, PendingCommand } from "./pending_commands.ts";
import {
  editUser,
  type GrantChange,
  grantWords,
  makeFolders,
  type PeoplePorts,
  requireUser,
  withGrants,
} from "./user_changes.ts";

/**
 * Lists what an heir gets: the user's home folder, and the inherited folders that they still own.
 * @throws {SkyringError} not_found, conflict (the heir is suspended), too_large (the heir would
 * have too many permissions)
 */
export async function planBequest(
  { accounts, own }: PeoplePorts,
  { name, user, heir }: { readonly name: string; readonly user: StoredUser; readonly heir: string },
): Promise<Bequest> {
  const [directory, stored] = [await accounts.directory(), await requireUser(own, heir)];
  if (isLockedOut(stored, directory)) {
    const text = `Cannot give ${name}/ to ${heir}: ${heir} is suspended, and could not manage it`;
    throw new SkyringError("conflict", text, { data: { name: heir } });
  }
  const [{ users }, { id, grants }] = [directory, stored];
  const inherited = user.grants.filter(({ folder, isInherited }) =>
    isInherited && !users.has(topFolderOf(folder) ?? "")
  );
  const folders = [`${name}/`, ...inherited.map(({ folder }) => folder)];
  withGrants(grants, writeGrants(folders));
  return { heir, heirId: id, userId: user.id, folders };
}

/**
 * Gives the heir of a removal their folders, if there is one. A repeat changes nothing, so it does
 * not restore a permission that was revoked in between.
 */
export async function bequeath(
  { accounts, own, pool }: PeoplePorts,
  { bequest, auditId, entry }: PendingCommand,
): Promise<void> {
  if (bequest === undefined) return;
  const { heir: name, heirId, userId, folders } = bequest;
  const edit = (user: StoredUser): StoredUser => {
    if (user.id !== heirId || user.inheritedFrom === userId) return user;
    const grants = withGrants(user.grants, writeGrants(folders))
      .map((grant) => folders.includes(grant.folder) ? { ...grant, isInherited: true } : grant);
    return { ...user, grants, inheritedFrom: userId };
  };
  const heir = await undefinedIf("not_found", editUser(own, { name, edit }));
  if (heir?.id !== heirId) return;
  const detail = grantWords(writeGrants(folders)).join(", ");
  const change = { ...entry, action: "user.change", subject: name, detail };
  await storeAuditEntry(accounts, { auditId: `${auditId}-heir`, entry: change });
  await makeFolders(pool, writeGrants(folders));
}

/**
 * Call this before the owner of a home folder is removed. Otherwise the heir of an earlier user of
 * that name would own the folder again.
 */
export async function dropEarlierHeirs(
  { accounts, own }: PeoplePorts,
  home: string,
): Promise<void> {
  const isStale = ({ folder, isInherited }: StoredUser["grants"][number]): boolean =>
    isInherited === true && folder.startsWith(home);
  const edit = (user: StoredUser): StoredUser => ({
    ...user,
    grants: user.grants.map((grant) =>
      isStale(grant) ? { folder: grant.folder, access: grant.access } : grant
    ),
  });
  for (const { name, stored } of (await accounts.directory()).users.values()) {
    if (stored.grants.some(isStale)) await undefinedIf("not_found", editUser(own, { name, edit }));
  }
}

function writeGrants(folders: readonly string[]): GrantChange[] {
  return folders.map((folder) => ({ folder, access: "write" }));
}
