// The messages between the database and its worker. Blobs are packed into one buffer that is
// transferred. A small view of a large buffer would otherwise be copied with the whole buffer. Each
// SQL text is sent once, and a number replaces it afterwards.
//
// Types only, so that the worker loads just two files and needs few permissions.

/** A value for a statement. Integers above 2^53 are bigint. */
export type SqlValue = null | number | bigint | string | Uint8Array;

/** One statement of a transaction; `sql` is a constant text, values go into `params`. */
export interface Statement {
  readonly sql: string;
  readonly params: readonly SqlValue[];
}

/**
 * A transaction as one flat list, since each nested list costs as much to copy as ten values. A
 * statement is the number of its text, the number of its parameters, and these. `true` and a length
 * stand for the next blob of the message's buffer.
 */
export interface PackedTransaction {
  readonly items: readonly (null | number | bigint | string | true)[];
  /** Where its first blob begins. */
  readonly blobsAt: number;
}

/** The tables of one module. Step i changes version i to version i + 1. */
export interface Migrations {
  /** The module's name, which must never change. */
  readonly name: string;
  /** The SQL of each step. New steps are added at the end, and released ones never change. */
  readonly steps: readonly string[];
}

export type ToWorker =
  | {
    readonly kind: "open";
    readonly path: string;
    readonly migrations: readonly Migrations[];
    /** Checks the whole file, even if it is large. */
    readonly checkAll: boolean;
  }
  | {
    readonly kind: "commit";
    /** New SQL texts, numbered in this order. */
    readonly texts: readonly string[];
    readonly transactions: readonly PackedTransaction[];
    readonly blobs: ArrayBuffer;
    /** Whether the log must be on disk before the answer. */
    readonly synced: boolean;
  }
  | { readonly kind: "stop" };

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
    readonly failures: readonly (Failure | undefined)[];
    readonly sizes: DatabaseSizes;
  }
  /** A write or sync failed, so the state on disk after the last commit is unknown. */
  | { readonly kind: "failed"; readonly failure: Failure }
  | { readonly kind: "stopped" };
