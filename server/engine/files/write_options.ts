// The callers, preconditions, options and results of the writes and deletions of a Pool (pool.ts).

import type { Cid } from "../../../shared/base/ids.ts";
import type { ContentOptions } from "../blocks/push.ts";
import type { FileAttributes } from "../../../shared/files/file_attributes.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import type { MayRead } from "../../../shared/files/lineage.ts";
import type { FileLabels, VersionLock } from "../../../shared/files/file_record.ts";
import type { FileInfo, KnownFile } from "./read_results.ts";

/** Makes the new headers of a file from the present ones. */
export type HeaderEdit = (
  headers: Readonly<Record<string, string>>,
) => Readonly<Record<string, string>> | undefined;

/** What files, keys and sets ask of their node before a change. */
export interface ChangePorts {
  /** The number of copies of a block, unless the caller says otherwise. */
  readonly replicas: () => number;
  /** The copies that the pool's policy gives to new sets and keys instead, if it has one. */
  readonly policyReplicas?: () => number | undefined;
  /** Waits a moment for the first roster. Throws not_ready without one. */
  readonly assertReadable: () => Promise<void>;
  /** Throws read_only or not_ready when this node cannot write now. */
  readonly assertWritable: () => void;
  /** Throws full or metadata_full (507) when there is no space for new content. */
  readonly assertRoom: (contentLength: number | undefined) => void;
  /** Measures the blocks that await deletion on this node. */
  readonly measureUnused?: () => Promise<{ readonly bytes: number }>;
}

/** Identifies the request for a change. */
export interface ChangeCaller {
  /** The user who asks. Their pool sets it (people/guarded_pool.ts). */
  readonly by?: string | undefined;
  /** The ID of the key or browser session with which the user made the change. */
  readonly keyId?: string | undefined;
  /** The ID by which an undo finds all changes of one command or job. */
  readonly operation?: string | undefined;
  /** True for an upload through a link. It has the rights of the link's maker, but not the name. */
  readonly isVisitor?: boolean | undefined;
  /** The folders that this user has inherited. */
  readonly inherited?: readonly string[] | undefined;
  /** True for a user who is no admin. */
  readonly isMember?: boolean | undefined;
  /** Of a caller who is no admin: it decides which earlier versions they see. */
  readonly mayRead?: MayRead | undefined;
  /** True for the work of a lifecycle rule or an undo, which raises no hold. */
  readonly isRoutine?: boolean | undefined;
  /** The old name of the folder, if a file moves as a part of a folder rename. */
  readonly movedFolder?: string | undefined;
  /**
   * The folder or prefix that a job freezes, deletes or restores as a whole. The data sets in it
   * can leave and arrive with their labels. A folder rename has that effect too.
   */
  readonly wholeFolder?: string | undefined;
  /** Stays the same when a client repeats a change, through any node, so that it counts once. */
  readonly request?: string | undefined;
  /** Aborts when the client has disconnected. After that, nothing changes. */
  readonly signal?: AbortSignal | undefined;
}

export interface PushOptions extends ChangeCaller, FileAttributes, ContentOptions {
  readonly name: string;
  readonly replicas?: number | undefined;
  /** The k of a code k+m, with `replicas` as m+1; 1 for whole copies. By default the policy's. */
  readonly need?: number | undefined;
  /** The name that a part of an upload is for. The part gets that name's form. */
  readonly partOf?: string | undefined;
  readonly condition?: WriteCondition | undefined;
  /**
   * Skips the quorum read that checks `condition` before the upload, if the condition is true in
   * the local catalog. The final metadata write still enforces the condition.
   */
  readonly skipsEarlyRead?: boolean;
  /** A check that runs while the content is stored. If it rejects, the name is not written. */
  readonly pendingCheck?: Promise<unknown>;
  /** Set by callers that only test an upload: the quota is checked before the body is read. */
  readonly isDryRun?: boolean;
  /**
   * A check that starts once the content is stored. It returns a synchronous check, which runs each
   * time the new record is proposed to its voters. If either throws, the name is not written.
   */
  readonly finalCheck?: ((name: string) => Promise<() => void>) | undefined;
  /**
   * The name of an existing zero-byte record. A zero-byte upload reuses that record's block instead
   * of storing its own, so the record must exist until the upload completes.
   */
  readonly emptyRecord?: string | undefined;
  /** Called when the whole content has come. */
  readonly labels?: () => FileLabels;
  /** Headers of the version before that the new one keeps. */
  readonly inherits?: readonly string[];
  /** Without a retention, it gets the default of its bucket. */
  readonly lock?: VersionLock | undefined;
  /** True for the empty file of a WebDAV lock, which nobody has asked to store. */
  readonly skipsRetention?: boolean;
  readonly imported?: ImportedVersion | undefined;
}

/** What a version had in the store that it comes from. Only the admin token may tell it. */
export interface ImportedVersion {
  readonly versionId?: string | undefined;
  readonly writtenAt: number;
}

export type WriteCondition =
  | { readonly kind: "absent" }
  /** The name has no file, and no tombstone either. */
  | { readonly kind: "unused" }
  /**
   * The function judges the current version; undefined when there is none. In the write itself it
   * also gets the name's entry, which has the history of a deleted file.
   */
  | {
    readonly kind: "judged";
    readonly allows: (current: KnownFile | undefined, entry?: FileEntry) => boolean;
  }
  /** The current CID must be one of these (If-Match), and the file must pass `isFree`. */
  | {
    readonly kind: "matches";
    readonly cids: readonly Cid[];
    readonly isFree?: ((current: KnownFile) => boolean) | undefined;
  };

/** How content that the pool has gets a name. Labels and attributes replace those of the source. */
export type NameOptions = Omit<PushOptions, "contentLength" | "digests">;

/** The file to rename, and the condition that it must meet. */
export type RenameSource = Pick<PushOptions, "name" | "condition">;

/** What a copy needs to know of its source. */
export interface CopySource
  extends FileLabels, FileAttributes, Pick<FileInfo, "name" | "cid" | "modifiedAt"> {
  readonly writtenAt?: number | undefined;
  /** True for an empty file of the past that no record keeps. */
  readonly isUnkept?: boolean | undefined;
  readonly need?: number | undefined;
  readonly replicas: { readonly wanted: number };
}

export interface PushResult {
  readonly created: boolean;
  readonly info: FileInfo;
}

export interface RemoveOptions extends ChangeCaller {
  readonly condition?: WriteCondition | undefined;
  /**
   * Finishes a rename. The file skips the trash, but only if the new name has all its contents, and
   * every user who could read it still can. Without `to`, the file must be the copy that a rename
   * has left.
   */
  readonly renamed?: { readonly to: string | undefined } | undefined;
  /** True for a drive or `sync`: a file that they write there within seconds is the same one. */
  readonly mayBeSave?: boolean | undefined;
  /** Removes a folder marker. It skips the trash if it is empty, and has never had content. */
  readonly isMarker?: boolean | undefined;
  /** Removes one of the pool's own records. It skips the trash. Other pools ignore this. */
  readonly isOwn?: boolean | undefined;
  /** The name that has the file now, for its timeline. This does not keep it out of the trash. */
  readonly otherName?: string | undefined;
  /** Whether the name gets a delete marker in any bucket. Its tombstone then never expires. */
  readonly isForGood?: boolean | undefined;
  /** Whether a name without a file gets a delete marker, too, if its bucket keeps versions. */
  readonly marksAbsent?: boolean;
  readonly imported?: ImportedVersion | undefined;
}

/** What a delete left behind. */
export interface Removal {
  /** The id of the delete marker, if the bucket keeps versions. */
  readonly marker?: string;
}
