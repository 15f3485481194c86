// The record of a link: what it opens, who created it, and whether it was ended. A record stays
// until its link has expired. It holds no secret: the address needs the pool's key, and so does a
// guess at the password.

import type { Cid } from "../../../shared/base/ids.ts";
import type { Maker } from "../../../shared/people/rights.ts";
import * as v from "valibot";
import { linkKinds } from "../../../shared/api/link_answers.ts";
import { linkFolder, ownFolders } from "../../../shared/names/own_names.ts";
import type { Pool } from "../files/pool.ts";
import type { OwnRecords } from "../own/own_records.ts";
import type { FindContents } from "./kept_contents.ts";
import { topOf } from "../../../shared/folders/attachment.ts";
import { expiryOfId } from "./link_grant.ts";

/** A record names at most this many of the picked files and folders. */
export const linkNamesMax = 3;

const shape = v.object({
  kind: v.picklist(linkKinds),
  /** As in its grant. */
  subject: v.string(),
  name: v.string(),
  /** The folder that it opens, or to which the names of its files are relative. */
  folder: v.string(),
  /** The first few of the files and folders that were picked. */
  names: v.array(v.string()),
  /** If its files are in several top folders: those. The owner of each may revoke it. */
  topFolders: v.optional(v.array(v.string())),
  /** What it opens, or what was uploaded so far. */
  files: v.number(),
  bytes: v.number(),
  bytesMax: v.optional(v.number()),
  /**
   * The unfinished uploads in parts. Their whole sizes count for `bytesMax` already. One that is
   * being completed since `at` has the size 0, because `bytes` and `files` include it.
   */
  unfinished: v.optional(v.array(v.object({
    id: v.string(),
    size: v.number(),
    at: v.number(),
    isCounted: v.optional(v.boolean()),
  }))),
  /** The file whose current version it serves. Absent for a link to fixed versions. */
  fileId: v.optional(v.string()),
  /** The last known name of that file, if it has moved. For display; the ID decides. */
  location: v.optional(v.string()),
  /** The versionKey() of each fixed version. Links from before 0.7.0 have none. */
  versions: v.optional(v.array(v.string())),
  /** Replaces the expiry in the link's ID. */
  expiresAt: v.optional(v.number()),
  createdAt: v.number(),
  /** When a rename moved the link to a folder name that already had deleted files. */
  movedAt: v.optional(v.number()),
  /** None for the admin token. */
  maker: v.optional(v.object({ id: v.string(), name: v.string() })),
  /** The key with which it was made. An older node would drop it from `maker`. */
  makerKey: v.optional(v.string()),
  password: v.optional(v.string()),
  /** Whether visitors in the same network pass its files to each other. */
  crowd: v.optional(v.boolean()),
  endedAt: v.optional(v.number()),
});

export type LinkRecord = v.InferOutput<typeof shape>;

/** The maker of a link; undefined for the admin token. */
export function makerOfLink(
  { maker, makerKey: key }: Pick<LinkRecord, "maker" | "makerKey">,
): Maker | undefined {
  return maker && { ...maker, key };
}

/** When a link expires, in ms since the epoch. */
export function expiryOf(id: string, record: Pick<LinkRecord, "expiresAt"> | undefined): number {
  return record?.expiresAt ?? expiryOfId(id);
}

/** A short search key for a file version. Without a CID, the prefix of all that file's keys. */
export function versionKey(fileId: string, cid = ""): string {
  return fileId.slice(0, 12) + cid.slice(-6);
}

/** The folder that contains all that a link opens. */
export function folderOfLink(
  { kind, folder, names: [first = "", ...others] }: Pick<LinkRecord, "kind" | "folder" | "names">,
): string {
  return kind === "files" && others.length === 0 && first.endsWith("/") ? first : folder;
}

/** The records, by the ids of their links. */
export const linkRecords = { folder: linkFolder, shape, keysOf } as const;

/** The prefixes of the keys under which a link is indexed until it is revoked. */
export const linkKeys = {
  /** Followed by the folder of a folder link or an upload link. */
  folder: "folder/",
  /** Followed by the folder that contains the files of any other link. */
  files: "files/",
  /** Like `files`, for links whose record may list only some of the selected files. */
  truncated: "truncated/",
  /** Followed by the versionKey() of a shared version or a followed file. */
  version: "version/",
  /** Followed by a picked file or folder. */
  pick: "pick/",
  /** Followed by the id of the link's creator, or by a top folder whose owner may revoke it. */
  revoker: "revoker/",
  /** Used without a suffix, to list all links. */
  all: "all",
} as const;

function keysOf(link: LinkRecord): string[] {
  const { kind, location, topFolders = [], maker, endedAt } = link;
  const names = location === undefined ? link.names : [location];
  if (endedAt !== undefined) return [];
  const folder = folderOfLink(link);
  const tops = [folder, ...names, ...topFolders].map((name) => `${topOf(name)}/`);
  const revokers = [...tops, ...maker ? [maker.id] : []].map((one) => linkKeys.revoker + one);
  const places = kind !== "files" ? [linkKeys.folder + folder] : [
    linkKeys.files + folder,
    ...(link.fileId ? [versionKey(link.fileId)] : link.versions ?? []).map((key) =>
      linkKeys.version + key
    ),
    ...names.map((name) => linkKeys.pick + name),
    ...names.length >= linkNamesMax ? [linkKeys.truncated + folder] : [],
  ];
  return [linkKeys.all, ...revokers, ...places];
}

/** The lists behind links to several files. Their ids begin with the expiry, too. */
export const linkLists = { folder: ownFolders.shares, shape: v.object({}) } as const;

/** The feature of all that a node of 0.1.0 would serve wrongly, or not at all. */
export const linksFeature = "links";

/** The feature of crowd links. An older node would drop `crowd` when it rewrites a record. */
export const crowdsFeature = "crowds";

/** What somebody may do now. */
export interface MakerRights {
  /** A suspended user's links do not open, but can still be listed and revoked. */
  readonly isSuspended?: boolean;
  /** The pool as this person sees it. */
  readonly pool: Pool;
  may(action: "read" | "create", name: string): boolean;
}

/** Finds and retains the files of links, regardless of permissions (linked_files.ts). */
export interface LinkedFiles {
  /** The names that have a file ID in this node's catalog: two during a rename. */
  namesOf(fileId: string, likelyName?: string): Promise<string[]>;
  /** The ID of a name's current or deleted file. */
  idOf(name: string): string | undefined;
  /** Runs best-effort work now, or during an index build, in the background once that has ended. */
  whenIndexed(work: () => Promise<void>): Promise<void>;
  /** Updates how long versions are kept for a link. New links omit `old`, revoked ones `new`. */
  updateRetention(
    cids: readonly Cid[],
    expiry: { readonly old?: number; readonly new?: number },
  ): Promise<void>;
}

/** What a node has for links alone. */
export interface LinkEngine {
  readonly useFeature: (name: string, signal: AbortSignal) => Promise<void>;
  readonly findContents: FindContents;
  readonly files: LinkedFiles;
  /** Opens content without checking permissions. Pass only CIDs that a checked link grants. */
  readonly openContent: Pool["openCid"];
}

export interface LinkPorts extends LinkEngine {
  readonly own: OwnRecords;
  /** The key of a link: the pool's, unless the link was restored from another pool. */
  readonly keyOf: (id: string) => Promise<Uint8Array>;
  readonly now: () => number;
  readonly isUser: (name: string) => Promise<boolean>;
  /** Runs the write that creates, changes or revokes a link, and records it in the audit log. */
  readonly audited: (
    link: { readonly verb: "create" | "change" | "end"; readonly id: string } & LinkRecord,
    change: () => Promise<void>,
  ) => Promise<void>;
  /** The rights of a maker, or of the admin token; undefined once that user or key has ended. */
  readonly rightsOf: (maker: Maker | undefined) => Promise<MakerRights | undefined>;
}
