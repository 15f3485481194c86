// Copies files and folders. The request validates the copy and copies single files. A bulk job
// copies the folders page by page, so it finishes without its client.
//
// Invariants: the job never changes a name that somebody wrote or deleted after the request began.
// A target that already has the source's content counts as copied, so the job can run again from
// its start. Each page runs with the current permissions of the user who asked.

import * as v from "valibot";
import type { JobSnapshot } from "../../../shared/admin/job.ts";
import { hasCode, isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkMark } from "../../../shared/base/name.ts";
import { counted, whole } from "../../../shared/base/words.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import { isImplied, moveHeader } from "../../../shared/files/file_labels.ts";
import { timelineOf } from "../../../shared/files/timeline_changes.ts";
import { isOwnName, ownFolder, ownNameRefused } from "../../../shared/names/own_names.ts";
import type { Caller } from "../../../shared/people/rights.ts";
import type { Clock } from "../../platform/work/clock.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { BulkJobs, BulkRun } from "../bulk/bulk_jobs.ts";
import { type Pass, retryUntilReady, runPasses } from "../bulk/runner.ts";
import { copyAll, type Order, orRefusal, type Outcome, type Pair } from "../files/moves.ts";
import type { FileInfo, KnownFile, Pool } from "../files/pool.ts";
import { filePages, requireWhole } from "../files/pool_reads.ts";
import { assertMay } from "../people/guarded_pool.ts";

const jobKind = "copy";
/** A job's record has room for the names of this many folders. */
const foldersMax = 16;
/** Permissions are checked, and progress is saved, between pages. */
const pageNames = 256;
const copiesAtOnce = 16;
/** A job's title has room for two names of this length. */
const shownNameMax = 100;
/** A job's error has room for about this many names with their reasons. */
const failuresShownMax = 5;

const jobShape = v.object({
  folders: v.array(v.object({ from: v.string(), to: v.string() })),
  replace: v.boolean(),
  /** When the request began, in ms since the epoch. */
  startedAt: v.number(),
});
type CopyJob = v.InferOutput<typeof jobShape>;

const progressShape = v.object({
  pass: v.number(),
  after: v.optional(v.string()),
  total: v.number(),
  copied: v.number(),
  failed: v.number(),
  failures: v.array(v.string()),
});
type Progress = v.InferOutput<typeof progressShape>;

/** What a copy request needs. `pool` is the guarded pool of `caller`. */
export interface CopyPorts {
  readonly pool: Pool;
  readonly caller: Caller;
  readonly bulkJobs: Pick<BulkJobs, "start">;
  readonly now: () => number;
}

/** What to copy. A source that ends with a slash is a folder. */
export interface CopyRequest extends Pick<Order, "caller" | "goesOn"> {
  readonly pairs: readonly Pair[];
  /** Whether to replace existing files and merge folders. */
  readonly replace: boolean;
}

/** What copy jobs need of their node. */
export interface CopyJobPorts {
  readonly portsOf: (caller: Caller) => { readonly pool: Pool };
  readonly clock: Pick<Clock, "sleep">;
}

interface PageCopy {
  readonly pool: Pool;
  readonly job: CopyJob;
  readonly signal: AbortSignal;
}

/**
 * Copies the single files, and starts one job for the folders, if there are any.
 * @throws {SkyringError} bad_name, bad_request, forbidden, full, not_found, exists, busy, no_quorum
 */
export async function startCopy(
  { pool, caller, bulkJobs, now }: CopyPorts,
  { pairs, replace, ...order }: CopyRequest,
): Promise<Outcome & { readonly job: JobSnapshot | undefined }> {
  const startedAt = now();
  const files = pairs.filter(({ from }) => !isFolder(from));
  if (pairs.length - files.length > foldersMax) {
    throw new SkyringError("bad_request", `Cannot copy more than ${foldersMax} folders at once`);
  }
  for (const pair of pairs) assertCopyable(caller, pair);
  const transfer = { ...order, onTaken: replace ? "replace" : "refuse" } as const;
  let folders: Pair[] = [];
  // Without a time budget, copyAll() only validates the request and normalizes the names.
  await copyAll(pool, {
    ...transfer,
    pairs,
    goesOn: () => false,
    prepare(checked) {
      folders = checked.map(({ from, to }) => ({ from, to }));
      return Promise.resolve([]);
    },
  });
  const [first, ...others] = folders;
  const short = (name: string): string => name.slice(0, shownNameMax);
  const job = first && await bulkJobs.start(jobKind, {
    what: `copy ${short(first.from)} to ${short(first.to)}` +
      (others.length === 0 ? "" : ` and ${counted(others.length, "more folder")}`),
    caller,
    params: { job: JSON.stringify({ folders, replace, startedAt } satisfies CopyJob) },
  });
  return { ...await copyAll(pool, { ...transfer, pairs: files }), job };
}

/**
 * Finds a copy job on any node. Only admins and the user who started it know its id.
 * @throws {SkyringError} not_found
 */
export async function findCopyJob(
  { findJob }: { readonly findJob: (id: string) => Promise<JobSnapshot> },
  id: string,
): Promise<JobSnapshot> {
  const job = await findJob(id);
  if (job.kind === jobKind) return job;
  throw new SkyringError("not_found", "Cannot find that job");
}

/** Lets a node run copy jobs. */
export function registerCopyJob(jobs: Pick<BulkJobs, "register">, ports: CopyJobPorts): void {
  jobs.register(jobKind, (run) => runCopy(run, ports));
}

function assertCopyable(caller: Caller, { from, to }: Pair): void {
  if (from === ownFolder || isOwnName(from)) throw ownNameRefused(from);
  assertMay(caller, "read", from);
  const bare = (name: string): string => name.normalize("NFC").replace(/\/+$/, "");
  if (bare(from) === bare(to)) {
    throw new SkyringError("bad_request", `Cannot copy ${from} onto itself: choose another name`);
  }
}

async function runCopy(run: BulkRun, { portsOf, clock }: CopyJobPorts): Promise<void> {
  const job = v.parse(jobShape, JSON.parse(String(run.params["job"])));
  const { signal } = run;
  const retry = { clock, signal };
  let caller = await run.activeCaller();
  const progress = run.mark === ""
    ? await retryUntilReady(() => initialProgress(portsOf(caller).pool, job), retry)
    : v.parse(progressShape, JSON.parse(run.mark));
  const report = (): void => {
    const blocks = { done: progress.copied, total: Math.max(progress.total, progress.copied) };
    run.report({
      note: `copied ${whole(blocks.done)} of ${counted(blocks.total, "file")}`,
      blocks,
    });
  };
  const passes = job.folders.map((folder): Pass => ({
    async page(after) {
      assertMay(caller, "read", folder.from);
      assertMay(caller, "create", folder.to);
      const { pool } = portsOf(caller);
      const page = await retryUntilReady(() => listPage(pool, { ...folder, after }), retry);
      await forEachConcurrent(page.files, copiesAtOnce, async (file) => {
        const to = (folder.to + file.name.slice(folder.from.length)).normalize("NFC");
        try {
          await retryUntilReady(() => copyFile({ pool, job, signal }, { file, to }), retry);
          if (isCounted(file)) progress.copied++;
        } catch (error) {
          signal.throwIfAborted();
          // Every further file would wait for the pool just as long.
          if (!isRefusal(error) || ["no_quorum", "read_only"].includes(error.code)) throw error;
          if (++progress.failed > failuresShownMax) return;
          progress.failures.push(`${file.name}: ${error.message}`);
        }
        report();
      });
      return page.next;
    },
  }));
  report();
  await runPasses(passes, {
    from: progress,
    assertActive: async () => void (caller = await run.activeCaller()),
    save({ pass, after }) {
      [progress.pass, progress.after] = [pass, after];
      return run.setMark(JSON.stringify(progress), { final: false });
    },
  });
  assertComplete(progress);
}

async function initialProgress(pool: Pool, { folders }: CopyJob): Promise<Progress> {
  let total = 0;
  for (const { from } of folders) {
    for await (const page of filePages(pool, { prefix: from, fresh: true })) {
      total += page.filter(isCounted).length;
    }
  }
  return { pass: 0, total, copied: 0, failed: 0, failures: [] };
}

async function listPage(
  pool: Pool,
  { from, after }: { readonly from: string; readonly after: string | undefined },
): Promise<{ readonly files: readonly FileInfo[]; readonly next: string | null }> {
  const isFirst = after === undefined;
  const page = await pool.entries({ prefix: from, after, limit: pageNames, fresh: isFirst });
  requireWhole(page);
  const files = page.items.flatMap((entry) => entry.kind === "file" ? [entry.info] : []);
  // Earlier releases stored an empty folder under its name without a slash.
  const bare = isFirst ? await pool.peek(from.slice(0, -1)) : undefined;
  if (bare !== undefined && kindOf(bare) === "folder") files.push(await pool.stat(bare.name));
  return { files: files.filter((file) => !isImplied(file)), next: page.next };
}

/** Copies one file or folder marker, unless its target has changed since the job started. */
async function copyFile(
  { pool, job, signal }: PageCopy,
  { file, to }: { readonly file: FileInfo; readonly to: string },
): Promise<void> {
  let isCopied = false;
  const allows = (current: KnownFile | undefined, entry?: FileEntry): boolean => {
    isCopied = current?.cid === file.cid;
    const changedAt = entry === undefined ? current?.modifiedAt : timelineOf(entry)[0]?.from;
    if ((changedAt ?? 0) > job.startedAt) return false;
    return current === undefined || isImplied(current) || (job.replace && !isFolder(to));
  };
  const copy: Pool["copy"] = (source, options) =>
    pool.copy(source, { ...options, condition: { kind: "judged", allows } });
  try {
    if (isFolder(to)) {
      // copyAll() would copy everything below a marker as well.
      await copy(file, { name: allowed(checkMark(to)), signal, inherits: [moveHeader] });
    } else {
      const pairs = [{ from: file.name, to }];
      orRefusal(
        await copyAll({ ...pool, copy }, { pairs, onTaken: "replace", caller: { signal } }),
      );
    }
  } catch (error) {
    // A repeated page may exceed the quota with a file that it has already copied.
    if (hasCode(error, "full") && (await pool.peek(to))?.cid === file.cid) return;
    if (!hasCode(error, "precondition_failed")) throw error;
    if (isCopied || isFolder(to)) return;
    throw new SkyringError("conflict", `${to} was written or deleted during the copy`);
  }
}

function assertComplete({ total, copied, failed, failures }: Progress): void {
  const missing = Math.max(failed, total - copied);
  if (missing === 0) return;
  const reasons = failed === 0 ? ["They were moved or deleted during the copy"] : failures;
  const text = `Cannot copy ${whole(missing)} of ${counted(copied + missing, "file")}. `;
  throw new SkyringError("conflict", text + reasons.join("; "));
}

function isCounted(file: FileInfo): boolean {
  return !isFolder(file.name) && kindOf(file) !== "folder";
}

function isFolder(name: string): boolean {
  return name.endsWith("/");
}
