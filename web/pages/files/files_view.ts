// The data for the list of files.

import type { JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import type { FolderView } from "../../../shared/api/folder_answers.ts";
import type { RowShares } from "../../../shared/jobs/folders/row_shares.ts";
import type { FolderRow, LevelOrder } from "../../../shared/names/folder_level.ts";
import type { FileRow, ListView } from "../base/pool_view.ts";
import type { People } from "../base/words.ts";
import type { ShownHold } from "./times.tsx";
import type { FreeSpace } from "../../../shared/files/space_usage.ts";
import type { FrozenPlace } from "../../../shared/files/frozen.ts";

/** Rows on one page of a level. */
export const pageRows = 100;

/** One level of folders, of which a page is shown. */
export interface LevelView {
  /** Folders and files of the whole level. */
  readonly rows: number;
  /** All files below, also in folders, and their bytes. */
  readonly files: number;
  readonly bytes: number;
  /** Whether `rows`, `files` and `bytes` are complete. If false, they may be too low. */
  readonly isWhole: boolean;
}

/** The attachments of a folder that the visitor may know. */
export type AttachedView = Pick<FolderView, "attached" | "hasHidden">;

/** The paused links and permissions on a folder's name, and what the visitor may do with them. */
export interface PausedView {
  readonly items: FolderView["attached"];
  readonly mayResume: boolean;
  readonly mayRevoke: boolean;
}

/** As the visitor chose; "" leaves it to the content of the folder. */
export type FilesLook = "" | "list" | "grid";

export interface FilesView extends ListView<FileRow> {
  /** Words that names must contain, as the user typed them. */
  readonly query: string;
  /** The pool's time when the rows were read. */
  readonly asOf: number;
  /** What is directly below `prefix`; null in a search. */
  readonly level: LevelView | null;
  /** The folders on this page. In search results, matching folders appear on the first page. */
  readonly folders: readonly FolderRow[];
  /** Whether rows may be missing because the file index is being built. */
  readonly isIndexing: boolean;
  readonly order: LevelOrder;
  readonly look: FilesLook;
  readonly isGrid: boolean;
  /** How many rows of the level come before this page. */
  readonly from: number;
  /** Blocks of the pool with too few copies, and those of its weakest block; null: not counted. */
  readonly copies: { readonly short: number; readonly least: number } | null;
  /** Whether a node or a quorum is missing. */
  readonly isDegraded: boolean;
  /** What opens the rows to others, by the name of each such row. */
  readonly shares: ReadonlyMap<string, RowShares>;
  /** The visitor, if they are a user. */
  readonly user: string | undefined;
  /** The mass changes that concern this folder. */
  readonly holds: readonly ShownHold[];
  /** The unfinished jobs that the visitor has started. */
  readonly jobs: readonly JobSnapshot[];
  readonly nodes: number;
  /** Undefined if the visitor cannot upload here. */
  readonly space: FreeSpace | undefined;
  /** Whether copies could be counted. Right after its start, a node cannot ask the others. */
  readonly copiesKnown: boolean;
  readonly writable: boolean;
  /** True if some files may lack a quorum, so that their downloads may be outdated. */
  readonly stale: boolean;
  /** What is attached to the folder; null in a search, at the top and in a poll. */
  readonly attached:
    | AttachedView & { readonly mayDetach: boolean; readonly paused: PausedView }
    | null;
  /** The own folder of a member, who sees no blocks and copies; undefined for an admin. */
  readonly home: string | undefined;
  readonly people: People;
  /** The selection of an order that was refused. */
  readonly picked?: readonly string[];
  readonly frozen?: FrozenPlace | undefined;
  /** What the visitor may do in the whole folder. */
  readonly may: { readonly read: boolean; readonly write: boolean };
}
