// The messages between the database and its worker. Only the opening uses postMessage(). Later
// questions go through shared memory (thread_memory.ts), each as one flat list:
//
//   "commit", synced (0 or 1), and for each transaction: the number of its statements, and for each
//             statement: its text, the number of its parameters, and these
//   "stop", or "suspend", which closes without a checkpoint
//
// Each SQL text is sent once, and its number in that order replaces it afterwards.

import type { SqlValue } from "./thread_memory.ts";

/** One statement of a transaction; `sql` is a constant text, values go into `params`. */
export interface Statement {
  readonly sql: string;
  readonly params: readonly SqlValue[];
}

/** The tables of one module. Step i changes version i to version i + 1. */
export interface Migrations {
  /** The module's name, which must never change. */
  readonly name: string;
  /** The SQL of each step. New steps are added at the end, and released ones never change. */
  readonly steps: readonly string[];
  /**
   * SQL that runs at every start, for tables that an earlier release may ignore. A new step would
   * keep that release out of the folder.
   */
  readonly additions?: string;
  /** Nullable columns that an earlier release may ignore, by table. A start adds missing ones. */
  readonly columns?: Readonly<Record<string, readonly string[]>>;
}

/** The first message to the worker. */
export interface Opening {
  readonly path: string;
  /** The file's URL, given only if its file system makes memory-mapped writes unsafe. */
  readonly exclusiveUrl: string | undefined;
  readonly migrations: readonly Migrations[];
  /** The features that this program knows (feature_marks.ts). */
  readonly features: readonly string[];
  /** Checks the whole file, even if it is large. */
  readonly checkAll: boolean;
  /** Whether a large file is checked now after a crash, whatever happened, or by the caller. */
  readonly checksLarge: "after a crash" | "always" | "never";
  /** See DatabaseOptions. */
  readonly isDerived: boolean;
  /** Whether an earlier thread of this process has migrated the file. */
  readonly isResumed?: boolean;
  /** Its first 32 bits are one of `checkStates`. */
  readonly checking: SharedArrayBuffer;
  /** For all later questions. */
  readonly memory: SharedArrayBuffer;
}

/**
 * A check needs a complete file that does not change. After `requested`, the writer's next commit
 * runs a checkpoint, and says whether it was `partial` or `complete`. No other checkpoint follows
 * until the state is `none`.
 */
export const checkStates = { none: 0, requested: 1, partial: 2, complete: 3 } as const;

/** Why SQLite refused. With `statement`, only that transaction failed. */
export interface Failure {
  readonly kind: "statement" | "full" | "corrupt" | "disk" | "newer";
  readonly message: string;
}

export interface DatabaseSizes {
  /** The used bytes of the database file, without free pages. */
  readonly database: number;
  /** Bytes of the write-ahead log. */
  readonly wal: number;
}

/** The answer to an Opening. */
export type Opened =
  | {
    readonly kind: "opened";
    readonly sizes: DatabaseSizes;
    readonly wasUnclean: boolean;
    readonly wasChecked: boolean;
    readonly hasMiscount: boolean;
  }
  | { readonly kind: "refused"; readonly failure: Failure };

/** The answer to a later question. */
export type Answer =
  /**
   * The sizes, and then kind and message of a failure for each transaction. Both are null if it is
   * on disk. Otherwise it changed nothing.
   */
  | readonly ["committed", database: number, wal: number, ...failures: (string | null)[]]
  /** A write or sync failed, so the state on disk after the last commit is unknown. */
  | readonly ["failed", kind: Failure["kind"], message: string]
  | readonly ["stopped"];
