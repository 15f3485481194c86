// What each kind of operation provides to operations.ts: its checks, and its passes.

import type { FolderClaim } from "../../../../shared/jobs/folders/folder_claims.ts";
import type { Tally } from "../../../../shared/files/tally.ts";
import type { Attachment } from "../../../../shared/jobs/folders/attachment.ts";
import type { Pass } from "../bulk/runner.ts";
import type { NamePorts, Work } from "../bulk/work.ts";
import type { Pool } from "../../files/pool.ts";
import type { OlderTrash } from "./last_deletion.ts";
import type { FolderPorts } from "./attachments.ts";
import type { FrozenContent } from "../../../../shared/files/frozen.ts";

/** What the checks of an operation have found. It is stored as JSON in the job's record. */
export interface Plan {
  /** Its title in lists of jobs. */
  readonly what: string;
  /** The files that it expects to change. */
  readonly total: number;
  /** The first value of Tally.begunAt. */
  readonly begunAt: number;
}

/** What the checks can read. `ports` has the caller's permissions. */
export interface CheckPorts {
  readonly ports: FolderPorts;
  readonly names: NamePorts;
}

/** An operation in progress, with the records of the pool. */
export interface FolderWork extends Work {
  /** The id of its job. */
  readonly id: string;
  /** The operation ID that is recorded with its changes. */
  readonly operation: string | undefined;
  readonly ports: FolderPorts;
  readonly wholePool: Pool;
}

/** The files that a restore skipped. Those that need a confirmation are in both lists. */
export interface SkippedFiles {
  readonly taken: string[];
  readonly unconfirmed?: string[];
  readonly obstacles?: string[];
}

/** What has become of the attachments of the folders, as far as the caller may know them. */
export interface Remarks {
  /** Of a move: one line for each attachment that has moved, and for each that was removed. */
  readonly carried?: readonly string[];
  readonly ended?: readonly string[];
  /** Of a move: whether the old name is in use again, so that a repeated request is a new one. */
  readonly isRenewed?: boolean;
  /** Of a deletion: what was removed, what is still attached, and whether there is more. */
  readonly detached?: readonly Attachment[];
  readonly attached?: readonly Attachment[];
  readonly hasHidden?: boolean;
  /** The access that a deletion has paused, or that a restore has not resumed. */
  readonly paused?: readonly Attachment[];
  /** The files that a restore left in the trash. */
  readonly skipped?: SkippedFiles;
  /** What a restore left out because it had been deleted before its folder. */
  readonly olderTrash?: OlderTrash;
  /** The data set that a freeze has completed. */
  readonly frozen?: FrozenContent & { readonly at: number; readonly warnings: readonly string[] };
}

/** One kind of operation. */
export interface OperationKind<Request, Planned extends Plan> {
  /** What it does to a file, as a past participle. */
  readonly verb: string;
  /** Runs all checks, and changes nothing. @throws {SkyringError} */
  plan(ports: CheckPorts, request: Request): Promise<Planned>;
  /** The folders that no rival may change while the job runs. */
  claim?(plan: Planned): FolderClaim;
  /** Repeats the checks that a rival may have outdated since the plan. @throws {SkyringError} */
  recheck?(ports: FolderPorts, plan: Planned): Promise<void>;
  /** The same plan must give the same passes on every node. */
  passes(work: FolderWork, plan: Planned): Pass[];
  /** What a cancellation leaves behind and how to finish, if a count does not explain that. */
  cancellationNote?(tally: Tally, plan: Planned): string | undefined;
  remarks?(
    ports: FolderPorts,
    result:
      & { readonly plan: Planned; readonly isRepeated: boolean }
      & Pick<Tally, "failed" | "shortfall">,
  ): Promise<Remarks>;
}

/** A job's title has room for two names of this length. */
const shownNameMax = 100;

/** The first of some names for a job's title, and how many others there are. */
export function shownNames([first = "", ...others]: readonly string[]): string {
  return first.slice(0, shownNameMax) + (others.length === 0 ? "" : ` and ${others.length} more`);
}
