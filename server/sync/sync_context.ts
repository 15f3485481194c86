// The sync engine takes options and reports events through this context. Its caller reads the flags
// and writes to the terminal.

import type { Flow } from "../../shared/sync/direction.ts";
import type { FolderChoice } from "../../shared/team/computers/sync_settings.ts";
import type { SkyringClient } from "../../web/client/skyring_client.ts";
import type { IdleScheduler } from "../platform/work/idle_scheduler.ts";
import type { TransferContext } from "../transfer/transfer_context.ts";
import type { StatusFile } from "./status_files.ts";
import type { SyncSummary, Transfer } from "./sync_summary.ts";

/** How to sync. */
export interface SyncOptions {
  /** Whether to stop after one pass. */
  readonly isOnce: boolean;
  /** Whether to sync the user's home folder and shares, instead of one pool folder. */
  readonly isWholeView: boolean;
  /** Confirms mass deletions, suspicious uploads and downloads that do not fit. */
  readonly isForced: boolean;
  /** Whether to discard the saved state first. */
  readonly resets: boolean;
  /** Replaces the folder's saved direction. */
  readonly flow?: Flow | undefined;
  /** The saved direction at startup. Each pass reads it again. */
  readonly savedFlow?: Flow | undefined;
  /** Patterns to add to the folder's saved exclusions, which no ignore file can override. */
  readonly excludes: readonly string[];
  /** Patterns to remove from them. */
  readonly unexcludes: readonly string[];
  /** The other exclusions at startup. Each pass reads them again. */
  readonly savedExcludes: readonly string[];
  /** The subfolders that another engine of `sync --all` syncs, as relative paths. */
  readonly skippedFolders?: readonly string[];
  /** The folders to select, deselect or free, in order. */
  readonly choices: readonly FolderChoice[];
  /** What to do with local changes that are held back after a restore. By default, sync asks. */
  readonly afterUndo?: "replace" | "upload" | undefined;
  /** Overrides the saved limit, in bytes per second. 0 means no limit. */
  readonly rate?: number | undefined;
  readonly partBytes?: number | undefined;
  /** The local folder as the user has typed it, for the commands that messages suggest. */
  readonly typedRoot: string;
  /** Whether the token was specified, instead of being read from the saved login. */
  readonly hasExplicitToken: boolean;
}

/** A file or folder was changed, or a choice was applied. */
export interface SyncChange {
  readonly text: string;
  readonly transfer?: Transfer;
}

/**
 * An event of sync. A `warning` needs attention, and a `note` does not. `skipped` names files that
 * a running sync leaves out on purpose. `share` is the local name of the share that is concerned.
 */
export type SyncEvent =
  & { readonly share?: string | undefined }
  & (
    | { readonly kind: "started"; readonly root: string; readonly folder: string }
    | { readonly kind: "changed" } & SyncChange
    | { readonly kind: "warning" | "note" | "skipped"; readonly text: string }
    | { readonly kind: "summary"; readonly summary: SyncSummary }
  );

export interface SyncContext extends TransferContext {
  readonly options: SyncOptions;
  /** It may throw ReaderGone, which stops sync. */
  readonly emit: (event: SyncEvent) => void;
  /** Asks the user a yes-or-no question. @returns undefined if nobody can be asked */
  readonly confirm: (question: string, signal: AbortSignal) => Promise<boolean | undefined>;
  /** Creates a client for the latest saved login. */
  readonly reconnect?: (() => Promise<SkyringClient>) | undefined;
  /** Where the state is saved for `skyring status`. */
  readonly statusFile?: StatusFile | undefined;
  /** The timers that poll local state. They share rare wake-ups while nothing is synced. */
  readonly scheduler: IdleScheduler;
  /** A monotonic clock, in ms. */
  readonly now: () => number;
}
