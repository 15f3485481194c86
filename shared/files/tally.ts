// The progress of an operation on many files. It is stored with the job's checkpoint, so its size
// must not grow with the folder.

import { type ErrorCode, type ErrorData, SkyringError } from "../base/errors.ts";

/** A name that an operation left as it was, and why. */
export interface Failure {
  readonly name: string;
  readonly code: ErrorCode;
  readonly detail: string;
  /** Only of the failure that has stopped the operation, as in SkyringError. */
  readonly data?: ErrorData;
  readonly retriable?: boolean;
}

/** What an operation has done so far. */
export interface Tally {
  /** Changes after this time, in ms since the epoch, were made by others and are kept. */
  begunAt: number;
  /** The files that are done. Folder markers do not count. */
  files: number;
  bytes: number;
  /** How many names failed, and the first of them. */
  failed: number;
  readonly failures: Failure[];
  /** The value of `failed` when the current folder began. */
  failedBefore: number;
  /** Whether a failure would also hit the remaining files, such as a missing permission. */
  isStopped: boolean;
  /** Whether the rest of the current folder is left as it is. */
  skipsFolder: boolean;
  /** The files that stay in the trash because a hold keeps them. */
  held: number;
  /** The number of files skipped because the caller does not own their folder. */
  foreign?: number;
  /** An error message for a problem other than individual failed files. If set, the job fails. */
  shortfall?: string | undefined;
}

/** With names in three-byte characters, so many still fit into the job's record. */
const failureCharactersMax = 12_000;

/** These concern one file. Every other refusal ends the operation after its page. */
const singleFileCodes: readonly ErrorCode[] = [
  "exists",
  "precondition_failed",
  "conflict",
  "not_found",
  "bad_name",
  "too_large",
  "unavailable",
  "corrupt",
];

/** The tally of an operation that has not changed anything. */
export function newTally(begunAt: number): Tally {
  const counts = { files: 0, bytes: 0, failed: 0, failedBefore: 0, held: 0 };
  return { begunAt, ...counts, failures: [], isStopped: false, skipsFolder: false };
}

/** Counts a failure. The one that stops the operation is always kept, and comes first. */
export function addFailure(tally: Tally, failure: Failure): void {
  const stops = !tally.isStopped && !singleFileCodes.includes(failure.code);
  tally.failed++;
  tally.isStopped ||= stops;
  if (stops) tally.failures.unshift(failure);
  else if (JSON.stringify([tally.failures, failure]).length <= failureCharactersMax) {
    const { name, code, detail } = failure;
    tally.failures.push({ name, code, detail });
  }
}

/** Throws the first of some failures, if there is one. */
export function assertNoFailure([first]: readonly Failure[]): void {
  if (first === undefined) return;
  const { name, code, detail, data = { name }, retriable = false } = first;
  throw new SkyringError(code, detail, { data, retriable });
}

/** Starts the count of failures for the next folder. */
export function beginFolder(tally: Tally): void {
  [tally.failedBefore, tally.skipsFolder] = [tally.failed, false];
}

/** Whether a name in the current folder has failed. */
export function hasFolderFailed({ failed, failedBefore }: Tally): boolean {
  return failed > failedBefore;
}
