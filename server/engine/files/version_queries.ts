// The part of a Pool (pool.ts) that concerns the past: earlier versions, kept versions and the
// trash.

import type { Cid } from "../../../shared/base/ids.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import type { FolderMove } from "../../../shared/files/lineage.ts";
import type {
  ExpiringVersion,
  FileRecord,
  VersionLock,
} from "../../../shared/files/file_record.ts";
import type { TrashPlace, TrashRow, TrashSizeQuery } from "../../../shared/files/trash_level.ts";
import type {
  RecentChange,
  RecentPage,
  RecentQuery,
} from "../../../shared/names/recent_changes.ts";
import type { FolderSpace } from "../../../shared/files/space_usage.ts";
import type { UploadFates } from "../../../shared/files/upload_fates.ts";
import type { Attachment } from "../../../shared/jobs/folders/attachment.ts";
import type { EntryQuery, KnownFile, Viewer } from "./read_results.ts";
import type { ChangeCaller } from "./write_options.ts";

/** A version that was replaced or deleted. Nodes keep its blocks until `keptUntil`. */
export interface EarlierVersion extends ExpiringVersion {
  /** Milliseconds since the epoch. */
  readonly keptUntil: number;
}

/** What a name held before. */
export interface PastVersions extends UploadFates {
  /** The present version, and when it was written; null if the file is deleted. */
  readonly cid: Cid | null;
  readonly writtenAt: number | null;
  /** The last replaced one first. */
  readonly items: readonly EarlierVersion[];
  /** The versions of other files that had this name, and are in the trash. */
  readonly deleted?: readonly EarlierVersion[];
  /** Which of these versions each operation has stored, by its ID. */
  readonly operations?: Readonly<Record<string, Cid>>;
  /** True if the caller's read permission shows no earlier versions. */
  readonly isWithheld?: boolean;
  readonly stale: boolean;
}

/** A file as an undo has found it. Another name may keep its content. */
export interface PastVersion {
  readonly file: FileRecord;
  /** The earlier versions that went along when it was renamed. */
  readonly brought: readonly ExpiringVersion[];
  /** The file's current name, if it was renamed within the restored folder. */
  readonly movedFrom: string | undefined;
  /**
   * Whether the undo deletes the path `movedFrom` after moving the file back to its old path. False
   * if the undo restores a different file at `movedFrom`.
   */
  readonly endsNewName?: boolean;
}

/** A file in the trash. */
export interface DeletedFile extends EarlierVersion {
  readonly name: string;
  /** Milliseconds since the epoch. */
  readonly deletedAt: number;
  /** The ID of the command or job that deleted the file. */
  readonly operation?: string | undefined;
  /** True if the trash has other files with this name. */
  readonly sharesName?: boolean;
  /** True if a restore of its folder must skip it, because a later file of its name comes first. */
  readonly isSuperseded?: boolean;
}

/** A request to move a renamed folder's deleted files to its new name. */
export interface TrashMove extends Pick<FolderMove, "from" | "to"> {
  /** Selects the versions of a record. The default is all that belong to the folder. */
  readonly versionsIn?: (entry: FileEntry, name: string) => readonly ExpiringVersion[];
  /** Whether a permission in the new folder came with it. By default, all of them did. */
  readonly isCarried?: ((permission: Omit<Attachment, "text">) => boolean) | undefined;
}

/** The place after a page of the trash: when its last file was deleted, and its name. */
export type TrashCursor = readonly [deletedMs: number, name: string];

export interface TrashPage {
  /** True if a node did not respond, so that its latest deletions may be missing. */
  readonly stale?: boolean;
  readonly items: readonly DeletedFile[];
  readonly next: TrashCursor | null;
}

/** Which page of the trash to read. */
export interface TrashLevelQuery extends TrashPlace, Viewer {
  readonly from: number;
  readonly limit: number;
}

/** One page of the trash, last deleted first. */
export interface TrashLevel {
  readonly rows: readonly TrashRow<DeletedFile>[];
  /** The total number of rows in this trash folder, including those on other pages. */
  readonly rowCount: number;
  /** Why rows may be missing. */
  readonly gap: "indexing" | "stale" | "too many results" | undefined;
}

/** The Pool methods that query the trash. Prefixes passed to one call must not overlap. */
export interface TrashViews {
  /** How many files the trash has below a prefix, and the bytes of their contents. */
  trashSize(
    prefix: string,
    options?: Viewer & TrashSizeQuery,
  ): Promise<{ readonly files: number; readonly bytes: number }>;
  /** One page of a folder's trash, grouped by subfolder and limited to files below `prefixes`. */
  trashLevel(prefixes: readonly string[], query: TrashLevelQuery): Promise<TrashLevel>;
  recentDeletions(
    prefixes: readonly string[],
    query: Viewer & RecentQuery,
  ): Promise<RecentPage<RecentChange>>;
  /** What takes the space below a folder, including its trash and earlier versions. */
  space(folder: string, viewer?: Viewer): Promise<FolderSpace>;
}

/** One version of a name. */
export interface VersionInfo {
  readonly name: string;
  /** `null` for the one that was written without versioning. */
  readonly versionId: string;
  readonly isLatest: boolean;
  /** In ms since the epoch. */
  readonly writtenAt: number;
  /** When the next version was written; undefined for the latest. Only lists tell it. */
  readonly replacedAt?: number | undefined;
  /** The user who stored or deleted it. */
  readonly by?: string | undefined;
  /** undefined for a delete marker. */
  readonly file: KnownFile | undefined;
}

/** A place in a list of versions. Without an id, it is after all versions of the name. */
export interface VersionCursor {
  readonly name: string;
  readonly versionId?: string | undefined;
}

export interface VersionQuery extends Omit<EntryQuery, "after">, Viewer {
  readonly after?: VersionCursor | undefined;
  /** Whether `prefix` is the whole name. */
  readonly isExact?: boolean;
}

/** Names in byte order, and the versions of each from the newest to the oldest. */
export interface VersionList {
  readonly items: readonly (
    | { readonly kind: "version"; readonly version: VersionInfo }
    | { readonly kind: "prefix"; readonly prefix: string }
  )[];
  readonly next: VersionCursor | null;
  readonly stale: boolean;
}

/** An order about one version. */
export interface VersionOrder extends ChangeCaller {
  /** Without one, the present file. */
  readonly versionId?: string | undefined;
  /** Whether a retention in governance mode yields. Only administrators may ask for it. */
  readonly bypassesGovernance?: boolean | undefined;
}

/** All methods throw as those of Pool, and `forbidden` when a lock is in the way. */
export interface KeptVersions {
  list(query: VersionQuery): Promise<VersionList>;
  /**
   * Removes a version for good, into the trash. The next one becomes the present. `allows` judges
   * it in the same step; `isAlone`: the name has no other version.
   */
  remove(
    name: string,
    order: VersionOrder & {
      /** If set, restricts the operation to versions that the named user stored or deleted. */
      readonly onlyOf?: string | undefined;
      readonly versionId: string;
      readonly allows?: (version: VersionInfo & { readonly isAlone: boolean }) => boolean;
    },
  ): Promise<VersionInfo>;
  /** Sets the fields of the lock that it has; a retention of `undefined` is removed. */
  setLock(name: string, order: VersionOrder & { readonly lock: VersionLock }): Promise<void>;
}

/** What a caller may purge (shared/files/purge_rights.ts). By default, all that is not held. */
export interface PurgeRights {
  /** Purges only versions of the deleted file that has this content. */
  readonly file?: Cid | undefined;
  readonly overridesHold?: boolean | undefined;
}
