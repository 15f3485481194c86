// The file index: folder totals, sort orders, recent changes, the trash, search and CID lookups,
// derived from the catalog. It has its own SQLite file and thread, so neither its writes nor its
// cold reads delay a consensus commit or the main thread.
//
//   catalog commit -> record() -> batch -> worker: open transaction -> commit with the fingerprint
//
// Invariants: a query first sends all recorded changes, so it sees exactly the catalog's state. The
// file is trusted at startup only if its fingerprint equals the catalog's. Otherwise, as after a
// crash or a run of an earlier release, it is compared with the catalog (index_build.ts).

import { messageOf, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { markIn } from "../../../../shared/files/file_entry.ts";
import { IndexBuild, type IndexCall, type IndexSource, noSpaceWords } from "./index_build.ts";
import { type IndexFault, IndexStore } from "./index_store.ts";
import { IndexThread } from "./index_thread.ts";
import type { Cutoffs, IndexChange } from "./index_writer.ts";
import { findInconsistency } from "./index_check.ts";

/** The name of the index in a data folder. */
export const indexFileName = "index.db";

export interface IndexFile {
  readonly path: string;
  /** Returns the current expiry times, so the index can drop old versions in the background. */
  readonly cutoffs: () => Cutoffs;
  readonly onError: (message: string) => void;
}

export interface IndexStatus {
  readonly state: "ready" | "building" | "checking" | "failed";
  /** Why the index has failed, or what the last check found and repaired. */
  readonly problem?: string;
}

/** The state of one connection to the index database. A failure starts a new session. */
interface Session {
  opened: Promise<void>;
  /** The build that updates the index; undefined if the index already matched the catalog. */
  build: IndexBuild | undefined;
  /** Whether the rollups are known to be complete (rollups.ts). */
  isBackfilled?: boolean;
}

const batchChanges = 1_000;
const commitDelayMs = 5_000;
/** Paces the backfill of the rollups, so that it uses a small share of one core. */
const backfillBatchesPerCommit = 40;
/**
 * The limit on changes queued for the index worker. Beyond it, the queue is dropped, and the index
 * catches up by comparing itself with the catalog.
 */
const backlogBytesMax = 16 * MiB;
const changeOverheadBytes = 400;
/** How long a query waits for an index build: less than the timeouts of S3 clients and proxies. */
const buildWaitMs = 45_000;
/** If the index fails this often within `retryMs`, queries fail without trying to reopen it. */
const attemptsMax = 3;
const retryMs = 30_000;

/** The index of one catalog. Asynchronous methods throw {SkyringError} unavailable, stopped. */
export class FileIndex {
  readonly #source: IndexSource;
  readonly #file: IndexFile | undefined;
  readonly #store: IndexStore | IndexThread;
  #session: Session | undefined;
  /**
   * The catalog's fingerprint at startup or suspension. If the index file has the same one when it
   * is opened, it needs only the changes queued since then, and no comparison with the catalog.
   */
  #baseline: string | undefined;
  /** The last unsent change of each name. */
  #pending = new Map<string, IndexChange>();
  /** How many changes were recorded since the last batch. */
  #recorded = 0;
  #backlogBytes = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #fault: IndexFault | undefined;
  #failures: { readonly at: number; readonly message: string }[] = [];
  #checking: Promise<void> | undefined;
  #finding: string | undefined;
  #checkError: string | undefined;
  #isClosed = false;
  #generation = 0;
  /** Failures since the index was last complete. */
  #unrecovered = 0;
  #markers = 0;
  /** The queries and commits that are running. */
  #uses = 0;
  #wasUsed = false;
  #suspending: Promise<void> | undefined;

  /** Creates the index. If `file` is omitted, the index is built in memory on first use. */
  constructor(source: IndexSource, file?: IndexFile) {
    this.#source = source;
    this.#file = file;
    this.#store = file ? new IndexThread() : new IndexStore();
  }

  /** A counter that increases when cached query results may be stale without a catalog event. */
  get generation(): number {
    return this.#generation;
  }

  /**
   * Whether the index keeps failing despite automatic recovery, or its build is paused on a full
   * disk. This getter does not access the disk.
   */
  get hasFailed(): boolean {
    return this.#unrecovered >= attemptsMax || this.#session?.build?.needsSpace === true;
  }

  /** The number of explicit folder entries, as of the last index commit a few seconds ago. */
  get markers(): number {
    return this.#markers;
  }

  /** Starts tracking the catalog. Call it after the catalog opens and before any change. */
  start(): void {
    if (this.#file) this.#baseline = this.#source.fingerprint();
    this.#scheduleCommit();
  }

  /**
   * Queues changes for the index. Call it for every catalog commit, even one that changes no file.
   * Never throws.
   */
  record(changes: readonly IndexChange[]): void {
    this.#scheduleCommit();
    if (this.#isClosed || this.#session === undefined && this.#baseline === undefined) return;
    if (this.#backlogBytes > backlogBytesMax) return this.invalidate();
    // Invalidate cached results, since catalog listeners are not notified of expired tombstones.
    if (changes.some((change) => typeof change === "string")) this.#generation++;
    for (const change of changes) this.#queue(change);
    this.#recorded += changes.length;
    if (this.#recorded < batchChanges && this.#backlogBytes < backlogBytesMax / 4) return;
    // A rename is about to clear the source that it has marked, so only a query needs the mark.
    this.#flush(this.#session ?? this.#open(), { keeps: isMarked });
  }

  #queue(change: IndexChange): void {
    const name = typeof change === "string" ? change : change.name;
    const replaced = this.#pending.get(name);
    this.#backlogBytes += bytesOf(change) - (replaced === undefined ? 0 : bytesOf(replaced));
    this.#pending.set(name, change);
  }

  /** Empties the queue. @returns its changes, whose bytes no longer count toward the backlog */
  #takePending(): IndexChange[] {
    const changes = [...this.#pending.values()];
    [this.#pending, this.#recorded] = [new Map(), 0];
    for (const change of changes) this.#backlogBytes -= bytesOf(change);
    return changes;
  }

  /** Compares the index with the catalog again, after changes were missed. Never throws. */
  invalidate(): void {
    this.#generation++;
    this.#baseline = undefined;
    this.#takePending();
    if (this.#session) this.#session.build = this.#newBuild(this.#session);
    this.#scheduleCommit();
  }

  /**
   * Runs `query` even if the index is still being built. Its `isWhole` argument is false if some
   * files below `prefixes` may not be indexed yet.
   */
  read<Result>(
    prefixes: readonly string[],
    query: (call: IndexCall, isWhole: boolean) => Promise<Result>,
  ): Promise<Result> {
    return this.#query({ prefixes, deadline: 0 }, query);
  }

  /** Runs a query, or returns undefined if the index is incomplete or unavailable. */
  tryRead<Result>(
    prefixes: string | readonly string[],
    query: (call: IndexCall) => Promise<Result>,
  ): Promise<Result | undefined> {
    const result = this.read(
      [prefixes].flat(),
      async (call, isWhole) => isWhole ? await query(call) : undefined,
    );
    return undefinedIf("unavailable", result);
  }

  /** Waits until the index is complete below the prefixes. @throws not_ready after `waitMs` */
  readComplete<Result>(
    prefixes: readonly string[],
    query: (call: IndexCall) => Promise<Result>,
    waitMs = buildWaitMs,
  ): Promise<Result> {
    return this.#query({ prefixes, deadline: performance.now() + waitMs }, (call, isWhole) => {
      if (isWhole) return query(call);
      const text = "Cannot answer yet: this node is still indexing its files; try again shortly";
      throw new SkyringError("not_ready", text, { retriable: true });
    });
  }

  /**
   * Indexes a folder's direct files and one file from each subfolder, up to a page in all. A
   * listing can then show these children while the index is still being built.
   */
  async addChildren(prefix: string): Promise<void> {
    const names = await this.#source.children(prefix);
    await this.#source.betweenMerges(() => this.record(this.#source.records(names)));
  }

  /** Reports whether the index is ready, building, being checked or failed. Never rejects. */
  async status(): Promise<IndexStatus> {
    if (this.#checking) return { state: "checking" };
    try {
      const isWhole = await this.read([""], (_, isWhole) => Promise.resolve(isWhole));
      const failure = this.#session?.build?.needsSpace ? noSpaceWords : this.#checkError;
      if (failure !== undefined) return { state: "failed", problem: failure };
      const state = isWhole ? "ready" : "building";
      return { state, ...this.#finding !== undefined && { problem: this.#finding } };
    } catch (error) {
      return { state: "failed", problem: messageOf(error) };
    }
  }

  /** Checks the index against the catalog, and repairs the index. status() reports any failure. */
  check(): Promise<void> {
    this.#finding = this.#checkError = undefined;
    return this.#checking ??= this.readComplete([""], async (call) => {
      const comparison = new IndexBuild(this.#source, call);
      await comparison.cover("", Infinity);
      const inconsistency = await findInconsistency((slice) => call("checkSlice", slice)) ??
        (await call("backfill", undefined) ? await call("checkRollups", undefined) : undefined);
      if (inconsistency !== undefined) this.rebuild();
      this.#generation++;
      const differs = comparison.corrected > 0 ? "some names were outdated" : undefined;
      this.#finding ??= inconsistency ?? differs;
    }, Infinity).catch((error) => void (this.#checkError = messageOf(error)))
      .finally(() => this.#checking = undefined);
  }

  /** Deletes the index file, and rebuilds it in the background. Never throws. */
  rebuild(): void {
    [this.#session, this.#fault, this.#finding] = [undefined, "damaged", undefined];
    [this.#failures, this.#checkError, this.#unrecovered] = [[], undefined, 0];
    this.invalidate();
  }

  /**
   * Closes a saved index that nothing has used since the previous call, which frees its thread and
   * its cache. The next query or change opens it again. Never rejects.
   */
  suspendIfUnused(): Promise<void> {
    return this.#suspending ??= this.#suspend().catch(alreadyReported)
      .finally(() => this.#suspending = undefined);
  }

  /** Commits and stops the worker. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
    if (this.#suspending) await this.#suspending;
    // Commit pending index changes, or the next start must compare the index with the catalog.
    const hasChanged =
      (this.#baseline ?? this.#source.fingerprint()) !== this.#source.fingerprint();
    const session = this.#session ?? (hasChanged ? this.#open() : undefined);
    if (session) {
      await this.#commit(session).then(() => this.#callIn(session)("close", undefined))
        .catch(alreadyReported);
    }
    this.#session = undefined;
    this.#store.close();
  }

  async #suspend(): Promise<void> {
    const session = this.#session;
    // A commit stays scheduled until the index is complete and saved.
    const isUnused = () => !this.#wasUsed && this.#uses === 0 && this.#timer === undefined;
    const wasUnused = isUnused();
    this.#wasUsed = false;
    if (session === undefined || !wasUnused) return;
    const isOnDisk = await this.#callIn(session)("isOnDisk", undefined);
    if (!isOnDisk || !isUnused() || session !== this.#session) return;
    [this.#session, this.#baseline] = [undefined, this.#source.fingerprint()];
    await this.#store.handle(["close", undefined]);
    if (this.#session === undefined) this.#store.close();
  }

  /** Keeps the index from being suspended until the result is disposed of. */
  #use(): Disposable {
    this.#uses++;
    return {
      [Symbol.dispose]: () => {
        this.#uses--;
        this.#wasUsed = true;
      },
    };
  }

  async #query<Result>(
    { prefixes, deadline }: { readonly prefixes: readonly string[]; readonly deadline: number },
    query: (call: IndexCall, isWhole: boolean) => Promise<Result>,
  ): Promise<Result> {
    using _use = this.#use();
    for (let attempt = 1;; attempt++) {
      const session = this.#currentSession();
      try {
        await session.opened;
        const { build } = session;
        let isWhole = true;
        if (build?.isDone === false) {
          for (const prefix of prefixes) isWhole &&= await build.cover(prefix, deadline);
        }
        const isCurrent = build === session.build;
        if (!isCurrent && performance.now() < deadline) continue;
        return await query(this.#callIn(session), isWhole && isCurrent);
      } catch (error) {
        if (session === this.#session || attempt >= attemptsMax) throw error;
      }
    }
  }

  #currentSession(): Session {
    if (this.#isClosed) {
      throw new SkyringError("stopped", "Cannot list files: the node is stopping");
    }
    if (this.#session) return this.#session;
    this.#failures = this.#failures.filter(({ at }) => performance.now() - at < retryMs);
    const failure = this.#failures[attemptsMax - 1];
    if (failure !== undefined) throw unavailable(failure.message);
    return this.#open();
  }

  #open(): Session {
    const session: Session = this.#session = { opened: Promise.resolve(), build: undefined };
    const [call, baseline] = [this.#callIn(session), this.#baseline];
    const build = session.build = this.#newBuild(session);
    const pending = this.#takePending();
    session.opened = call("open", { path: this.#file?.path, fault: this.#fault }).then((saved) => {
      if (saved === baseline && session.build === build) session.build = undefined;
      else this.#scheduleCommit(0);
    });
    session.opened.catch(alreadyReported);
    if (this.#file) call("expire", this.#file.cutoffs()).catch(alreadyReported);
    for (const change of pending) this.#queue(change);
    [this.#baseline, this.#fault] = [undefined, undefined];
    return session;
  }

  #newBuild(session: Session): IndexBuild {
    return new IndexBuild(this.#source, this.#callIn(session));
  }

  #callIn(session: Session): IndexCall {
    return async (operation, argument) => {
      if (session !== this.#session) throw unavailable("it was closed");
      this.#flush(session);
      const reply = await this.#store.handle([operation, argument]);
      if ("result" in reply) return reply.result as never;
      if (reply.fault !== "query" && session === this.#session) {
        this.#file?.onError(reply.message);
        this.#unrecovered++;
        this.#failures.push({ at: performance.now(), message: reply.message });
        [this.#session, this.#fault] = [undefined, reply.fault];
        if (this.#checking) this.#finding = reply.message;
        this.invalidate();
      }
      throw unavailable(reply.message);
    };
  }

  /** Sends the queued changes, except those that `keeps` accepts. */
  #flush(session: Session, { keeps }: { readonly keeps?: typeof isMarked } = {}): void {
    if (this.#pending.size === 0) return;
    const { sent = [], kept = [] } = Object.groupBy(
      this.#takePending(),
      (change) => keeps?.(change) ? "kept" : "sent",
    );
    const bytes = sent.reduce((sum, change) => sum + bytesOf(change), 0);
    this.#backlogBytes += bytes;
    this.#callIn(session)("apply", sent).catch(alreadyReported)
      .finally(() => this.#backlogBytes -= bytes);
    for (const change of kept) this.#queue(change);
  }

  /** Schedules an index commit. It repeats only while work remains, so an idle disk can sleep. */
  #scheduleCommit(delayMs = commitDelayMs): void {
    if (!this.#file || this.#isClosed || this.#timer !== undefined && delayMs > 0) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(async () => {
      this.#timer = undefined;
      if (!await this.#commitAndBuild().catch(() => false)) this.#scheduleCommit();
    }, delayMs);
    Deno.unrefTimer(Number(this.#timer));
  }

  /** Commits the index and resumes any build. @returns whether the saved index is up to date */
  async #commitAndBuild(): Promise<boolean> {
    using _use = this.#use();
    const session = this.#currentSession();
    await session.opened;
    for (let batch = 0; batch < backfillBatchesPerCommit && !session.isBackfilled; batch++) {
      session.isBackfilled = await this.#callIn(session)("backfill", undefined);
    }
    const { isSaved, isComplete } = await this.#commit(session);
    const isSettled = isSaved && session.isBackfilled === true;
    const { build } = session;
    if (build === undefined) return isSettled;
    const isNeeded = () => build === session.build && !this.#isClosed;
    // A build that failed or paused continues after the next commit.
    build.runWhile(isNeeded).catch(alreadyReported);
    return isSettled && isComplete;
  }

  async #commit(session: Session): Promise<Record<"isSaved" | "isComplete", boolean>> {
    await session.opened;
    const call = this.#callIn(session);
    if (this.#file) await call("expire", this.#file.cutoffs());
    const isComplete = session.build?.isDone ?? true;
    const isSaved = await call("commit", isComplete ? this.#source.fingerprint() : null);
    if (isComplete) [this.#markers, this.#unrecovered] = [await call("countMarkers", ""), 0];
    return { isSaved, isComplete };
  }
}

function bytesOf(change: IndexChange): number {
  return (typeof change === "string" ? change : change.body).length + changeOverheadBytes;
}

function isMarked(change: IndexChange): boolean {
  return typeof change !== "string" && markIn(change.body) !== undefined;
}

function unavailable(reason: string): SkyringError {
  const text = `Cannot use this node's file index: ${reason}`;
  return new SkyringError("unavailable", text, { retriable: true });
}

/** Ignores the rejection of an index operation, whose error is already logged and handled. */
function alreadyReported(): void {}
