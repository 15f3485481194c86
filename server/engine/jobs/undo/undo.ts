// What routes and pages ask about mass changes and the past, with the rights of their caller. Who
// may read a folder may see it at any time, who may write it may restore it. whyNotAccept() says
// who may release a hold.

import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import type { RecoveryPlan } from "../../../../shared/api/recovery_plan.ts";
import type { RestoreList, UndoPlan } from "../../../../shared/api/undo_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { topFolderOf, topLevel } from "../../../../shared/base/paths.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { isHeld } from "../../../../shared/files/held_versions.ts";
import { mayPurge, type PurgeState } from "../../../../shared/files/purge_rights.ts";
import { isOwnName, ownNameRefused } from "../../../../shared/names/own_names.ts";
import type { TrackedFolder } from "../../../../shared/jobs/folders/tracked_folder.ts";
import type {
  RecentPage,
  RecentQuery,
  RecentRename,
} from "../../../../shared/names/recent_changes.ts";
import { allowedBelow, type Caller, may, sees } from "../../../../shared/access/people/rights.ts";
import { credentialOf, tokenAuthor } from "../../../../shared/jobs/undo/authors.ts";
import {
  type Hold,
  holdWords,
  involves,
  isAlarm,
  utcText,
  whyNotAccept,
} from "../../../../shared/jobs/undo/hold.ts";
import { changeSettings } from "../../files/buckets/settings.ts";
import type { BulkJobs } from "../bulk/bulk_jobs.ts";
import { redactJob } from "../bulk/job_ids.ts";
import type { FileInfo, OpenFile, ReadOptions } from "../../files/read_results.ts";
import type { DeletedFile } from "../../files/version_queries.ts";
import type { FolderPorts } from "../folders/attachments.ts";
import { findNewName, recentRenames, trackFolder } from "../folders/new_names.ts";
import { shownNames } from "../folders/operation_kind.ts";
import { assertNoObstacles } from "../folders/restore_access.ts";
import { assertMay, authorOf, forAdmins } from "../../access/people/guarded_pool.ts";
import { withAudit } from "../../access/people/pending_commands.ts";
import { ChangeMarks, type MarkedPeriod } from "./change_marks.ts";
import type { WithheldReport } from "./holds.ts";
import { listPast, openPast, type PastPage, viewpointOf } from "./past_pool.ts";
import { type PastLevel, pastLevel, type RowRange } from "./past_level.ts";
import { runRecovery } from "./recovery_job.ts";
import { planRecovery, type RecoveryQuery } from "./recovery_plan.ts";
import { runUndo, type UndoOrder, type UndoPorts } from "./undo_job.ts";
import { planUndo } from "./undo_plan.ts";
import { listRestores } from "./restore_records.ts";
import { readRange } from "../../names/catalog_scan.ts";

export interface UndoOptions extends UndoPorts {
  readonly jobs: Pick<BulkJobs, "register" | "start">;
  readonly portsOf: (caller: Caller) => FolderPorts;
  /** A job of any node. @throws {SkyringError} not_found */
  readonly findJob: (id: string) => Promise<JobSnapshot>;
}

/** A folder at a time, in ms since the epoch. */
export interface FolderAt {
  readonly folder: string;
  readonly at: number;
  /** Undoes only the changes of this user or key (shared/jobs/undo/authors.ts). */
  readonly by?: string | undefined;
  readonly trashesNewer?: boolean | undefined;
}

interface RestoreRequest extends FolderAt {
  readonly trashesNewer: boolean;
  readonly isConfirmed?: boolean | undefined;
}

interface RecoveryRequest extends Omit<RestoreRequest, "folder"> {
  readonly by: string;
  readonly folders: readonly string[];
}

/** The pool as it was at one time. */
export interface PastPool {
  open(
    name: string,
    listed?: ReadOptions & { readonly cid?: string | undefined },
  ): Promise<OpenFile>;
  list(
    query: { readonly prefix: string; readonly after: string | undefined; readonly limit: number },
  ): Promise<PastPage>;
  level(folder: string, rows: RowRange): Promise<PastLevel>;
}

/** Which changes to accept. */
export interface AcceptOptions {
  /** Only the change with this id; by default all. */
  readonly id?: string | undefined;
  /** Whether the folder gets no further hold. */
  readonly always: boolean;
  /** Only the changes that still pass this test after a new scan. */
  readonly only?: (change: Hold) => boolean;
}

/** Methods throw as those of Pool, and `forbidden`. */
export interface Undo {
  /**
   * Lists the mass changes whose earlier versions are currently protected from purging. Callers see
   * the changes that they made themselves, and those in folders that they may list in full.
   */
  holds(): readonly Hold[];
  /** Maps each visible top-level folder under a hold to the time since which versions are kept. */
  heldSince(): ReadonlyMap<string, number>;
  /** Accepts changes in a top folder, releases their versions and logs that. @returns them */
  accept(folder: string, options: AcceptOptions): Promise<readonly Hold[]>;
  /** Adds what stands in the way of purging a deleted file. */
  withPurgeState(file: DeletedFile): DeletedFile & PurgeState;
  at(time: number): PastPool;
  /** Where a renamed file or folder is now, if the caller may read it there. */
  findNewName(name: string): Promise<string | undefined>;
  trackFolder(folder: TrackedFolder): Promise<TrackedFolder>;
  recentRenames(folder: string, query: RecentQuery): Promise<RecentPage<RecentRename>>;
  /**
   * Finds a folder's largest bursts of changes. `from` is the start of the retention period. In a
   * busy folder, the search covers only the last few days, but always includes the time `backTo`.
   */
  marks(
    folder: string,
    signal: AbortSignal,
    backTo?: number,
  ): Promise<MarkedPeriod & { readonly from: number }>;
  plan(asked: FolderAt, signal: AbortSignal): Promise<UndoPlan>;
  /** Also throws the plan's refusal, and `conflict` with `data.obstacles` unless confirmed. */
  start(asked: RestoreRequest): Promise<JobSnapshot>;
  planRecovery(query: RecoveryQuery): Promise<RecoveryPlan>;
  /** Starts and logs a job that undoes one author's changes across folders. @throws as start() */
  recover(asked: RecoveryRequest): Promise<JobSnapshot>;
  /** Hides the notice about a mass change from the caller. Earlier versions stay protected. */
  dismiss(hold: Hold): Promise<void>;
  /**
   * Raises a ransomware alarm for the caller's key, because `sync` found suspicious local files and
   * refused to upload them.
   */
  reportWithheld(report: WithheldReport): Promise<void>;
  /** A restore job's status. File names are shown only to admins and the user who started it. */
  job(id: string): Promise<JobSnapshot>;
  /** The restores that concern a folder. `author` is an earlier user or key of the computer. */
  restores(
    folder: string,
    asked: { readonly since: number | undefined; readonly author: string | undefined },
  ): Promise<RestoreList>;
}

/** The undo for a caller. `onOpen` gets each earlier file that they open, for reads by its CID. */
export type UndoFor = (caller: Caller, onOpen?: (file: FileInfo) => void) => Undo;

const [jobKind, recoveryKind] = ["undo", "recovery"];
/** A job's title has room for a folder and an author of these lengths. */
const [shownFolderMax, shownAuthorMax] = [140, 40];
/** No id of a key is longer. */
const authorLengthMax = 256;

/** Lets a node run undos. @returns what each caller may ask */
export function createUndo(options: UndoOptions): UndoFor {
  const { holds, jobs, now } = options;
  jobs.register(jobKind, (run) => runUndo(options, run));
  jobs.register(recoveryKind, (run) => runRecovery(options, run));
  const marks = new ChangeMarks(options);
  return (caller, onOpen) => ({
    holds: () =>
      holds.all().filter(({ folder, by }) =>
        may(caller, "list", folder) || by === caller.name && !caller.isLimited
      ),
    heldSince: () =>
      new Map(
        holds.all().flatMap(({ folder }) => {
          const since = sees(caller, folder) ? holds.since(folder) : undefined;
          return since === undefined ? [] : [[folder, since] as const];
        }),
      ),
    accept: (folder, which) => accept(options, caller, { folder, ...which }),
    withPurgeState: (file) => ({
      ...file,
      ...isHeld({ replacedAt: file.deletedAt }, holds.since(file.name)) && { isHeld: true },
      ...!mayPurge(caller, file.name) && { isForeign: true },
    }),
    at: (at) => pastPool(options, caller, { at, onOpen }),

    findNewName: (name) => findNewName(options, caller, name),
    trackFolder: (folder) => trackFolder(options, caller, folder),
    recentRenames: (folder, query) => recentRenames(options, { ...query, caller, folder }),
    async marks(folder, signal, backTo = Infinity) {
      const from = Math.max(options.retention.cutoff(now()), now() - tombstoneAgeMs);
      const prefixes = listable(caller, folder);
      return { from, ...await marks.find({ caller, prefixes, from, backTo, signal }) };
    },

    async plan(asked, signal) {
      const folder = storedFolder(options, asked.folder);
      return (await planFor(options, caller, { ...asked, folder, signal })).plan;
    },

    start: (asked) => startRestore(options, caller, asked),
    planRecovery: (query) => planRecovery(options, { ...query, folders: options.portsOf(caller) }),
    recover: (asked) => startRecovery(options, caller, asked),
    dismiss: (hold) =>
      holds.update(
        hold,
        ({ dismissedBy = [] }) => ({
          dismissedBy: [...new Set([...dismissedBy, authorOf(caller) ?? tokenAuthor])],
        }),
      ),

    async reportWithheld(report) {
      const folder = storedFolder(options, report.folder);
      // Raise no alarm if the caller lacks permission to change the folder, and so cannot harm it.
      if (
        !caller.mayWrite || allowedBelow(caller, { action: "delete", prefix: folder }).length === 0
      ) return;
      const author = { by: authorOf(caller) ?? null, keyId: caller.name && credentialOf(caller) };
      await holds.reportWithheld(author, { ...report, folder });
    },

    async restores(given, { since, author: former }) {
      const [folder, author] = [storedFolder(options, given), authorOf(caller) ?? ""];
      listable(caller, folder);
      return { ...await listRestores(options, { folder, since, author, former }), author };
    },

    async job(id) {
      const job = await options.findJob(id);
      if (job.kind === jobKind || job.kind === recoveryKind) return redactJob(job, caller);
      throw new SkyringError("not_found", "Cannot find that job");
    },
  });
}

async function startRestore(
  options: UndoOptions,
  caller: Caller,
  asked: RestoreRequest,
): Promise<JobSnapshot> {
  const stored = { ...asked, folder: storedFolder(options, asked.folder) };
  const order = await checkRestore(options, caller, stored);
  const { folder, at, author } = order;
  const shown = folder.slice(0, shownFolderMax);
  const what = author === undefined
    ? `restore ${shown} as of ${utcText(at)}`
    : `undo the changes of ${author.slice(0, shownAuthorMax)} in ${shown} since ${utcText(at)}`;
  const start = () =>
    options.jobs.start(jobKind, {
      what: jobTitle(what, { caller, author }),
      caller,
      params: { order: JSON.stringify(order) },
    });
  const isRecovery = options.holds.all().some((hold) =>
    isAlarm(hold) && hold.undoneAt === null && folder.startsWith(hold.folder) && at < hold.lastAt &&
    (author === undefined || involves(hold, author))
  );
  const deed = { action: "recovery.start", subject: folder, detail: what };
  return await (isRecovery ? withAudit(options.portsOf(caller), deed, start) : start());
}

/** Omits the author from a member's job, since it is often a key ID. The audit log keeps it. */
function jobTitle(
  what: string,
  { caller, author }: { readonly caller: Caller; readonly author: string | undefined },
): string {
  if (caller.role === "admin" || author === undefined) return what;
  return what.replace(`changes of ${author.slice(0, shownAuthorMax)}`, "selected changes");
}

async function startRecovery(
  options: UndoOptions,
  caller: Caller,
  { folders, ...asked }: RecoveryRequest,
): Promise<JobSnapshot> {
  if (folders.length === 0) throw new SkyringError("bad_request", "No folder is selected");
  const orders: UndoOrder[] = [];
  for (const given of folders) {
    const folder = given === topLevel ? given : storedFolder(options, given);
    orders.push(await checkRestore(options, caller, { ...asked, folder }));
  }
  const what = `undo the changes of ${asked.by.slice(0, shownAuthorMax)} since ${
    utcText(asked.at)
  }`;
  const deed = { action: "recovery.start", subject: shownNames(folders), detail: what };
  const params = { orders: JSON.stringify(orders) };
  const request = { what: jobTitle(what, { caller, author: asked.by }), caller, params };
  return await withAudit(
    options.portsOf(caller),
    deed,
    () => options.jobs.start(recoveryKind, request),
  );
}

/** Validates the restore of a folder in its stored form. @returns the parameters for its job */
async function checkRestore(
  options: UndoOptions,
  caller: Caller,
  { isConfirmed, ...asked }: RestoreRequest,
): Promise<UndoOrder> {
  const { folder, at, by, trashesNewer } = asked;
  assertMay(caller, "write", folder);
  options.assertWritable();
  await options.freshCatalog();
  const begunAt = options.own.clock.cutoff();
  const { plan: { obstacles = [], folders }, refusal } = await planFor(options, caller, asked);
  if (refusal !== undefined) throw refusal;
  if (!isConfirmed) assertNoObstacles(folder, obstacles);
  const viewpoint = viewpointOf({ caller, at }, folder);
  return {
    ...viewpoint,
    readable: [...viewpoint.readable],
    permissions: viewpoint.permissions && [...viewpoint.permissions],
    owned: [...viewpoint.owned ?? []],
    trashesNewer,
    renames: [...folders ?? []],
    isConfirmed,
    author: by,
    by: authorOf(caller),
    keyId: caller.name && credentialOf(caller),
    countsNewer: caller.role !== "admin" && options.holds.since(folder) === undefined,
    begunAt,
  };
}

async function accept(
  options: UndoOptions,
  caller: Caller,
  { folder: given, id, always, only = () => true }: AcceptOptions & { readonly folder: string },
): Promise<readonly Hold[]> {
  const isAdmin = caller.role === "admin";
  if (always && !isAdmin) throw forAdmins("disable holds");
  const assertAllowed = (folder: string, by: string | null) => {
    const why = whyNotAccept(caller, { folder, by });
    if (why === undefined) return;
    throw new SkyringError("forbidden", `Cannot accept a mass change in ${folder}: ${why}`);
  };
  assertAllowed(given.replace(/\/*$/, "/"), caller.name ?? null);
  const folder = storedFolder(options, given);
  const all = await options.holds.current(folder);
  const changes = all.filter((change) => (id === undefined || change.id === id) && only(change));
  if (changes.length === 0) {
    const why = all.length === 0
      ? "that folder has no hold"
      : `it has no change ${id}. That change may have been accepted, or flagged as ` +
        "possible ransomware";
    const text = `Cannot accept a mass change in ${folder}: ${why}`;
    throw new SkyringError("not_found", text, { data: { name: folder } });
  }
  for (const { by } of changes) assertAllowed(folder, by);
  const detail = [...always ? ["always"] : [], ...changes.slice(0, 3).map(holdWords)].join("; ");
  const action = changes.every(({ undoneAt }) => undoneAt !== null)
    ? "hold.release"
    : "hold.accept";
  const deed = { action, subject: given, detail };
  await withAudit(options.portsOf(caller), deed, async () => {
    if (isAdmin && id === undefined) await options.holds.accept(folder);
    else for (const change of changes) await options.holds.accept(folder, change.id);
    const bucket = always ? topFolderOf(folder) : undefined;
    if (bucket) await changeSettings(options, { bucket, edit: () => ({ isNeverHeld: true }) });
  });
  return changes;
}

function pastPool(
  ports: UndoPorts,
  caller: Caller,
  { at, onOpen }: { readonly at: number; readonly onOpen: Parameters<UndoFor>[1] },
): PastPool {
  return {
    async open(name, { cid, stale } = {}) {
      assertMay(caller, "read", name);
      if (isOwnName(name)) throw ownNameRefused(name);
      const file = await openPast(ports, { caller, at, name: storedForm(ports, name), cid, stale });
      onOpen?.(file.info);
      return file;
    },
    async list({ prefix, ...page }) {
      const prefixes = listable(caller, storedForm(ports, prefix));
      return await listPast(ports, { ...page, caller, at, prefixes });
    },
    level: async (folder, rows) =>
      await pastLevel(ports, { ...rows, caller, at, folder, prefixes: listable(caller, folder) }),
  };
}

async function planFor(
  options: UndoOptions,
  caller: Caller,
  { at, by, trashesNewer = false, signal, folder }: FolderAt & { readonly signal?: AbortSignal },
): ReturnType<typeof planUndo> {
  assertMay(caller, "list", folder);
  const viewpoint = { ...viewpointOf({ caller, at }, folder), author: checkedAuthor(by) };
  const folders = options.portsOf(caller);
  return await planUndo(options, { ...viewpoint, trashesNewer, folders, signal });
}

/** An empty variable in a script must not undo everybody's work. @throws {SkyringError} */
function checkedAuthor(by: string | undefined): string | undefined {
  if (by === undefined || by !== "" && by.length <= authorLengthMax) return by;
  throw new SkyringError("bad_setting", "Cannot use by: expected a user name or a key ID");
}

/** The listable parts of a prefix. A foreign one is refused, as in a list of the present. */
function listable(caller: Caller, prefix: string): readonly string[] {
  const prefixes = allowedBelow(caller, { action: "list", prefix });
  if (prefixes.length === 0 && prefix !== "") assertMay(caller, "list", prefix);
  return prefixes;
}

/** A folder that has or had files, with its slash. @throws {SkyringError} bad_name, forbidden */
function storedFolder(ports: UndoPorts, given: string): string {
  const folder = `${allowed(checkOldName(given.replace(/\/+$/, "")))}/`;
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return storedForm(ports, folder);
}

/** macOS writes names in NFD. Only S3 clients store them so, and all others in NFC. */
function storedForm({ catalog }: UndoPorts, prefix: string): string {
  const composed = prefix.normalize("NFC");
  if (composed === prefix) return prefix;
  return readRange(catalog, { kind: "file", prefix }).entries.length > 0 ? prefix : composed;
}
