// What `sync` remembers about a folder, apart from its file lists. Without this state, `sync`
// merges both sides and deletes nothing. A state is valid only for the same folder of the same
// pool.

import * as v from "valibot";
import { lineageBeginning } from "../../shared/base/ids.ts";
import { oneWayDirections } from "../../shared/sync/direction.ts";
import { deletionWindowShape } from "../../shared/sync/mass_deletion.ts";
import type { CommonFile } from "../../shared/sync/sides.ts";
import type { StateDatabase } from "./state_database.ts";
import { syncStateFormat, type UpgradedState } from "../../shared/formats/records/sync_state.ts";
import { storedObject } from "../../shared/names/record_format.ts";

/** Which folder of which pool a state is about. */
export interface Binding {
  readonly pool: string;
  /** The user's ID, "" for the admin token, or null if it is unknown. */
  readonly user: string | null;
  readonly folder: string;
  /** The name on the command line, if `sync` has followed a rename of that folder. */
  readonly formerName?: string | undefined;
}

/**
 * A local folder's inode number and creation time, which survive a rename but not a copy. Each is 0
 * if the file system does not provide it.
 */
export interface FolderIdentity {
  readonly inode: number;
  readonly born: number;
}

/** The state's file name. Names with this prefix are never uploaded (local_name.ts). */
export const stateName = ".skyring-sync";
/** The state file of `sync --all`. */
export const viewName = ".skyring-view";
/** The marker file that `sync --all` puts in "Shared with me". */
export const containerMarker = ".skyring-sync-shares";
/** The marker file that `sync --all` puts in each share's folder. */
export const shareMarker = ".skyring-share";
/** The key under which the settings table stores the sync state as JSON. */
export const settingsKey = "state";

const stalledMs = 30_000;

const [text, number] = [v.optional(v.string()), v.optional(v.number())];
const flag = v.optional(v.boolean(), false);
const list = <Item extends v.GenericSchema>(item: Item) => v.optional(v.array(item), () => []);

const renameShape = storedObject({
  /** The old and new paths, relative to the synced folder. A path outside that folder is null. */
  from: v.nullable(v.string()),
  to: v.nullable(v.string()),
  /** Whether the pool has given all of the folder's files their new names. */
  isCommitted: v.boolean(),
  /** Whether this computer requested the rename, so the local folder already has its new name. */
  isOwn: v.optional(v.boolean()),
  /** Whether the rename was inferred after a full listing, and not reported by the change feed. */
  isInferred: v.optional(v.boolean()),
  /** Whether it only moves the local folder `to` out of the way (replaced_folders.ts). */
  isReplacement: v.optional(v.boolean()),
  /** Whether the new name is taken by another local folder that could not be moved away. */
  isBlocked: v.optional(v.boolean()),
  /** When the rename last made progress in the pool, by this computer's clock. */
  activeAt: v.number(),
});

/** The schema of the sync state, without its file lists. It also accepts older releases' JSON. */
export const settingsShape = v.object({
  pool: v.string(),
  /** The ID of the user who last synced, or "" for the admin token. */
  user: text,
  folder: text,
  /** Releases up to 0.11.0 could sync under encrypted names. Such a state is refused. */
  hidesNames: v.optional(v.boolean()),
  formerName: text,
  root: v.optional(storedObject({ inode: v.number(), born: v.number() })),
  /** The inode and creation time of the state file, which change if it is restored. */
  stateFile: text,
  /** The folders at which a disk is expected, each with the ID of that disk. */
  mounts: list(v.tuple([v.string(), v.string()])),
  /**
   * Tracks the restores of pool folders to an earlier time. `next` is the time from
   * which to ask for new restores. `author` is the ID under which the pool records this computer's
   * changes. `settled` lists the IDs of the restores that were already handled.
   */
  restores: v.optional(storedObject({ next: number, author: text, settled: v.array(v.string()) })),
  /** The subfolders that this computer does not sync. */
  deselected: list(v.string()),
  /** The file servers' folders that were synced before they were freed, and so are not ignored. */
  spared: list(v.string()),
  /** The freed folders whose files still need upgradeFreedFlags(). */
  freed: list(v.string()),
  /** The ID of the host's last `onlyFolder` request that `deselected` reflects. */
  selectionId: text,
  /** The saved --exclude patterns. */
  excludes: list(v.string()),
  /** The saved direction (direction.ts). */
  direction: v.optional(v.picklist(oneWayDirections)),
  removeAfterMs: number,
  /** With upload-only: a time of the pool at which the pool folder had its name. */
  namedAt: number,
  /** With upload-only: the pool's time of the newest stored file (upload_readers.ts). */
  storedAt: number,
  /** Whether folders were selected, and sync has yet to check that they fit on the disk. */
  needsSpaceCheck: flag,
  /** Whether a mass deletion is waiting for confirmation. */
  wereRefused: flag,
  /** The recent deletions that nobody has confirmed. */
  windows: list(storedObject(deletionWindowShape.entries)),
  /** Locally deleted folders whose links and shares are not paused yet (absent_folders.ts). */
  absentFolders: list(storedObject({ name: v.string(), since: v.number() })),
  /** New files that are not uploaded because ransomware may have written them. */
  suspects: list(v.string()),
  /**
   * Whether this state may have been saved for a different pool folder than the one now synced. If
   * so, a file's absence from the pool is not enough reason to delete the local copy.
   */
  isUnbound: flag,
  /** Whether the folder and its state are a copy, so missing files may never have been copied. */
  isCopy: flag,
  /**
   * Whether the state may describe a different disk than the one now mounted at the folder's path.
   * This can happen only if the state is stored outside the folder.
   */
  isUnproven: flag,
  /**
   * The node's boot ID during the last sync pass. If the ID changes, the node has restarted, and
   * may have been restored to older data.
   */
  bootId: text,
  /**
   * Whether some of the pool's changes are known only from a listing, and have yet to be checked
   * for a rollback. Changes that the feed reports need no check.
   */
  hasUncheckedListing: flag,
  /** The files that are held because sync cannot tell a deletion from a rollback. */
  vanished: list(v.string()),
  /** The files that are held because they may have been uploaded and then deleted. */
  unconfirmed: list(v.string()),
  /** The inode, size and mtime of each held upload, which identify it after a local rename. */
  unconfirmedStamps: list(v.string()),
  /** Whether all local changes wait for the user, since the pool folder may have been replaced. */
  isUnapproved: flag,
  /** The subfolder that may have been replaced. Absent if that is the whole synced folder. */
  unapprovedFolder: text,
  /** The local names that were held back because the pool's folder may have been replaced. */
  unapprovedNames: list(v.string()),
  /**
   * The ID of the `sync` process that last scanned the whole local folder. Any other process must
   * do its own full scan, since it may have different exclude patterns.
   */
  scanId: text,
  /** The position in the change feed. If it is missing, the next pass lists the pool folder. */
  cursor: text,
  /**
   * Lets any node replay the folder renames that the feed has missed. `seen` has the IDs of those
   * that must not be applied again. `savedAt` is by this computer's clock.
   */
  checkpoint: v.optional(
    storedObject({ token: v.string(), seen: list(v.string()), savedAt: v.number() }),
  ),
  /**
   * Whether sync missed part of the change feed, so that `renames` may lack some folder renames.
   */
  hasFeedGap: flag,
  /**
   * While `hasFeedGap` is set: one file of each pool folder that was not fully downloaded before
   * the gap. They reveal the renames of folders that have no synced files, such as freed ones.
   */
  filesBeforeGap: list(storedObject({ name: v.string(), id: text, modifiedAt: v.number() })),
  /** The local folders whose names may belong to other folders in the pool. */
  doubtedFolders: list(v.string()),
  /** The local folders that still have old files, while the pool's folder has only new ones. */
  refilledFolders: list(v.string()),
  /**
   * Identifies the pool's folders that are deselected, but still exist locally (folder_samples.ts).
   * `ids` has some of a folder's files, and `seenAt` is the pool's time of its last known change.
   */
  folderSamples: list(
    storedObject({ name: v.string(), ids: list(v.string()), seenAt: v.number() }),
  ),
  /** Whether all deselected folders were sampled. */
  hasSamples: flag,
  /** The shares and links of the whole pool folder, as of `readAt` by this computer's clock. */
  rootAccess: v.optional(storedObject({ entries: list(v.string()), readAt: v.number() })),
  /** The shares and links of refilled subfolders that sync has already warned about. */
  knownAccess: list(v.string()),
  /** The folder renames in the pool that this computer has yet to repeat, oldest first. */
  renames: list(renameShape),
  /** The renames that this computer has requested since it last read the feed. */
  requested: list(storedObject({ from: v.string(), to: v.string() })),
  /** Whether the saved plan (interrupted_steps.ts) is current. */
  hasPlan: flag,
});

const settingsFormat = syncStateFormat(settingsShape);

/** The sync state without its file lists, as the engine sees it. */
export type SyncSettings = UpgradedState<v.InferOutput<typeof settingsShape>>;

/** A folder rename in the pool. */
export type PoolRename = v.InferOutput<typeof renameShape>;

/** A folder's sync state during a pass: its stored settings and its open database. */
export interface SyncState extends SyncSettings {
  readonly database: StateDatabase;
  /** The stored settings of later releases. A commit writes them back unchanged. */
  readonly unknownSettings: Readonly<Record<string, unknown>>;
  /**
   * The last synced version of each file in the current batch, by path. Changes to this map are
   * written to the database after the planned steps have run.
   */
  common: Map<string, CommonFile>;
  /** The vanished files that the user has agreed to discard during this pass. */
  discarded?: readonly string[];
}

/**
 * Whether a folder rename in the pool has made no progress for so long that sync should stop
 * waiting for it. A timeout is needed because the pool does not report cancelled renames.
 */
export function isStalled({ activeAt }: PoolRename): boolean {
  return Math.abs(Date.now() - activeAt) > stalledMs;
}

/**
 * Whether the renames in a gap of the change feed are still unknown, so that any folder may have
 * moved. Sync looks for them only once it has applied the renames from before the gap.
 */
export function awaitsMissedRenames({ hasFeedGap, renames }: SyncState): boolean {
  return hasFeedGap && renames.some(({ isCommitted }) => isCommitted);
}

/** Checks and upgrades the stored settings. @throws {v.ValiError} if they are damaged */
export function decodeSettings(stored: unknown): SyncSettings {
  return settingsFormat.upgrade(v.parse(settingsShape, stored));
}

/** Loads the state. `pool` is "" if the folder was never synced. */
export function loadState(database: StateDatabase): SyncState {
  const json = database.settings.get(settingsKey)?.json ?? '{"pool":""}';
  const stored = JSON.parse(json);
  const settings = decodeSettings(stored);
  const unknownSettings = Object.fromEntries(
    Object.entries(stored).filter(([field]) => !Object.hasOwn(settingsShape.entries, field)),
  );
  return { ...settings, unknownSettings, database, common: new Map() };
}

/** Commits the sync state. The caller must first flush every local file recorded as synced. */
export function commitState(state: SyncState): void {
  const known = v.parse(settingsShape, settingsFormat.toStored(state));
  const json = JSON.stringify({ ...known, ...state.unknownSettings });
  state.database.settings.set(settingsKey, { json });
  state.database.commit();
}

/** Explains why a state is not valid for a folder. @returns undefined if it is valid */
export function mismatchOf(state: SyncState, binding: Binding): string | undefined {
  const { pool, folder } = state;
  if (pool === "") return undefined;
  if (lineageBeginning(pool) !== lineageBeginning(binding.pool)) {
    return "the local folder was synced with a different pool";
  }
  if (folder !== null && folder !== binding.folder) {
    return `the local folder was synced with ${folder}/`;
  }
  return state.hidesNames ? "the local folder was synced with --hide-names" : undefined;
}

/** Clears the sync database, and returns a new state that has only the `kept` settings. */
export function resetState({ database }: SyncState, kept: Partial<SyncState>): SyncState {
  for (const table of ["local", "remote", "synced", "folders", "dirty", "settings"]) {
    database.run(`DELETE FROM ${table}`);
  }
  return { ...loadState(database), ...kept };
}

/** A rename keeps both values, and a copy neither. Some disks change one of them by themselves. */
export function isSameFolder(one: FolderIdentity, other: FolderIdentity): boolean {
  return one.inode === other.inode || one.born === other.born;
}

/** The identity of the folder at a path. @throws the system's error */
export function identityOf(root: string): FolderIdentity {
  const { ino, birthtime } = Deno.statSync(root);
  return { inode: ino ?? 0, born: birthtime?.getTime() || 0 };
}
