// The work of one sync pass. A pass handles changed paths in batches, and each batch in rounds. A
// round refreshes the local and remote file lists, applies folder renames, and then plans and runs
// steps such as uploads. A batch is done when a round has nothing to do. A pass always ends,
// because it does not retry failed steps and skips files that keep changing.

import { basename } from "node:path";
import { hasCode } from "../../shared/base/errors.ts";
import { isFolder, lastSegment, outermostIn, parentOf } from "../../shared/base/paths.ts";
import { isConflictName } from "../../shared/sync/conflict_name.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { planRound, type SyncPlan } from "../../shared/sync/sync_plan.ts";
import type { CliFailure } from "../command/cli_failure.ts";
import type { FailedFile } from "../command/command.ts";
import { someOf } from "../command/question.ts";
import { infoAt } from "../transfer/local/local_entry.ts";
import { OutwardLink } from "../transfer/local/local_files.ts";
import { isPartName } from "../transfer/local/local_name.ts";
import { evictionError, holdEvicted } from "./evicted_files.ts";
import { clearPlan, recoverSteps } from "./interrupted_steps.ts";
import { reportedMax } from "./local_scanner.ts";
import { followPoolRenames } from "./pool_renames.ts";
import { askAboutVanished } from "./rollback_question.ts";
import { type LaneRound, SaveLane } from "./save_lane.ts";
import { remarksOnPatterns } from "./skipped_files.ts";
import { conditions } from "./state_database.ts";
import { factsOf, runSteps } from "./step_runner.ts";
import { countingLosses, withConsent } from "./sync_deletions.ts";
import { flushMovedFiles, recoverLostWrites, storeSyncedVersions } from "./sync_durability.ts";
import { recordFolders, sendLocalRenames } from "./sync_folders.ts";
import { keepingInUse, restoreReadOnly, withoutForbidden } from "./refused_steps.ts";
import type { Pass } from "./sync_pass.ts";
import { forgetForeignFiles, protectLostVersions } from "./sync_proofs.ts";
import { requireNotRenamed } from "./sync_renames.ts";
import { RestoreGuard } from "./sync_restores.ts";
import { cannotSync, requireSameRoot } from "./sync_root.ts";
import {
  type Batch,
  limitBatch,
  namesMovedInto,
  namesOfBatch,
  namesOfChains,
  namesWithin,
} from "./sync_scope.ts";
import { noteSettled } from "./step_context.ts";
import {
  checkContents,
  type Listing,
  loadSides,
  suggestOwnFolder,
  type Survey,
} from "./sync_survey.ts";
import { bringsPatterns, holdUnsent, withoutUnfiltered } from "./sync_unsent.ts";
import { remarksOnDeselected, withoutDeselected } from "./deselected_folders.ts";
import { applyChoices, protectMissingFiles } from "./folder_choices.ts";
import { withSpaceConsent } from "./space_question.ts";
import {
  keepingSharedFolders,
  listEmptiedFolders,
  pauseAbsentFolders,
  pauseBeforeDeleting,
} from "./absent_folders.ts";
import { removeStoredFiles } from "./stored_files.ts";
import { removeTransferLog } from "./transfer_log.ts";
import { readShareAccess } from "./replaced_folders.ts";
import { askAboutUploads, holdUnconfirmedUploads, withoutUnapproved } from "./upload_question.ts";
import { holdForReusedNames } from "./upload_readers.ts";

/** How a pass ended. */
export interface RunResult {
  /** Names that are not the same on both sides, and why. */
  readonly failed: readonly FailedFile[];
  /** Messages about files that were skipped on purpose, which do not count as failures. */
  readonly remarks: readonly string[];
  /** Whether an ignore pattern now excludes previously synced files. */
  readonly hasStoppedFiles: boolean;
  /** Changes that wait for a confirmation: a mass deletion, or local changes after a restore. */
  readonly refusal: CliFailure | undefined;
  /**
   * The number of distinct file paths on disk and in the pool. It is counted only when `--once` has
   * failures to report.
   */
  readonly count: number;
  readonly conflicts: readonly string[];
  /** A fingerprint of the synced folder's identity and of the disks mounted inside the folder. */
  readonly disks: string;
  /** The position in the change feed. */
  readonly cursor: string | undefined;
  /** Whether some names were skipped because the pool is still renaming their folder. */
  readonly awaitsRename: boolean;
  /** When a pass is due even if nothing changes. */
  readonly nextPassInMs: number;
}

interface Rounds extends Pass {
  readonly restores: RestoreGuard;
  readonly lane: SaveLane;
  /** The number of sync steps attempted for each name in the current batch. */
  readonly attempts: Map<string, number>;
  /** The error of each file that has failed to sync so far, keyed by its full path in the pool. */
  readonly failed: Map<string, unknown>;
  /** The files that cannot be synced because another service has evicted their content. */
  readonly evicted: Set<string>;
  flushError?: unknown;
  refusal?: CliFailure | undefined;
  /** How many plan-and-run rounds of this sync pass have changed a file or folder. */
  busyRounds: number;
  nextPassInMs?: number;
  /** Whether files arrived too late for the last round of a running sync. */
  hasLeftovers?: boolean;
}

/**
 * The maximum number of sync steps, such as uploads, for one file in a batch. A file needs two
 * steps if it has a conflict or changes while it is synced.
 */
const attemptsMax = 4;
/**
 * How many times one batch of files may be planned and synced. The limit lets a pass end even if
 * new files keep appearing.
 */
const roundsMax = 12;
/**
 * How many times a sync pass may go through the whole list of changed files. Once is not always
 * enough, since syncing one file can create work for a file earlier in the list.
 */
const sweepsMax = 4;
/** Each folder in a chain of renames, such as of rotated logs, takes a round of its own. */
const renameRoundsMax = 1_000;
/** How long a partially downloaded file is kept, so that its download can resume. */
const partMsMax = 7 * 86_400_000;
const conflictsMax = 100;

/** Plans and runs sync steps until none is left. @throws {CliFailure}, SkyringError */
export async function runRounds(pass: Pass): Promise<RunResult> {
  const { state: { database }, scanner } = pass;
  const restores = new RestoreGuard(pass);
  const rounds: Rounds = {
    ...pass,
    restores,
    lane: new SaveLane(pass),
    attempts: new Map(),
    failed: new Map(),
    evicted: new Set(),
    busyRounds: 0,
  };
  // Recheck files that were synced right after being modified. They may have been modified again
  // within the same clock tick, which leaves their timestamps unchanged.
  database.run("INSERT OR IGNORE INTO dirty SELECT name FROM synced WHERE isRecent = 1");
  database.run("UPDATE synced SET ctime = NULL, isRecent = NULL WHERE isRecent = 1");
  if (database.number("SELECT count(*) FROM dirty") > reportedMax) scanner.invalidate();
  else scanner.report(database.names("SELECT name FROM dirty"));
  await listEmptiedFolders(rounds);
  let isFinished = false;
  for (let sweep = 0; sweep < sweepsMax && !isFinished; sweep++) {
    rounds.failed.clear();
    rounds.refusal = undefined;
    let after = await runBatch(rounds, "");
    const { busyRounds, remote: { changes } } = rounds;
    while (after !== undefined) after = await runBatch(rounds, after);
    // A later batch may read a change to an earlier name, which the feed will not report again.
    isFinished = rounds.busyRounds === busyRounds && rounds.remote.changes === changes;
    if (!isFinished) continue;
    rounds.state.hasUncheckedListing = false;
    for (const ask of [askAboutVanished, askAboutUploads]) {
      const outcome = await ask(rounds);
      isFinished = outcome !== "answered";
      // An answer changes the plan, and with it the files that the next question would list.
      if (outcome === "answered") break;
      rounds.refusal ??= outcome;
    }
  }
  restores.finish();
  if (!restores.isHolding) rounds.nextPassInMs = await removeStoredFiles(rounds);
  const overdue = pass.listOverdue().sort();
  if (overdue.length > 0) pass.remarks.add(`not sent while still changing: ${someOf(overdue)}`);
  for (const name of pass.failures.keys()) {
    const isDirty = database.number("SELECT 1 FROM dirty WHERE name = ?", name) > 0;
    const isDue = (pass.failures.get(name)?.retryAt ?? 0) < pass.startedAt;
    if (!isDirty || isDue) pass.failures.delete(name);
  }
  if (rounds.evicted.size > 0) rounds.failed.set(`${pass.folder}/`, evictionError(rounds.evicted));
  if (!isFinished) rounds.failed.set(`${pass.folder}/`, new Error("it kept changing"));
  return resultOf(rounds);
}

/** Syncs the next batch of changed names. @returns its last name; undefined for the final batch */
async function runBatch(rounds: Rounds, after: string): Promise<string | undefined> {
  const { state, restores, root } = rounds;
  rounds.attempts.clear();
  for (let round = 1, renameRounds = 0, batch: Batch = { after };; rounds.busyRounds++) {
    if (await updateTrees(rounds)) rounds.busyRounds++;
    await pauseAbsentFolders(rounds);
    const held = await sendLocalRenames(rounds, { isPaused: restores.isHolding });
    if (held === undefined) {
      if (++renameRounds <= renameRoundsMax) continue;
      throw cannotSync(root, "its folders are being renamed repeatedly; try again later");
    }
    if (await applyChoices(rounds, { held, isHolding: restores.isHolding })) continue;
    for (const name of namesMovedInto(state.database, held.keys())) {
      if (!isFolder(name) && outermostIn(name, held) === undefined) held.set(name, {});
    }
    const needsProof = state.isCopy || state.isUnbound || state.isUnproven;
    batch = needsProof || restores.isHolding
      ? { after: "" }
      : limitBatch(state.database, batch, rounds.batchSize);
    const names = namesToPlan(rounds, { batch, held, needsProof });
    if (await runRound(rounds, { names, held, isLast: round++ >= roundsMax })) return batch.through;
  }
}

function namesToPlan(
  { scanner, state: { database } }: Pass,
  { batch, held, needsProof }: { batch: Batch; held: Survey["held"]; needsProof?: boolean },
): string[] {
  const unsent = scanner.unsent.flatMap(({ above, names }) => names.map((name) => above + name));
  return [
    ...namesOfBatch(database, batch).filter((name) => outermostIn(name, held) === undefined),
    ...namesOfChains(database, held),
    ...(needsProof ? [""] : unsent).flatMap((name) => namesWithin(database, name)),
    ...scanner.controlFiles,
  ];
}

async function runLaneRound(outer: Rounds, { pass, names, held, run }: LaneRound): Promise<void> {
  const rounds: Rounds = { ...outer, ...pass };
  await requireNotRenamed(rounds, { isForbidden: false });
  await rounds.restores.update();
  if (rounds.restores.isHolding) return;
  await pauseAbsentFolders(outer);
  await recoverSteps(rounds, { isNested: true }).catch(flushErrorHandler(rounds));
  const related = namesToPlan(rounds, { batch: { after: "", through: "" }, held });
  await runRound(rounds, { names: [...names, ...related], held, isLast: false, run });
  outer.flushError ??= rounds.flushError;
}

/**
 * Reads the changes in the pool and on disk, and applies the pool's folder renames locally.
 * @returns whether there were such renames
 */
async function updateTrees(rounds: Rounds): Promise<boolean> {
  const { root, seen, state } = rounds;
  const access = await readShareAccess(rounds);
  try {
    await rounds.remote.update();
  } catch (error) {
    if (!hasCode(error, "forbidden")) throw error;
    // Check whether access was denied because the folder was renamed, taking its permissions along.
    await requireNotRenamed(rounds, { isForbidden: true });
    await suggestOwnFolder(rounds);
    throw error;
  }
  await requireNotRenamed(rounds, { isForbidden: false });
  await rounds.restores.update();
  requireSameRoot(root, seen);
  rounds.scanner.update(state);
  requireSameRoot(root, seen);
  await recoverSteps(rounds).catch(flushErrorHandler(rounds));
  protectMissingFiles(rounds);
  return await followPoolRenames(rounds, access);
}

/** Returns an error handler that lets the pass continue, and report a failed flush at its end. */
function flushErrorHandler(rounds: Rounds): (error: unknown) => never[] {
  return (error) => {
    if (!hasCode(error, "disk_failed")) throw error;
    rounds.flushError = error;
    return [];
  };
}

/** Plans and runs the sync steps for these names once. @returns whether there was nothing to do */
async function runRound(
  rounds: Rounds,
  { names, held, isLast, run }: Pick<LaneRound, "names" | "held"> & {
    isLast: boolean;
    run?: LaneRound["run"];
  },
): Promise<boolean> {
  const { context, state } = rounds;
  const sides = withoutDeselected(state, loadSides(rounds, names));
  for (const name of holdEvicted(rounds, sides)) rounds.evicted.add(name);
  const stored = new Map(sides.common);
  state.common = sides.common;
  state.mounts = [...sides.expectedMounts];
  for (const [name, hold] of held) if (!sides.held.get(name)?.why) sides.held.set(name, hold);
  markIgnored(sides);
  await holdForReusedNames(rounds, sides);
  await forgetForeignFiles(rounds, sides);
  await protectLostVersions(rounds, sides);
  holdUnconfirmedUploads(rounds, sides);
  const lostWrites = await recoverLostWrites(rounds, sides);
  const checked = await checkContents(context, sides, state.direction);
  // Rescan files that have moved since the scan, or their old names would be planned as deletions.
  const outdated = [...lostWrites.changed, ...checked.replaced];
  rounds.scanner.report(outdated);
  const isOutdated = outdated.length > 0 && !isLast;
  const survey = { ...checked, ...holdUnsent(checked) };
  const wanted = planRound(survey, {
    isPaused: rounds.restores.isHolding || state.isUnapproved,
    direction: state.direction,
    irreplaceable: rounds.inUse,
  });
  const permitted = withoutForbidden(rounds, keepingInUse(rounds, { plan: wanted, survey }));
  // After an undo, sync pauses uploads until the plan has no local changes. Removing them from the
  // plan here would end that pause, and let the files of ransomware through.
  const plan = rounds.restores.isHolding
    ? permitted
    : withoutUnfiltered(withoutUnapproved(rounds, permitted), survey);
  for (const name of plan.settled) noteSettled(name, { ...plan, survey, common: state.common });
  const noteFlushError = flushErrorHandler(rounds);
  const save = () => storeSyncedVersions(rounds, stored).catch(noteFlushError);
  const moved = [...await save()];
  const storeResults = async (): Promise<void> => {
    await flushMovedFiles(rounds, [...moved.splice(0), ...await save()]).catch(noteFlushError);
  };
  if (!rounds.restores.isHolding) await recordFolders(rounds, survey);
  markClean(rounds, { survey, plan });
  try {
    if (isOutdated || await restoreReadOnly(rounds, { plan: wanted, survey })) return false;
    if (run === undefined) return await runPlan(rounds, { plan, survey, isLast, storeResults });
    await run(plan.steps, survey);
    return false;
  } finally {
    lostWrites.acquitSaves();
    await storeResults();
    clearPlan(rounds, { isNested: run !== undefined });
    rounds.commit();
    if (run === undefined) removeTransferLog(rounds.root);
  }
}

/**
 * Runs a sync plan, except for steps that are blocked or waiting for a retry delay.
 * @returns true if there was no step to run
 */
async function runPlan(
  rounds: Rounds,
  { plan, survey, isLast, storeResults }: {
    plan: SyncPlan;
    survey: Survey;
    isLast: boolean;
    storeResults: () => Promise<void>;
  },
): Promise<boolean> {
  const { folder, failures, attempts, state } = rounds;
  const deletes = plan.steps.some(({ deed }) => deed === "delete there");
  if (deletes && !isLast && await rounds.awaitRemovals()) return false;
  if (deletes) await rounds.host.beforeDeleting?.(rounds.context.signal);
  rounds.questions.clear("deletion", "restore", "space");
  const guarded = await rounds.restores.guard(plan.steps, survey);
  const consent = guarded && await withConsent(rounds, { steps: guarded.allowed, survey });
  if (guarded === undefined || consent === undefined) return false;
  const failed = new Map<string, unknown>(
    plan.faults.map(({ name, why }) => [name, new Error(why)]),
  );
  const fitting = await withSpaceConsent(rounds, consent.allowed);
  const ready = fitting.allowed.filter((step) => {
    const failure = failures.get(step.name);
    if (failure?.facts === factsOf(step, survey) && failure.retryAt >= rounds.startedAt) {
      failed.set(step.name, failure.error);
    } else if (isLast && !attempts.has(step.name) && !rounds.context.options.isOnce) {
      rounds.hasLeftovers = true;
    } else if (isLast || (attempts.get(step.name) ?? 0) >= attemptsMax) {
      failed.set(step.name, new Error("it kept changing"));
    } else return true;
    return false;
  });
  const open = withoutUncheckedUploads(ready, { plan, survey, failed });
  if (open.length > 0) {
    // Download changed ignore files first, so that nothing that they exclude is uploaded.
    const patterns = open.filter((step) => bringsPatterns(step, survey));
    const steps = await keepingSharedFolders(rounds, patterns.length > 0 ? patterns : open);
    await pauseBeforeDeleting(rounds, steps);
    const runRound = (round: LaneRound) => storeResults().then(() => runLaneRound(rounds, round));
    const openLane = rounds.scheduleScan && patterns.length === 0
      ? (unfinished: ReadonlySet<string>) => rounds.lane.open({ survey, unfinished, runRound })
      : undefined;
    const work = () => runSteps(rounds, { survey, steps, attempts, openLane });
    await countingLosses({ state, survey, losses: consent.losses }, work);
    return false;
  }
  for (const remark of survey.remarks) rounds.remarks.add(remark);
  for (const [name, error] of failed) {
    if (error instanceof OutwardLink) rounds.remarks.add(error.message);
    else rounds.failed.set(`${folder}/${name}`, error);
  }
  rounds.refusal = consent.refusal ?? guarded.refusal ?? fitting.refusal ?? rounds.refusal;
  removeOldParts(survey);
  return true;
}

/** Fails the uploads that an ignore file may exclude, if that file cannot be downloaded now. */
function withoutUncheckedUploads(
  ready: readonly Step[],
  { plan, survey, failed }: { plan: SyncPlan; survey: Survey; failed: Map<string, unknown> },
): Step[] {
  const names = new Set(ready.map(({ name }) => name));
  const missing = plan.steps.filter((step) => bringsPatterns(step, survey)).map(({ name }) => name)
    .filter((name) => !names.has(name) && !(failed.get(name) instanceof OutwardLink));
  return ready.filter(({ deed, name }) => {
    const source = (deed === "push" || deed === "move edited") &&
      missing.find((one) => name.startsWith(parentOf(one)));
    if (source) failed.set(name, new Error(`${source} must be downloaded first`));
    return !source;
  });
}

/**
 * Removes newly ignored files from the sync state, or flags them as ignored. Scans omit these
 * files, so sync would otherwise conclude that they were deleted.
 */
function markIgnored({ common, held, rules, left }: Listing): void {
  const nested = new Set(left.flatMap(({ inner, kind }) => kind === "nested" ? [inner] : []));
  for (const [name, base] of common) {
    if (!rules.ignores(name) && outermostIn(name, nested) === undefined) continue;
    if (outermostIn(name, held) === undefined) common.delete(name);
    else if (!base.wasIgnored || base.isFreed) {
      common.set(name, { ...base, wasIgnored: true, isFreed: false });
    }
  }
}

/**
 * Removes fully synced names from the `dirty` table. Names that still need work, are blocked, or
 * must be reported by every pass stay in the table.
 */
function markClean(
  { state: { database } }: Pass,
  { survey, plan }: { readonly survey: Survey; readonly plan: SyncPlan },
): void {
  const { scope, here, there, common, left } = survey;
  const settled = new Set(plan.settled);
  const reported = new Set(
    left.filter(({ kind, inner }) =>
      kind === "own" ? isPartName(lastSegment(inner)) : kind !== "ignored"
    )
      .map(({ inner }) => inner),
  );
  for (const name of scope) {
    const base = common.get(name);
    const isUnused = !here.has(name) && !there.has(name) && (!base || base.wasIgnored);
    const isClean = (settled.has(name) || isUnused) && !reported.has(name) && !base?.isUnflushed;
    const [known, found] = isFolder(name) ? [database.folders.get(name), here.get(name)] : [];
    const mayBeRenamed = known?.inode !== found?.inode || known?.born !== found?.born;
    if (isClean && !mayBeRenamed) database.run("DELETE FROM dirty WHERE name = ?", name);
    else database.markDirty(name);
  }
}

function resultOf(rounds: Rounds): RunResult {
  const { context, root, folder, seen, flushError, refusal, state: { database, cursor, renames } } =
    rounds;
  const failed = [...rounds.failed].map(([name, error]) => ({ name, error }));
  const count = failed.length === 0 || !context.options.isOnce ? 0 : database.number(
    `SELECT count(*) FROM (
      SELECT name FROM local WHERE skipped IS NULL AND NOT ${conditions.isFolder}
      UNION SELECT name FROM remote WHERE NOT ${conditions.isFolder}
      UNION SELECT value FROM json_each(?))`,
    JSON.stringify(failed.map(({ name }) => name.slice(folder.length + 1))),
  );
  if (flushError !== undefined) failed.unshift({ name: root, error: flushError });
  const mounts = database.rows("SELECT name, disk FROM local WHERE disk IS NOT NULL");
  const stopped = [...remarksOnPatterns(rounds), ...remarksOnDeselected(rounds)];
  return {
    failed,
    refusal,
    cursor,
    count: Math.max(count, failed.length),
    awaitsRename: renames.length > 0 && !renames.some(({ isBlocked }) => isBlocked),
    nextPassInMs: rounds.hasLeftovers ? 0 : rounds.nextPassInMs ?? Infinity,
    remarks: [...stopped, ...rounds.remarks],
    hasStoppedFiles: stopped.length > 0,
    conflicts: database.local.names(conditions.mayBeConflict).filter(isConflictName)
      .slice(0, conflictsMax),
    disks: JSON.stringify([seen.inode, seen.device, mounts]),
  };
}

function removeOldParts({ left }: Survey): void {
  for (const { path } of left.filter(({ path }) => isPartName(basename(path)))) {
    try {
      const changedAt = infoAt(path)?.ctime?.getTime() ?? Infinity;
      if (Date.now() - changedAt > partMsMax) Deno.removeSync(path);
    } catch {
      // It only takes space, and the next run tries again.
    }
  }
}
