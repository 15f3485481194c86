// What the parts of `import URL` share: the import of one bucket, and its account of what came.

import { SkyringError } from "../../../shared/base/errors.ts";
import { type Command, failureLine } from "../../command/command.ts";
import type { S3Store } from "../s3/s3_store.ts";
import { refusalCauseOf, statusOf } from "../s3/store_errors.ts";
import type { ImportFlags } from "./import_flags.ts";

/** The import of one bucket. */
export interface BucketImport {
  readonly command: Command<ImportFlags>;
  readonly source: S3Store;
  /** The pool, through its own S3 API. */
  readonly target: S3Store;
  readonly bucket: string;
  /** It reads and reports as every run does, but copies and changes nothing. */
  readonly isDry: boolean;
  /** The longest retention that the pool allows. */
  readonly lockMsMax: number;
  readonly report: BucketReport;
}

/** What became of a bucket. */
export interface BucketReport {
  readonly bucket: string;
  versions: number;
  bytes: number;
  /** Versions that the pool had already, or for which it has a later one. */
  present: number;
  /** Versions that the pool's lifecycle rules have removed since an earlier run. */
  expired: number;
  /** What did not come along, and why. */
  readonly failed: Set<string>;
  /** What differs from the old store, although nothing is lost. */
  readonly notes: Set<string>;
}

/** Notes that something does not come along. `why` is a text or an error. */
export function lose({ report }: BucketImport, name: string, why: unknown): void {
  report.failed.add(failureLine({ name, error: why }));
}

/** Runs work, and notes its failure in place of throwing it. @throws the reason of a Ctrl-C */
export async function attempt(
  run: BucketImport,
  { name, work }: { readonly name: string; readonly work: () => Promise<unknown> },
): Promise<void> {
  try {
    await work();
  } catch (error) {
    run.command.signal.throwIfAborted();
    lose(run, name, error);
  }
}

/** The answer of the old store. @throws {SkyringError} forbidden, naming the missing right */
export async function needing<T>(right: string, asked: Promise<T>): Promise<T> {
  try {
    return await asked;
  } catch (cause) {
    if (refusalCauseOf(cause) !== "denied") throw cause;
    throw new SkyringError("forbidden", `the key lacks the permission ${right}`, { cause });
  }
}

/** An answer; undefined if the store has no such thing, or does not know the request. */
export async function ifThere<T>(asked: Promise<T>): Promise<T | undefined> {
  try {
    return await asked;
  } catch (error) {
    // MinIO answers 400 for a version without a lock.
    const isAbsent = [404, 405, 501].includes(statusOf(error) ?? 0) ||
      (error instanceof SkyringError && /^NoSuch|^NotImpl/.test(String(error.data["code"])));
    if (isAbsent) return undefined;
    throw error;
  }
}
