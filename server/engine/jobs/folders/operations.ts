// The one way to change many files for a caller. Every API describes what it wants, and this file
// checks it, records it in the pool, and runs its passes (engine/jobs/bulk/).

import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { counted, countedOf } from "../../../../shared/base/words.ts";
import { type Failure, newTally, type Tally } from "../../../../shared/files/tally.ts";
import { isSplitError } from "../../../../shared/jobs/folders/folder_split.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { BulkJobs, BulkRequest, BulkState } from "../bulk/bulk_jobs.ts";
import { type BulkRun, isTemporary } from "../bulk/bulk_run.ts";
import { newOperationId } from "../bulk/job_ids.ts";
import { type Checkpoint, type Pass, runPasses } from "../bulk/runner.ts";
import { SharedRefresh } from "../bulk/shared_refresh.ts";
import type { NamePorts, Unlocks } from "../bulk/work.ts";
import type { Pool } from "../../files/pool.ts";
import type { FolderPorts } from "./attachments.ts";
import { copyKind, type CopyRequest } from "./folder_copies.ts";
import { moveKind, type MoveRequest } from "./folder_moves.ts";
import { deleteKind, type DeleteRequest } from "./folder_removal.ts";
import { type JobAccess, jobAccess, withRefresh } from "./job_access.ts";
import { outlastRivals } from "./rival_jobs.ts";
import type { BulkParams } from "../bulk/job_records.ts";
import type { FolderClaim } from "../../../../shared/jobs/folders/folder_claims.ts";
import { type MoveReversal, reversalKind } from "./move_reversal.ts";
import type { FolderWork, OperationKind, Plan, Remarks } from "./operation_kind.ts";
import { trashKind, type TrashRequest } from "./trash_changes.ts";
import { offerUndo, type UndoOffer } from "./undo_offer.ts";
import { type RestoreScope, withResumedAccess } from "./resumed_access.ts";
import { upgradePlan } from "../../../../shared/formats/v0_7/job_plan.ts";
import type { MomentRequest } from "./transfers.ts";

/** An operation as an API requests it. */
export type Operation =
  & (MoveRequest | CopyRequest | DeleteRequest | TrashRequest | MoveReversal | MomentRequest)
  & {
    /** The operation ID to record with each change, if a client or a parent job has chosen one. */
    readonly recordedAs?: string | undefined;
    /** The WebDAV lock tokens of the client. With them, files that others have locked are kept. */
    readonly lockTokens?: readonly string[];
  };

/** What an operation has done. It may still be running. */
export interface Outcome
  extends Pick<Tally, "files" | "bytes" | "failed" | "held" | "foreign" | "shortfall">, Remarks {
  /** The first of the names that were left as they were. */
  readonly stayed: readonly Failure[];
  readonly isDone: boolean;
  readonly undo?: UndoOffer | undefined;
  /** Its job, with the progress in files. */
  readonly job: { readonly id: string; readonly done: number; readonly total: number };
}

/** What operations need of their node. */
export interface OperationPorts {
  readonly jobs: Pick<BulkJobs, "register" | "start" | "run" | "find" | "wait" | "undoOf">;
  readonly portsOf: (caller: Caller) => FolderPorts;
  readonly names: NamePorts;
  /** It reaches every name, for the versions that a finished move leaves behind. */
  readonly wholePool: Pool;
  readonly unlocksWith: (lockTokens: readonly string[]) => Unlocks;
  readonly pageSize?: number | undefined;
  /** The kinds that read a folder's past, which builds on these operations. */
  readonly momentKinds: Readonly<Record<MomentRequest["kind"], OperationKind<MomentRequest, Plan>>>;
}

/** How long to wait for the end. By default there is no limit. The job continues either way. */
interface Waiting {
  readonly waitMs?: number | undefined;
}

interface Progress extends Checkpoint {
  readonly tally: Tally;
}

type AnyKind = OperationKind<Operation, Plan>;
type Kinds = Record<Operation["kind"], AnyKind>;

const folderKinds = {
  move: moveKind,
  copy: copyKind,
  delete: deleteKind,
  restore: trashKind("restored"),
  "restore-to": trashKind("restored"),
  purge: trashKind("purged"),
  revert: reversalKind,
};

/** A page takes about a second, which is how long a job may outlive its user's permission. */
const pageSizeDefault = 512;
/** A job's title and its error have room for so much. */
const [titleLengthMax, failuresShownMax] = [240, 3];
/** How long a request retries a temporary error, counted from the first failure. */
const [retryMsMax, retryPauseMs] = [3_000, 500];
const reportEveryMs = 200;
/** The size limit for undo data, which must fit in a job's 64 KiB record with its other state. */
const undoBytesMax = 8_192;
const saveEveryMs = 5_000;
const notStarted = "The operation has not started; try again in a moment";

/** The operations of one node. All methods throw SkyringError. */
export class Operations {
  readonly #ports: OperationPorts;
  readonly #kinds: Kinds;

  /** Call it before Jobs.resume(). */
  constructor(ports: OperationPorts) {
    this.#ports = ports;
    this.#kinds = { ...folderKinds, ...ports.momentKinds } as Kinds;
    for (const [name, kind] of Object.entries(this.#kinds)) {
      ports.jobs.register(name, (run) => runKind(run, { ...ports, kind, kinds: this.#kinds }));
    }
  }

  /**
   * Checks an operation, starts it, and waits. A repeated move joins the job of the first request.
   * `onChecked` runs when all checks have passed.
   */
  async run(
    caller: Caller,
    operation: Operation,
    { waitMs = Infinity, onChecked, signal }:
      & Waiting
      & Pick<BulkRequest, "signal">
      & {
        readonly onChecked?: (() => Promise<void>) | undefined;
      } = {},
  ): Promise<Outcome> {
    const { jobs } = this.#ports;
    const key = operation.kind === "move"
      ? toHex(sha256Text(JSON.stringify(operation.pairs))).slice(0, 32)
      : undefined;
    const refresh = new SharedRefresh(this.#ports.wholePool);
    // Validating the move needs an up-to-date catalog. Start refreshing the catalog now, in
    // parallel with the search for an earlier job for the same move.
    if (key !== undefined) void refresh.refresh();
    const earlier = key === undefined ? undefined : await this.#findEarlier(caller, key);
    if (earlier?.isEnded === false) return await this.follow(caller, { id: earlier.id, waitMs });
    if (earlier !== undefined && earlier.error === undefined) {
      const outcome = await this.#outcomeOf(caller, { ...earlier, isRepeated: true });
      if (!outcome.isRenewed) return outcome;
    }
    if (earlier !== undefined) refresh.expire();
    const request = await this.#check(caller, operation, refresh);
    await onChecked?.();
    return await this.#outcomeOf(
      caller,
      await jobs.run(jobKindOf(operation), { ...request, key, signal }, waitMs),
    );
  }

  /** Checks an operation, and starts it as a listed job. */
  async start(caller: Caller, operation: Operation): Promise<JobSnapshot> {
    return await this.#ports.jobs.start(jobKindOf(operation), await this.#check(caller, operation));
  }

  /** Waits for an operation that this caller has started, on any node. */
  async follow(
    caller: Caller,
    { id, waitMs = Infinity }: Waiting & { readonly id: string },
  ): Promise<Outcome> {
    return await this.#outcomeOf(caller, await this.#ports.jobs.wait(id, { caller, waitMs }));
  }

  /** Returns the stored data for undoing one of the caller's long-running or cancelled jobs. */
  async undoOf(caller: Caller, id: string): Promise<UndoOffer | undefined> {
    return parseOffer(await this.#ports.jobs.undoOf(id, caller));
  }

  /** Runs a restore of another kind, and resumes access to the folders that it brings back. */
  withResumedAccess(
    caller: Caller,
    scope: RestoreScope,
    restore: () => Promise<unknown>,
  ): Promise<void> {
    const { portsOf, names } = this.#ports;
    return withResumedAccess({ ports: portsOf(caller), names }, scope, restore);
  }

  async #findEarlier(caller: Caller, key: string): Promise<BulkState | undefined> {
    const { jobs } = this.#ports;
    const id = await retryBriefly(() => jobs.find(key, caller), notStarted);
    if (id === undefined) return undefined;
    try {
      return await jobs.wait(id, { caller, waitMs: 0 });
    } catch (error) {
      // It has just ended, and another request has taken its result.
      if (hasCode(error, "conflict") && error.data["id"] === id) return undefined;
      throw error;
    }
  }

  async #check(
    caller: Caller,
    operation: Operation,
    refresh = new SharedRefresh(this.#ports.wholePool),
  ): Promise<BulkRequest> {
    const { portsOf, names } = this.#ports;
    const { kind, lockTokens, recordedAs: id = newOperationId() } = operation;
    const [plan, offer] = await retryBriefly(async () => {
      const ports = withRefresh(portsOf(caller), refresh);
      const planned = await this.#kinds[kind].plan({ ports, names }, operation);
      return [planned, await offerUndo(ports, { kind, plan: planned, operation: id })] as const;
    }, notStarted);
    const json = offer && JSON.stringify(offer);
    const params = {
      kind,
      operation: id,
      plan: JSON.stringify({ ...plan, lockTokens }),
      ...json && { undo: json },
    };
    const undo = utf8Of(json ?? "").length > undoBytesMax ? undefined : json;
    return {
      what: plan.what.slice(0, titleLengthMax),
      caller,
      params,
      undo,
    };
  }

  async #outcomeOf(
    caller: Caller,
    { id, params, mark, isEnded, error, isRepeated = false }: BulkState & {
      readonly isRepeated?: boolean;
    },
  ): Promise<Outcome> {
    const progress = mark === "" ? undefined : JSON.parse(mark) as Progress & Summary;
    if (error !== undefined && progress?.isComplete !== true) throw error;
    const { files, bytes, failed, held, foreign = 0, failures } = progress?.tally ?? newTally(0);
    // The parameters of a large selection are only read at the end.
    const plan = JSON.parse(params["plan"] ?? '{"total":0}') as Plan;
    const job = { id, ...progress?.shown ?? { done: 0, total: plan.total } };
    const outcome = { files, bytes, failed, held, foreign, stayed: failures, isDone: isEnded, job };
    const kind = this.#kinds[params["kind"] as Operation["kind"]];
    if (!isEnded) return outcome;
    const ports = withRefresh(
      this.#ports.portsOf(caller),
      new SharedRefresh(this.#ports.wholePool),
    );
    const shortfall = progress?.tally.shortfall;
    const remarks = await retryBriefly(
      async () => await kind?.remarks?.(ports, { plan, failed, shortfall, isRepeated }),
      "The job has finished, but its summary is not available yet",
    );
    return {
      ...outcome,
      ...remarks,
      ...shortfall && { shortfall },
      undo: parseOffer(params["undo"]),
    };
  }
}

/**
 * A node of the previous release takes over only the kinds that it knows. It would ignore a
 * restore's `to`, and merge the old files into the folder that has their name now.
 */
function jobKindOf(operation: Operation): string {
  return operation.kind === "restore" && operation.to !== undefined ? "restore-to" : operation.kind;
}

function parseOffer(json: string | undefined): UndoOffer | undefined {
  return json === undefined ? undefined : JSON.parse(json) as UndoOffer;
}

/** Retries a read outside a job, where a client is waiting. The last error also gets `advice`. */
async function retryBriefly<Result>(read: () => Promise<Result>, advice: string): Promise<Result> {
  for (let endsAt: number | undefined;; await waitFor(retryPauseMs)) {
    try {
      return await read();
    } catch (error) {
      if (!isTemporary(error) || error.code === "stopped") throw error;
      endsAt ??= performance.now() + retryMsMax;
      if (performance.now() < endsAt) continue;
      // This error already says when to try again.
      if (isSplitError(error)) throw error;
      const { code, message, data } = error;
      throw new SkyringError(code, `${message}. ${advice}`, { data, retriable: true });
    }
  }
}

/** What a checkpoint tells a waiting client. */
interface Summary {
  readonly shown: { readonly done: number; readonly total: number };
  /** Whether the operation has reached its end, so that the tally is its result. */
  readonly isComplete: boolean;
}

async function runKind(
  run: BulkRun,
  { kind, kinds, ...node }: OperationPorts & { readonly kind: AnyKind; readonly kinds: Kinds },
): Promise<void> {
  const plan = planIn(run.params);
  const saved = run.mark === "" ? undefined : JSON.parse(run.mark) as Progress;
  const tally = saved?.tally ?? newTally(plan.begunAt);
  const access = jobAccess(run, node);
  const report = reporterOf(run, { kind, plan, tally });
  let [reportedAt, savedAt] = [0, performance.now()];
  const work: FolderWork = {
    get ports() {
      return access.ports;
    },
    get pool() {
      return access.ports.pool;
    },
    id: run.id,
    operation: run.params["operation"],
    names: node.names,
    wholePool: access.wholePool,
    tally,
    signal: run.signal,
    pageSize: node.pageSize ?? pageSizeDefault,
    isResumed: run.isResumed,
    unlocks: plan.lockTokens && node.unlocksWith(plan.lockTokens),
    async retry(attempt) {
      const result = await run.retry(attempt);
      // A page can take many seconds on a busy pool.
      if (performance.now() - reportedAt > reportEveryMs) {
        reportedAt = performance.now();
        report();
      }
      return result;
    },
  };
  const passes = kind.passes(work, plan).map((pass): Pass => ({
    ...pass,
    page: (after) => run.retry(() => pass.page(after)),
  }));
  report();
  if (saved === undefined) await run.retry(() => admit(run, { kind, kinds, plan, access }));
  await runPasses(passes, {
    from: saved ?? { pass: 0 },
    isStopped: () => tally.isStopped,
    assertActive: access.renew,
    save(checkpoint, options) {
      const isComplete = checkpoint.pass === passes.length || tally.isStopped;
      const progress: Progress & Summary = {
        ...checkpoint,
        tally,
        shown: report({ isComplete }),
        isComplete,
      };
      // A checkpoint between two job passes is minor (optional) if the last one was recent.
      // Repeating a few short passes after a crash is cheaper than saving after every pass.
      const isMinor = checkpoint.after === undefined && performance.now() - savedAt < saveEveryMs;
      if (!isMinor) savedAt = performance.now();
      return run.save(JSON.stringify(progress), { ...options, isMinor });
    },
  }).catch((error) => {
    report();
    throw error;
  });
  if (tally.failed > 0) throw incomplete(tally, kind);
  if (tally.shortfall) throw new SkyringError("conflict", tally.shortfall);
}

function planIn(params: BulkParams): Plan & Pick<Operation, "lockTokens"> {
  return upgradePlan(JSON.parse(params["plan"] ?? ""));
}

/** Fails a job that has lost a race for its folders, before its first change. */
async function admit(
  run: BulkRun,
  { kind, kinds, plan, access: { ports, expire } }: {
    readonly kind: AnyKind;
    readonly kinds: Kinds;
    readonly plan: Plan;
    readonly access: JobAccess;
  },
): Promise<void> {
  const claim = kind.claim?.(plan);
  if (claim === undefined || claim.folders.length === 0) return;
  const claimOf = (name: string, params: BulkParams): FolderClaim | undefined =>
    Object.hasOwn(kinds, name)
      ? kinds[name as Operation["kind"]].claim?.(planIn(params))
      : undefined;
  await outlastRivals(run, { claim, claimOf, own: ports.own, expire });
  // An earlier run may have made changes without reaching a checkpoint.
  if (!run.isResumed) await kind.recheck?.(ports, plan);
}

/** Returns a function that publishes the tally, and sets the run's note for a cancellation. */
function reporterOf(
  run: BulkRun,
  { kind, plan, tally }: { readonly kind: AnyKind; readonly plan: Plan; readonly tally: Tally },
): (state?: Pick<Summary, "isComplete">) => Summary["shown"] {
  const count = (): string => countedOf({ done: tally.files, total: plan.total }, "file");
  // Changes that are in flight at a cancellation may take effect without being counted.
  run.cancellationNote = () =>
    kind.cancellationNote?.(tally, plan) ?? `${kind.verb} at least ${count()}`;
  return ({ isComplete } = { isComplete: false }) => {
    // Show a successful job as 100% done even if it counted fewer files than planned. The count
    // omits files that someone else removed, and files processed just before a crash.
    if (
      isComplete && tally.failed + tally.held + (tally.foreign ?? 0) === 0 &&
      tally.files < plan.total
    ) {
      const blocks = { done: plan.total, total: plan.total };
      const files = `${run.isResumed ? "at least " : ""}${counted(tally.files, "file")}`;
      run.report({ note: `${kind.verb} ${files}; none remain`, blocks });
      return blocks;
    }
    const blocks = { done: tally.files, total: Math.max(tally.files, plan.total) };
    run.report({ note: `${kind.verb} ${count()}`, blocks });
    return blocks;
  };
}

function incomplete({ failed, failures, isStopped }: Tally, { verb }: AnyKind): SkyringError {
  const reasons = failures.slice(0, failuresShownMax).map(({ detail }) => detail).join("; ");
  const summary = isStopped
    ? "The job has stopped"
    : `${counted(failed, "item")} could not be ${verb}`;
  const code = isStopped ? failures[0]?.code : undefined;
  return new SkyringError(code ?? "conflict", `${summary}. ${reasons}`);
}
