// `sync --all`: syncs a user's home folder and their selected shares under one local folder. Each
// share has its own engine and state, so removing one can never look like deleting its files.

import { join } from "node:path";
import { fileApi } from "../../../shared/api/endpoints/file_endpoints.ts";
import { localShareName, shareKey, sharesOf } from "../../../shared/team/computers/shares.ts";
import { reportLimits } from "../../../shared/team/computers/sync_report.ts";
import { type Caller, may } from "../../../shared/access/people/rights.ts";
import { callApi } from "../../../web/client/api_call.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import {
  CliFailure,
  type ExitCode,
  exitCodes,
  failureOf,
  misuse,
} from "../../command/cli_failure.ts";
import { changesAtOnce } from "../../command/command.ts";
import { ReaderGone } from "../../command/terminal.ts";
import { reasonOf } from "../../transfer/local/local_entry.ts";
import { cannotSync, createRoot, requireItsDisk } from "../sync_root.ts";
import { ifKnown } from "../../command/folder_reports.ts";
import type { CurrentLogin } from "./current_login.ts";
import { DashboardLink } from "./dashboard_link.ts";
import { FolderEngines, type FolderPlan } from "./folder_engines.ts";
import { fetchCaller, type Instructions } from "./pool_updates.ts";
import {
  arrangeShares,
  editShare,
  isShareFolder,
  type LocalShare,
  type Offer,
  openView,
  readView,
  strayNames,
  type ViewState,
} from "./share_folders.ts";
import { ShareRemovals } from "./share_removals.ts";
import { type Overview, syncIdOf } from "./status_report.ts";
import { Wakeup } from "./wakeup.ts";
import type { SavedBinding } from "../saved_binding.ts";
import { requireSameReaders } from "../state_binding.ts";
import type { HomeBinding, SyncHost } from "../sync_host.ts";
import type { SyncControls } from "../sync_controls.ts";
import { applyShareChoices, choicesFor, willStop } from "./share_choices.ts";
import type { SyncContext } from "../sync_context.ts";

interface View {
  readonly context: SyncContext;
  readonly root: string;
  readonly link: DashboardLink;
  readonly controls: SyncControls;
  readonly engines: FolderEngines;
  readonly removals: ShareRemovals;
  readonly wakeup: Wakeup;
  caller: Caller;
  home: HomeBinding | undefined;
  latest?: Instructions;
  /** The dashboard instructions that were last applied, used to detect newer ones. */
  applied?: Instructions | undefined;
  /** The error to report if the home folder in the pool has its own "Shared with me". */
  clash?: string | undefined;
  /** The warnings that are already printed. */
  warned: ReadonlySet<string>;
}

/**
 * How often to check whether the user has created, renamed or removed a share's local folder. It is
 * also the retry delay after a failure.
 */
const checkMs = 10_000;

/** Runs until the signal aborts, or for one pass with --once. @throws {CliFailure} */
export async function syncWholeView(
  login: CurrentLogin,
  { root, controls, saved }: Pick<View, "root" | "controls"> & { saved: SavedBinding | undefined },
): Promise<ExitCode | void> {
  const context = login.contextWith({});
  const { signal, options } = context;
  await login.start(root, saved);
  const caller = await login.retry(async () => {
    if (!options.resets) requireItsDisk(root);
    return await fetchCaller(context.client, signal);
  });
  const state = await openOrReport(login, { root, controls, caller, saved });
  const wakeup = new Wakeup();
  await using link = new DashboardLink(context, {
    login,
    controls,
    overview: { id: state.id, root, folder: state.user.name, shares: selectionOf(root, state) },
    onInstructions: (instructions) => {
      view.latest = instructions;
      wakeup.notify();
    },
  });
  await using engines = new FolderEngines(context, { login, link });
  const removals = new ShareRemovals(context, root);
  const parts = { link, controls, engines, removals, wakeup };
  const home = saved && { ...saved, ...options.flow };
  const view: View = { context, root, ...parts, caller, home, warned: new Set() };
  await link.start();
  if (options.isOnce) {
    controls.requireResumed();
    const problems = await update(view);
    const [failure] = await engines.finish();
    signal.throwIfAborted();
    if (failure === undefined) removals.expire(readView(root).shares);
    if (failure === undefined && problems === 0) return;
    const code = failure === undefined ? exitCodes.failed : failureOf(failure).exitCode;
    throw new CliFailure(code, `Cannot sync everything in ${root}: see above`);
  }
  for (; !signal.aborted; await wakeup.wait(signal, checkMs)) {
    await update(view).catch((error) => {
      if (error instanceof ReaderGone) throw error;
      if (!signal.aborted) publish(view, { errors: [failureOf(error).message], notes: [] });
    });
  }
  return exitCodes.interrupted;
}

/** Opens the folder. A failure is reported under the ID that the previous run had. */
async function openOrReport(
  login: CurrentLogin,
  { root, controls, caller, saved }: Pick<View, "root" | "controls" | "caller"> & {
    readonly saved: SavedBinding | undefined;
  },
): Promise<ViewState> {
  const context = login.contextWith({});
  const { statusFile, options } = context;
  try {
    const state = openRoot(root, { caller, saved, resets: options.resets });
    if (statusFile) statusFile.computer = { id: state.id, user: state.user.id };
    return state;
  } catch (error) {
    const known = statusFile?.previousComputer();
    if (!options.isOnce && known !== undefined && known.user === caller.id) {
      const overview = { id: known.id, root, folder: caller.name ?? "" };
      await using link = new DashboardLink(context, { login, controls, overview });
      link.noteCrash(error);
    }
    throw error;
  }
}

/** Creates the local folder, and checks that the caller may sync it. @throws {CliFailure} */
export function openRoot(
  root: string,
  { caller, saved, resets = false }: {
    readonly caller: Caller;
    readonly saved: SavedBinding | undefined;
    readonly resets?: boolean;
  },
): ViewState {
  const { id, name } = caller;
  if (id === undefined || name === undefined || !may(caller, "read", `${name}/`)) {
    throw misuse(
      "Cannot use --all: it needs a user's key that can read their home folder. Create one " +
        'under "Connect a device", or sync a single folder without --all',
    );
  }
  if (saved !== undefined && !resets) {
    requireSameReaders(root, { saved, wanted: { user: id, folder: name } });
  }
  createRoot(root);
  try {
    return openView(root, { user: { id, name }, resets });
  } catch (cause) {
    throw cause instanceof CliFailure ? cause : cannotSync(root, reasonOf(cause), cause);
  }
}

/**
 * Applies the latest list of shares: it updates their local folders, and starts or stops syncing
 * each one. @returns the number of errors found
 */
async function update(view: View): Promise<number> {
  const { context, root, engines, link, latest } = view;
  if (latest === undefined) return 0;
  const [before, isNew] = [readView(root), latest !== view.applied];
  const caller = isNew ? await fetchCaller(context.client, context.signal) : view.caller;
  const moves = isNew && !differsOnlyInAnswers(view, { latest, caller })
    ? await findMoves(context, { known: before.shares, ...latest })
    : new Map();
  const leaving = before.shares.filter(({ id, folder }) =>
    moves.has(id) || !latest.shares.includes(folder)
  );
  await engines.stop((plan) => leaving.some(({ folder }) => folder === `${plan.folder}/`));
  const writable = latest.shares.filter((folder) => may(caller, "delete", folder));
  const arrange = (chosen?: Offer["chosen"]) =>
    arrangeShares(root, { ...latest, moves, writable, chosen });
  // The first call frees space for saving the list of shares. The second covers new shares.
  await applyShareChoices(view, { offered: latest.shares, arrange });
  arrange();
  const unsaved = await applyShareChoices(view, { offered: latest.shares, arrange });
  const state = readView(root);
  const { container, user, shares } = state;
  view.removals.expire(shares);
  const active = shares.filter((one) =>
    one.isSelected && latest.shares.includes(one.folder) && !willStop(one, view.controls.choices)
  );
  const host: SyncHost = {
    isReadOnly: () => !view.caller.mayWrite,
    choices: () => choicesFor(view),
    onBound: (binding) => void (view.home = binding),
  };
  await engines.run([
    { root, folder: user.name, skipped: [container], host },
    ...active.map((share) => planOf(view, { share, active, container })),
  ]);
  // Apply the user's new permissions only after the restarts above. A share that was read-only may
  // have locally deleted files. If its old sync gained write access, it would delete them from the
  // pool. The restarted sync downloads them again instead.
  view.caller = caller;
  link.describe({ shares: selectionOf(root, state) });
  if (isNew) link.retryStuck();
  if (isNew || container !== before.container) view.clash = await findClash(context, state);
  view.applied = latest;
  const undone = await view.removals.undo(shares);
  const errors = [
    ...unsaved,
    ...undone.errors,
    ...view.clash === undefined ? [] : [view.clash],
    ...strayNames(root, state).map((name) =>
      `${container}/${name} is not synced, because it is not in a shared folder; move it elsewhere`
    ),
  ];
  const notes = [...notesOn(state, { before, offered: latest.shares }), ...undone.notes];
  publish(view, { errors, notes });
  return errors.length;
}

/**
 * Whether an update from the dashboard changes nothing but the user's answers to sync prompts. If
 * so, the caller skips its check for renamed shared folders, which costs one request each.
 */
function differsOnlyInAnswers(
  { applied, caller: previous }: View,
  { latest, caller }: { readonly latest: Instructions; readonly caller: Caller },
): boolean {
  if (applied === undefined || applied.answers.length + latest.answers.length === 0) return false;
  return JSON.stringify([applied.shares, previous]) ===
    JSON.stringify([latest.shares, caller]);
}

function planOf(view: View, { share, active, container }: {
  readonly share: LocalShare;
  readonly active: readonly LocalShare[];
  readonly container: string;
}): FolderPlan {
  const { id, folder, identity, writable, namedAt, name = "" } = share;
  const root = join(view.root, container, name);
  let restoresMissing = share.wasSuspended === true;
  return {
    root,
    generation: JSON.stringify([identity, writable]),
    folder: folder.slice(0, -1),
    share: name,
    skipped: active.filter((other) => other !== share && other.folder.startsWith(folder))
      .map((inner) => inner.folder.slice(folder.length, -1)),
    onDeletionConfirmed: () => view.removals.confirmDeletions(id),
    host: {
      restoresMissing,
      namedAt,
      homeBinding: () => view.home,
      choices: () => choicesFor(view, id),
      onlyFolder: {
        read: () => readView(view.root).shares.find((one) => one.id === id)?.only,
        clear: () => void editShare(view.root, id, () => ({ only: undefined })),
      },
      deselect: () => {
        editShare(view.root, id, () => ({ isSelected: false, wasSuspended: true }));
        view.link.describe({ shares: selectionOf(view.root, readView(view.root)) });
        view.wakeup.notify();
      },
      isReadOnly: (file) => !may(view.caller, "create", file),
      isPresent: () => {
        // Another command may have deselected or freed the share since the last update.
        const isPresent = isShareFolder(root, id) &&
          readView(view.root).shares.some((one) => one.id === id && one.isSelected);
        if (!isPresent) view.wakeup.notify();
        return isPresent;
      },
      onUploaded: (mtime) => view.removals.recordEdit(id, mtime),
      tagDeletion: () => view.removals.recordDeletion(id),
      onStatus: (status) => {
        view.removals.recordStatus(id, status);
        if (status.phase !== "idle" || !restoresMissing) return;
        editShare(view.root, id, () => ({ wasSuspended: false }));
        restoresMissing = false;
      },
    },
  };
}

/** Asks the pool which of the known shares have been renamed, so that none is downloaded twice. */
async function findMoves(
  { client, signal }: SyncContext,
  { known, shares, now }: Instructions & { readonly known: readonly LocalShare[] },
): Promise<Offer["moves"]> {
  const moves = new Map<string, string | null>();
  await forEachConcurrent(known, changesAtOnce, async ({ id, folder, namedAt }) => {
    const move = await ifKnown(client.folders.movedSince(folder, namedAt));
    if (!move?.isMoved) return;
    if (move.to === null) moves.set(id, null);
    else if (shares.includes(move.to)) {
      // Say the share was renamed from `a/` to `b/`. Sync will record that its path was `b/` at
      // time `now`, and follow later renames of `b/`. If `b/` was already renamed after `now`, that
      // may have been a different folder. Postpone the update then, so two shares are not mixed up.
      const later = await ifKnown(client.folders.movedSince(move.to, now));
      if (!later?.isMoved) moves.set(id, move.to);
    } else if (shares.includes(folder)) {
      // The folder was renamed from `a/` to `b/`, but the user's shares still list only `a/`. Fetch
      // that list again, since the rename may have been in progress. If it still has only `a/`,
      // then `a/` is now a different folder, and must not be synced with the existing local copy.
      const current = sharesOf(await fetchCaller(client, signal));
      if (current.includes(folder) && !current.includes(move.to)) moves.set(id, null);
    }
  });
  // If two shared folders were merged in the pool, sync the result with only one local folder.
  const taken = new Set(
    known.filter(({ id, name }) => !moves.has(id) && name).map((one) => one.folder),
  );
  for (const [id, to] of [...moves]) {
    if (to === null) continue;
    const other = known.find((one) => one.folder === to && !moves.has(one.id));
    if (taken.has(to)) moves.set(id, null);
    else if (other !== undefined) moves.set(other.id, null);
    taken.add(to);
  }
  return moves;
}

async function findClash(
  context: SyncContext,
  { user, container }: ViewState,
): Promise<string | undefined> {
  const prefix = `${user.name}/${container}/`;
  const query = { prefix, limit: 2 };
  const { items } = await callApi(context.client, fileApi.listFiles, { query });
  if (items.every(({ name }) => name === prefix)) return undefined;
  return `${prefix} in the pool is not synced, because the local folder of that name contains ` +
    "your shares; rename either folder";
}

function selectionOf(root: string, { shares }: ViewState): Overview["shares"] {
  const deselected = shares.filter(({ isSelected }) => !isSelected)
    .slice(0, reportLimits.deselected).map(({ folder }) => shareKey(folder));
  return { deselected, replaces: syncIdOf(root) };
}

function notesOn(
  { shares, container }: ViewState,
  { before, offered }: { readonly before: ViewState; readonly offered: readonly string[] },
): string[] {
  return shares.flatMap(({ id, folder, name, isSelected }) => {
    if (name === undefined) {
      if (!before.shares.some((old) => old.id === id && old.isSelected && old.name)) return [];
      return `${folder} was removed from this computer, and remains in the pool. To sync it ` +
        `again, select it in the dashboard or create the folder ${container}/${
          localShareName(folder)
        }`;
    }
    if (isSelected && offered.includes(folder)) return [];
    const why = offered.includes(folder) ? "is deselected" : "is no longer shared with you";
    return `${folder} ${why}. Any files in ${container}/${name}, including unsent edits, ` +
      "are kept but not synced";
  });
}

/** Sends the current errors and notes to the dashboard, and prints those not yet printed. */
function publish(view: View, lines: Readonly<Record<"errors" | "notes", string[]>>): void {
  const { emit } = view.context;
  for (const line of lines.errors) {
    if (!view.warned.has(line)) emit({ kind: "warning", text: line });
  }
  for (const line of lines.notes) if (!view.warned.has(line)) emit({ kind: "note", text: line });
  view.warned = new Set([...lines.errors, ...lines.notes]);
  view.link.describe(lines);
}
