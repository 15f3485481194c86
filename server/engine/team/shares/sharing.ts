// Gives a user or a group a right on one folder, for members too. A share is a right like those
// that admins give, and lies in the record of its holder. So it ends with that holder, and moves
// with its folder. whyNotShare() says who may change which.

import type { RightOrder, Sharing, UserChange } from "../../../../shared/api/people_answers.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { topOf } from "../../../../shared/base/paths.ts";
import { attachmentLine, isRight } from "../../../../shared/jobs/folders/attachment.ts";
import { folderOfRight } from "../../../../shared/access/people/account_forms.ts";
import {
  type Caller,
  controls,
  owns,
  sees,
  tokenHolder,
  whyNotShare,
} from "../../../../shared/access/people/rights.ts";
import { releaseAccess } from "../../jobs/folders/attachment_changes.ts";
import {
  attachmentsOf,
  type FolderPorts,
  revocableAttachments,
} from "../../jobs/folders/attachments.ts";
import { type OtherName, otherNamesOf, presentName } from "../../jobs/folders/rename_records.ts";
import {
  groupRecords,
  sharingId,
  sharingRecords,
  type StoredGroup,
  type StoredUser,
} from "../../access/people/account_records.ts";
import { removeGroup, requireGroup } from "../../access/people/groups.ts";
import {
  beginCommand,
  discardIfRejected,
  findCommand,
  finishCommand,
  listCommands,
  type PendingCommand,
  withAudit,
} from "../../access/people/pending_commands.ts";
import {
  assertAdmin,
  editUser,
  type GrantChange,
  grantsMax,
  makeFolders,
  type PeoplePorts,
  requireUser,
  timeOfGrants,
  withGrants,
} from "../../access/people/user_changes.ts";

type Grants = StoredUser["grants"];

/** The user or group that has a permission. */
interface Holder {
  readonly kind: "user" | "group";
  readonly name: string;
}

/** The permissions that a change removes. */
interface Revocation extends HolderChange {
  readonly revoked: Grants;
  /** The interrupted command that this one finishes. The audit entry names its author. */
  readonly resumes?: PendingCommand | undefined;
}

/** A change of one holder's permission on one folder. */
interface HolderChange {
  readonly holder: Holder;
  readonly folder: string;
  /** Returns the holder's permissions after the change. It throws if the change is not allowed. */
  readonly edit: (grants: Grants) => Grants;
}

/** Shares leave room in the record of their holder for keys, and for rights that admins give. */
const [sharesMax, shareBytesMax] = [80, 16_384];

/** The setting, and those with whom the caller can share. Who cannot share learns no names. */
export async function viewSharing({ accounts, caller }: PeoplePorts): Promise<Sharing> {
  const { users, groups, membersShare } = await accounts.directory();
  const wish = { folder: `${caller.name}/`, access: "read", membersShare } as const;
  if (whyNotShare(caller, wish) !== undefined) return { isOn: membersShare, users: [], groups: [] };
  return {
    isOn: membersShare,
    users: [...users.values()].filter(({ name }) => name !== caller.name)
      .map(({ name, stored: { displayName } }) => ({ name, ...displayName && { displayName } })),
    groups: [...groups.keys()],
  };
}

/** Allows or forbids new shares by members. Those that exist stay. @throws as assertAdmin() */
export async function switchSharing(ports: PeoplePorts, isOn: boolean): Promise<void> {
  assertAdmin(ports.caller);
  const deed = { action: isOn ? "sharing.on" : "sharing.off", subject: "" };
  await withAudit(
    ports,
    deed,
    () => ports.own.change(sharingRecords, { id: sharingId, edit: () => ({ isOn }) }),
  );
}

/**
 * Grants, changes or revokes one permission. During an unfinished rename, a permission that is
 * revoked or reduced changes on both names. @throws {SkyringError} forbidden, not_found, too_large
 */
export async function changeRight(
  ports: FolderPorts,
  order: RightOrder,
  resumes?: Revocation["resumes"],
): Promise<void> {
  const { caller, pool } = ports;
  const { user, group, access } = order;
  const [folder, name] = [checkedFolder(order), user ?? group ?? ""];
  const refusal = (code: SkyringError["code"], why: string) => {
    const what = access === "none" ? `revoke ${name}'s access to ${folder}` : `share ${folder}`;
    return new SkyringError(code, `Cannot ${what}: ${why}`, { data: { name: folder } });
  };
  const { membersShare } = await ports.accounts.directory();
  const change = { folder, access, membersShare, isOfCaller: user === (caller.name ?? null) };
  const assertAllowed = (present?: Grants[number]): void => {
    const why = whyNotShare(caller, { ...change, present });
    if (why !== undefined) throw refusal("forbidden", why);
  };
  // This comes first, so that a refusal tells nothing about names.
  assertAllowed();
  const { inherited = [] } = (await ports.accounts.directory()).users.get(user ?? "")?.caller ?? {};
  const isAdminChange = caller.role === "admin" && inherited.includes(folder);
  const isOwner = owns({ name: user, inherited: isAdminChange ? [] : inherited }, folder);
  if (isOwner && (access !== "none" || folder === `${user}/`)) {
    throw refusal("bad_setting", `it belongs to ${user}`);
  }
  if (access !== "none") {
    const { items } = await pool.entries({ prefix: folder, limit: 1, fresh: true });
    if (items.length === 0) throw refusal("not_found", "there is no such folder");
  }
  const holder: Holder = { kind: user === undefined ? "group" : "user", name };
  let { grants } = await requireHolder(ports, holder);
  if (access !== "none" && owns(caller, folder)) {
    grants = await evictDeletedShares(ports, {
      holder,
      grants,
      added: { folder, access, isShared: true },
    });
  }
  const others = await otherNamesOf(ports, folder);
  const givenAt = await timeOfGrants(ports, [{ folder, access }]);
  const edit = (known: Grants): Grants => {
    // A paused permission belongs to a deleted folder, so a share of the new folder replaces it.
    assertAllowed(known.find((one) => one.folder === folder && (!one.pause || access === "none")));
    const next = withGrants(known, [
      ...copiesOf(known, { caller, folder, others, access }).map((copy) => ({ ...copy, access })),
      { folder, access, isShared: owns(caller, folder) },
    ], givenAt);
    if (next.length <= known.length || !owns(caller, folder) || hasRoom(next)) return next;
    throw refusal(
      "too_large",
      `too many folders are shared with ${name} already: the limit is ${sharesMax}, or ` +
        `${shareBytesMax} bytes of names. Revoke one of those shares, ` +
        "remove a deleted shared folder from the trash, or share a parent folder instead",
    );
  };
  // Throws before the first write if the change is not allowed.
  const next = edit(grants);
  if (access === "none") {
    const revoked = grants.filter((grant) => !next.some((kept) => kept.folder === grant.folder));
    if (revoked.length > 0) return await revoke(ports, { holder, folder, edit, revoked, resumes });
    if (await resumeRevocation(ports, { holder, folder })) return;
    throw refusal("not_found", "no permission was granted on this folder");
  }
  await settleRevocation(ports, { holder, folder });
  const detail = `${holder.kind} ${name} may ${access}`;
  const deed = { action: "folder.share", subject: folder, detail };
  await withAudit(ports, deed, () => editGrants(ports, { holder, edit }));
  await makeFolders(pool, [{ folder, access }]);
}

/**
 * Runs an admin's change of a user or group. A share that it removes ends as in changeRight().
 * @throws as `apply`, and {SkyringError} forbidden, bad_name, no_quorum
 */
export async function changeHolder<Change extends Pick<UserChange, "grants">, Result>(
  ports: FolderPorts,
  { holder, change: given }: { readonly holder: Holder; readonly change: Change },
  apply: (change: Change) => Promise<Result>,
): Promise<Result> {
  const change = await withOtherNames(ports, { holder, change: given });
  if (!change.grants?.some(({ access }) => access === "none")) return await apply(change);
  const { grants = [] } = await undefinedIf("not_found", requireHolder(ports, holder)) ?? {};
  const last = new Map(change.grants.map(({ folder, access }) => [folderOfRight(folder), access]));
  const shares = grants.filter(({ folder, isShared }) => isShared && last.get(folder) === "none");
  // The change may still be refused, so the links and keys are revoked only afterwards.
  const revocations = shares.map(({ folder }) => ({ folder, shares: [folder] }));
  return await runRevocations(ports, { holder, revocations }, () => apply(change));
}

/** Removes a group, and revokes its shares as changeRight() does. @throws as removeGroup() */
export async function removeGroupAndShares(ports: FolderPorts, name: string): Promise<void> {
  assertAdmin(ports.caller);
  const losing = { kind: "group", name } as const;
  const { grants = [] } = await undefinedIf("not_found", requireHolder(ports, losing)) ?? {};
  const folders = grants.flatMap(({ folder, isShared }) => isShared ? folder : []);
  await revokeDependents(ports, { folders, losing });
  await removeGroup(ports, name);
  await revokeDependents(ports, { folders });
}

/**
 * How a user or group can still reach a folder or a part of it, as one line for each permission.
 * @throws {SkyringError} forbidden unless the caller could revoke that holder's share there
 */
export async function remainingAccess(
  ports: FolderPorts,
  order: Omit<RightOrder, "access">,
): Promise<string[]> {
  const [{ caller }, { user, group }] = [ports, order];
  const folder = checkedFolder({ ...order, access: "none" });
  if (caller.isLimited || !controls(caller, folder) && user !== (caller.name ?? null)) {
    throw new SkyringError(
      "forbidden",
      `Cannot list others' access to ${folder}: you do not own it`,
    );
  }
  const isAdmin = (await ports.accounts.directory()).users.get(user ?? "")?.caller.role === "admin";
  const held = (await attachmentsOf(ports, { folder, isSure: false, selectLinks: () => [] }))
    .filter((item) =>
      user === undefined
        ? item.kind === "group-right" && item.id === group
        : (isRight(item) || item.kind === "own-folder") && item.users?.includes(user)
    );
  return [...isAdmin ? [`${user} is an admin`] : [], ...held.map(attachmentLine)];
}

/**
 * Extends an admin's change of a user or group, so that a permission that it revokes or reduces
 * also changes on the folder's other name in an unfinished rename. It first finishes interrupted
 * revocations of the permissions that it grants.
 */
async function withOtherNames<Change extends Pick<UserChange, "grants">>(
  ports: FolderPorts,
  { holder, change }: { readonly holder: Holder; readonly change: Change },
): Promise<Change> {
  if (change.grants === undefined) return change;
  assertAdmin(ports.caller);
  const { grants = [] } = await undefinedIf("not_found", requireHolder(ports, holder)) ?? {};
  const added: GrantChange[] = [];
  for (const { access, ...given } of change.grants) {
    const folder = folderOfRight(given.folder);
    if (access !== "none") await settleRevocation(ports, { holder, folder });
    const others = await otherNamesOf(ports, folder);
    const copies = copiesOf(grants, { caller: ports.caller, folder, others, access });
    added.push(...copies.map((copy) => ({ folder: copy.folder, access })));
  }
  // The admin's own entries come last, so they take precedence.
  return { ...change, grants: [...added, ...change.grants] };
}

/**
 * If a user or group has no room for another share, revokes their oldest shares of folders that
 * have no files, trash or versions. Such shares are otherwise kept, so that a folder that is
 * deleted and recreated stays shared.
 * @returns the remaining permissions of the user or group
 */
async function evictDeletedShares(
  ports: FolderPorts,
  { holder, grants, added }: {
    readonly holder: Holder;
    readonly grants: Grants;
    readonly added: Grants[number];
  },
): Promise<Grants> {
  if (grants.some(({ folder }) => folder === added.folder)) return grants;
  let kept = grants;
  for (const share of grants.filter(({ isShared }) => isShared)) {
    if (kept.length < grantsMax && hasRoom([...kept, added])) break;
    const { folder } = share;
    if (!await ports.own.facts.isPurged(folder)) continue;
    const edit = (known: Grants): Grants =>
      known.filter((grant) => grant.folder !== folder || !grant.isShared);
    // Revoke with admin permissions, because another user may have created the share.
    await revoke({ ...ports, caller: tokenHolder }, { holder, folder, edit, revoked: [share] });
    kept = edit(kept);
  }
  return kept;
}

/** The other names of a folder whose permissions change with its own, during a rename. */
function copiesOf(
  grants: Grants,
  { caller, folder, others, access }: {
    readonly access: GrantChange["access"];
    readonly caller: Caller;
    readonly folder: string;
    readonly others: readonly OtherName[];
  },
): { readonly folder: string; readonly isShared: boolean }[] {
  const hasShare = grants.some((grant) => grant.folder === folder && grant.isShared);
  return others.flatMap((other) => {
    const copy = grants.find((grant) => grant.folder === other.folder);
    if (copy === undefined) {
      // The rename takes a permission that only one name has for a revoked one.
      const isShared = owns(caller, other.folder);
      const isNeeded = access !== "none" && (other.isNew || !other.hasAllFiles);
      return isNeeded && (isShared || caller.role === "admin")
        ? [{ folder: other.folder, isShared }]
        : [];
    }
    const isShared = copy.isShared === true;
    // The copy of a share in another top folder is stored as a permission from an admin.
    const isOfShare = topOf(other.folder) === topOf(folder) ? isShared : other.isNew && hasShare;
    return caller.role === "admin" || isOfShare ? [{ folder: other.folder, isShared }] : [];
  });
}

/**
 * Revokes permissions. The links and keys that depend on a share are revoked before the share, so
 * that no interruption leaves them for a later share to revive.
 */
async function revoke(
  ports: FolderPorts,
  { holder, folder, edit, revoked, resumes }: Revocation,
): Promise<void> {
  const shares = revoked.some(({ isShared }) => isShared) ? revoked.map((one) => one.folder) : [];
  await runRevocations(ports, { holder, revocations: [{ folder, shares, resumes }] }, async () => {
    await revokeDependents(ports, { folders: shares, losing: holder });
    await editGrants(ports, { holder, edit });
  });
}

/**
 * Runs the write that removes permissions, and then revokes what depended on those that were
 * shares. Pending commands let the pool finish that after a crash, before anyone can share again.
 */
async function runRevocations<Result>(
  ports: FolderPorts,
  { holder, revocations }: {
    readonly holder: Holder;
    readonly revocations:
      readonly (Pick<Revocation, "folder" | "resumes"> & { readonly shares: string[] })[];
  },
  write: () => Promise<Result>,
): Promise<Result> {
  const begun = await Array.fromAsync(revocations, async ({ folder, shares, resumes }) => {
    const namedAt = ports.own.clock.tick();
    const pending = await beginCommand(ports, {
      key: revocationKey({ holder, folder }),
      deed: { action: "folder.unshare", subject: folder, detail: `${holder.kind} ${holder.name}` },
      cleanup: shares,
      grant: { holderId: (await requireHolder(ports, holder)).id, namedAt },
    });
    return { ...resumes ?? pending, key: pending.key };
  });
  const result = await begun.reduce(
    (step, pending) => discardIfRejected(ports, { pending, refusals: [], step }),
    write(),
  );
  // The holder could create links and keys until that write.
  await revokeDependents(ports, { folders: revocations.flatMap(({ shares }) => shares) });
  for (const pending of begun) await finishCommand(ports, pending);
  return result;
}

/** Finishes a revocation whose permission is already gone. @returns whether there was one */
async function resumeRevocation(
  ports: FolderPorts,
  target: Omit<HolderChange, "edit">,
): Promise<boolean> {
  const pending = await findCommand(ports, revocationKey(target));
  if (pending === undefined) return false;
  await revokeDependents(ports, { folders: pending.cleanup });
  await finishCommand(ports, pending);
  return true;
}

/**
 * Finishes an interrupted revocation of a permission that is about to be granted again. Otherwise
 * the pool would finish it afterwards, and revoke the new permission.
 */
export async function settleRevocation(
  ports: FolderPorts,
  { holder, folder }: Omit<HolderChange, "edit">,
): Promise<void> {
  for (const pending of await listCommands(ports, "folder.unshare")) {
    const [, kind, name] = pending.key;
    const isOfHolder = kind === holder.kind && name === holder.name;
    if (!isOfHolder || pending.hasFailed) continue;
    if (await revokedFolderOf(ports, pending) !== folder) continue;
    await undefinedIf("not_found", finishRevocation(ports, pending));
    if (await findCommand(ports, pending.key) !== undefined) await finishCommand(ports, pending);
  }
}

/** Repeats an interrupted revocation. @throws {SkyringError} not_found if nothing is left to do */
export async function finishRevocation(ports: FolderPorts, pending: PendingCommand): Promise<void> {
  const { key: [, kind, name = ""], grant, entry } = pending;
  // The revocation does not apply to a new user or group with the same name. Without the holder's
  // ID, only the user's creation time can show that the name was reused.
  const user = kind === "user" ? await requireUser(ports.own, name) : undefined;
  const { id } = user ?? await requireGroup(ports.own, name);
  const isReused = grant.holderId === null ? (user?.madeAt ?? 0) > entry.at : id !== grant.holderId;
  if (isReused) return;
  const holder = kind === "user" ? { user: name } : { group: name };
  const folder = await revokedFolderOf(ports, pending);
  await changeRight(ports, { ...holder, folder, access: "none" }, pending);
}

/** The current name of a revocation's folder, which may have been renamed since it started. */
function revokedFolderOf(
  { own }: FolderPorts,
  { key: [, , , folder = ""], grant }: PendingCommand,
): Promise<string> {
  return presentName(own, { folder, at: grant.namedAt });
}

function revocationKey({ holder, folder }: Omit<HolderChange, "edit">): string[] {
  return ["folder.unshare", holder.kind, holder.name, folder];
}

/**
 * Revokes the links and keys in `folders` whose creators have no access there, or will have none
 * once `losing` has lost its permissions on those folders. Otherwise the next share would revive
 * them, and they would reveal each new name of the folder to their creators.
 */
async function revokeDependents(
  ports: FolderPorts,
  { folders, losing }: { readonly folders: readonly string[]; readonly losing?: Holder },
): Promise<void> {
  const remaining = (grants: Grants, { kind, name }: Holder) =>
    kind === losing?.kind && name === losing.name
      ? grants.filter((grant) => !folders.includes(grant.folder))
      : grants;
  for (const folder of folders) {
    const attached = await revocableAttachments(ports, folder);
    const { users, groups } = await ports.accounts.directory();
    const items = attached.filter((item) => {
      const maker = users.get(item.users?.[0] ?? "");
      if (maker === undefined || !["link", "file-link", "user-key"].includes(item.kind)) {
        return false;
      }
      const grants = [
        ...remaining(maker.stored.grants, { kind: "user", name: maker.name }),
        ...[...groups].filter(([, { id }]) => maker.stored.groups.includes(id))
          .flatMap(([name, group]) => remaining(group.grants, { kind: "group", name })),
      ];
      // Paused permissions count too, since a restore resumes them.
      return !sees({ ...maker.caller, grants }, item.folder);
    });
    await releaseAccess(ports, { items, from: folder });
  }
}

function requireHolder(
  { own }: FolderPorts,
  { kind, name }: Holder,
): Promise<StoredUser | StoredGroup> {
  return kind === "user" ? requireUser(own, name) : requireGroup(own, name);
}

async function editGrants(
  { own }: FolderPorts,
  { holder: { kind, name }, edit }: Omit<HolderChange, "folder">,
): Promise<void> {
  if (kind === "user") {
    await editUser(own, { name, edit: (known) => ({ ...known, grants: edit(known.grants) }) });
    return;
  }
  await own.changeIfThere(groupRecords, {
    id: name,
    edit: ({ group }) => ({ group: group && { ...group, grants: edit(group.grants) } }),
  });
}

function checkedFolder({ folder, user, group }: RightOrder): string {
  if ((user === undefined) === (group === undefined)) {
    throw new SkyringError("bad_setting", "Cannot change access: specify one user or one group");
  }
  // An empty variable in a script must not open the whole pool.
  if (folderOfRight(folder) !== "") return folderOfRight(folder);
  throw new SkyringError("bad_name", "Cannot change access: specify a folder");
}

function hasRoom(grants: Grants): boolean {
  const shares = grants.filter(({ isShared }) => isShared);
  return shares.length <= sharesMax && utf8Of(JSON.stringify(shares)).length <= shareBytesMax;
}
