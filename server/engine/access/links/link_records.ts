// The record of a link: what it opens, who created it, and whether it was ended. A record stays
// until its link has expired. It holds no secret: the address needs the pool's key, and so does a
// guess at the password.

import type { Cid } from "../../../../shared/base/ids.ts";
import type { Maker } from "../../../../shared/access/people/rights.ts";
import * as v from "valibot";
import { versionKey } from "../../../../shared/files/linked_versions.ts";
import { linkFolder, ownFolders } from "../../../../shared/names/own_names.ts";
import type { Pool } from "../../files/pool.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import type { FindContents } from "./kept_contents.ts";
import { topOf } from "../../../../shared/base/paths.ts";
import { expiryOfId } from "./link_grant.ts";
import type { FolderSplit } from "../../../../shared/jobs/folders/folder_split.ts";
import { readablePart, type UnreadableRecord } from "../../../../shared/names/unreadable_record.ts";
import { linkFormat, type LinkRecord } from "../../../../shared/formats/records/link.ts";

/** A record names at most this many of the picked files and folders. */
export const linkNamesMax = 3;

export type { LinkRecord };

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

/** The folder that contains all that a link opens. */
export function folderOfLink(
  { kind, folder, names: [first = "", ...others] }: Pick<LinkRecord, "kind" | "folder" | "names">,
): string {
  return kind === "files" && others.length === 0 && first.endsWith("/") ? first : folder;
}

/** The records, by the ids of their links. */
export const linkRecords = {
  folder: linkFolder,
  shape: linkFormat,
  keysOf,
  /** Any lost field may have restricted the link. Without a record, an unlisted link would open. */
  safeValue: ({ stored, madeAt, modifiedAt }: UnreadableRecord) => ({
    ...linkFormat.toStored({ ...blankLink, createdAt: madeAt }),
    ...readablePart(linkFormat.schema, stored).kept,
    endedAt: modifiedAt,
  }),
  /** A full record must not prevent revoking, pausing or shortening its link. */
  mayUseReserve: (before: LinkRecord, after: LinkRecord): boolean =>
    before.endedAt !== after.endedAt || before.expiresAt !== after.expiresAt ||
    before.pause !== after.pause,
} as const;

/** The fields of a link that opens nothing. */
export const blankLink: Omit<LinkRecord, "createdAt"> = {
  kind: "files",
  subject: "",
  name: "",
  folder: "",
  names: [],
  files: 0,
  bytes: 0,
  keyMark: null,
  lacksFileIds: true,
};

/** The prefixes of the keys under which a link is indexed until it is revoked. */
export const linkKeys = {
  /** Indexes folder links and upload links by their folder. */
  folder: "folder/",
  /** Replaces `folder` while such a link is paused. */
  paused: "paused/",
  /** Indexes file links by the folder that contains their files. */
  files: "files/",
  /** Indexes, by folder, the file links whose stored list of names may be truncated. */
  truncated: "truncated/",
  /** Indexes links by the versionKey() of each version or file that they serve. */
  version: "version/",
  /** Indexes links by the name of each file or folder that was selected for sharing. */
  pick: "pick/",
  /** Indexes links by who may revoke them: by creator ID, and by top folder for folder owners. */
  revoker: "revoker/",
  /** The index key that all links share, for listing them. */
  all: "all",
} as const;

function keysOf(link: LinkRecord): string[] {
  const { kind, location, topFolders = [], maker, endedAt } = link;
  const names = location === undefined ? link.names : [location];
  if (endedAt !== undefined) return [];
  const folder = folderOfLink(link);
  const tops = [folder, ...names, ...topFolders].map((name) => `${topOf(name)}/`);
  const revokers = [...tops, ...maker ? [maker.id] : []].map((one) => linkKeys.revoker + one);
  if (link.pause) return [linkKeys.all, ...revokers, linkKeys.paused + folder];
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

/** What somebody may do now. */
export interface MakerRights {
  /** A suspended user's links do not open, but can still be listed and revoked. */
  readonly isSuspended?: boolean;
  /** The pool as this person sees it. */
  readonly pool: Pool;
  may(action: "read" | "create", name: string): boolean;
}

/**
 * Finds the files that share links point to, and keeps the linked versions from expiring. It does
 * not check permissions. See linked_files.ts.
 */
export interface LinkedFiles {
  /** Fetches the other nodes' latest changes to files. Returns false if some may be missing. */
  refresh(): Promise<boolean>;
  /** The name of a link's file in the local catalog; undefined if the file was deleted. */
  nameOf(link: FollowedFile): Promise<string | undefined>;
  /** The ID of the file at this path or, if there is none, of the file last deleted there. */
  idOf(name: string): string | undefined;
  /**
   * Runs an update that needs the file index. If the index is still being built, it returns at
   * once, runs the update when the build ends, and ignores its errors.
   */
  whenIndexed(work: () => Promise<void>): Promise<void>;
  /**
   * Updates the retention of a link's file versions when the link's expiry changes. Omit
   * `expiry.old` for a new link, and `expiry.new` for a revoked one.
   */
  updateRetention(
    cids: readonly Cid[],
    expiry: { readonly old?: number; readonly new?: number },
  ): Promise<void>;
}

/** What a node has for links alone. */
export interface LinkEngine {
  readonly findContents: FindContents;
  readonly files: LinkedFiles;
  /** Opens content without checking permissions. Pass only CIDs that a checked link grants. */
  readonly openContent: Pool["openCid"];
  /** Reads many small files without checking permissions. Pass only CIDs that a link grants. */
  readonly readSmallContent: Pool["smallBlocks"];
}

export interface LinkPorts extends LinkEngine {
  readonly own: OwnRecords;
  /** `--stale-reads`: visitors cannot opt in by themselves. */
  readonly staleReads: boolean;
  /** The key of a link: the pool's, unless the link has kept an earlier one. */
  readonly keyOf: (id: string) => Promise<Uint8Array>;
  readonly hasEarlierKey: (id: string) => Promise<boolean>;
  /** The IDs of the links and keys that wait for a decision after the secret was replaced. */
  readonly pausedByRevocation: () => ReadonlySet<string>;
  /** The fingerprint of the pool's current key. */
  readonly keyMark: () => string;
  readonly now: () => number;
  readonly isUser: (name: string) => Promise<boolean>;
  /** The unfinished rename of a folder that contains this name, if any. */
  readonly findSplit: (name: string) => Promise<FolderSplit | undefined>;
  /** Runs the write that creates, changes or revokes a link, and records it in the audit log. */
  readonly audited: (
    link: { readonly verb: "create" | "change" | "end"; readonly id: string } & LinkRecord,
    change: () => Promise<void>,
  ) => Promise<void>;
  /** The rights of a maker, or of the admin token; undefined once that user or key has ended. */
  readonly rightsOf: (maker: Maker | undefined) => Promise<MakerRights | undefined>;
}

/** The fields by which a link finds the file that it follows. */
export type FollowedFile = Pick<
  LinkRecord,
  "fileId" | "location" | "folder" | "name"
>;
