// Tells a running `sync` when to start a pass, and which local names have changed. Watching only
// speeds up the detection of changes, so a watcher failure never ends the command.

import { existsSync } from "node:fs";
import { basename, join, relative, sep } from "node:path";
import { changeWaitSecondsMax } from "../../shared/api/change_answers.ts";
import { waitFor, workIsOver } from "../../shared/peer/wait.ts";
import { isOwnerFile } from "../../shared/sync/owner_files.ts";
import { parentOf } from "../../shared/base/paths.ts";
import { type WatchListener, WatchThread } from "../platform/disk/watch_thread.ts";
import { untilAborted } from "../platform/work/until_aborted.ts";
import { type IgnoreRules, ignoreRulesOf } from "../transfer/local/ignore_rules.ts";
import {
  infoAt,
  type LocalEntry,
  realPathOf,
  reasonOf,
  stampOf,
} from "../transfer/local/local_entry.ts";
import { isOwnName } from "../transfer/local/local_name.ts";
import { findIgnoredFolders } from "../transfer/local/local_tree.ts";
import { unsentListName } from "../transfer/local/unsent_list.ts";
import { settingsName } from "./sync_controls.ts";
import type { SyncedFolder, SyncSession } from "./sync_pass.ts";
import { containerMarker } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";

/** The polling interval for a local folder that cannot be watched. */
export const pollMs = 10_000;
/** A file that changed within this time may still be written. */
export const restMs = 2_000;
/** A pass would only postpone a file that was just saved, so such a file starts it this late. */
const saveDelayMs = restMs + 500;
/** After more downloads than this, one more pass adds little to their cost. */
const downloadsMax = 1_000;
/**
 * Sync waits until no local file has been deleted for `removalPauseMs`, but at most `removalsMsMax`
 * in total. The check for mass deletions then sees a whole `rm -r` at once.
 */
const [removalPauseMs, removalsMsMax] = [1_500, 30_000];
/**
 * How long sync waits at most while files are being deleted from a shared folder's local copy. The
 * user may be removing the whole copy to stop syncing it, which can take minutes. A sync pass
 * during that time would delete the already removed files from the pool.
 */
const shareRemovalsMsMax = 30 * 60_000;

type Download = Pick<LocalEntry, "inode" | "mtime">;
type Watched = SyncedFolder & Partial<Pick<SyncSession, "host" | "scanner">>;

/** Watches the local folder and the pool for changes until stop() is called. */
export class SyncWatch implements WatchListener {
  /** Whether the system has dropped events, so that only a full scan finds all changes. */
  hasLostEvents = false;
  /** Whether events may have been dropped without notice since the last full scan. */
  mayHaveOverflowed = false;
  isWatchingDisk = true;
  readonly #context: SyncContext;
  readonly #synced: Watched;
  readonly #stopping = new AbortController();
  readonly #signal: AbortSignal;
  readonly #watchingHost: Promise<void>;
  readonly #thread: WatchThread;
  readonly #started = Promise.withResolvers<void>();
  #change = new AbortController();
  #ignored: ReadonlySet<string> | undefined;
  #roots: readonly string[] = [];
  #last: Parameters<SyncWatch["follow"]>[0] | undefined;
  #cursor: string | undefined;
  #removals = { firstAt: -Infinity, lastAt: -Infinity };
  /** The files that the last pass has downloaded, by name. */
  readonly #downloads = new Map<string, Download>();
  #saveTimer: ReturnType<typeof setTimeout> | undefined;
  #onSave: (() => void) | undefined;

  constructor(context: SyncContext, synced: Watched) {
    this.#context = context;
    this.#synced = synced;
    this.#signal = AbortSignal.any([context.signal, this.#stopping.signal]);
    this.#thread = synced.host?.watchThread ?? new WatchThread(context.scheduler);
    this.#watchingHost = this.#watchHost();
  }

  /** Waits until the disk is watched or polled. The caller must then run a full pass. */
  async start(): Promise<void> {
    const rules = ignoreRulesOf(this.#synced.scanner?.excludes ?? [], { hasLitter: true });
    this.#watchDisk(() => findIgnoredFolders(this.#synced.root, rules));
    await untilAborted(this.#started.promise, this.#signal);
    [this.hasLostEvents, this.#change] = [false, new AbortController()];
  }

  onEvents(events: readonly Deno.FsEvent[]): void {
    this.isWatchingDisk = true;
    this.#started.resolve();
    for (const { kind, paths, flag } of events) {
      if (flag === "rescan" || paths.length === 0) this.#noteLostEvents();
      else for (const path of paths) this.#notePath(path, kind);
    }
  }

  /** Falls back to polling. New folders can exceed the system's limit on watches at any time. */
  onFailure(reason: string): void {
    if (!this.isWatchingDisk) return;
    this.isWatchingDisk = false;
    this.#started.resolve();
    this.#context.emit({
      kind: "warning",
      text:
        `checking ${this.#synced.root} for changes every ${pollMs / 1000} seconds, because it ` +
        `cannot be watched: ${reasonOf(reason)}`,
    });
    this.#noteLostEvents();
  }

  /**
   * Waits up to `msMax`. It calls `onSave` if it keeps waiting for a file that was just saved.
   * @returns whether something has changed since the previous call
   */
  async changed(msMax: number, onSave?: () => void): Promise<boolean> {
    const change = this.#change;
    const signal = AbortSignal.any([this.#signal, change.signal]);
    const polling = this.#pollFeed(signal);
    this.#onSave = onSave;
    if (this.#saveTimer !== undefined) onSave?.();
    await waitFor(msMax, signal);
    const hasChanged = change.signal.aborted;
    if (hasChanged) this.#cancelSaveTimer();
    this.#onSave = undefined;
    this.#downloads.clear();
    this.#change = new AbortController();
    change.abort(workIsOver);
    await polling;
    return hasChanged;
  }

  /**
   * Gives the watchers the ignore rules and change feed cursor of the latest sync pass. Restarts
   * the file watcher if the mounted disks have changed.
   */
  follow(pass: { disks: string; rules: IgnoreRules; cursor?: string | undefined }): void {
    if (this.#last !== undefined && this.#last.disks !== pass.disks) {
      this.#thread.unwatch(this);
      this.#ignored = undefined;
    }
    this.#watchDisk(() => this.#synced.scanner?.ignoredFolders ?? []);
    this.#last = pass;
    if (!this.#synced.host?.watchesPool) this.#cursor = pass.cursor;
  }

  /** Keeps the event of a download's final rename from starting another pass. */
  noteDownload(name: string, { inode, mtime }: Download): void {
    if (this.#downloads.size < downloadsMax) this.#downloads.set(name, { inode, mtime });
  }

  /** Waits while files are being deleted. @returns whether it had to wait */
  async awaitRemovals(): Promise<boolean> {
    const msMax = this.#synced.host?.isPresent ? shareRemovalsMsMax : removalsMsMax;
    for (let hasWaited = false;; hasWaited = true) {
      const { firstAt, lastAt } = this.#removals;
      const ms = Math.min(lastAt + removalPauseMs, firstAt + msMax) - performance.now();
      if (ms <= 0 || this.#signal.aborted) return hasWaited;
      await waitFor(ms, this.#signal);
    }
  }

  async stop(): Promise<void> {
    this.#stopping.abort(workIsOver);
    this.#thread.unwatch(this);
    this.#cancelSaveTimer();
    await this.#watchingHost;
  }

  #note(): void {
    this.#change.abort(workIsOver);
  }

  #noteSave(): void {
    if (this.#saveTimer !== undefined) return;
    this.#saveTimer = setTimeout(() => {
      this.#saveTimer = undefined;
      this.#note();
    }, saveDelayMs);
    this.#onSave?.();
  }

  #cancelSaveTimer(): void {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = undefined;
  }

  #noteLostEvents(): void {
    this.hasLostEvents = true;
    this.#note();
  }

  /** Starts watching the disk, or updates the ignored folders. A change also retries a failure. */
  #watchDisk(findIgnored: () => Iterable<string>): void {
    // Other systems watch a whole tree with one handle.
    const ignored = new Set(Deno.build.os === "linux" ? findIgnored() : []);
    if (this.#ignored?.symmetricDifference(ignored).size === 0) return;
    const { root } = this.#synced;
    // Match events against the real path too, since some systems resolve symbolic links.
    [this.#ignored, this.#roots] = [ignored, [root, realPathOf(root)]];
    // The shares' own engines watch "Shared with me", so skipping it would save nothing.
    const skipped = [...ignored].filter((path) => !existsSync(join(path, containerMarker)));
    this.#thread.watch(this, { root, skipped });
  }

  #notePath(path: string, kind: string): void {
    const name = this.#roots.map((root) =>
      relative(root, path).split(sep).join("/").normalize("NFC")
    )
      .find((inner) => !`${inner}/`.startsWith("../"));
    if (name === undefined) return this.#noteLostEvents();
    if (name === settingsName) return this.#context.scheduler.noteActivity();
    if (name.split("/").some(isOwnName) && basename(path) !== unsentListName) return;
    // On Windows, a burst overflows the watcher's buffer silently, after its first event arrives.
    if (Deno.build.os === "windows" && !this.mayHaveOverflowed) {
      this.mayHaveOverflowed = true;
      this.#note();
    }
    const isIgnored = (one: string) => one !== "" && this.#last?.rules.ignores(one);
    if (isIgnored(parentOf(name))) return;
    if (kind === "modify") this.#synced.scanner?.report([name]);
    else this.#synced.scanner?.reportMoved(name);
    if (isOwnerFile(name)) return this.#note();
    // Do not start a pass for an ignored file, such as a log that is written constantly.
    if (isIgnored(name) && isIgnored(`${name}/`)) return;
    if (kind === "remove") {
      const [now, { firstAt, lastAt }] = [performance.now(), this.#removals];
      this.#removals = { firstAt: now - lastAt > removalPauseMs ? now : firstAt, lastAt: now };
      this.#note();
    } else if (!this.#change.signal.aborted) this.#noteWrite({ name, path, kind });
  }

  #noteWrite({ name, path, kind }: Readonly<Record<"name" | "path" | "kind", string>>): void {
    let info: Deno.FileInfo | undefined;
    try {
      info = infoAt(path);
    } catch {
      return this.#note(); // The pass reports why the path is unreadable.
    }
    // Editors rename a temporary file over the saved one. Its new name has its own event.
    if (info === undefined) return this.#noteSave();
    const [{ inode, mtime }, download] = [stampOf(info), this.#downloads.get(name)];
    // Any edit of a downloaded file has an event of another kind.
    if (kind === "rename" && inode === download?.inode && mtime === download.mtime) return;
    if (info.isFile && wasJustWritten(mtime)) this.#noteSave();
    else this.#note();
  }

  async #watchHost(): Promise<void> {
    const { host } = this.#synced;
    while (host?.nudged && !this.#signal.aborted) {
      await host.nudged(this.#signal).catch(() => waitFor(pollMs, this.#signal));
      this.#note();
    }
  }

  /**
   * Waits for a change in the pool. It requests only one item from the change feed, because the
   * sync pass that follows reads the changes itself.
   */
  async #pollFeed(signal: AbortSignal): Promise<void> {
    const options = { waitMs: changeWaitSecondsMax * 1_000, limit: 1, signal };
    try {
      while (this.#cursor !== undefined && !signal.aborted) {
        const { items, renames, cursor } = await this.#context.client.files
          .changes(`${this.#synced.folder}/`, { ...options, cursor: this.#cursor });
        const hasChanges = items.length + renames.length > 0;
        // After a change, stop polling until a sync pass supplies a new cursor. Otherwise, if the
        // pass failed, the same change would trigger it again and again.
        this.#cursor = hasChanges ? undefined : cursor;
        if (hasChanges) this.#note();
      }
    } catch {
      // Ignore the error: the next sync pass contacts the pool too, and reports any failure.
      await waitFor(pollMs / 2, signal);
      if (!signal.aborted) this.#note();
    }
  }
}

/** Whether a file with this modification time may still be written. */
export function wasJustWritten(mtime: number, withinMs = restMs): boolean {
  // A date a little ahead comes from a coarse disk or a file server, and not from the future.
  return Math.abs(Date.now() - mtime) < withinMs;
}
