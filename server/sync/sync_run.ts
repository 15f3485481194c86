// Begins and ends one sync pass: it checks and locks the local folder, and opens and commits
// its state. sync_rounds.ts does the work in between.

import { reasonOf } from "../transfer/local/local_entry.ts";
import { RemoteTree } from "./remote_tree.ts";
import { StateFailure } from "./state_database.ts";
import type { Pass, SyncSession } from "./sync_pass.ts";
import { statusOf } from "./sync_proofs.ts";
import { RootRenamed } from "./sync_renames.ts";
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
import { commitState, loadState } from "./sync_state.ts";
import { StateReopened } from "./folder_choices.ts";
import { copyBinding } from "./saved_binding.ts";
import { bindState } from "./state_binding.ts";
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
  let isCopied = false;
  const commit = () => {
    requireSameRoot(root, seen);
    commitState(state);
    if (!isCopied) copyBinding(root, state);
    isCopied = session.hasCommitted = true;
    publishSelection();
    changes = session.scanner.changes;
    session.resets = session.restoresMissing = false;
    session.seen = { ...seen, hasState: seeRoot(root).hasState };
  };
  const remote = new RemoteTree(context, { folder, state });
  const shared = {
    context,
    state,
    remote,
    seen,
    remarks,
    commit,
    inUse: new Set<string>(),
    frozen: new Set<string>(),
  };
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
