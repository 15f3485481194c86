// What `sync` remembers about a folder besides its three trees. Without a state, it merges both
// sides and deletes nothing. A state is valid only for the same folder of the same pool.

import * as v from "valibot";
import { lineageBeginning } from "../../../../shared/base/ids.ts";
import type { CommonFile } from "../../../../shared/sync/sides.ts";
import type { StateDatabase } from "./state_database.ts";

/** Which folder of which pool a state is about. */
export interface Binding {
  readonly pool: string;
  readonly folder: string;
  readonly hidesNames: boolean;
  /** The name on the command line, if `sync` has followed a rename of that folder. */
  readonly formerName?: string | undefined;
}

/** Distinguishes a folder from a copy of it. A value is 0 if the file system lacks it. */
export interface FolderIdentity {
  readonly inode: number;
  readonly born: number;
}

/** The state's file name. Names with this prefix are never uploaded (local_name.ts). */
export const stateName = ".skyring-sync";
/** The row of the settings table that holds the JSON. */
export const settingsKey = "state";

const stalledMs = 30_000;

const [text, number] = [v.optional(v.string()), v.optional(v.number())];
const flag = v.optional(v.boolean(), false);
const list = <Item extends v.GenericSchema>(item: Item) => v.optional(v.array(item), () => []);

const renameShape = v.object({
  /** Relative to the synced folder, or null if the name is outside it. */
  from: v.nullable(v.string()),
  to: v.nullable(v.string()),
  /** False while the pool is still giving the files their new names. */
  isCommitted: v.boolean(),
  /** Whether this computer requested it, so that the disk needs no change. */
  isOwn: v.optional(v.boolean()),
  /** Whether it was reconstructed after a listing, instead of being reported by the feed. */
  isInferred: v.optional(v.boolean()),
  /** Whether a local folder has the new name, and could not be moved out of the way. */
  isBlocked: v.optional(v.boolean()),
  /** The local time of the last change under either name. */
  activeAt: v.number(),
});

/** The stored settings. The JSON states of earlier releases have a subset of these fields. */
export const settingsShape = v.object({
  pool: v.string(),
  folder: text,
  hidesNames: v.optional(v.boolean()),
  formerName: text,
  root: v.optional(v.object({ inode: v.number(), born: v.number() })),
  /** The folders at which a disk is expected, each with the ID of that disk. */
  mounts: list(v.tuple([v.string(), v.string()])),
  /** Where the next list of restores starts, who synced, and the restores that are dealt with. */
  restores: v.optional(v.object({ next: number, author: text, settled: v.array(v.string()) })),
  /** Whether a mass deletion is waiting for confirmation. */
  wereRefused: flag,
  /** The recent deletions that nobody has confirmed. */
  windows: list(
    v.object({
      openedAt: v.number(),
      newestAt: v.number(),
      files: v.number(),
      deleted: v.number(),
    }),
  ),
  /** New files that are not uploaded because ransomware may have written them. */
  suspects: list(v.string()),
  /** The state may describe another pool folder, so a deletion needs proof. */
  isUnbound: flag,
  /** The state was copied here with the folder, and that copy may lack files. */
  isCopy: flag,
  /** The state was kept outside the folder, and another disk may have been mounted there since. */
  isUnproven: flag,
  /** The boot ID of the node in the last pass. A new one means that a rollback is possible. */
  bootId: text,
  /** Identifies the process of the last full scan. Another one may exclude different files. */
  scanId: text,
  /** The position of the remote tree in the change feed. Without it, the pool is listed. */
  cursor: text,
  /** Whether the pool was listed, so that `renames` may be incomplete. */
  hasFeedGap: flag,
  /** The folder renames in the pool that this computer has yet to repeat, oldest first. */
  renames: list(renameShape),
  /** The renames that this computer has requested since it last read the feed. */
  requested: list(v.object({ from: v.string(), to: v.string() })),
});

/** A folder rename in the pool. */
export type PoolRename = v.InferOutput<typeof renameShape>;

/** The state of an open folder. */
export interface SyncState extends v.InferOutput<typeof settingsShape> {
  readonly database: StateDatabase;
  /** The synced versions of the current batch. Changes are written back when its round ends. */
  common: Map<string, CommonFile>;
}

/** The pool does not report a cancelled rename, so one without progress is no longer awaited. */
export function isStalled({ activeAt }: PoolRename): boolean {
  return Math.abs(Date.now() - activeAt) > stalledMs;
}

/** Loads the state. `pool` is "" if the folder was never synced. */
export function loadState(database: StateDatabase): SyncState {
  const json = database.settings.get(settingsKey)?.json ?? '{"pool":""}';
  return { ...v.parse(settingsShape, JSON.parse(json)), database, common: new Map() };
}

/** Commits the state. Every local file in its synced tree must have been flushed. */
export function commitState(state: SyncState): void {
  state.database.settings.set(settingsKey, { json: JSON.stringify(v.parse(settingsShape, state)) });
  state.database.commit();
}

/** Explains why a state is not valid for a folder. @returns undefined if it is valid */
export function mismatchOf(state: SyncState, binding: Binding): string | undefined {
  const { pool, folder = binding.folder, hidesNames = binding.hidesNames } = state;
  if (pool === "") return undefined;
  if (lineageBeginning(pool) !== lineageBeginning(binding.pool)) {
    return "the local folder was synced with a different pool";
  }
  if (folder !== binding.folder) return `the local folder was synced with ${folder}/`;
  if (hidesNames === binding.hidesNames) return undefined;
  return `the local folder was synced ${hidesNames ? "with" : "without"} --hide-names`;
}

/** Empties the trees, and returns a new state that has only the `kept` settings. */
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
