// Checks at the start of each pass that the local folder belongs to this pool, user and pool
// folder. Syncing it with any other could show its files to other people, so that needs --reset.

import { lineageBeginning } from "../../shared/base/ids.ts";
import type { Flow } from "../../shared/sync/direction.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { addMissingSamples } from "./folder_samples.ts";
import { detectRestore } from "./restored_folder.ts";
import { bindingOf, type SavedBinding } from "./saved_binding.ts";
import type { OpenState } from "./state_file.ts";
import type { SyncContext } from "./sync_context.ts";
import type { SyncSession } from "./sync_pass.ts";
import { wasRenamedTo } from "./sync_renames.ts";
import { cannotSync } from "./sync_root.ts";
import {
  type Binding,
  identityOf,
  isSameFolder,
  loadState,
  mismatchOf,
  resetState,
  type SyncState,
} from "./sync_state.ts";
import { upgradeFreedFlags } from "./state_migrations.ts";

/** Ends a pass until the user confirms that the pool with a new ID is still theirs. */
export class PoolUnconfirmed extends CliFailure {}

interface Opening {
  readonly session: SyncSession;
  readonly opened: OpenState;
  readonly pool: string;
  /** The pool folder's new name, if this pass follows a rename. */
  readonly renamedTo?: string | undefined;
}

/**
 * Loads the sync state, or starts a new one. Sets `session.folder`, and the scanner's exclusions.
 * @throws {CliFailure} if the folder is bound to another pool, user or pool folder
 */
export async function bindState(context: SyncContext, opening: Opening): Promise<SyncState> {
  const { session, session: { root, givenFolder, host }, opened, pool, renamedTo } = opening;
  let state = loadState(opened.database);
  addMissingSamples(state);
  state.isUnproven ||= opened.isUnproven === true;
  let saved = bindingOf(root, state);
  const followed = saved?.formerName === givenFolder ? saved.folder : undefined;
  const folder = session.folder = renamedTo ?? followed ?? givenFolder;
  const formerName = folder === givenFolder ? undefined : givenFolder;
  const user = host.userId ? await host.userId() : saved?.user ?? null;
  const binding = { pool, user, folder, formerName };
  if (!session.resets && await wasRenamedTo(context, { state, binding })) {
    const outdated = { cursor: undefined, checkpoint: undefined, namedAt: undefined };
    Object.assign(state, { folder, isUnbound: true }, outdated);
    saved &&= { ...saved, folder };
  }
  session.questions.clear("pool");
  if (saved !== undefined && !session.resets) {
    // The state of a read-only disk may be that of another card, which had its own pool folder.
    const bound = state.isUnproven ? { ...saved, folder } : saved;
    await requireBinding(context, { session, saved: bound, binding });
  }
  state = withoutForeignFiles(context, { ...opening, state, binding });
  const flow = flowOf(context, { session, saved });
  state = withDirection(state, flow);
  session.status = { ...session.status, flow };
  const identity = identityOf(root);
  state.needsSpaceCheck ||= state.pool === "" || session.restoresMissing;
  state.isCopy ||= session.restoresMissing || !isSameFolder(state.root ?? identity, identity);
  detectRestore(root, state);
  upgradeFreedFlags(state);
  // A state in memory is later saved as a new file, which must not look like a restore.
  if (opened.unsaved !== undefined) state.stateFile = undefined;
  const excludes = excludesOf(context, { session, saved });
  session.scanner.setExcludes(excludes);
  host.onBound?.({ pool, excludes, ...flow });
  return Object.assign(state, binding, { root: identity, excludes });
}

/**
 * Refuses another user or pool folder, and a folder that an earlier release synced with hidden
 * names. An unknown user or folder matches any.
 * @throws {CliFailure}
 */
export function requireSameReaders(
  root: string,
  { saved, wanted }: { readonly saved: SavedBinding; readonly wanted: Partial<Binding> },
): void {
  const [user, folder] = [wanted.user ?? saved.user, wanted.folder ?? saved.folder];
  const refusal = (why: string, remedy: string) =>
    cannotSync(
      root,
      `it is synced ${why}; ${remedy}, or merge it with the other by running sync once with --reset`,
    );
  if (user !== (saved.user ?? user)) {
    throw refusal("with another pool or user", "log in to that account");
  }
  if (folder !== (saved.folder ?? folder)) {
    throw refusal(`with ${saved.folder}/, not ${folder}/`, "specify only the local folder");
  }
  if (saved.hidesNames) {
    throw cannotSync(
      root,
      "it was synced with --hide-names, which did not encrypt its content. To encrypt it, use " +
        "upload -r --hide-names. To sync it with visible names, run sync once with --reset",
    );
  }
}

async function requireBinding(
  context: SyncContext,
  { session, saved, binding }: { session: SyncSession; saved: SavedBinding; binding: Binding },
): Promise<void> {
  const { root, host, questions } = session;
  const isThisPool = (pool = "") => lineageBeginning(pool) === lineageBeginning(binding.pool);
  // A share follows the home folder's account, and `sync --all` tracks its name in the pool.
  if (host.homeBinding !== undefined) {
    if (isThisPool(saved.pool) || isThisPool(host.homeBinding()?.pool)) return;
    throw cannotSync(root, "it waits for your decision about the pool's new ID");
  }
  requireSameReaders(root, { saved, wanted: binding });
  if (isThisPool(saved.pool)) return;
  // Only the same user is asked, so no other pool's admin can approve the upload.
  const text = `The folder was synced with a pool that had another ID. Either you have logged in ` +
    "to another pool, or yours was restored from a backup or recovered with forget --force";
  const label = "Merge the folder with this pool";
  const answer = await questions.ask(
    { kind: "pool", text: `${text}.`, names: [binding.pool], choices: [{ value: "merge", label }] },
    async () => await questions.confirms(context, `${text}. ${label}?`) ? "merge" : undefined,
  );
  if (answer !== undefined) return;
  const advice = "To merge the folder with this pool, answer in the dashboard, or run sync once " +
    "with --reset";
  throw new PoolUnconfirmed(exitCodes.failed, `Cannot sync ${root}. ${text}. ${advice}`);
}

/** Empties the state for --reset, or if it is damaged or describes other files in the pool. */
function withoutForeignFiles(
  { emit }: SyncContext,
  { session, opened, state, binding }: Opening & { state: SyncState; binding: Binding },
): SyncState {
  const mismatch = opened.damage ?? mismatchOf(state, binding);
  const { restores, suspects, mounts, deselected, folderSamples, isUnproven } = state;
  // These keep private files, and files that ransomware may have written, out of the pool.
  const kept = { suspects, deselected, isUnproven, ...!mismatch && { restores, folderSamples } };
  if (session.resets) return resetState(state, kept);
  if (mismatch === undefined) return state;
  const merge = `${session.root} will be merged with ${binding.folder}/`;
  emit({ kind: "warning", text: `${merge}, and nothing will be deleted: ${mismatch}` });
  return resetState(state, { ...kept, mounts });
}

/**
 * Like --unexclude, a flag applies only to the first pass. A share follows the home folder. A
 * running sync keeps its direction even if it loses both the state and the copy of its binding.
 */
function flowOf(
  { options }: SyncContext,
  { session: { host, hasCommitted, status }, saved }: {
    session: SyncSession;
    saved?: SavedBinding | undefined;
  },
): Flow {
  const { direction = "two-way", removeAfterMs } = (hasCommitted ? undefined : options.flow) ??
    host.homeBinding?.() ?? saved ?? status.flow ?? {};
  return { direction, removeAfterMs };
}

/**
 * A one-way sync leaves local changes unsent on purpose. Another direction would send them, and
 * delete files in the pool, so it starts with a merge.
 */
function withDirection(state: SyncState, flow: Flow): SyncState {
  if (state.direction === flow.direction) return Object.assign(state, flow);
  const { restores, suspects, mounts, deselected, folderSamples, isUnproven } = state;
  const kept = { restores, suspects, mounts, deselected, folderSamples, isUnproven };
  const next = state.direction === "two-way" ? state : resetState(state, kept);
  next.database.markAllDirty("");
  // These lists wait for deletions or uploads that a one-way sync never makes.
  const dropped = { absentFolders: [], vanished: [], refilledFolders: [], doubtedFolders: [] };
  const questions = flow.direction === "download-only" && { isUnapproved: false, unconfirmed: [] };
  return Object.assign(next, dropped, questions, flow);
}

/**
 * The saved patterns, then those of --exclude. --unexclude and a share's inheritance apply only to
 * the first pass, so that a running sync obeys what another command changes later.
 */
function excludesOf(
  { options: { excludes, unexcludes } }: SyncContext,
  { session: { host, hasCommitted }, saved }: {
    session: SyncSession;
    saved?: SavedBinding | undefined;
  },
): string[] {
  const inherited = hasCommitted ? [] : host.homeBinding?.()?.excludes ?? [];
  const dropped = [...excludes, ...hasCommitted ? [] : unexcludes];
  const earlier = [...saved?.excludes ?? [], ...inherited].filter((one) => !dropped.includes(one));
  return [...new Set([...earlier, ...excludes])];
}
