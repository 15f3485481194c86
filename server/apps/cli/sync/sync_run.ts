// One run of `sync`: rounds of survey, plan and steps, until a round has nothing left to do. A run
// always ends. A name that fails is not tried again in it, and one that keeps changing is given up.

import { basename } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { formatCount } from "../../../../shared/base/units.ts";
import { bare, foldersAbove, isFolder, type Step } from "../../../../shared/sync/sides.ts";
import { isConflictName } from "../../../../shared/sync/conflict_name.ts";
import { planRound, type SyncPlan } from "../../../../shared/sync/sync_plan.ts";
import { CliFailure, exitCodes } from "../base/cli_failure.ts";
import { type Command, type FailedFile, isFailureOfPool, transferEach } from "../base/command.ts";
import { ignoreFileName, type IgnoreRules } from "../local/ignore_rules.ts";
import { type DiskHabits, pathFinder } from "../local/local_disk.ts";
import { infoAt, type LocalEntry, reasonOf } from "../local/local_entry.ts";
import { OutwardLink } from "../local/local_files.ts";
import { isPartName, lastSegment } from "../local/local_name.ts";
import { listIgnored } from "../local/pattern_changes.ts";
import { startProgress } from "../base/progress.ts";
import { readState, writeState } from "./state_file.ts";
import { statusOf } from "./sync_proofs.ts";
import { countingLosses, withConsent } from "./sync_deletions.ts";
import { renameFolders } from "./sync_folders.ts";
import type { Questions, SyncHost, SyncStatus } from "./sync_host.ts";
import { RootRenamed, stateAfterRename } from "./sync_renames.ts";
import { RestoreGuard, sendingDeeds } from "./sync_restores.ts";
import {
  isSameRoot,
  isSwapped,
  lockRoot,
  noteItsDisk,
  requireItsDisk,
  type SeenRoot,
  seeRoot,
} from "./sync_root.ts";
import { followedFolder, stateAfterReset, stateText, type SyncState } from "./sync_state.ts";
import { carryOut, isMeanwhile, noteSettled, type Round, turnOf } from "./sync_steps.ts";
import type { SyncTally } from "./sync_summary.ts";
import { checkContents, listSides, type Survey, type SyncedFolder } from "./sync_survey.ts";
import { holdUnsent, patternChanges } from "./sync_unsent.ts";
import { ReaderGone } from "../base/terminal.ts";
import { createStateFlusher } from "./sync_durability.ts";

/** What one process remembers from run to run. */
export interface SyncSession extends SyncedFolder {
  /** The name on the command line. `folder` differs once it has been renamed in the pool. */
  readonly givenFolder: string;
  folder: string;
  readonly host: SyncHost;
  readonly questions: Questions;
  status: SyncStatus;
  /** Whether a file is left for a later run, because it may still be written. */
  readonly isRestless: (entry: LocalEntry) => boolean;
  /** Steps that failed, by their name. */
  readonly failures: Map<string, Failure>;
  readonly habits: Map<string, DiskHabits>;
  /** What was done since the last summary. */
  readonly tally: SyncTally;
  /** Whether the next run forgets the state. */
  resets: boolean;
  /** A state that the disk did not take. */
  unsaved?: string | undefined;
  /** The folder of the last run. */
  seen?: SeenRoot;
}

/** How a run ended. */
export interface RunResult {
  /** Names that are not the same on both sides, and why. */
  readonly failed: readonly FailedFile[];
  /** What is left out on purpose, and is no failure. */
  readonly remarks: readonly string[];
  /** Changes that wait for a confirmation: a mass deletion, or local changes after a restore. */
  readonly refusal: CliFailure | undefined;
  /** How many files both sides have together. */
  readonly count: number;
  readonly conflicts: readonly string[];
  /** Changes when the folder or a disk inside it is another one than before. */
  readonly disks: string;
  readonly rules: IgnoreRules;
}

interface Failure {
  readonly error: unknown;
  /** The step is tried again when this changes, or at `retryAt` on the steady clock. */
  readonly facts: string;
  readonly retryAt: number;
}

interface Run {
  readonly command: Command;
  readonly session: SyncSession;
  readonly state: SyncState;
  /** The state is about this very folder, and not about one that has taken its name meanwhile. */
  readonly seen: SeenRoot;
  readonly startedAt: number;
  /** How often each name had a step. */
  readonly attempts: Map<string, number>;
  readonly restores: RestoreGuard;
  /** Writes the state to the disk. A failure is reported in the result of the run. */
  readonly save: () => Promise<void>;
}

/** A conflict takes two steps of one name, and so does a change meanwhile. */
const attemptsMax = 4;
/** Rounds in a row, while new files keep coming. */
const roundsMax = 12;
/** Each folder in a chain of renames, such as of rotated logs, takes a round of its own. */
const renameRoundsMax = 1_000;
/** A large file that the disk refuses is not fetched again at each change of another file. */
const retryMs = 60_000;
/** An unfinished pull is kept this long for the next try. */
const partMsMax = 7 * 86_400_000;

/** Brings both sides in step, as far as it can. @throws {CliFailure}, SkyringError of the pool */
export async function runSync(command: Command, session: SyncSession): Promise<RunResult> {
  try {
    return await runWith(command, { session });
  } catch (error) {
    if (!(error instanceof RootRenamed) || error.next === undefined) throw error;
    return await runWith(command, { session, renamedTo: error.next });
  }
}

async function runWith(
  command: Command,
  { session, renamedTo }: { readonly session: SyncSession; readonly renamedTo?: string },
): Promise<RunResult> {
  const { root, givenFolder } = session;
  if (!session.resets) requireItsDisk(root);
  const seen = seeRoot(root);
  if (session.seen !== undefined && isSwapped(root, session.seen)) {
    const message =
      `Cannot sync ${root}: it was replaced or unmounted; mount it again, or restart sync to ` +
      "use the folder that is there now";
    throw new CliFailure(exitCodes.failed, message);
  }
  session.seen = seen;
  const { roster, bootId } = await statusOf(command);
  using _lock = await lockRoot(root, command.signal);
  const hidesNames = command.args.flags.has("hide-names");
  const read = readState(root);
  let saved = read?.text;
  const folder = session.folder = renamedTo ??
    followedFolder(session.unsaved ?? saved, givenFolder);
  const formerName = folder === givenFolder ? undefined : givenFolder;
  const place = { root, binding: { pool: roster.lineage, folder, hidesNames, formerName } };
  const text = session.unsaved ?? saved;
  const { state, anew } = text === undefined || session.resets
    ? { state: stateAfterReset(text, place) }
    : await stateAfterRename(command, { text, ...place });
  if (anew !== undefined) {
    command.terminal.warn(
      `${root} will be merged with ${folder}/, and nothing will be deleted: ${anew}`,
    );
  }
  state.isUnproven = read?.isUnproven === true;
  const problems: FailedFile[] = [];
  const flush = createStateFlusher(root, state);
  const unflushed: FailedFile[] = [];
  const save = async () => {
    await flush().catch((error) => unflushed[0] = { name: root, error });
    try {
      if (!isSameRoot(root, seen)) return;
      session.unsaved = stateText(state, place);
      session.resets = false;
      if (session.unsaved !== saved) writeState(root, session.unsaved);
      session.seen = { ...seen, hasState: seeRoot(root).hasState };
      [saved, session.unsaved] = [session.unsaved, undefined];
      problems.length = 0;
    } catch (cause) {
      const error = new Error(`cannot save the sync state: ${reasonOf(cause)}`, { cause });
      problems[0] = { name: root, error };
    }
  };
  const remarks = formerName ? [`${formerName}/ was renamed; syncing with ${folder}/ instead`] : [];
  try {
    noteItsDisk(root);
  } catch (error) {
    remarks.push(`cannot record which disk ${root} is on: ${reasonOf(error)}`);
  }
  const restores = new RestoreGuard(command, { ...session, state });
  const run = { command, session, state, seen, restores, save, attempts: new Map() };
  const result = await runRounds({ ...run, startedAt: command.now() }, bootId);
  const failed = [...unflushed, ...result.failed, ...problems];
  return { ...result, failed, remarks: [...remarks, ...result.remarks] };
}

async function runRounds(run: Run, bootId: string): Promise<RunResult> {
  const { command, session, state, seen, restores, save } = run;
  const { root } = session;
  const renames = { ...session, state, save, refused: new Map(), remarks: new Set<string>() };
  for (let round = 1, renameRounds = 0;;) {
    const found = await listSides(command, { ...session, state });
    state.bootId = bootId;
    if (found.device !== seen.device || !isSameRoot(root, seen)) {
      throw new CliFailure(exitCodes.failed, `Cannot sync ${root}: it was replaced or unmounted`);
    }
    await restores.update();
    const isHeld = restores.isHolding || session.host.isReadOnly?.() === true;
    const listing = await renameFolders(command, found, { ...renames, isHeld });
    if (listing === undefined) {
      if (++renameRounds <= renameRoundsMax) continue;
      throw new CliFailure(
        exitCodes.failed,
        `Cannot sync ${root}: its folders are being renamed repeatedly; try again later`,
      );
    }
    const checked = await checkContents(command, listing);
    const survey = { ...checked, ...holdUnsent(checked) };
    const result = await runRound(run, { survey, isLast: round++ >= roundsMax }).finally(save);
    if (result) return { ...result, remarks: [...renames.remarks, ...result.remarks] };
  }
}

/** @returns the result of the run, if this round had nothing to do */
async function runRound(
  run: Run,
  { survey, isLast }: { readonly survey: Survey; readonly isLast: boolean },
): Promise<RunResult | undefined> {
  const { session: { folder, failures }, state: { common }, attempts } = run;
  run.session.questions.clear("deletion", "restore");
  const wanted = planRound(survey);
  const plan = run.session.host.isReadOnly?.() ? withoutUploads(wanted) : wanted;
  for (const name of plan.settled) noteSettled(name, { survey, common });
  const guarded = await run.restores.guard(plan.steps, survey);
  if (guarded === undefined) return undefined;
  const consent = await withConsent(run, guarded.allowed);
  if (consent === undefined) return undefined;
  const { allowed, losses, refusal = guarded.refusal } = consent;
  const failed: FailedFile[] = plan.faults.map(({ name, why }) => ({
    name: `${folder}/${name}`,
    error: new Error(why),
  }));
  const remarks = [...survey.remarks];
  const open = allowed.filter((step) => {
    const [name, failure] = [`${folder}/${step.name}`, failures.get(step.name)];
    if (failure?.facts === factsOf(step, survey) && failure.retryAt >= run.startedAt) {
      if (failure.error instanceof OutwardLink) remarks.push(failure.error.message);
      else failed.push({ name, error: failure.error });
    } else if (isLast || (attempts.get(step.name) ?? 0) >= attemptsMax) {
      failed.push({ name, error: new Error("it kept changing") });
    } else return true;
    return false;
  });
  if (open.length > 0) {
    // New patterns count before anything is sent that they would leave out.
    const patterns = open.filter((step) => bringsPatterns(step, survey));
    const work = () => carryOutAll(run, { survey, steps: patterns.length > 0 ? patterns : open });
    return void await countingLosses({ state: run.state, losses }, work);
  }
  const planned = new Set(plan.steps.map(({ name }) => name));
  for (const name of failures.keys()) if (!planned.has(name)) failures.delete(name);
  removeOldParts(survey);
  run.restores.finish();
  const names = new Set([...survey.here.keys(), ...survey.there.keys()]);
  const files = [...names].filter((name) => !isFolder(name)).map((name) => `${folder}/${name}`);
  const count = new Set([...files, ...failed.map(({ name }) => name)]).size;
  const disks = JSON.stringify([
    Deno.statSync(run.session.root).ino,
    survey.device,
    ...survey.mounts,
  ]);
  const conflicts = [...survey.here.keys()].filter(isConflictName);
  return { failed, remarks, refusal, count, conflicts, disks, rules: survey.rules };
}

/** In a read-only folder, local changes stay on this computer and are reported as faults. */
function withoutUploads(plan: SyncPlan): SyncPlan {
  const isUpload = ({ deed }: Step) =>
    sendingDeeds.has(deed) && deed !== "keep both" && deed !== "set aside";
  const why = "this folder is read-only for you, so your change stays on this computer";
  const faults = [
    ...plan.faults,
    ...plan.steps.filter(isUpload).map(({ name }) => ({ name, why })),
  ];
  return { ...plan, steps: plan.steps.filter((step) => !isUpload(step)), faults };
}

function bringsPatterns({ deed, name }: Step, { here }: Survey): boolean {
  return ["pull", "keep both", "move here"].includes(deed) &&
    lastSegment(name) === ignoreFileName &&
    !foldersAbove(name).some((folder) => here.has(bare(folder)));
}

function factsOf({ deed, name }: Step, { here, there }: Survey): string {
  const local = isFolder(name) ? undefined : here.get(name);
  return JSON.stringify([deed, there.get(name)?.cid, local?.mode, local?.size, local?.mtime]);
}

async function carryOutAll(
  { command, session, state: { common, mounts }, attempts, seen }: Run,
  { survey, steps }: { readonly survey: Survey; readonly steps: readonly Step[] },
): Promise<void> {
  const { terminal, signal, now } = command;
  const sized = steps.map((step) => {
    const isFetched = step.deed === "pull" || step.deed === "keep both";
    const side = step.deed === "push" ? survey.here : isFetched ? survey.there : undefined;
    return { ...step, size: side?.get(step.name)?.size ?? 0, turn: turnOf(step, survey) };
  });
  const total = sized.reduce((sum, { size }) => sum + size, 0);
  const progress = startProgress({
    label: formatCount(steps.length, "file"),
    total,
    terminal,
    now,
  });
  const { root, folder, failures, tally } = session;
  const shared = { command, survey, common, progress, root, folder, seen, tally };
  const changes = patternChanges(steps, survey);
  const away = [...mounts.keys()].filter((name) => survey.held.has(bare(name)));
  let isListed = false;
  const round: Round = { ...shared, claims: new Set(), pathOf: pathFinder(root) };
  const work = async (step: Step) => {
    attempts.set(step.name, (attempts.get(step.name) ?? 0) + 1);
    try {
      if (changes.has(step.name) && !isListed) {
        listIgnored(command, { root, folders: [...new Set([...changes.values()].flat())], away });
        isListed = true;
      }
      const line = await carryOut(round, step);
      failures.delete(step.name);
      if (line !== undefined) tally.addChange();
      if (line !== undefined && !terminal.quiet) terminal.say(line);
    } catch (cause) {
      if (isMeanwhile(cause)) return;
      if (cause instanceof ReaderGone) throw cause;
      const isOwn = cause instanceof CliFailure || cause instanceof SkyringError;
      const error = isOwn ? cause : new Error(reasonOf(cause), { cause });
      const retryAt = now() + (isFailureOfPool(error) ? 0 : retryMs);
      failures.set(step.name, { error, facts: factsOf(step, survey), retryAt });
      throw error;
    }
  };
  try {
    for (const [, some] of [...Map.groupBy(sized, ({ turn }) => turn)].sort(([a], [b]) => a - b)) {
      // A folder is deleted after the folders in it.
      const ordered = some[0]?.deed.startsWith("delete") ? some.toReversed() : some;
      const isBatched = ({ deed }: Step) => deed === "push";
      const failed = await transferEach(ordered, { work, signal, isAlone: false, isBatched });
      const gone = failed.find(({ error }) => error instanceof ReaderGone);
      if (gone !== undefined) throw gone.error;
    }
  } finally {
    progress.end();
  }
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
