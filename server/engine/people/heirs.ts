// Ownership of a removed user's folders. It is a flag on the heir's write permission, and has no
// effect while a user has the folder's name.

import { undefinedIf } from "../../../shared/base/errors.ts";
import { topFolderOf } from "../../../shared/files/quota.ts";
import type { StoredUser } from "./account_records.ts";
import { editUser, type PeoplePorts } from "./user_changes.ts";

/** A user's home folder, and the inherited folders that they still own. */
export async function inheritableFolders(
  { accounts }: PeoplePorts,
  { name, grants }: { readonly name: string; readonly grants: StoredUser["grants"] },
): Promise<string[]> {
  const { users } = await accounts.directory();
  const inherited = grants.filter(({ folder, isInherited }) =>
    isInherited && !users.has(topFolderOf(folder) ?? "")
  );
  return [`${name}/`, ...inherited.map(({ folder }) => folder)];
}

/** Makes a user the owner of folders on which they have write permission. */
export async function markInherited(
  { own }: PeoplePorts,
  { heir, folders }: { readonly heir: string; readonly folders: readonly string[] },
): Promise<void> {
  await editUser(own, {
    name: heir,
    edit: (user) => ({
      ...user,
      grants: user.grants.map((grant) =>
        folders.includes(grant.folder) ? { ...grant, isInherited: true } : grant
      ),
    }),
  });
}

/**
 * Call this before the owner of a home folder is removed. Otherwise the heir of an earlier user of
 * that name, or of an interrupted removal, would own the folder again.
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
