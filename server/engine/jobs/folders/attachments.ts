// Answers "what is attached to this folder, below it and above it?". Renames, deletions, the
// removal of a user and the views of a folder all ask here, so a new kind of attachment is added in
// this file and in attachment_changes.ts.

import {
  bucketRecords,
  type BucketSettings,
} from "../../../../shared/files/buckets/bucket_settings.ts";
import { overlaps, topOf } from "../../../../shared/base/paths.ts";
import { attachedWithin, type Attachment } from "../../../../shared/jobs/folders/attachment.ts";
import {
  pausedSettings,
  settingAttachments,
} from "../../../../shared/jobs/folders/folder_settings.ts";
import { formText, formWords } from "../../../../shared/upkeep/policies/form.ts";
import { policyRecords } from "../../../../shared/upkeep/policies/policy.ts";
import { folderOfGrant } from "../../../../shared/access/people/key_grants.ts";
import { type Caller, type Grant, prefixAt } from "../../../../shared/access/people/rights.ts";
import { type KeyPorts, keysNear, type MadeKey } from "../../access/auth/access_keys.ts";
import { linkRecords } from "../../access/links/link_records.ts";
import { callerOfKey, type Directory } from "../../access/people/directory.ts";
import type { PeoplePorts } from "../../access/people/user_changes.ts";
import { FolderLinks } from "./folder_links.ts";
import type { PausedAttachment } from "../../../../shared/jobs/folders/access_pause.ts";
import type { Pause, PausedFolder } from "../../../../shared/access/people/pause_records.ts";
import { isDerivedId } from "../../../../shared/formats/v0_11/derived_key.ts";
import { publicSince } from "../../../../shared/formats/fields/bucket_fields.ts";

/** A node's records, and who asks. `pool` applies the caller's rights. */
export type FolderPorts = PeoplePorts & Pick<KeyPorts, "rootKey">;

type MaybePaused = Attachment & { readonly pause?: Pause };

interface AttachmentQuery {
  readonly folder: string;
  readonly isSure: boolean;
  /** The subfolders to search for access keys. By default, all of `folder` is searched. */
  readonly subtrees?: readonly string[];
  /** Selects which of the folder's share links to include. By default, all are included. */
  readonly selectLinks?: (links: FolderLinks) => Iterable<Attachment>;
}

/** The settings of buckets, indexed by their top-level folder if they have paused public access. */
const pausedBuckets = {
  ...bucketRecords,
  keysOf: ({ pausedPublic }: BucketSettings, id: string): string[] =>
    pausedPublic ? [`${id}/`] : [],
};

/**
 * Active attachments of a folder, of those below it and of those above it, the outermost first. The
 * caller's rights are not applied. With `isSure`, no change that any node has confirmed is missing.
 * @throws {SkyringError} no_quorum with `isSure`
 */
export async function attachmentsOf(
  ports: FolderPorts,
  { folder, isSure, subtrees = [folder], selectLinks = (links) => links.within(folder) }:
    AttachmentQuery,
): Promise<Attachment[]> {
  const { own, accounts, now } = ports;
  // Read the links first. With `isSure`, this read fetches the other nodes' latest changes, so the
  // lookups below see those changes too.
  const index = await own.index(linkRecords, { fresh: isSure, tolerate: true });
  const directory = await accounts.directory();
  const bucket = topOf(folder);
  const settings = bucket === ""
    ? undefined
    : await own.peek(bucketRecords, bucket, { tolerate: !isSure });
  const publicAt = settings &&
    publicSince(settings.value, await own.files.peek(bucketRecords.folder + bucket));
  const policies = await Array.fromAsync(own.all(policyRecords, { tolerate: true }));
  const links = new FolderLinks(index, { directory, now: now() });
  const selected = new Map(
    [...links.above(folder), ...selectLinks(links)].map((link) => [link.id, link]),
  );
  const accessKeys = await keysNear(keyPortsFor(ports), { folder, subtrees });
  const all: Attachment[] = [
    ...ofPeople(directory, { folder, now: now() }).filter(({ pause }) => !pause),
    ...ofAccessKeys(accessKeys, { asked: folder, caller: ports.caller }).filter(({ pause }) =>
      !pause
    ),
    ...[...selected.values()].sort((one, other) => one.id < other.id ? -1 : 1),
    ...settingAttachments(settings?.value ?? {}, bucket)
      .map((item) => item.id === "public" ? { ...item, showsSince: publicAt } : item),
    ...policies.filter(({ value }) => !value.isUnset).map(({ value }): Attachment => ({
      kind: "storage-policy",
      folder: value.folder,
      id: formText(value),
      text: `files are stored as ${formWords(value)}`,
    })),
  ];
  return all.filter((item) =>
    item.folder.startsWith(folder) || item.kind !== "file-link" && folder.startsWith(item.folder)
  ).sort((one, other) => one.folder < other.folder ? -1 : Number(one.folder > other.folder));
}

/** The paused access within a prefix and above it, from this node's catalog. */
export async function pausedAttachments(
  ports: FolderPorts,
  prefix: string,
): Promise<PausedAttachment[]> {
  const { own, accounts, now, caller } = ports;
  const index = await own.index(linkRecords, { tolerate: true });
  const directory = await accounts.directory();
  const accessKeys = await keysNear(keyPortsFor(ports), {
    folder: prefix,
    subtrees: [prefix],
    isPaused: true,
  });
  const buckets = await own.index(pausedBuckets, { tolerate: true });
  const all: MaybePaused[] = [
    ...ofPeople(directory, { folder: prefix, now: now() }),
    ...ofAccessKeys(accessKeys, { asked: prefix, caller }),
    ...new FolderLinks(index, { directory, now: now() }).paused(prefix),
    ...[...buckets.above(prefix), ...buckets.below(prefix)]
      .flatMap(({ id, value }) => pausedSettings(value, id)),
  ];
  return all.flatMap(({ pause, ...item }) => pause ? [{ ...item, pause }] : [])
    .filter(({ folder }) => overlaps(folder, prefix));
}

/** Active and paused attachments within a folder. A revocation must cover both. */
export async function revocableAttachments(
  ports: FolderPorts,
  folder: string,
): Promise<(Attachment | PausedAttachment)[]> {
  const active = await attachmentsOf(ports, { folder, isSure: true });
  return attachedWithin([...active, ...await pausedAttachments(ports, folder)], folder);
}

/** What the functions for access keys need. */
export function keyPortsFor(
  { accessKeys: poolKeys, formerKeys, accounts, own, now, rootKey }: FolderPorts,
): KeyPorts {
  return { own, accounts, poolKeys, formerKeys, now, rootKey };
}

function* ofPeople(
  directory: Directory,
  { folder: asked, now }: { readonly folder: string; readonly now: number },
): Generator<MaybePaused> {
  const { users, groups } = directory;
  const isNear = (folder: string): boolean => overlaps(folder, asked);
  for (const { name, stored, caller } of users.values()) {
    const user = { id: name, users: [name] };
    if (isNear(`${name}/`)) {
      yield { ...user, kind: "own-folder", folder: `${name}/`, text: `home folder of ${name}` };
    }
    for (const { folder, access, isShared, pause, givenAt = 0 } of stored.grants) {
      // The right on one's own folder is a part of it, and does not end by itself.
      if (folder === `${name}/` || !isNear(folder)) continue;
      const isHeir = caller.inherited?.includes(folder) === true;
      const text = `user ${name} may ${access}${isHeir ? " as its owner" : ""}`;
      const state = {
        ...isHeir ? { isInherited: true } : { showsSince: givenAt },
        ...pause && { pause },
      };
      yield { ...user, kind: "user-right", folder, access, isShared, text, ...state };
    }
    for (const key of stored.keys) {
      const { id, label } = key;
      const grants = (key.grants ?? []).filter(({ folder }) => folder !== "");
      if (grants.length === 0 || callerOfKey(directory, { id, now }) === undefined) continue;
      for (
        const place of placesOf(grants, { ...key, holder: `key "${label}" of ${name}`, asked })
      ) {
        yield { ...user, kind: "user-key", id, ...place };
      }
    }
  }
  for (const [id, group] of groups) {
    if (!group.grants.some(({ folder }) => isNear(folder))) continue;
    const members = [...users.values()].filter(({ stored }) => stored.groups.includes(group.id));
    const names = members.map(({ name }) => name);
    for (const { folder, access, isShared, pause, givenAt: showsSince = 0 } of group.grants) {
      const right = { kind: "group-right", id, folder, access, isShared, showsSince } as const;
      yield { ...right, users: names, text: `group ${id} may ${access}`, ...pause && { pause } };
      const { name } = members.find(({ stored }) => stored.id === pause?.keptFor) ?? {};
      if (name === undefined) continue;
      const text = `only ${name} of group ${id} may ${access}`;
      yield { ...right, users: [name], isKept: true, text };
    }
  }
}

/**
 * Where the grants of a key are attached. A pattern belongs to no folder, so it counts as attached
 * to the pool, if it fits the folder that was asked for.
 */
function placesOf(
  grants: readonly Grant[],
  { holder, asked, pausedFolders = [] }: {
    readonly holder: string;
    readonly asked: string;
    readonly pausedFolders?: readonly PausedFolder[] | undefined;
  },
): Pick<MaybePaused, "folder" | "access" | "text" | "terms" | "pause">[] {
  return grants.filter((grant) => asked === "" || prefixAt(grant, asked) !== undefined)
    .map((grant) => {
      const folder = folderOfGrant(grant);
      const rest = grant.folder.slice(folder.length);
      const what = (grant.actions?.join(", ") ?? grant.access) + (rest && ` below ${rest}`);
      const { pause } = pausedFolders.find((one) => one.folder === folder) ?? {};
      const terms = JSON.stringify([grant.actions ?? grant.access, rest]);
      const text = `${holder} may ${what}`;
      return { folder, access: grant.access, text, terms, ...pause && { pause } };
    });
}

/** Hides access key IDs from members, since only admins can manage those keys. */
function ofAccessKeys(
  keys: readonly MadeKey[],
  { asked, caller }: { readonly asked: string; readonly caller: Caller },
): MaybePaused[] {
  return keys.flatMap(({ id, ...rights }) => {
    const kind = isDerivedId(id) ? "derived-key" : "stored-key";
    const holder = caller.role === "admin" ? `access key ${id}` : "an access key";
    const places = placesOf(rights.grants, { ...rights, holder, asked });
    return places.map((place): MaybePaused => ({ kind, id, ...place }));
  });
}
