// A new user or bucket must not inherit from an earlier one of that name. So its folder starts
// without rights, keys, links, public access and expiry, or the admin has seen them and agreed.

import * as v from "valibot";
import type { FormerAccess, NewUser, UserRow } from "../../../../shared/api/people_answers.ts";
import type { StoredUser } from "../../access/people/account_records.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import { addAccount, type Forced } from "../../access/people/users.ts";
import { isMember, tokenHolder } from "../../../../shared/access/people/rights.ts";
import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { isImplied, moveHeader } from "../../../../shared/files/file_labels.ts";
import {
  type Attachment,
  attachmentLine,
  isAccessKey,
  opensFolder,
} from "../../../../shared/jobs/folders/attachment.ts";
import { ownFolders } from "../../../../shared/names/own_names.ts";
import { type BucketPorts, removeBucket } from "../../files/buckets/buckets.ts";
import type { KnownFile } from "../../files/read_results.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { changeSettings } from "../../files/buckets/settings.ts";
import { auditWords, releaseAccess } from "./attachment_changes.ts";
import { type FolderPorts, pausedAttachments, revocableAttachments } from "./attachments.ts";
import { endChosen } from "./folder_removal.ts";
import { findPausable, pauseItems, resumeAccess } from "./paused_access.ts";

/** The deleted buckets for which access keys are left. The id of a record is the bucket's name. */
export const deletedBuckets = {
  folder: `${ownFolders.records}deleted-buckets/`,
  shape: v.object({}),
  safeValue: () => ({}),
} as const;

const namedMax = 5;

/** Creates a user. @throws as addAccount(); conflict if others reach the folder of that name */
export function addUser(
  ports: FolderPorts,
  wish: NewUser & Pick<StoredUser, "sso"> & Forced,
): Promise<UserRow> {
  const { name, formerAccess } = wish;
  const claimFolder = () => claim(ports, { name, formerAccess, what: "user" });
  return addAccount(ports, { ...wish, claimFolder });
}

/**
 * Runs `create` for a missing bucket. A key that was made for a bucket before the bucket itself is
 * meant for it. Keeping the keys of a deleted bucket resumes them.
 * @throws {SkyringError} conflict if keys of a deleted one are left
 */
export async function claimBucket(
  ports: FolderPorts,
  { name, formerAccess }: {
    readonly name: string;
    readonly formerAccess: FormerAccess | undefined;
  },
  create: () => Promise<void>,
): Promise<void> {
  if (await ports.own.peek(deletedBuckets, name, { tolerate: true }) === undefined) {
    return await create();
  }
  await claim(ports, { name, formerAccess, what: "bucket" });
  // The record of the deleted bucket goes last, so that a retry asks about its keys again.
  await create();
  const paused = (await pausedAttachments(ports, `${name}/`)).filter(isAccessKey);
  for (const [folder, items] of Map.groupBy(paused, (item) => item.folder)) {
    await resumeAccess(ports, { folder, items });
  }
  await ports.own.remove(deletedBuckets, name);
}

/**
 * Deletes a bucket if it is empty. `release` runs while the bucket still exists, so an interrupted
 * delete can be repeated and never leaves permissions on a free name. If it has ended the access to
 * the bucket, the markers that only kept shared folders visible go too.
 * @returns false if the bucket has files or versions @throws {SkyringError} no_quorum
 */
export async function deleteEmptyBucket(
  ports: BucketPorts,
  { bucket, release }: {
    readonly bucket: string;
    readonly release: () => Promise<boolean> | undefined;
  },
): Promise<boolean> {
  const [{ pool }, prefix, markers] = [ports, `${bucket}/`, new Array<string>()];
  for (let name = prefix;;) {
    const page = await pool.kept.list({ prefix, after: { name }, limit: 1, fresh: true });
    const [first] = page.items.flatMap((item) => item.kind === "version" ? item.version : []);
    if (first !== undefined && !isSpareMarker(first.file)) return false;
    requireWhole(page);
    if (first === undefined) break;
    markers.push(name = first.name);
  }
  const condition = { kind: "judged", allows: isSpareMarker } as const;
  for (const name of await release() ? markers : []) {
    const removal = pool.remove(name, { condition, isMarker: true });
    await undefinedIf((error) => hasCode(error, "not_found", "precondition_failed"), removal);
  }
  return await removeBucket(ports, bucket);
}

/**
 * Revokes the permissions, user keys and links on a bucket that is about to be deleted. Its access
 * keys are paused, except the caller's, since programs delete their bucket and create it again.
 * @returns false if the name stays in use
 */
export async function releaseBucket(ports: FolderPorts, name: string): Promise<boolean> {
  // The name is still in use: a member's delete leaves their folder, and a user keeps their own.
  if (isMember(ports.caller) || (await ports.accounts.directory()).users.has(name)) return false;
  const ends = (item: Attachment) =>
    opensFolder(item) && item.kind !== "setting" && !isAccessKey(item);
  const admin = { ...ports, caller: { ...tokenHolder, name: ports.caller.name } };
  const folder = `${name}/`;
  const keys = (await findPausable(admin, { folder })).pausable
    .filter((item) => isAccessKey(item) && item.id !== ports.caller.keyId);
  const { stay } = await endChosen(admin, { folder, ends });
  await pauseItems(admin, keys, { folder });
  if (stay.some(isAccessKey)) {
    await ports.own.change(deletedBuckets, { id: name, edit: () => ({}) });
  }
  return true;
}

/** An unfinished rename needs its markers. */
function isSpareMarker(file: KnownFile | undefined): boolean {
  return isImplied(file) && file?.headers?.[moveHeader] === undefined;
}

async function claim(
  ports: FolderPorts,
  { name, what, formerAccess }: {
    readonly name: string;
    readonly what: "user" | "bucket";
    readonly formerAccess: FormerAccess | undefined;
  },
): Promise<void> {
  if (formerAccess === "keep") return;
  const folder = `${name}/`;
  const matters = (item: Attachment) =>
    opensFolder(item) && item.kind !== "own-folder" ||
    item.kind === "setting" && item.id === "expiry";
  const found = (await revocableAttachments(ports, folder)).filter(matters);
  if (found.length === 0) return;
  if (formerAccess === "end") return await endFormer(ports, { name, found });
  const lines = found.map(attachmentLine);
  const more = lines.length > namedMax ? `; and ${lines.length - namedMax} more` : "";
  const text = `Cannot create ${what} ${name}: ${folder} has existing access or settings: ` +
    `${lines.slice(0, namedMax).join("; ")}${more}. Choose another name, or specify whether to ` +
    "keep or remove these";
  throw new SkyringError("conflict", text, { data: { formerAccess: lines } });
}

/** Versioning, locks and the quota stay: they protect the files that the folder may have. */
async function endFormer(
  ports: FolderPorts,
  { name, found }: { readonly name: string; readonly found: readonly Attachment[] },
): Promise<void> {
  const [folder, items] = [`${name}/`, found.filter(({ kind }) => kind !== "setting")];
  const deed = { action: "folder.detach", subject: folder, detail: auditWords("ended", found) };
  await withAudit(ports, deed, async () => {
    await releaseAccess(ports, { from: folder, items });
    if (items.length === found.length) return;
    const edit = () => ({
      policy: undefined,
      acl: undefined,
      website: undefined,
      lifecycle: undefined,
    });
    await changeSettings(ports, { bucket: name, edit });
  });
}
