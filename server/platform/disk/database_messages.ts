// The messages between the database and its worker. Only the opening uses postMessage(). Later
// questions go through shared memory (thread_memory.ts), each as one flat list:
//
//   "commit", synced (0 or 1), and for each transaction: the number of its statements, and for each
//             statement: its text, the number of its parameters, and these
//   "stop"
//
// Each SQL text is sent once, and its number in that order replaces it afterwards. An answer is one
// text: a FromWorker in JSON.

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
}

/** The first message to the worker. */
export interface Opening {
  readonly path: string;
  readonly migrations: readonly Migrations[];
  /** Checks the whole file, even if it is large. */
  readonly checkAll: boolean;
  /** For all later questions. */
  readonly memory: SharedArrayBuffer;
}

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

export type FromWorker =
  | { readonly kind: "opened"; readonly sizes: DatabaseSizes; readonly wasUnclean: boolean }
  | { readonly kind: "refused"; readonly failure: Failure }
  /** All transactions are on disk, except those with `failures[i]`, which changed nothing. */
  | {
    readonly kind: "committed";
    readonly failures: readonly (Failure | null)[];
    readonly sizes: DatabaseSizes;
  }
  /** A write or sync failed, so the state on disk after the last commit is unknown. */
  | { readonly kind: "failed"; readonly failure: Failure }
  | { readonly kind: "stopped" };
