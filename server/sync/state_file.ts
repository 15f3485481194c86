// Where the state of a synced folder is stored: in the folder, so that it moves with it. For a
// read-only folder, such as a locked card, it is stored in the user's data folder. While the disk
// is full, it is kept in memory. It is open only during a pass, so that the disk can be unmounted.

import { dirname, join } from "node:path";
import * as v from "valibot";
import { sha256Text, toHex } from "../../shared/base/hash.ts";
import { readStart } from "../platform/disk/text_file.ts";
import { homeFolder } from "../platform/program/program.ts";
import { infoAt, reasonOf, removeFiles } from "../transfer/local/local_entry.ts";
import { replaceText } from "../transfer/local/local_files.ts";
import { parseJsonSyncState } from "../../shared/formats/v0_6/sync_state.ts";
import { StateDatabase, StateFailure } from "./state_database.ts";
import {
  commitState,
  decodeSettings,
  identityOf,
  loadState,
  stateName,
  type SyncSettings,
} from "./sync_state.ts";
import { hasLegacyState, importLegacyState } from "./state_migrations.ts";

/**
 * The metadata of a sync state that is stored outside the synced folder, as for a read-only disk.
 * - `inner`: a hash of the folder's own state file. If it changes, the outside state is outdated.
 * - `text`: the whole state as JSON, in the legacy format (state_migrations.ts).
 */
const outerShape = v.object({
  inner: v.string(),
  inode: v.number(),
  born: v.number(),
  text: v.optional(v.string()),
});

/** The size of SQLite's file header. Every commit changes the header, so it reveals any write. */
const headerBytes = 100;

/** A state database that is open for one pass. */
export interface OpenState extends Disposable {
  readonly database: StateDatabase;
  /** Whether the state may describe a different disk that was once mounted at the same path. */
  readonly isUnproven?: boolean;
  /** Why the previous state was discarded. */
  readonly damage?: string;
  /** Why the state is only in memory. */
  readonly unsaved?: unknown;
}

/** Where to load the state from: a database `path`, legacy JSON `text`, or neither if it is new. */
interface Source {
  readonly path?: string;
  readonly text?: string;
  readonly isUnproven?: boolean;
}

/** A state that is only in memory. */
interface UnsavedState {
  readonly database: StateDatabase;
  /** Identifies the saved state that this one supersedes. */
  fingerprint: string;
  /** Whether the saved state now consists of just the deselected folders. */
  hasSavedChoices?: boolean;
}

/** Opens the state of one folder for each pass of a process. */
export class StateStore {
  readonly #root: string;
  #unsaved: UnsavedState | undefined;
  #isVerified = false;
  #isWritable = false;

  constructor(root: string) {
    this.#root = root;
  }

  /**
   * Opens the sync state database. The caller must hold the synced folder's lock.
   * @param failure the database error that ended the previous attempt at this sync pass, if any
   */
  open(failure?: StateFailure): OpenState {
    // Discard the in-memory state if another process has saved a newer one.
    if (this.#unsaved && this.#unsaved.fingerprint !== fingerprintOf(this.#root)) this.close();
    try {
      if (failure?.isCorruption) throw failure;
      return this.#open(findSource(this.#root), failure);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.close();
      return { ...this.#open({}), damage: `its ${stateName} is damaged (${reasonOf(error)})` };
    }
  }

  /** Whether the current state is only in memory. */
  get isUnsaved(): boolean {
    return this.#unsaved !== undefined;
  }

  /**
   * Durably empties the saved state if a newer one is in memory. This works on a full disk. The
   * space that it releases is used to save the deselected folders again.
   */
  emptyIfOutdated(): void {
    const unsaved = this.#unsaved;
    if (unsaved === undefined || unsaved.hasSavedChoices) return;
    const { path = join(this.#root, stateName) } = findSource(this.#root);
    try {
      if (infoAt(path)?.size) {
        using file = Deno.openSync(path, { write: true, truncate: true });
        file.syncSync();
      }
      using database = new StateDatabase(path);
      const { deselected, selectionId } = loadState(unsaved.database);
      commitState({ ...loadState(database), deselected, selectionId });
      unsaved.hasSavedChoices = true;
    } catch (error) {
      // If the disk is still full, the next call tries again.
      if (!(error instanceof StateFailure)) throw error;
    } finally {
      unsaved.fingerprint = fingerprintOf(this.#root);
    }
  }

  /** Discards the in-memory sync state that is kept while the database cannot be written. */
  close(): void {
    this.#unsaved?.database[Symbol.dispose]();
    this.#unsaved = undefined;
  }

  #open(source: Source, failure?: StateFailure): OpenState {
    const { isUnproven = false } = source;
    try {
      if (failure !== undefined) throw failure;
      return { ...this.#openFile(source), isUnproven };
    } catch (unsaved) {
      if (isDamage(unsaved)) throw unsaved;
      this.#isWritable = false;
      if (failure !== undefined) this.close();
      const database = this.#unsaved?.database ?? new StateDatabase(":memory:");
      if (this.#unsaved === undefined) this.#fill(database, source);
      this.#unsaved = { database, fingerprint: fingerprintOf(this.#root) };
      return { database, isUnproven, unsaved, [Symbol.dispose]: () => undefined };
    }
  }

  #openFile(source: Source): OpenState {
    const root = this.#root;
    const [inner, outer, note] = [
      join(root, stateName),
      outerPath(root, "db"),
      outerPath(root, "state"),
    ];
    this.#isWritable ||= isWritable(root);
    const path = this.#isWritable ? inner : outer;
    if (path === outer) Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    if (this.#unsaved !== undefined || source.path !== path) this.#install(path, source);
    if (path === inner && readOuter(root, "state", outerShape) !== undefined) {
      removeFiles(note, outer);
    }
    using undo = new DisposableStack();
    // Remove an empty database on close, so that the folder does not appear to have been synced.
    undo.defer(() => void (infoAt(path)?.size === 0 && removeFiles(path)));
    const database = undo.use(new StateDatabase(path));
    if (!this.#isVerified) database.verify();
    this.#isVerified = true;
    const state = loadState(database);
    if (path === outer && (source.path !== outer || source.isUnproven)) {
      // The state may describe another disk that was once mounted at this path. Commit the flag
      // that says so (`isUnproven`) before recording the current disk's identity. In the opposite
      // order, a crash in between would make the state look valid for this disk.
      if (source.isUnproven) commitState({ ...state, isUnproven: true });
      replaceText(note, JSON.stringify({ root, ...identityOf(root), inner: fingerprintOf(root) }));
    }
    const opened = undo.move();
    return { database, [Symbol.dispose]: () => opened.dispose() };
  }

  /**
   * Builds the sync database from `source`, and moves it to `path` atomically. An interruption
   * leaves the old state intact.
   */
  #install(path: string, source: Source): void {
    const [draft, journal] = [`${path}.new`, `${path}-journal`];
    if (!this.#unsaved && !source.path && !source.text) return removeFiles(path, journal);
    removeFiles(draft, `${draft}-journal`);
    try {
      {
        using database = new StateDatabase(draft);
        this.#fill(database, source);
        database.commit();
      }
      removeFiles(journal);
      Deno.renameSync(draft, path);
      this.close();
    } finally {
      removeFiles(draft);
    }
  }

  #fill(database: StateDatabase, { path, text }: Source): void {
    if (this.#unsaved !== undefined) database.copyFrom(this.#unsaved.database);
    else if (text) importLegacyState(database, text);
    else if (path !== undefined) {
      using source = new StateDatabase(path);
      source.verify();
      database.copyFrom(source);
    }
  }
}

/**
 * Reads a folder's state, without its file lists. The folder must be locked.
 * @returns undefined if it has none, or that is damaged
 */
export function readSettings(root: string): SyncSettings | undefined {
  try {
    const { path, text } = findSource(root);
    if (text) return decodeSettings(parseJsonSyncState(text).settings);
    if (path === undefined) return undefined;
    using database = new StateDatabase(path);
    const { database: _database, common: _common, unknownSettings: _, ...settings } = loadState(
      database,
    );
    return settings;
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** Whether a folder has a state in it. */
export function hasState(root: string): boolean {
  return infoAt(join(root, stateName)) !== undefined;
}

/** Whether a folder has files, and the last one at its path could not be written. */
export function wasReadOnly(root: string): boolean {
  return readOuter(root, "state", outerShape) !== undefined && infoAt(root) !== undefined &&
    [...Deno.readDirSync(root)].length > 0;
}

/** The path of a file about a synced folder, in the user's own data folder. */
export function outerPath(root: string, extension: string): string {
  return join(homeFolder(), "data", ".synced", `${hashOf(root)}.${extension}`);
}

function findSource(root: string): Source {
  const outer = readOuter(root, "state", outerShape);
  if (outer === undefined || outer.inner !== fingerprintOf(root)) return innerSource(root);
  const { inode, born } = identityOf(root);
  // The saved state may be for another disk, unless the root folder's inode and creation time both
  // match. The inode alone is not enough, since it is the same for the root of every FAT disk.
  const isUnproven = born === 0 || born !== outer.born || inode !== outer.inode;
  return { isUnproven, ...outer.text ? { text: outer.text } : { path: outerPath(root, "db") } };
}

function innerSource(root: string): Source {
  const path = join(root, stateName);
  if (!infoAt(path)?.size) return {};
  // Treat any state file that is not legacy JSON as a database, even if its header is invalid.
  // SQLite can repair a header that a crash damaged, using its journal.
  return hasLegacyState(root) ? { text: Deno.readTextFileSync(path) } : { path };
}

function fingerprintOf(root: string): string {
  const { path, text = "" } = innerSource(root);
  return hashOf(path === undefined ? text : toHex(readStart(path, headerBytes)));
}

/** Whether SQLite can write the folder's state file and create a journal beside it. */
function isWritable(root: string): boolean {
  const path = join(root, stateName);
  try {
    if (hasState(root)) Deno.openSync(path, { write: true }).close();
    Deno.openSync(`${path}.new`, { write: true, create: true }).close();
    removeFiles(`${path}.new`);
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return false;
    if (/\(os error (19|30)\)/.test(String(error))) return false;
    throw error;
  }
}

/** Whether an error says that a state is unreadable, and not that its disk has failed. */
export function isDamage(error: unknown): boolean {
  return error instanceof StateFailure
    ? error.isCorruption
    : error instanceof SyntaxError || v.isValiError(error);
}

function hashOf(text: string): string {
  return toHex(sha256Text(text)).slice(0, 32);
}

/** Reads the JSON file at outerPath(); undefined if it is unreadable or, as usual, absent. */
export function readOuter<Value>(
  root: string,
  extension: string,
  shape: v.GenericSchema<unknown, Value>,
): Value | undefined {
  try {
    return v.parse(shape, JSON.parse(Deno.readTextFileSync(outerPath(root, extension))));
  } catch {
    return undefined;
  }
}
