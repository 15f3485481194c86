// Begins and ends one sync pass: it checks and locks the local folder, opens its state, and makes
// sure that the state belongs to this pool folder. sync_rounds.ts does the work in between.

import { join } from "node:path";
import { infoAt, reasonOf } from "../transfer/local/local_entry.ts";
import { RemoteTree } from "./remote_tree.ts";
import { detectRestore } from "./restored_folder.ts";
import { StateFailure } from "./state_database.ts";
import type { OpenState } from "./state_file.ts";
import type { Pass, SyncSession } from "./sync_pass.ts";
import { statusOf } from "./sync_proofs.ts";
import { RootRenamed, wasRenamedTo } from "./sync_renames.ts";
import {
  cannotSync,
  isSwapped,
  lockRoot,
  noteItsDisk,
  requireItsDisk,
  requirePresent,
  requireSameRoot,
  type SeenRoot,
  seeRoot,
} from "./sync_root.ts";
import { type RunResult, runRounds } from "./sync_rounds.ts";
import {
  commitState,
  identityOf,
  isSameFolder,
  loadState,
  mismatchOf,
  resetState,
  type SyncState,
  viewName,
} from "./sync_state.ts";
import { requireUsualArguments, StateReopened } from "./folder_choices.ts";
import { addMissingSamples } from "./folder_samples.ts";
import { upgradeFreedFlags } from "./deselected_folders.ts";
import type { SyncContext } from "./sync_context.ts";

/** The context for retrying a sync pass after a pool folder rename or a state database failure. */
interface Attempt {
  readonly session: SyncSession;
  renamedTo?: string;
  failure?: StateFailure;
}

/** Brings both sides in sync, as far as it can. @throws {CliFailure}, SkyringError of the pool */
export async function runSync(context: SyncContext, session: SyncSession): Promise<RunResult> {
  for (const attempt: Attempt = { session };;) {
    try {
      return await attemptPass(context, attempt);
    } catch (error) {
      if (error instanceof StateReopened) delete attempt.failure;
      else if (error instanceof StateFailure && !attempt.failure) attempt.failure = error;
      else if (error instanceof RootRenamed && error.next && !attempt.renamedTo) {
        attempt.renamedTo = error.next;
      } else throw error;
    }
  }
}

/** Scans the whole folder without contacting the pool. @returns whether a pass is needed */
export async function scanForChanges(context: SyncContext, session: SyncSession): Promise<boolean> {
  const { root, scanner, store, scanner: { changes } } = session;
  scanner.invalidate();
  try {
    const seen = checkRoot(session);
    using _lock = await lockRoot(root, context.signal);
    using opened = store.open();
    const state = loadState(opened.database);
    if (opened.damage) {
      context.emit({ kind: "warning", text: `${root} will be merged again: ${opened.damage}` });
    }
    const { scanId } = state;
    scanner.update(state);
    if (scanner.changes === changes && scanId === state.scanId) return false;
    requireSameRoot(root, seen);
    commitState(state);
  } catch {
    scanner.invalidate(); // The pass runs into the same error, and reports it.
  }
  return true;
}

function checkRoot(session: SyncSession): SeenRoot {
  const { root } = session;
  if (!session.resets) requireItsDisk(root);
  requirePresent(session);
  const seen = seeRoot(root);
  if (session.seen !== undefined && isSwapped(root, session.seen)) {
    const advice = "mount it again, or restart sync to use the folder that is there now";
    throw cannotSync(root, `it was replaced or unmounted; ${advice}`);
  }
  return session.seen = seen;
}

async function attemptPass(context: SyncContext, attempt: Attempt): Promise<RunResult> {
  const { session, session: { root, givenFolder } } = attempt;
  const seen = checkRoot(session);
  const { roster, bootId } = await statusOf(context);
  using _lock = await lockRoot(root, context.signal);
  requireSameRoot(root, seen);
  requirePresent(session); // The previous holder of the lock may have deselected this share.
  using opened = session.store.open(attempt.failure);
  const state = await bindState(context, { ...attempt, opened, pool: roster.lineage });
  const { folder } = session;
  const remarks = new Set<string>();
  if (state.formerName) remarks.add(`${givenFolder}/ was renamed; syncing with ${folder}/ instead`);
  try {
    noteItsDisk(root);
  } catch (error) {
    remarks.add(`cannot record which disk ${root} is on: ${reasonOf(error)}`);
  }
  let { changes } = session.scanner;
  const publishSelection = () =>
    session.host.onSelection?.(
      state.deselected,
      state.deselected.filter((name) => !state.database.remote.hasWithin(name)),
    );
  publishSelection();
  const commit = () => {
    requireSameRoot(root, seen);
    commitState(state);
    publishSelection();
    changes = session.scanner.changes;
    session.resets = session.restoresMissing = false;
    session.seen = { ...seen, hasState: seeRoot(root).hasState };
  };
  const remote = new RemoteTree(context, { folder, state });
  const shared = { context, state, remote, seen, remarks, commit };
  const pass: Pass = { ...session, ...shared, startedAt: context.now(), refused: new Map() };
  try {
    const result = await runRounds(pass);
    if (!state.hasUncheckedListing) state.bootId = bootId;
    commit();
    if (opened.unsaved === undefined) return result;
    const error = new Error(`cannot save the sync state: ${reasonOf(opened.unsaved)}`);
    return { ...result, failed: [...result.failed, { name: root, error }] };
  } catch (error) {
    // Force a full scan next time, since the error rolls back the uncommitted scan results.
    if (session.scanner.changes !== changes) session.scanner.invalidate();
    if (error instanceof StateFailure) requireSameRoot(root, seen);
    throw error;
  }
}

/**
 * Loads the sync state, or starts a new one if it is damaged or is for another pool or folder. Sets
 * `session.folder`.
 */
async function bindState(
  context: SyncContext,
  { session, renamedTo, opened, pool }: Attempt & { opened: OpenState; pool: string },
): Promise<SyncState> {
  const { root, givenFolder } = session;
  let state = loadState(opened.database);
  addMissingSamples(state);
  const followed = state.formerName === givenFolder ? state.folder : undefined;
  const folder = session.folder = renamedTo ?? followed ?? givenFolder;
  const formerName = folder === givenFolder ? undefined : givenFolder;
  const binding = { pool, folder, hidesNames: context.options.hidesNames, formerName };
  if (!session.resets && await wasRenamedTo(context, { state, binding })) {
    Object.assign(state, { folder, isUnbound: true, cursor: undefined, checkpoint: undefined });
  }
  if (!session.resets) {
    requireUsualArguments({ ...session, context, state }, binding);
    refuseForgottenAll(context, { root, folder, synced: state.folder });
  }
  const mismatch = opened.damage ?? mismatchOf(state, binding);
  const { restores, suspects, mounts, deselected, folderSamples } = state;
  const kept = { restores, suspects, deselected, folderSamples };
  // Even with --reset, keep the record of folder restores and the list of suspected ransomware
  // files. Both prevent sync from uploading damaged files.
  if (session.resets) state = resetState(state, mismatch ? {} : kept);
  else if (mismatch !== undefined) {
    context.emit({
      kind: "warning",
      text: `${root} will be merged with ${folder}/, and nothing will be deleted: ${mismatch}`,
    });
    state = resetState(state, { mounts });
  }
  const user = session.host.userId ? await session.host.userId() : state.user;
  const identity = identityOf(root);
  state.needsSpaceCheck ||= state.pool === "" || session.restoresMissing;
  state.isCopy ||= session.restoresMissing || !isSameFolder(state.root ?? identity, identity);
  detectRestore(root, state);
  upgradeFreedFlags(state);
  // A state in memory is later saved as a new file, which must not look like a restore.
  if (opened.unsaved !== undefined) state.stateFile = undefined;
  state.isUnproven ||= opened.isUnproven === true;
  const excludes = session.host.controls?.excludes;
  return Object.assign(state, binding, { root: identity, user, excludes });
}

/**
 * Refuses `sync ~/Skyring` for a folder of `sync --all`. It would copy the user's home folder to a
 * new pool folder, Skyring/. `synced` is the pool folder of the saved state. @throws {CliFailure}
 */
function refuseForgottenAll(
  { options }: SyncContext,
  { root, folder, synced }: { root: string; folder: string; synced: string | undefined },
): void {
  if (options.isWholeView || options.hasExplicitFolder || synced === folder) return;
  if (synced === undefined || infoAt(join(root, viewName)) === undefined) return;
  throw cannotSync(root, `it was synced with ${synced}/; add --all, or specify a pool folder`);
}
