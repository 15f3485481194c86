// Groups: rights that several users share. A user's record names their groups by id, so a later
// group of the same name has no members.

import type { GroupChange, GroupRow } from "../../../../shared/api/people_answers.ts";
import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isAccountName } from "../../../../shared/access/people/account_forms.ts";
import { groupRecords, type StoredGroup } from "./account_records.ts";
import { listedGrants } from "./directory.ts";
import {
  amendCommand,
  beginCommand,
  findCommand,
  finishCommand,
  listCommands,
  type PendingCommand,
  withAudit,
} from "./pending_commands.ts";
import { randomId } from "../auth/credentials.ts";
import {
  assertAccountName,
  assertAdmin,
  editUser,
  grantWords,
  makeFolders,
  type PeoplePorts,
  requireUser,
  timeOfGrants,
  withGrants,
} from "./user_changes.ts";

/** All groups, by name. Only admins may ask. */
export async function listGroups(ports: PeoplePorts): Promise<readonly GroupRow[]> {
  assertAdmin(ports.caller, "read");
  const { groups } = await ports.accounts.directory();
  return await Promise.all(Array.from(groups, ([name, group]) => rowOf(ports, { name, group })));
}

/** Creates or changes a group. @throws {SkyringError} bad_name, not_found (a user), forbidden */
export async function changeGroup(
  ports: PeoplePorts,
  { name, add = [], remove = [], grants, follows }: GroupChange & { readonly name: string },
): Promise<GroupRow> {
  const { own } = ports;
  assertAdmin(ports.caller);
  assertAccountName(name);
  const [joining, leaving] = [await idsOf(own, add), await idsOf(own, remove)];
  const givenAt = await timeOfGrants(ports, grants);
  const made: StoredGroup = { id: randomId(), grants: withGrants([], grants, givenAt) };
  let group = made;
  const before = await undefinedIf("not_found", requireGroup(own, name));
  withGrants(before?.grants ?? [], grants); // Rejects invalid permissions before the first write.
  const detail = [
    ...add.map((user) => `${user} added`),
    ...remove.map((user) => `${user} removed`),
    ...grantWords(grants),
    ...follows ? [`follows ${JSON.stringify(follows)}`] : [],
  ].join(", ");
  const action = before === undefined ? "group.create" : "group.change";
  const cleanup = before === undefined ? [] : [before.id, ...leaving];
  const onlyRemoves = add.length === 0 && (grants ?? []).length === 0 && follows === undefined;
  const removalCount = onlyRemoves ? leaving.size : 0;
  await withAudit(ports, { action, subject: name, detail, cleanup, removalCount }, async () => {
    // Members leave first, so that an interruption never gives them the group's new permissions.
    if (before !== undefined) {
      for (const member of remove) await setMembership(own, { member, id: before.id, isIn: false });
    }
    await own.change(groupRecords, {
      id: name,
      edit(record) {
        const known = record?.group;
        group = known ? { ...known, grants: withGrants(known.grants, grants, givenAt) } : made;
        if (follows) group = { ...group, follows: [...follows] };
        return { group };
      },
    });
    await keepMembers(ports, { id: group.id, members: joining.difference(leaving) });
    for (const member of add.filter((user) => !remove.includes(user))) {
      await setMembership(own, { member, id: group.id, isIn: true });
    }
  });
  await makeFolders(ports.pool, grants);
  return await rowOf(ports, { name, group });
}

/**
 * Removes the members that an interrupted change of a group was to remove.
 * @returns whether that was the whole change
 */
export async function finishLeaving(
  { accounts, own }: PeoplePorts,
  { cleanup: [id = "", ...leaving], removalCount }: PendingCommand,
): Promise<boolean> {
  const members = [...(await accounts.directory()).users.values()]
    .filter(({ stored }) => leaving.includes(stored.id)).map(({ name }) => name);
  for (const member of members) {
    await undefinedIf("not_found", setMembership(own, { member, id, isIn: false }));
  }
  return members.length > 0 && members.length === removalCount;
}

/** Removes a group. Its members lose its rights. @throws {SkyringError} not_found, forbidden */
export async function removeGroup(ports: PeoplePorts, name: string): Promise<void> {
  assertAdmin(ports.caller);
  const key = ["group.remove", name];
  const group = await undefinedIf("not_found", requireGroup(ports.own, name));
  const deed = { action: "group.remove", subject: name };
  const pending = group === undefined
    ? await findCommand(ports, key)
    : await beginCommand(ports, { key, deed, cleanup: [group.id] });
  if (pending === undefined) throw noGroup(name);
  await ports.own.change(groupRecords, { id: name, edit: () => ({ group: null }) });
  await finishCommand(ports, pending);
}

/** The present record of a group, read through a quorum. @throws {SkyringError} not_found */
export async function requireGroup(own: PeoplePorts["own"], name: string): Promise<StoredGroup> {
  const group = isAccountName(name) ? (await own.get(groupRecords, name))?.value.group : undefined;
  if (group) return group;
  throw noGroup(name);
}

/** Keeps the pool from removing these members later, when it finishes an interrupted change. */
async function keepMembers(
  ports: PeoplePorts,
  { id, members }: { readonly id: string; readonly members: ReadonlySet<string> },
): Promise<void> {
  for (const pending of members.size === 0 ? [] : await listCommands(ports, "group.change")) {
    const cleanup = pending.cleanup.filter((one) => !members.has(one));
    if (cleanup[0] !== id || cleanup.length === pending.cleanup.length) continue;
    await amendCommand(ports, pending, { cleanup });
  }
}

/** @throws {SkyringError} not_found */
async function idsOf(own: PeoplePorts["own"], users: readonly string[]): Promise<Set<string>> {
  return new Set(await Array.fromAsync(users, async (name) => (await requireUser(own, name)).id));
}

function noGroup(name: string): SkyringError {
  return new SkyringError("not_found", `Cannot find group ${name}`, { data: { name } });
}

async function setMembership(
  own: PeoplePorts["own"],
  { member, id, isIn }: { readonly member: string; readonly id: string; readonly isIn: boolean },
): Promise<void> {
  const others = (ids: readonly string[]) => ids.filter((other) => other !== id);
  await editUser(own, {
    name: member,
    edit: (user) => ({
      ...user,
      groups: [...others(user.groups), ...isIn ? [id] : []],
      // From now on this membership is the admin's, and not the provider's.
      sso: user.sso && { ...user.sso, groups: others(user.sso.groups) },
    }),
  });
}

async function rowOf(
  { accounts }: PeoplePorts,
  { name, group }: { readonly name: string; readonly group: StoredGroup },
): Promise<GroupRow> {
  const { users, unreadableGroups } = await accounts.directory();
  const members = [...users.values()].filter(({ stored }) => stored.groups.includes(group.id));
  const { grants, follows } = group;
  const names = members.map((user) => user.name);
  const more = {
    ...follows && { follows },
    ...unreadableGroups.has(name) && { isUnreadable: true },
  };
  return { name, members: names, grants: listedGrants(grants), ...more };
}
