// The `sync` command, which syncs a local folder with the pool, in one direction or in both.

import { bare } from "../../../../shared/base/paths.ts";
import { checkedNewName, requireFolder } from "../../../command/remote_file.ts";
import { basename, resolve } from "node:path";
import { hasCode } from "../../../../shared/base/errors.ts";
import { flowText } from "../../../../shared/sync/direction.ts";
import { CliFailure, type ExitCode, exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import type { GivenFlags } from "../../../command/verb_flags.ts";
import { syncFolder } from "../../../sync/sync_loop.ts";
import { CurrentLogin, retryAtStartup } from "../../../sync/computer/current_login.ts";
import { DashboardLink } from "../../../sync/computer/dashboard_link.ts";
import { syncIdOf } from "../../../sync/computer/status_report.ts";
import { syncWholeView } from "../../../sync/computer/whole_view.ts";
import { folderActions } from "../../../../shared/team/computers/sync_settings.ts";
import { listFolders, poolNameOf } from "../../../sync/computer/folder_list.ts";
import { StatusFile } from "../../../sync/status_files.ts";
import { hasState } from "../../../sync/state_file.ts";
import { borrowFolder, saveSettings, SyncControls } from "../../../sync/sync_controls.ts";
import { infoAt } from "../../../transfer/local/local_entry.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { tableLines } from "../../../command/terminal.ts";
import { idlePollMs, IdleScheduler } from "../../../platform/work/idle_scheduler.ts";
import { syncContextOf, type SyncFlags, syncFlags, syncOptionsOf } from "./sync_terminal.ts";
import { hasView, readView } from "../../../sync/computer/share_folders.ts";
import { readBinding, type SavedBinding } from "../../../sync/saved_binding.ts";
import { requireItsDisk } from "../../../sync/sync_root.ts";
import type { SyncContext, SyncOptions } from "../../../sync/sync_context.ts";

const runFlags = [
  "--once",
  "--upload-only [--remove-after] | --download-only | --two-way",
  "--force",
  "--reset",
  "--after-undo",
  "--deselect",
  "--free",
  "--select",
  "--limit-rate",
  "--part-size",
  "--exclude",
  "--unexclude",
] as const;

/** The `sync` command. */
export const syncVerb: Verb = defineVerb({
  name: "sync",
  group: "Files",
  help: "syncs a local folder with the pool, both ways, until Ctrl-C",
  details:
    "DIR is a local folder, and FOLDER its name in the pool. DIR remembers its pool, user, " +
    "FOLDER, direction and exclusions.",
  examples: [
    "sync --all Skyring",
    "sync Documents",
    "sync --once /mnt/photos Pictures",
    "sync --exclude node_modules/ Projects",
    "sync --upload-only --remove-after 1h /data/out lab/runs",
    "sync --download-only inputs lab/runs",
  ],
  flags: syncFlags,
  refusals: {
    "hide-names": "sync cannot encrypt files or their names. To store an encrypted copy of a " +
      "folder, run: skyring upload -r --hide-names DIR",
  },
  modes: (mode) => [
    mode({
      operands: "DIR [FOLDER]",
      flags: runFlags,
      keepsRunning,
      run: (command) => sync(command, { isWholeView: false }),
    }),
    mode({
      selector: "--all",
      operands: "DIR",
      flags: runFlags,
      keepsRunning,
      run: (command) => sync(command, { isWholeView: true }),
    }),
    mode({
      selector: "--folders",
      operands: "DIR [FOLDER]",
      flags: ["--all"],
      run: printFolders,
    }),
    // DIR remembers whether it syncs --all, but users add --pause to their usual command.
    mode({
      selector: "--pause | --resume",
      operands: "DIR",
      flags: ["--all"],
      isLocal: true,
      run: setPaused,
    }),
  ],
});

function keepsRunning(flags: GivenFlags<SyncFlags>): boolean {
  return flags.among(["once", ...folderActions]).length === 0;
}

/** Refuses --all for a local folder that is synced with a single pool folder. */
function checkScope(root: string, flags: GivenFlags<{ all: true }>): void {
  if (!flags.has("all") || !hasState(root) || hasView(root)) return;
  throw misuse(`Cannot use --all with ${root}: it syncs a single folder; omit --all`);
}

function setPaused(
  { args, userFolder, terminal }: Command<{ pause: true; all: true }>,
  [dir]: [string],
): void {
  const [root, isPaused] = [resolve(userFolder, dir), args.flags.has("pause")];
  if (isPaused && !hasState(root) || infoAt(root) === undefined) {
    throw misuse(`Cannot pause or resume ${root}: it is not a synced folder`);
  }
  checkScope(root, args.flags);
  saveSettings(root, { isPaused });
  terminal.give({ isPaused });
  terminal.say(`${isPaused ? "paused" : "resumed"} the sync of ${root}`);
}

async function sync(
  command: Command<SyncFlags>,
  scope: Pick<SyncOptions, "isWholeView">,
): Promise<ExitCode | void> {
  const { args, args: { operands: [dir = ""], flags }, userFolder, terminal } = command;
  const given = { ...syncOptionsOf(command), ...scope };
  const root = resolve(userFolder, dir);
  if (flags.has("free") && !hasState(root)) {
    throw misuse(`Cannot free up space in ${root}: it is not a synced folder`);
  }
  const chooses = flags.among(folderActions).length > 0;
  using _turn = chooses ? borrowFolder(root) : undefined;
  const scheduler = new IdleScheduler(idlePollMs);
  scheduler.allowIdle();
  using statusFile = command.statusRoot === undefined
    ? undefined
    : new StatusFile(command.statusRoot, { root, isOnce: given.isOnce, scheduler });
  const shared = { statusFile, scheduler };
  const saved = await retryAtStartup({ ...syncContextOf(command, given), ...shared }, async () => {
    if (!given.resets) requireItsDisk(root);
    return await readBinding(root, command.signal);
  });
  const name = args.operands[1] ?? (given.resets ? undefined : saved?.formerName) ??
    saved?.folder ?? undefined;
  const place = { root, userFolder, folder: name ?? basename(root) };
  const choices = folderActions.flatMap((action) =>
    (flags.get(action) ?? []).map((one) => ({
      action,
      folder: poolNameOf(one, place),
    }))
  );
  const isWholeView = given.isWholeView || args.operands.length === 1 &&
      hasView(root) && saved?.folder === readView(root).user.name;
  // A mirror never creates its folder, so a mistyped name would succeed with nothing to do.
  if (saved === undefined && name !== undefined && flags.has("download-only") && given.isOnce) {
    await requireFolder(command.client, checkedNewName(bare(name)));
  }
  const savedExcludes = remainingExcludes(command, { given, saved });
  const kept = given.flow === undefined ? flowText(saved ?? {}) : undefined;
  if (kept !== undefined) terminal.remark(`${kept}, as before; --two-way changes that`);
  const savedFlow = saved && { direction: saved.direction, removeAfterMs: saved.removeAfterMs };
  const options = { ...given, choices, isWholeView, savedExcludes, savedFlow };
  const context = { ...syncContextOf(command, options), ...shared };
  const controls = new SyncControls(context, root);
  if (flags.has("limit-rate") && !given.isOnce && hasState(root)) {
    terminal.remark(
      "--limit-rate starts a new sync, and limits only that one. To limit a sync that is already " +
        'running, press Ctrl-C and set the limit in the dashboard, under "Computers"',
    );
  }
  const code = await syncRoot(context, { root, name, controls, saved });
  if (!command.signal.aborted) controls.requireApplied();
  return code;
}

/**
 * Returns and prints the saved exclusions that no flag names.
 * @throws {SkyringError} bad_setting if --unexclude names a pattern that is not saved
 */
function remainingExcludes(
  { terminal }: Command,
  { given: { excludes, unexcludes }, saved }: {
    given: SyncOptions;
    saved: SavedBinding | undefined;
  },
): string[] {
  const all = saved?.excludes ?? [];
  const list = (patterns: readonly string[]) => patterns.map((one) => `"${one}"`).join(", ");
  const both = unexcludes.filter((one) => excludes.includes(one));
  if (both.length > 0) throw misuse(`Cannot both exclude and unexclude ${list(both)}`);
  const unknown = unexcludes.filter((one) => !all.includes(one));
  if (unknown.length > 0) {
    const known = all.length > 0 ? `the saved patterns are ${list(all)}` : "no pattern is saved";
    throw misuse(`Cannot unexclude ${list(unknown)}: ${known}`);
  }
  const remaining = all.filter((one) => !excludes.includes(one) && !unexcludes.includes(one));
  if (remaining.length > 0) {
    terminal.remark(`excluding ${list(remaining)}, as before; --unexclude removes a pattern`);
  }
  return remaining;
}

async function printFolders(
  command: Command<{ folders: string; all: true }>,
  [dir, name]: [string, string?],
): Promise<void> {
  const { args: { flags }, userFolder, signal } = command;
  const root = resolve(userFolder, dir);
  if (flags.has("all") && name !== undefined) {
    throw misuse(`Cannot use --all with the pool folder ${name}: omit one of them`);
  }
  checkScope(root, flags);
  using _turn = borrowFolder(root);
  const saved = await readBinding(root, signal);
  const folder = name ?? saved?.formerName ?? saved?.folder ?? basename(root);
  const listed = {
    root,
    folder: poolNameOf(flags.required("folders"), { root, userFolder, folder }),
  };
  const folders = await listFolders(command, listed);
  if (folders.length === 0) {
    const message = `Cannot list ${listed.folder}: the pool has no such folder`;
    throw new CliFailure(exitCodes.notFound, message);
  }
  command.terminal.give({ folders });
  const rows = folders.map((
    { name, bytes, state, isLocalOnly },
  ) => [name, formatSize(bytes), isLocalOnly ? `${state}, only on this computer` : state]);
  for (const line of tableLines([["FOLDER", "SIZE", "STATE"], ...rows])) command.terminal.say(line);
}

async function syncRoot(
  context: SyncContext,
  { root, name, controls, saved }: {
    readonly root: string;
    readonly name: string | undefined;
    readonly controls: SyncControls;
    readonly saved: SavedBinding | undefined;
  },
): Promise<ExitCode | void> {
  await using login = new CurrentLogin(context);
  if (context.options.isWholeView) return await syncWholeView(login, { root, controls, saved });
  if (name === undefined && basename(root) === "") {
    throw misuse(`Cannot sync ${root}: it has no name; specify a folder in the pool`);
  }
  const folder = checkedNewName((name ?? basename(root)).replace(/\/+$/, ""));
  const stray = controls.choices.find((one) =>
    ![folder, saved?.folder].some((top) => one.folder.normalize("NFC").startsWith(`${top}/`))
  );
  if (stray !== undefined) {
    const advice = "use its full name in the pool";
    throw misuse(`Cannot ${stray.action} ${stray.folder}: it is not inside ${folder}/; ${advice}`);
  }
  await login.start(root, saved);
  const overview = { id: syncIdOf(root), root };
  await using link = new DashboardLink(context, { login, controls, overview });
  const { host } = link.attach(folder);
  await link.start().catch((error) => {
    // Sync works without the dashboard, so ignore every error except an unreachable pool.
    if (hasCode(error, "unreachable")) throw error;
  });
  return await syncFolder(login.contextWith({}), { root, folder, host }).catch((error) => {
    link.noteCrash(error);
    throw error;
  });
}
