// What a visitor gets through a link.
//
// Invariant: a link gives only what its maker may read now, and nothing of a deleted file.

import * as v from "valibot";
import { joined } from "../../../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { asCid } from "../../../../shared/base/ids.ts";
import { topFolderOf } from "../../../../shared/base/paths.ts";
import { storedTypeOf } from "../../../../shared/files/stored_types.ts";
import type { OpenFile } from "../../files/read_results.ts";
import { openIfThere } from "../../files/pool_reads.ts";
import { type Grant, isUnlisted, type LinkFault, linkRefused } from "./link_grant.ts";
import {
  blankLink,
  expiryOf,
  type LinkPorts,
  type LinkRecord,
  linkRecords,
  makerOfLink,
  type MakerRights,
} from "./link_records.ts";
import type { SoughtContent } from "./kept_contents.ts";
import type { PickedFile } from "./picked_files.ts";
import { folderIsSplit } from "../../../../shared/jobs/folders/folder_split.ts";

/** A link that has not ended. Its password is not checked yet. */
export interface OpenLink extends Grant {
  /** An unlisted link has none. */
  readonly record: LinkRecord | undefined;
  readonly maker: MakerRights;
  readonly expiresAt: number;
}

/** The stored list of a link to several files. */
export const linkListShape = v.array(v.object({
  name: v.string(),
  cid: v.pipe(v.string(), v.transform(asCid)),
  size: v.number(),
  changedAt: v.number(),
  mode: v.optional(v.number()),
}));

/** The link of a grant that was checked. @throws {SkyringError} forbidden when it has ended */
export async function openLink(ports: LinkPorts, grant: Grant): Promise<OpenLink> {
  const { id } = grant;
  const record = (await ports.own.get(linkRecords, id).catch((error) => {
    // A pool that is read-only still serves its files.
    if (hasCode(error, "no_quorum")) return ports.own.peek(linkRecords, id);
    throw error;
  }))?.value;
  const expiresAt = expiryOf(id, record);
  if (ports.now() >= expiresAt) throw linkRefused("expired", { expires: expiresAt });
  const isEnded = record === undefined ? !isUnlisted(id) : record.endedAt !== undefined;
  const maker = isEnded ? undefined : await ports.rightsOf(record && makerOfLink(record));
  if (maker === undefined) throw linkRefused("ended");
  if (record?.pause) throw linkRefused("paused");
  if (lacksAccess(maker, record)) throw linkRefused("noAccess");
  return { ...grant, record, maker, expiresAt };
}

/** Whether a link's creator is suspended, or may not use the folder that the link opens. */
export function lacksAccess(
  maker: MakerRights,
  { kind, folder }: Pick<LinkRecord, "kind" | "folder"> = blankLink,
): boolean {
  if (maker.isSuspended) return true;
  return kind !== "files" && !maker.may(kind === "upload" ? "create" : "read", folder);
}

/**
 * Checks that a link with an earlier key opens only what its record says. A revoked machine knows
 * that key, and could sign any other content under the link's ID.
 * @throws {SkyringError} forbidden
 */
export async function assertRecorded(
  ports: LinkPorts,
  { link: { id, subject, name, record }, signal }: {
    readonly link: OpenLink;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  if (record === undefined || (subject === record.subject && name === record.name)) return;
  if (!await ports.hasEarlierKey(id)) return;
  const files = record.kind === "files" && record.files > 1
    ? await readLinkList(await ports.openContent(asCid(record.subject), signal), signal)
    : [];
  if (!files.some((file) => file.cid === subject && file.name === name)) {
    throw linkRefused("damaged");
  }
}

/** The version behind a link to one file. @throws {SkyringError} not_found, and as openCid() */
export async function fileOfLink(
  ports: LinkPorts,
  { link, signal }: { readonly link: OpenLink; readonly signal: AbortSignal },
): Promise<OpenFile> {
  const { record, maker: rights } = link;
  if (record?.fileId !== undefined) return await openFollowed(ports, { ...record, rights });
  const cid = asCid(link.subject);
  const [kept] = await stillKept(ports, { link, files: [{ cid, name: link.name }] });
  const file = await ports.openContent(cid, signal, { bySums: true });
  return { ...file, info: { ...file.info, type: kept?.type } };
}

/** The versions behind a link to several files, without deleted ones. @throws as fileOfLink() */
export async function filesOfLink(
  ports: LinkPorts,
  { link, signal }: { readonly link: OpenLink; readonly signal: AbortSignal },
): Promise<readonly PickedFile[]> {
  const opened = await ports.openContent(asCid(link.subject), signal);
  return await stillKept(ports, { link, files: await readLinkList(opened, signal) });
}

/** Reads the stored list of a link to several files. @throws {SkyringError} not_found */
export async function readLinkList(opened: OpenFile, signal: AbortSignal): Promise<PickedFile[]> {
  const pieces = await Array.fromAsync(opened.read({ start: 0, end: opened.info.size }, signal));
  const list = v.safeParse(linkListShape, JSON.parse(new TextDecoder().decode(joined(pieces))));
  if (list.success) return list.output;
  throw new SkyringError("not_found", "Cannot open link: its list of files cannot be read");
}

/**
 * Opens the file of a link that always serves the file's current version.
 * @throws {SkyringError} not_found, forbidden
 */
async function openFollowed(
  ports: LinkPorts,
  link: LinkRecord & { readonly rights: MakerRights },
): Promise<OpenFile> {
  const { fileId, rights } = link;
  let fault: LinkFault = "deleted";
  for (const isRetry of [false, true]) {
    // Refresh the catalog before retrying, since another node may have moved or restored the file.
    if (isRetry) await ports.files.refresh();
    const name = await ports.files.nameOf(link);
    if (name === undefined) continue;
    if (!await mayFollow(ports, link, name)) {
      fault = "noAccess";
      continue;
    }
    const file = await openIfThere(name, rights.pool);
    if (file !== undefined && file.info.id === fileId) return file;
  }
  throw linkRefused(fault);
}

/**
 * Whether a link may serve the file that it follows under this name. It may not in another user's
 * home folder, since that user can neither see nor revoke the link.
 */
export async function mayFollow(
  { isUser }: LinkPorts,
  { folder, maker, rights }: Pick<LinkRecord, "folder" | "maker"> & {
    readonly rights: MakerRights;
  },
  name: string,
): Promise<boolean> {
  if (!rights.may("read", name)) return false;
  const top = topFolderOf(name);
  return top === undefined || top === topFolderOf(folder) || top === maker?.name ||
    !await isUser(top);
}

/** What findContents() needs to look for some or all files of a link. */
export function soughtFiles<File extends Pick<PickedFile, "cid" | "name">>(
  files: readonly File[],
  { id: linkId, record, mayRead }: Pick<SoughtContent, "mayRead"> & {
    readonly id: string;
    readonly record: Pick<LinkRecord, "folder" | "versions" | "createdAt"> | undefined;
  },
): (SoughtContent & { readonly file: File })[] {
  const { folder = "", versions: all, createdAt: since = 0 } = record ?? {};
  return files.map((file, at) => {
    // The keys are in the order of the files. That tells two files with the same content apart.
    const versions = all?.length === files.length ? all.slice(at, at + 1) : all;
    return { file, linkId, cid: file.cid, name: folder + file.name, versions, since, mayRead };
  });
}

async function stillKept<File extends Pick<PickedFile, "cid" | "name">>(
  { findContents, findSplit }: LinkPorts,
  { link: { id, record, maker }, files }: { link: OpenLink; files: readonly File[] },
): Promise<(File & { readonly type: string | undefined })[]> {
  const mayRead = (name: string) => maker.may("read", name);
  const sought = soughtFiles(files, { id, record, mayRead });
  const kept = await findContents(sought);
  for (const { name } of new Set(sought).difference(kept)) {
    const split = await findSplit(name);
    if (split !== undefined && mayRead(name) && !mayRead(split.other)) throw folderIsSplit();
  }
  if (kept.size > 0) {
    return Array.from(kept, ([{ file }, labels]) => ({ ...file, type: storedTypeOf(labels) }));
  }
  throw linkRefused(sought.some(({ name }) => mayRead(name)) ? "deleted" : "noAccess");
}
