// Each `sync` keeps its state in a file in Skyring's home, which `skyring status` reads. That works
// without the pool, and without waiting for the folder's lock.
//
// A file is padded and overwritten in place, so that it can still report that the disk is full.
// It is written only when the state changes, so that an idle disk can spin down. A lock on the file
// beside it shows that its process still runs.

import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import {
  type FolderState,
  type SavedSync,
  savedSyncShape,
} from "../../shared/sync/local_status.ts";
import { namesIn } from "../platform/disk/durable_file.ts";
import { idlePollMs, type IdleScheduler } from "../platform/work/idle_scheduler.ts";
import { parseJsonAs } from "../platform/work/json.ts";

const checkDelay = { ms: 1_000, idleMs: idlePollMs };
/** For this long, a state's process ID is believed without a lock, which 0.11.0 does not take. */
const freshMs = 90_000;
const lockSuffix = ".lock";
const paddedBytes = 16 * 1024;

/** The part of the state that the running sync supplies. */
export type LiveStatus = Pick<SavedSync, "isPaused" | "errors"> & {
  readonly folders: readonly FolderState[];
};

/** Saves the state of one `sync` command until its disposal. It never throws. */
export class StatusFile implements Disposable {
  /** Set once the folders are known. Until then, those of the previous run are kept. */
  read: (() => LiveStatus) | undefined;
  /** Why the command cannot start syncing. */
  startError: string | undefined;
  /** Set once the pool has responded. Until then, the value of the previous run is kept. */
  isAdmin: boolean | undefined;
  /** Set once the folder is open. Until then, the value of the previous run is kept. */
  computer: SavedSync["computer"];
  readonly #path: string;
  readonly #fixed: Pick<SavedSync, "root" | "isOnce" | "pid">;
  readonly #cancelChecks: () => void;
  #saved = "";
  #lock: Deno.FsFile | undefined;

  constructor(
    home: string,
    { scheduler, ...fixed }: Pick<SavedSync, "root" | "isOnce"> & { scheduler: IdleScheduler },
  ) {
    this.#cancelChecks = scheduler.every(checkDelay, () => this.#save());
    this.#path = join(folderIn(home), `${toHex(sha256Text(fixed.root)).slice(0, 32)}.json`);
    this.#fixed = { ...fixed, pid: process.pid };
  }

  /** The computer of the previous run, unless that still runs and reports for itself. */
  previousComputer(): SavedSync["computer"] {
    const old = readFile(this.#path);
    return this.#isOthers(old) ? undefined : old?.computer;
  }

  [Symbol.dispose](): void {
    this.#cancelChecks();
    // A command that was refused at once, such as for a mistyped name, leaves no trace.
    if (this.read !== undefined || this.#saved !== "") this.#save({ hasExited: true });
    this.#lock?.close();
  }

  #isOthers(old: SavedSync | undefined): boolean {
    return old !== undefined && old.pid !== process.pid && isRunning(this.#path, old);
  }

  #save({ hasExited = false } = {}): void {
    const [live, at] = [this.read?.(), Date.now()];
    const json = JSON.stringify([live, this.startError, this.isAdmin, hasExited]);
    if (json === this.#saved && this.#lock !== undefined) return;
    const old = readFile(this.#path);
    // A short command, such as --deselect, must not hide the service that syncs the same folder.
    if (this.#lock === undefined && this.#isOthers(old)) return;
    const state = live ?? {
      isPaused: false,
      errors: this.startError === undefined ? [] : [this.startError],
      folders: old?.folders.map((one) => ({ ...one, isBusy: true })) ?? [],
    };
    const kept = {
      isAdmin: this.isAdmin ?? old?.isAdmin,
      computer: this.computer ?? old?.computer,
    };
    const text = JSON.stringify({ ...this.#fixed, ...state, ...kept, hasExited, updatedAt: at });
    try {
      if (json !== this.#saved) overwrite(this.#path, text);
      this.#saved = json;
      this.#lock ??= tryLock(this.#path, { isOwner: true });
    } catch {
      // Without the lock, `status` soon stops believing the outdated file.
      this.#lock = void this.#lock?.close();
    }
  }
}

/** Reads the state of every folder that was synced with this home, sorted by path. */
export function readSyncs(home: string): (SavedSync & { readonly isRunning: boolean })[] {
  return namesIn(folderIn(home)).filter((name) => !name.endsWith(lockSuffix)).flatMap((name) => {
    const path = join(folderIn(home), name);
    // The first read may overlap a write.
    const saved = readFile(path) ?? readFile(path);
    return saved === undefined ? [] : [{ ...saved, isRunning: isRunning(path, saved) }];
  }).sort((a, b) => a.root < b.root ? -1 : 1);
}

function folderIn(home: string): string {
  return join(home, "data", ".sync-status");
}

function readFile(path: string): SavedSync | undefined {
  try {
    return parseJsonAs(savedSyncShape, Deno.readTextFileSync(path));
  } catch {
    return undefined; // No sync has saved it yet.
  }
}

function overwrite(path: string, text: string): void {
  Deno.mkdirSync(join(path, ".."), { recursive: true, mode: 0o700 });
  using file = Deno.openSync(path, { write: true, create: true, mode: 0o600 });
  const content = new TextEncoder().encode(text);
  const bytes = new Uint8Array(Math.max(content.length, paddedBytes, file.statSync().size));
  bytes.fill(" ".charCodeAt(0)).set(content);
  for (let at = 0; at < bytes.length;) at += file.writeSync(bytes.subarray(at));
}

/** @returns undefined if another process has the lock @throws the system's error */
function tryLock(path: string, { isOwner }: { isOwner: boolean }): Deno.FsFile | undefined {
  const options = isOwner ? { write: true, create: true, mode: 0o600 } : { read: true };
  using stack = new DisposableStack();
  const file = stack.use(Deno.openSync(path + lockSuffix, options));
  if (!file.tryLockSync(isOwner)) return undefined;
  stack.move();
  return file;
}

function isRunning(path: string, { hasExited, pid, updatedAt }: SavedSync): boolean {
  if (hasExited) return false;
  try {
    using free = existsSync(path + lockSuffix) ? tryLock(path, { isOwner: false }) : null;
    // Signal 0 only tests whether the process exists.
    return free === undefined || Math.abs(Date.now() - updatedAt) < freshMs && process.kill(pid, 0);
  } catch {
    return false;
  }
}
