// The context that the parts of the sync engine share, for one process and for one pass.

import type { LocalEntry } from "../transfer/local/local_entry.ts";
import { SpaceBudget } from "../transfer/local/space_budget.ts";
import { LocalScanner } from "./local_scanner.ts";
import type { RemoteTree } from "./remote_tree.ts";
import { StateStore } from "./state_file.ts";
import { firstStatus, Questions, type SyncHost, type SyncStatus } from "./sync_host.ts";
import type { SeenRoot } from "./sync_root.ts";
import type { SyncState } from "./sync_state.ts";
import { SyncTally } from "./sync_summary.ts";
import type { SyncContext } from "./sync_context.ts";

/** A folder on this disk, and its name in the pool. */
export interface SyncedFolder {
  readonly root: string;
  readonly folder: string;
}

/**
 * A failed sync step. It is retried at `retryAt` (monotonic time), or as soon as the file state
 * summarized in `facts` changes.
 */
export interface StepFailure {
  readonly error: unknown;
  readonly facts: string;
  readonly retryAt: number;
  readonly count: number;
  /** If the disk was full, the usable space above which the step is retried without delay. */
  readonly neededBytes?: number | undefined;
}

/** What one process remembers from pass to pass. */
export interface SyncSession extends SyncedFolder {
  /** The name on the command line. `folder` differs once it has been renamed in the pool. */
  readonly givenFolder: string;
  folder: string;
  readonly host: SyncHost;
  readonly questions: Questions;
  readonly store: Pick<StateStore, "open" | "close" | "isUnsaved" | "emptyIfOutdated">;
  readonly scanner: LocalScanner;
  readonly space: SpaceBudget;
  /** The number of changed paths that sync processes in one batch. */
  readonly batchSize: number;
  /** Whether to postpone syncing a local file, because a program may still be writing to it. */
  readonly isRestless: (entry: Pick<LocalEntry, "inner" | "mtime" | "size">) => boolean;
  /** Counts the files that isRestless() has postponed in this pass. */
  readonly countRestless: () => number;
  /** Lists those that an upload-only sync has postponed for a long time. */
  readonly listOverdue: () => string[];
  /** Waits while the user is deleting files. @returns whether it had to wait */
  readonly awaitRemovals: () => Promise<boolean>;
  /** Makes the next scan a full one if that is due. Absent with --once, which watches nothing. */
  readonly scheduleScan?: () => void;
  /** Called with each downloaded file once it has its final name. Absent with --once. */
  readonly onDownload?: (name: string, file: LocalEntry) => void;
  readonly failures: Map<string, StepFailure>;
  /** What was done since the last summary. */
  readonly tally: SyncTally;
  status: SyncStatus;
  /** Whether the next pass discards the saved sync state, as --reset requests. */
  resets: boolean;
  /** Whether a pass of this process has saved the state. */
  hasCommitted: boolean;
  /** Whether the next pass downloads missing files instead of deleting them in the pool. */
  restoresMissing: boolean;
  /** When --remove-after may next ask the pool about files that it had to keep (monotonic time). */
  readonly removals: { retryAt: number; remarks: readonly string[] };
  /** The identity of the local root folder in the last pass, used to detect its replacement. */
  seen?: SeenRoot;
}

/** One pass, during which the folder is locked and its state is open. */
export interface Pass extends Readonly<SyncSession> {
  readonly context: SyncContext;
  readonly state: SyncState;
  readonly remote: RemoteTree;
  readonly seen: SeenRoot;
  readonly startedAt: number;
  /** Why the pool did not rename a folder, by its old name. "" lets its files move one by one. */
  readonly refused: Map<string, string>;
  /**
   * The files that may not replace the pool's version, because of a lock or an append-only key.
   * They become conflict copies, or get a numbered name with --upload-only.
   */
  readonly inUse: Set<string>;
  /** The data sets that have refused a change, by their folders in the pool. They are read-only. */
  readonly frozen: Set<string>;
  /** Notes for the user that are not failures. */
  readonly remarks: Set<string>;
  /** Makes the state durable. @throws {CliFailure} if the local folder has been replaced */
  readonly commit: () => void;
}

/** Creates the context that all sync passes of a folder share. It starts no file watcher. */
export function createSession(
  context: SyncContext,
  { root, folder, host = {} }: SyncedFolder & { readonly host?: SyncHost },
): SyncSession {
  return {
    root,
    folder,
    givenFolder: folder,
    host,
    questions: new Questions(host),
    store: new StateStore(root),
    scanner: new LocalScanner(context, root, [
      ...context.options.savedExcludes,
      ...context.options.excludes,
    ]),
    space: host.space ?? new SpaceBudget(),
    batchSize: 1_500,
    isRestless: () => false,
    countRestless: () => 0,
    listOverdue: () => [],
    awaitRemovals: () => Promise.resolve(false),
    failures: new Map(),
    removals: { retryAt: -Infinity, remarks: [] },
    tally: new SyncTally(),
    status: firstStatus(folder, context.options),
    resets: context.options.resets,
    hasCommitted: false,
    restoresMissing: host.restoresMissing === true,
  };
}
