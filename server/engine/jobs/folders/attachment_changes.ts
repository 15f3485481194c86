// Copies, moves and ends attachments in the records that hold them. Each change can be repeated, so
// an order that broke off does the same again. Nothing here checks the caller's rights.

import type { KeyFacts } from "../../../../shared/formats/records/access_key.ts";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import { movedName, parentOf, topOf } from "../../../../shared/base/paths.ts";
import {
  type Attachment,
  attachmentLine,
  isKey,
} from "../../../../shared/jobs/folders/attachment.ts";
import {
  settingsForBucket,
  settingsOfOldVersions,
  withPrefixMoved,
} from "../../../../shared/jobs/folders/folder_settings.ts";
import { folderOfGrant, isPatternPrefix } from "../../../../shared/access/people/key_grants.ts";
import { policyIdOf, policyRecords } from "../../../../shared/upkeep/policies/policy.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { chosenKeys } from "../../access/auth/stored_keys.ts";
import { revokeKey } from "../../access/auth/access_keys.ts";
import { changeSettings, currentSettings } from "../../files/buckets/settings.ts";
import { dropUploadsTo } from "../../files/buckets/uploads.ts";
import type { Pair } from "../bulk/work.ts";
import { linkRecords } from "../../access/links/link_records.ts";
import {
  groupRecords,
  keyUseRecords,
  type StoredUser,
  userRecords,
} from "../../access/people/account_records.ts";
import { type Caller, type Grant, owns } from "../../../../shared/access/people/rights.ts";
import { PolicyStore } from "../../upkeep/policies/policy_store.ts";
import { type FolderPorts, keyPortsFor, pausedAttachments } from "./attachments.ts";
import { isActive } from "../../../../shared/jobs/folders/access_pause.ts";
import type { PausedFolder } from "../../../../shared/access/people/pause_records.ts";

const auditedMax = 20;
const linksAtOnce = 16;

/** Gives the new name of a folder those of its attachments that can be on both names at once. */
export async function copyAttachments(
  ports: FolderPorts,
  { items, ...pair }: Pair & { readonly items: readonly Attachment[] },
): Promise<void> {
  const ids = items.filter(({ kind }) => kind === "setting").map(({ id }) => id);
  // The settings come first, so that nobody can store a file before its quota and lock are there.
  if (parentOf(pair.from) === "" && ids.length > 0) {
    const bucket = topOf(pair.to);
    const old = await currentSettings(ports.own, topOf(pair.from));
    // The trash follows the folder, so public access must not start earlier under the new name
    // than it did under the old one.
    const since = ids.includes("public") && { accessChangedAt: old.accessChangedAt };
    const edit = () => ({ ...settingsForBucket(old, { ids, bucket }), ...since });
    await changeSettings(ports, { bucket, edit });
  }
  await revokePausedGrants(ports, { ...pair, keys: items.filter(isKey) });
  for (const item of items) {
    const folder = movedName(item.folder, pair);
    if (item.kind === "storage-policy") await copyPolicy(ports, { from: item.folder, to: folder });
    else if (item.kind === "stored-key") {
      await editStoredKey(ports, item, (name) => [name, movedName(name, pair)]);
    } else if (item.kind === "user-key") {
      await changeUserKey(ports, item, (name) => [name, movedName(name, pair)]);
    } else if (item.kind === "user-right" || item.kind === "group-right") {
      await editGrants(
        ports,
        item,
        (grants) => withCopy(grants, { from: item.folder, to: folder }, ports.caller),
      );
    }
  }
}

/** A key's grant replaces its paused ones on the new name, whose pause would cover it too. */
async function revokePausedGrants(
  ports: FolderPorts,
  { keys, ...pair }: Pair & { readonly keys: readonly Attachment[] },
): Promise<void> {
  if (keys.length === 0) return;
  const items = (await pausedAttachments(ports, pair.to)).filter((paused) =>
    keys.some(({ kind, id, folder }) =>
      kind === paused.kind && id === paused.id && movedName(folder, pair) === paused.folder
    )
  );
  await releaseAccess(ports, { from: pair.to, items });
}

/**
 * Takes away who reaches a folder by its name. With `to`, keys, links and rules for a prefix go to
 * that name, and so do paused keys and public access. All else was copied before. Without `to`,
 * they end.
 */
export async function releaseAccess(
  ports: FolderPorts,
  { items, from, to, isReusedName = false }: {
    readonly items: readonly Attachment[];
    readonly from: string;
    readonly to?: string;
    /** Whether the new name had another folder's files or trash when the rename began. */
    readonly isReusedName?: boolean;
  },
): Promise<void> {
  const move = (name: string) => to === undefined ? [] : [movedName(name, { from, to })];
  // A link works by its maker's rights, so it must leave the old name before they do.
  const links = items.filter(({ kind }) => kind === "link" || kind === "file-link");
  if (to === undefined) await revokeLinks(ports, links);
  else await moveLinks(ports, links, { from, to, isReusedName });
  for (const key of items.filter(({ kind }) => kind === "user-key")) {
    await changeUserKey(ports, key, move);
  }
  for (const item of items) {
    const { kind, id, folder } = item;
    if (kind === "user-right" || kind === "group-right") {
      await editGrants(ports, item, (grants) => grants.filter((one) => one.folder !== folder));
    } else if (kind === "derived-key") await revokeKey(keyPortsFor(ports), id);
    else if (kind === "stored-key") {
      await editStoredKey(ports, item, isActive(item) ? () => [] : move);
    } else if (kind === "setting" && !isActive(item)) {
      await movePausedPublic(ports, { folder, to: move(folder)[0] });
    } else if (kind === "setting" && parentOf(from) !== "") {
      const edit = (settings: object) => withPrefixMoved(settings, { id, from, to });
      await changeSettings(ports, { bucket: topOf(from), edit });
    }
  }
}

/**
 * Ends what governs the files of a folder, once they are gone: storage policies, and the settings
 * of a top folder. A bucket that still has kept versions keeps what protects and expires them.
 */
export async function releaseSettings(
  ports: FolderPorts,
  { items, folder }: { readonly items: readonly Attachment[]; readonly folder: string },
): Promise<void> {
  const { own } = ports;
  for (const policy of items.filter(({ kind }) => kind === "storage-policy")) {
    await own.remove(policyRecords, policyIdOf(policy.folder));
  }
  if (parentOf(folder) !== "" || !items.some(({ kind }) => kind === "setting")) return;
  const bucket = topOf(folder);
  await dropUploadsTo(own, bucket);
  const hasVersions = await own.facts.hasVersions(folder, { isSure: true }) &&
    (await currentSettings(own, bucket)).versioning !== undefined;
  if (hasVersions) await changeSettings(ports, { bucket, edit: settingsOfOldVersions });
  else await own.remove(bucketRecords, bucket);
}

/** Attachments for an entry of the audit log, which must fit into one record; "" without any. */
export function auditWords(verb: string, items: readonly Attachment[]): string {
  const more = items.length > auditedMax ? ` and ${items.length - auditedMax} more` : "";
  const lines = items.slice(0, auditedMax).map(attachmentLine);
  return items.length === 0 ? "" : `${verb}: ${lines.join(", ")}${more}`;
}

/** A holder who has a right on the new folder already keeps the stronger one. */
function withCopy(
  grants: StoredUser["grants"],
  { from, to }: Pair,
  caller: Caller,
): StoredUser["grants"] {
  const old = grants.find(({ folder }) => folder === from);
  const present = grants.find(({ folder, pause }) => folder === to && !pause);
  if (old === undefined || present?.access === "write") return [...grants];
  // A share that an admin moves out of its owner's folder becomes a right like any other. And a
  // share never raises or replaces a right that an admin gave.
  const isOfAdmin = present !== undefined && !present.isShared;
  if (old.isShared && isOfAdmin) return [...grants];
  const hasSameOwner = topOf(from) === topOf(to) || owns(caller, from) && owns(caller, to);
  const isShared = hasSameOwner ? old.isShared : undefined;
  return [...grants.filter(({ folder }) => folder !== to), { ...old, folder: to, isShared }];
}

/** Edits the permissions of the user or group that has an attachment, if they still exist. */
export async function editGrants(
  ports: FolderPorts,
  { kind, id }: Attachment,
  edit: (grants: StoredUser["grants"]) => StoredUser["grants"],
): Promise<void> {
  if (kind === "user-right") {
    return await editUserIfThere(ports, id, (user) => ({ ...user, grants: edit(user.grants) }));
  }
  await ports.own.changeIfThere(groupRecords, {
    id,
    edit: ({ group }) => ({ group: group && { ...group, grants: edit(group.grants) } }),
  });
}

/** Edits a user's record, if they still exist. */
export async function editUserIfThere(
  { own }: FolderPorts,
  name: string,
  edit: (user: StoredUser) => StoredUser,
): Promise<void> {
  await own.changeIfThere(userRecords, {
    id: name,
    edit: ({ user }) => ({ user: user && edit(user) }),
  });
}

/** Gives a key's grants in one folder other prefixes, or none. */
function withPrefixes(
  grants: readonly Grant[],
  { folder, edit }: { readonly folder: string; readonly edit: (prefix: string) => string[] },
): Grant[] {
  const next = grants.flatMap((grant) => {
    if (folderOfGrant(grant) !== folder) return [grant];
    // In the new name of a top folder, a star would turn the grant into a pattern.
    const prefixes = edit(grant.folder).filter((one) =>
      one === grant.folder || !isPatternPrefix(one)
    );
    return prefixes.map((prefix) => ({ ...grant, folder: prefix }));
  });
  return [...new Map(next.map((grant) => [JSON.stringify(grant), grant])).values()];
}

/** A key that loses its last folder is revoked. */
async function changeUserKey(
  ports: FolderPorts,
  item: Attachment,
  edit: (prefix: string) => string[],
): Promise<void> {
  let isKept = true;
  await editUserIfThere(ports, item.users?.[0] ?? "", (user) => {
    const keys = user.keys.flatMap((key) => {
      if (key.id !== item.id || key.grants === undefined) return key;
      const move = { folder: item.folder, edit };
      const grants = withPrefixes(key.grants, move);
      return grants.length === 0 ? [] : { ...withPausesMoved(key, move), grants };
    });
    isKept = keys.some(({ id }) => id === item.id);
    return { ...user, keys };
  });
  if (!isKept) await ports.own.remove(keyUseRecords, item.id);
}

async function revokeLinks(ports: FolderPorts, links: readonly Attachment[]): Promise<void> {
  await forEachConcurrent(links, linksAtOnce, async ({ id }) => {
    const endedAt = ports.now();
    await ports.own.changeIfThere(linkRecords, { id, edit: (link) => ({ ...link, endedAt }) });
  });
}

/**
 * Points links to a folder's new name. The destination may have deleted files that a link never
 * showed. Such a link gets a new start time, so that restoring them needs confirmation.
 */
async function moveLinks(
  { own }: FolderPorts,
  links: readonly Attachment[],
  { isReusedName, ...pair }: Pair & { readonly isReusedName: boolean },
): Promise<void> {
  const move = (name: string): string => movedName(name, pair);
  await forEachConcurrent(links, linksAtOnce, async ({ id, folder, showsSince, fileId, picks }) => {
    const isExposing = showsSince !== undefined &&
      (await own.facts.lastDeletedAt(move(folder)) !== undefined ||
        isReusedName && await own.facts.hasCoveredTrash(move(folder)));
    const moved = isExposing && { movedAt: own.clock.tick() };
    // A file stays behind if its new name was taken meanwhile. Its link must still find it.
    const [name] = picks ?? [];
    const hasStayed = name !== undefined && fileId !== undefined &&
      await own.facts.hasFile(name, { id: fileId });
    await own.changeIfThere(linkRecords, {
      id,
      edit: (link) => ({
        ...link,
        ...moved,
        ...hasStayed && { location: link.location ?? name },
        folder: move(link.folder),
        names: link.names.map(move),
      }),
    });
  });
}

/** A key that loses its last folder is revoked. */
async function editStoredKey(
  { own }: FolderPorts,
  { id, folder }: Attachment,
  edit: (prefix: string) => string[],
): Promise<void> {
  const grantsAfter = ({ grants }: KeyFacts) => withPrefixes(grants, { folder, edit });
  const test = (key: KeyFacts) => grantsAfter(key).length === 0;
  // Revoking takes one write, so an interruption cannot leave a key without grants in the list.
  const known = await own.get(chosenKeys, id);
  if (known && test(known.value) && await own.removeIf(chosenKeys, { id, test })) return;
  await own.changeIfThere(chosenKeys, {
    id,
    edit: (key) => ({ ...withPausesMoved(key, { folder, edit }), grants: grantsAfter(key) }),
  });
}

/** The pause of a key's grants in a folder goes wherever `edit` puts those grants. */
function withPausesMoved<Key extends { readonly pausedFolders?: PausedFolder[] | undefined }>(
  key: Key,
  { folder, edit }: { readonly folder: string; readonly edit: (prefix: string) => string[] },
): Key {
  const moved = (key.pausedFolders ?? []).flatMap((one) =>
    one.folder === folder ? edit(folder).map((name) => ({ ...one, folder: name })) : one
  );
  return { ...key, pausedFolders: moved.length === 0 ? undefined : moved };
}

/** Gives the paused public access of a folder another name. Without `to`, it is removed. */
async function movePausedPublic(
  ports: FolderPorts,
  { folder, to }: { readonly folder: string; readonly to: string | undefined },
): Promise<void> {
  const { pausedPublic = [] } = await currentSettings(ports.own, topOf(folder));
  const part = pausedPublic.find((one) => one.folder === folder);
  if (part === undefined) return;
  const without = (settings: BucketSettings, name: string) =>
    settings.pausedPublic?.filter((one) => one.folder !== name) ?? [];
  if (to !== undefined) {
    const bucket = topOf(to);
    const { policy } = topOf(folder) === bucket
      ? withPrefixMoved(part, { id: "public", from: folder, to })
      : settingsForBucket(part, { ids: ["public"], bucket });
    const edit = (settings: BucketSettings) => ({
      pausedPublic: [...without(settings, to), { ...part, folder: to, policy }],
    });
    await changeSettings(ports, { bucket, edit });
  }
  await ports.own.changeIfThere(bucketRecords, {
    id: topOf(folder),
    edit(settings) {
      const left = without(settings, folder);
      return { ...settings, pausedPublic: left.length === 0 ? undefined : left };
    },
  });
}

/** The copy keeps `setAt`. Files with a form of their own refer to the policy by that time. */
async function copyPolicy({ own }: FolderPorts, { from, to }: Pair): Promise<void> {
  const store = new PolicyStore(own);
  const old = await store.get(from);
  if (old === undefined) return;
  // The job of an unfinished conversion knows the old name. The member on duty starts another.
  const conversion = old.conversion && { ...old.conversion, job: null };
  await store.set(
    to,
    (present) => present?.isUnset === false ? present : { ...old, folder: to, conversion },
  );
}
