// The interface through which a backup reaches the pool and reports its progress. The command line
// and a node's worker thread each implement it.

import type { SkyringClient } from "../../web/client/skyring_client.ts";
import type { Progress } from "../command/progress.ts";

/** The progress of one phase of a backup or restore. */
export type BackupProgress = Pick<Progress, "add" | "skip" | "label" | "end">;

/** The pool, and the destination of all messages. */
export interface BackupPorts {
  readonly client: SkyringClient;
  readonly signal: AbortSignal;
  readonly output: {
    /** Whether the result is printed as JSON, which lists every failed name. */
    readonly json?: boolean;
    /** Reports a result. */
    say(line: string): void;
    warn(line: string): void;
    /** Reports a detail that needs no action. */
    remark?(line: string): void;
    /** Receives the result as data. */
    give?(result: object): void;
  };
  /** `total` is in bytes. */
  readonly startProgress: (label: string, total?: number) => BackupProgress;
}
