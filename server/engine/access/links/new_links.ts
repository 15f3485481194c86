// Creates links: to fixed versions of files, to a file or folder as it changes, and for uploads.
//
// A link to several files opens a small file of the pool itself, which lists them. The name in such
// a link ends with a slash, so a link to one file never opens as a list.

import { expiryWithin, type Maker } from "../../../../shared/access/people/rights.ts";
import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { sharedFilesMax } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import { versionKey } from "../../../../shared/files/linked_versions.ts";
import { isOwnName, isOwnRecord, ownNameRefused } from "../../../../shared/names/own_names.ts";
import { keepFolder } from "../../files/folder_marks.ts";
import { expiryOfId, linkIdIn, linkPath, newLinkId } from "./link_grant.ts";
import { checkExpiry, type ListedLink, listedLink, tryToUpdateRetention } from "./link_list.ts";
import { hashLinkPassword } from "./link_passwords.ts";
import {
  expiryOf,
  linkLists,
  linkNamesMax,
  type LinkPorts,
  type LinkRecord,
  linkRecords,
  type MakerRights,
} from "./link_records.ts";
import { baseOf } from "../../../../shared/base/paths.ts";
import { currentFiles, type Picked, pickedAs, titleOf } from "./picked_files.ts";
import { restoredSecretRecords } from "../auth/restored_secrets.ts";
import { assertStorable } from "../../../../shared/names/unreadable_record.ts";
import { linkListShape } from "./open_link.ts";
import type { StrictTime } from "../../../../shared/base/trusted_time.ts";
import { neverMs } from "../../../../shared/api/data_set_urls.ts";
import { dataSetTarget } from "./data_set_links.ts";

/** A wish for a link. A slash ends the names of folders. */
export interface LinkWish {
  readonly kind: LinkRecord["kind"];
  readonly names: readonly string[];
  /** In ms since the epoch. Only a link to a data set can be permanent. */
  readonly expiresAt: number | "never";
  readonly password?: string | undefined;
  /** All that may be uploaded through it, in bytes. */
  readonly bytesMax?: number | undefined;
  readonly crowd?: boolean | undefined;
  /** For a link to one file: serves its current version instead of a fixed one. */
  readonly follow?: boolean | undefined;
}

/** Who asks for a link, with the rights of that request. */
export interface LinkMaker extends MakerRights {
  readonly user: Maker | undefined;
  /** When the key of the request expires. */
  readonly expiresAt?: number | undefined;
  /** Why they may not share a folder with everyone, permanently; undefined if they may. */
  readonly whyNotPublish: (folder: string) => Promise<string | undefined>;
  readonly signal: AbortSignal;
}

type Target = Pick<
  LinkRecord,
  "subject" | "name" | "folder" | "topFolders" | "files" | "bytes" | "fileId" | "versions"
>;

const cleanedAtOnce = 100;

/** Creates a link. @throws {SkyringError} bad_setting, not_found, forbidden, conflict */
export async function createLink(
  ports: LinkPorts,
  { wish, maker }: { readonly wish: LinkWish; readonly maker: LinkMaker },
): Promise<ListedLink> {
  const { password, bytesMax, crowd, follow = false } = wish;
  const isPermanent = wish.expiresAt === "never";
  const expiresAt = wish.expiresAt === "never" ? neverMs : expiryWithin(maker, wish.expiresAt);
  const createdAt = ports.now();
  checkWish(wish, createdAt);
  const picked = pickedAs(wish.names);
  const id = newLinkId(expiresAt);
  const target = await targetOf(ports, { wish, picked, maker, id });
  const { kind } = target;
  const showsSince = kind === "folder" ? ports.own.clock.tick() : createdAt;
  const record: LinkRecord = {
    ...target,
    names: picked.picks.slice(0, linkNamesMax),
    bytesMax,
    crowd: crowd || undefined,
    createdAt,
    ...showsSince > createdAt && { movedAt: showsSince },
    ...isPermanent ? { publisher: maker.user?.name } : {
      maker: maker.user && { id: maker.user.id, name: maker.user.name },
      makerKey: maker.user?.key,
    },
    keyMark: ports.keyMark(),
    lacksFileIds: false,
    password: password && await hashLinkPassword(password, { id, key: await ports.keyOf(id) }),
  };
  try {
    const store = () => ports.own.change(linkRecords, { id, edit: () => record });
    await ports.audited({ ...record, verb: "create", id }, store);
  } catch (error) {
    const isPlain = kind === "files" && password === undefined && !crowd && !follow;
    const mayLackRecord = isPlain && maker.user === undefined;
    if (!mayLackRecord || !hasCode(error, "full", "metadata_full", "read_only")) throw error;
    // A pool that can store nothing still gives out its files, by a link without a record.
    const url = linkPath({ ...target, id: id.replace(/-.*/, "") }, await ports.keyOf(id));
    return { ...await listedLink(ports, { id: linkIdIn(url) ?? id, value: record }), url };
  }
  // Another node may have overwritten a linked file before it learned of this link. Make sure that
  // the overwritten version is kept for the link.
  await tryToUpdateRetention(ports, { id, record, signal: maker.signal });
  return { ...await listedLink(ports, { id, value: record }), expiresAt };
}

async function targetOf(
  ports: LinkPorts,
  { wish, picked, maker, id }: { wish: LinkWish; picked: Picked; maker: LinkMaker; id: string },
): Promise<Target & Pick<LinkRecord, "kind">> {
  const { kind, expiresAt, follow = false } = wish;
  const [first = ""] = picked.picks;
  const refusal = expiresAt === "never" ? await maker.whyNotPublish(first) : undefined;
  if (refusal) throw new SkyringError("forbidden", `Cannot publish ${first}: ${refusal}`);
  const dataSet = await dataSetTarget(picked.picks, {
    maker,
    kind,
    isExpected: expiresAt === "never",
  });
  if (dataSet !== undefined) return dataSet;
  if (expiresAt === "never") {
    const text = "Cannot create a permanent link: it needs one data set, with a slash at the end " +
      "of its name; freeze the folder first";
    throw new SkyringError("bad_setting", text);
  }
  if (kind === "files") return { kind, ...await sharedFiles(ports, { picked, maker, id, follow }) };
  const target = await liveFolder(kind, { picked, maker });
  const folder = target.folder.slice(0, -1);
  if (kind === "upload") await keepFolder(folder, maker.pool);
  // The folder stays visible if it is emptied. A creator who may only read cannot ensure that.
  else await undefinedIf(isRefusal, keepFolder(folder, maker.pool, { implied: true }));
  return { kind, ...target };
}

function checkWish(
  { kind, names, expiresAt, password, bytesMax, crowd, follow }: LinkWish,
  now: number,
): void {
  if (expiresAt !== "never") checkExpiry(expiresAt, now);
  if (follow && (kind !== "files" || names.length !== 1 || names[0]?.endsWith("/"))) {
    throw new SkyringError("bad_setting", "Cannot use follow: it applies only to a single file");
  }
  if (password === "") throw new SkyringError("bad_setting", "Cannot use password: it is empty");
  if (crowd && kind === "upload") {
    throw new SkyringError("bad_setting", "Cannot use crowd: it applies only to downloads");
  }
  if (kind === "upload" ? Number.isSafeInteger(bytesMax) && bytesMax !== 0 : !bytesMax) return;
  const why = kind === "upload"
    ? "an upload link needs a size limit"
    : "only an upload link has a size limit";
  throw new SkyringError("bad_setting", `Cannot create link: ${why}`);
}

async function sharedFiles(
  { own }: LinkPorts,
  { picked, maker, id, follow }: { picked: Picked; maker: LinkMaker; id: string; follow: boolean },
): Promise<Target> {
  const all = await currentFiles(maker.pool, picked).catch((error) => {
    if (!hasCode(error, "too_large")) throw error;
    const text =
      `Cannot share more than ${counted(sharedFilesMax, "file")} in one link: a live view ` +
      "of a folder (--follow) has no such limit";
    throw new SkyringError("too_large", text, { data: error.data });
  });
  const files = all.filter((file) => !file.name.endsWith("/"));
  const record = picked.picks.find(isOwnRecord);
  if (record !== undefined) throw ownNameRefused(record);
  const unread = files.find(({ name }) => !maker.may("read", picked.folder + name));
  if (unread) {
    throw new SkyringError("forbidden", `Cannot create link: you may not read ${unread.name}`);
  }
  const [only] = files;
  if (only === undefined) throw new SkyringError("bad_request", "Cannot share an empty folder");
  const sum = { files: files.length, bytes: files.reduce((sum, { size }) => sum + size, 0) };
  const versions = files.flatMap(({ fileId, cid }) => fileId ? versionKey(fileId, cid) : []);
  if (files.length === 1) {
    const name = baseOf(only.name);
    const folder = (picked.folder + only.name).slice(0, -name.length);
    const what = follow
      ? { subject: "file", fileId: only.fileId }
      : { subject: only.cid, versions };
    return { ...what, name, folder, ...sum };
  }
  const json = JSON.stringify(files.map(({ fileId: _, ...file }) => file));
  assertStorable(linkListShape, JSON.parse(json));
  const list = new Blob([json]);
  const { info } = await own.files.push(list.stream(), {
    name: linkLists.folder + id,
    contentLength: list.size,
  });
  const name = `${titleOf(picked) ?? counted(files.length, "file")}/`;
  const tops = picked.folder === "" ? files.map((file) => file.name.replace(/\/.*/s, "/")) : [];
  const topFolders = [...new Set(tops)].filter((top) => top.endsWith("/"));
  const spread = topFolders.length > 0 && { topFolders };
  return { subject: info.cid, name, folder: picked.folder, ...spread, ...sum, versions };
}

async function liveFolder(
  kind: "folder" | "upload",
  { picked: { picks: [folder = "", ...others] }, maker }: { picked: Picked; maker: LinkMaker },
): Promise<Target> {
  if (others.length > 0 || !folder.endsWith("/")) {
    const text =
      "Cannot create link: specify exactly one folder, with a slash at the end of its name";
    throw new SkyringError("bad_setting", text);
  }
  if (isOwnName(folder)) throw ownNameRefused(folder);
  if (!maker.may(kind === "upload" ? "create" : "read", folder)) {
    const action = kind === "upload" ? "write" : "read";
    throw new SkyringError("forbidden", `Cannot create link: you may not ${action} ${folder}`);
  }
  if (kind === "folder") {
    const { items } = await maker.pool.entries({ prefix: folder, limit: 1, fresh: true });
    if (items.length === 0) throw new SkyringError("not_found", `Cannot find folder ${folder}`);
  }
  return { subject: kind, name: "", folder, files: 0, bytes: 0 };
}

/**
 * Deletes some expired links. It scans links in the order of their original expiry, which is
 * encoded in their IDs, and skips those that are still valid because their expiry was extended.
 * @returns how many records it deleted
 */
export async function removeExpiredLinks(
  { own, now }: Pick<LinkPorts, "own"> & { readonly now: () => StrictTime },
): Promise<number> {
  let removed = 0;
  for (const { folder } of [linkRecords, linkLists]) {
    let after: string | undefined;
    const limit = removed + cleanedAtOnce;
    while (removed < limit) {
      const { items: [item] } = await own.files.entries({ prefix: folder, after, limit: 1 });
      after = item?.kind === "file" ? item.info.name : folder;
      const id = after.slice(folder.length);
      if (!(expiryOfId(id) < now())) break;
      const isExpired = async (read: "peek" | "get") => {
        const record = await own[read](linkRecords, id, { tolerate: true });
        return !record?.isUnreadable && expiryOf(id, record?.value) < now();
      };
      if (!await isExpired("peek") || !await isExpired("get")) continue;
      const hasSecret = await own.files.peek(restoredSecretRecords.folder + id) !== undefined;
      if (hasSecret) await own.remove(restoredSecretRecords, id);
      await own.remove({ folder }, id);
      removed++;
    }
  }
  return removed;
}
