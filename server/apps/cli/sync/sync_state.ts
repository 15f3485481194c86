// A hidden file in a synced folder notes what the folder and the pool had in common last time.
// Without it, `sync` deletes nothing on either side, and unites both. It counts only for the same
// folder of the same pool. Its members `pool` and `files` are all that older releases know.

import * as v from "valibot";
import { lineageBeginning } from "../../../../shared/base/ids.ts";
import { chunkBytesDefault } from "../../../../shared/base/limits.ts";
import type { Mounts } from "../../../../shared/sync/inner_disks.ts";
import type { DeletionWindow } from "../../../../shared/sync/mass_deletion.ts";
import type { CommonFile, FileIdentity } from "../../../../shared/sync/sides.ts";
import { reasonOf } from "../local/local_entry.ts";

/** Which folder of which pool a state is about. */
export interface Binding {
  readonly pool: string;
  readonly folder: string;
  readonly hidesNames: boolean;
  /** The name on the command line, if `sync` has followed a rename of that folder. */
  readonly formerName?: string | undefined;
}

/** What a computer knows about the restores of its folder. */
export interface KnownRestores {
  /** Where the next list of restores starts. */
  readonly next?: number | undefined;
  /** The user or key with which it synced. */
  readonly author?: string | undefined;
  /** The ids of the restores that no longer hold back local changes. */
  readonly settled: readonly string[];
}

/** What `sync` remembers between rounds. */
export interface SyncState {
  /** Common versions by their name below the folder. */
  readonly common: Map<string, CommonFile>;
  /** The identity of each local folder, by its name in the pool. */
  readonly folders: Map<string, FileIdentity>;
  restores?: KnownRestores | undefined;
  mounts: Mounts;
  /** Whether a mass deletion waits for consent. */
  wereRefused: boolean;
  /** The recent deletions that nobody has confirmed. */
  windows: readonly DeletionWindow[];
  /** An older release wrote it, and did not note the folder of the pool. */
  isUnbound: boolean;
  /** It was copied here with the folder, and that copy may lack files. */
  isCopy: boolean;
  /** It was kept outside the folder, and another disk may have taken its place since. */
  isUnproven: boolean;
  /** Which start of which node answered in the last run. */
  bootId?: string | undefined;
}

/** Tells a folder from a copy of it. A value is 0 if the disk does not say. */
export interface FolderIdentity {
  readonly inode: number;
  readonly born: number;
}

/** No push and no sync sends this file (local_name.ts). */
export const stateName = ".skyring-sync";

const number = v.optional(v.number());
const fileShape = v.object({
  cid: v.string(),
  chunkBytes: v.number(),
  size: v.number(),
  mtime: v.number(),
  ctime: number,
  inode: number,
  born: number,
  mode: number,
  poolMode: number,
  modifiedAt: number,
  hash: v.optional(v.string()),
  wasIgnored: v.optional(v.boolean()),
  isUnflushed: v.optional(v.boolean()),
});
const windowShape = v.object({
  openedAt: v.number(),
  newestAt: v.number(),
  files: v.number(),
  deleted: v.number(),
});
const stateShape = v.object({
  pool: v.string(),
  folder: v.optional(v.string()),
  hidesNames: v.optional(v.boolean()),
  root: v.optional(v.object({ inode: v.number(), born: v.number() })),
  mounts: v.optional(v.array(v.tuple([v.string(), v.string()])), []),
  folders: v.optional(v.array(v.tuple([v.string(), v.number(), v.number()])), []),
  restores: v.optional(
    v.object({ next: number, author: v.optional(v.string()), settled: v.array(v.string()) }),
  ),
  wereRefused: v.optional(v.boolean(), false),
  windows: v.optional(v.array(windowShape), []),
  bootId: v.optional(v.string()),
  // Not v.record(), which drops files named `constructor` or `prototype`.
  files: v.custom<object>((files) => typeof files === "object" && files !== null),
});

/** The state of a folder that was never synced. */
function emptyState(): SyncState {
  const flags = { wereRefused: false, isUnbound: false, isCopy: false, isUnproven: false };
  return { common: new Map(), folders: new Map(), mounts: new Map(), windows: [], ...flags };
}

/** Reads the text of a state. `anew` says why it does not count, if people should know that. */
export function parseState(
  text: string,
  { root, binding }: { readonly root: string; readonly binding: Binding },
): { readonly state: SyncState; readonly anew?: string; readonly otherFolder?: string } {
  try {
    const read = v.parse(stateShape, JSON.parse(text));
    const { folder = binding.folder, hidesNames = binding.hidesNames } = read;
    // Whatever the folder was synced with, the disks in it are the same.
    const empty = { ...emptyState(), mounts: new Map(read.mounts) };
    if (lineageBeginning(read.pool) !== lineageBeginning(binding.pool)) {
      return { state: empty, anew: "the local folder was synced with a different pool" };
    }
    if (folder !== binding.folder) {
      return {
        state: empty,
        anew: `the local folder was synced with ${folder}/`,
        otherFolder: folder,
      };
    }
    if (hidesNames !== binding.hidesNames) {
      return {
        state: empty,
        anew: `the local folder was synced ${hidesNames ? "with" : "without"} --hide-names`,
      };
    }
    for (const [name, file] of Object.entries(read.files)) {
      const composed = name.normalize("NFC");
      if (name === composed || !empty.common.has(composed)) {
        empty.common.set(composed, v.parse(fileShape, file));
      }
    }
    for (const [name, inode, born] of read.folders) empty.folders.set(name, { inode, born });
    const isCopy = read.root !== undefined && !isSameFolder(read.root, identityOf(root));
    const isUnbound = read.folder === undefined;
    const { wereRefused, windows, bootId, restores } = read;
    return { state: { ...empty, wereRefused, windows, isUnbound, isCopy, bootId, restores } };
  } catch (error) {
    return { state: emptyState(), anew: `its ${stateName} is damaged (${reasonOf(error)})` };
  }
}

/** An empty state that still knows the restores, since `--reset` must not upload damaged files. */
export function stateAfterReset(
  text: string | undefined,
  place: Parameters<typeof parseState>[1],
): SyncState {
  const restores = text === undefined ? undefined : parseState(text, place).state.restores;
  return { ...emptyState(), restores };
}

/** The folder of the pool that a name on the command line stands for, according to a state. */
export function followedFolder(text: string | undefined, given: string): string {
  const shape = v.object({ formerName: v.literal(given), folder: v.string() });
  // Most states have no former name, and are too large to parse twice.
  if (!text?.includes('"formerName"')) return given;
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), shape), text);
  return read.success ? read.output.folder : given;
}

/** The text of a state. */
export function stateText(
  { common, folders, restores, mounts, wereRefused, windows, isUnbound, bootId }: SyncState,
  { root, binding }: { readonly root: string; readonly binding: Binding },
): string {
  const files = [...common].map(([name, { isRecent, hash, ...file }]) => [name, {
    ...file,
    // Without a stamp the next run hashes the file, and so does an older release.
    ...(isRecent === true || file.ctime === undefined ? { mtime: -1, ctime: undefined } : {}),
    hash: file.size > chunkBytesDefault ? hash : undefined,
  }]);
  return JSON.stringify({
    ...(isUnbound ? { pool: binding.pool } : binding),
    root: identityOf(root),
    mounts: [...mounts],
    folders: [...folders].map(([name, { inode = 0, born = 0 }]) => [name, inode, born]),
    restores,
    wereRefused,
    windows,
    bootId,
    files: Object.fromEntries(files),
  });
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
