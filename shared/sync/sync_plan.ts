// Decides one round of `sync`, in this order:
//
//   1. names that the disk takes as equal are held (name_clashes.ts)
//   2. each file is compared with its common version: a change on one side goes to the other,
//      changes on both sides are both kept, and a change wins over a deletion
//   3. each folder follows from what remains in it, the innermost first
//   4. where a file and a folder would remain under one name, the local one is set aside
//   5. a renamed file leaves its old name before another file takes it (reused_names.ts)
//   6. a deletion and a new file with the same content become a move (moves.ts)
//
// A one-way sync filters that plan. Download-only keeps the steps that change the disk, and
// upload-only keeps the uploads, under names that replace no content (upload_names.ts).
//
// Invariants: no step replaces or deletes a local file whose content is not the common one, no
// step touches a held name, and a fault concerns one name and what lies below it.

import { isPrivate, kindOf } from "../files/file_attributes.ts";
import { assumedChunkBytesOf } from "../blocks/file_layout.ts";
import type { Direction } from "./direction.ts";
import { pairMoves } from "./moves.ts";
import { findCaseClashes } from "./name_clashes.ts";
import { planEarlyMoves } from "./reused_names.ts";
import { placeUploads, uploadChecks } from "./upload_names.ts";
import { bare, foldersAbove, foldersAboveAll, isFolder, outermostIn } from "../base/paths.ts";
import {
  type CommonFile,
  type Content,
  type Deed,
  type Fault,
  isSameStamp,
  type Sides,
  type Step,
} from "./sides.ts";

/** What has to be read from one local file before a round can be planned. */
export interface ContentCheck {
  readonly name: string;
  /** The file may have one of these contents. */
  readonly contents: readonly Content[];
  /** It may be a file that was moved here, which its hashes with these block sizes would show. */
  readonly chunkSizes?: readonly number[];
  /** It may begin with one of these contents. */
  readonly beginnings?: readonly Content[];
}

/** Both sides after the checks. */
export interface CheckedSides extends Sides {
  /** The CIDs that each checked file was found to have. */
  readonly cids: ReadonlyMap<string, readonly string[]>;
  /** The CIDs that each checked file was found to begin with. */
  readonly beginnings: ReadonlyMap<string, readonly string[]>;
  /** Whether a name lies on a disk that ignores capitals. */
  readonly ignoresCase: (name: string) => boolean;
}

/** What a round does. */
export interface SyncPlan {
  /** Sorted by name. */
  readonly steps: readonly Step[];
  /** Names that need no step: both sides agree on them, or there is nothing to remember. */
  readonly settled: readonly string[];
  readonly faults: readonly Fault[];
  /** The stored content of the settled names. By default, it is the pool's file of that name. */
  readonly stored?: ReadonlyMap<string, Content>;
}

interface PlanOptions {
  /** While uploads are paused, the plan lists all of them, for the user to decide on. */
  readonly isPaused?: boolean;
  readonly direction?: Direction;
  /** The local files whose version in the pool cannot be replaced. */
  readonly irreplaceable?: ReadonlySet<string>;
}

type Deeds = Map<string, Deed | "nothing">;

/** The local files whose stamp does not tell enough. */
export function contentChecks(sides: Sides, direction: Direction = "two-way"): ContentCheck[] {
  if (direction === "upload-only") return uploadChecks(sides);
  const { here, there, common, held } = sides;
  const goneSizes = new Map<number, Set<number>>();
  for (const [name, { size, chunkBytes }] of common) {
    if (!here.has(name)) goneSizes.set(size, (goneSizes.get(size) ?? new Set()).add(chunkBytes));
  }
  return [...here].flatMap(([name, local]) => {
    if (isFolder(name) || outermostIn(name, held) !== undefined) return [];
    const [base, remote] = [common.get(name), there.get(name)];
    const isUntouched = base !== undefined && isSameStamp(local, base);
    const contents = [
      isUntouched ? undefined : base,
      remote?.cid === base?.cid ? undefined : remote,
    ]
      .flatMap((each) => each?.size === local.size && kindOf(each) === kindOf(local) ? [each] : []);
    const chunkSizes = remote === undefined && !isUntouched ? goneSizes.get(local.size) ?? [] : [];
    const check = { name, contents, chunkSizes: [...chunkSizes] };
    return contents.length + check.chunkSizes.length > 0 ? [check] : [];
  });
}

/** Plans one round. */
export function planRound(given: CheckedSides, options: PlanOptions = {}): SyncPlan {
  const { isPaused = false, direction = "two-way", irreplaceable = new Set() } = options;
  if (direction === "upload-only") return planUploads(given, irreplaceable);
  const isMirror = direction === "download-only";
  // In a mirror, only the pool's spelling counts, and a missing file was never synced.
  const present = () => new Map([...given.common].filter(([name]) => given.here.has(name)));
  const clashes = findCaseClashes(given, { followsPool: isMirror });
  const sides = {
    ...given,
    held: new Map([...given.held, ...clashes.held]),
    common: isMirror ? present() : given.common,
  };
  const deeds: Deeds = new Map();
  const free = freeNames({ ...given, held: sides.held });
  for (const name of free) if (!isFolder(name)) deeds.set(name, fileDeed(name, sides));
  planFolders(free.filter(isFolder), { sides, deeds });
  if (isMirror) dropUploads(sides, deeds);
  const faults = [...heldFaults(sides), ...separateFilesFromFolders(sides, deeds)];
  const early = isPaused || isMirror ? [] : planEarlyMoves(sides, deeds);
  for (const name of early.flatMap(({ reserved }) => reserved)) deeds.delete(name);
  const steps: Step[] = [];
  const settled: string[] = [];
  for (const [name, deed] of deeds) {
    if (deed === "nothing") settled.push(name);
    else steps.push({ deed, name });
  }
  const all = [
    ...clashes.steps,
    ...early.flatMap((moves) => moves.steps),
    ...pairMoves(steps.sort(byName), sides),
  ];
  return { steps: all.sort(byName), settled, faults: faults.sort(byName) };
}

/** Leaves local changes on the disk. An edited file makes way for the pool's version. */
function dropUploads({ there }: Sides, deeds: Deeds): void {
  for (const [name, deed] of deeds) {
    if (deed === "push" && there.has(name)) deeds.set(name, "keep both");
    else if (["push", "set mode there", "delete mark"].includes(deed)) deeds.set(name, "nothing");
  }
}

function planUploads(sides: CheckedSides, irreplaceable: ReadonlySet<string>): SyncPlan {
  const free = freeNames(sides).sort();
  const files = free.filter((name) => !isFolder(name));
  const { targets, ...places } = placeUploads(files, { sides, irreplaceable });
  const stored = new Map(places.stored);
  const deeds: Deeds = new Map();
  planFolders(free.filter(isFolder), { sides, deeds });
  const steps = [...targets].map(([name, to]): Step => ({ deed: "push", name, to }));
  for (const [name, deed] of deeds) {
    const mark = sides.there.get(name) ?? sides.common.get(name);
    if (mark !== undefined) stored.set(name, mark);
    else if (deed === "push") steps.push({ deed, name });
  }
  const planned = new Set(steps.map(({ name }) => name));
  const settled = free.filter((name) => !planned.has(name));
  const faults = heldFaults({ ...sides, there: new Map() });
  return { steps: steps.sort(byName), settled, faults: faults.sort(byName), stored };
}

function freeNames({ here, there, common, held }: Sides): string[] {
  return [...new Set([...common.keys(), ...here.keys(), ...there.keys()])]
    .filter((name) => outermostIn(name, held) === undefined);
}

/** The local files whose content a round would send, and the folders that the pool lacks. */
export function unknownToPool(sides: CheckedSides): Set<string> {
  const names = [...sides.here.keys()];
  const isSent = (name: string) => ["push", "keep both"].includes(fileDeed(name, sides));
  const files = new Set(names.filter((name) => !isFolder(name) && isSent(name)));
  const known = [
    ...sides.there.keys(),
    ...names.filter((one) => !isFolder(one) && !files.has(one)),
  ];
  const filled = foldersAboveAll(known).union(new Set(known));
  return new Set(names.filter((name) => isFolder(name) ? !filled.has(name) : files.has(name)));
}

/** The common version of a local file that has this content of the pool. */
export function commonOf(
  local: Pick<CommonFile, "mtime" | "ctime" | "inode" | "born" | "mode" | "isRecent">,
  { id, cid, size, chunkBytes = assumedChunkBytesOf(size), hash, mode: poolMode, modifiedAt }:
    Content,
): CommonFile {
  const { mtime, ctime, inode, born, mode, isRecent } = local;
  const stamp = { size, mtime, ctime, inode, born };
  return { id, cid, chunkBytes, ...stamp, mode, poolMode, hash, modifiedAt, isRecent };
}

function byName(one: { readonly name: string }, other: { readonly name: string }): number {
  return one.name < other.name ? -1 : 1;
}

/** The common version, unless it would turn a time of being ignored into a deletion. */
function baseOf(name: string, { here, there, common }: Sides): CommonFile | undefined {
  const base = common.get(name);
  return base?.wasIgnored === true && !(here.has(name) && there.has(name)) ? undefined : base;
}

function fileDeed(name: string, sides: CheckedSides): Deed | "nothing" {
  const [here, there, base] = [sides.here.get(name), sides.there.get(name), baseOf(name, sides)];
  const has = (content: Content | undefined) =>
    here !== undefined && content !== undefined && kindOf(here) === kindOf(content) &&
    ((content.cid === base?.cid && isSameStamp(here, base)) ||
      sides.cids.get(name)?.includes(content.cid) === true);
  // After a failed fsync, download the file again. Retrying the fsync would report success without
  // writing the data.
  if (base?.isUnflushed === true && there !== undefined) {
    return here === undefined || has(base) ? "pull" : "keep both";
  }
  const isThereBase = base && there?.cid === base.cid && kindOf(there) === kindOf(base);
  if (here === undefined && there === undefined) return "nothing";
  if (there === undefined) return has(base) ? "delete here" : "push";
  if (here === undefined) return isThereBase ? "delete there" : "pull";
  if (has(there)) return modeDeed(name, sides);
  return has(base) ? "pull" : isThereBase ? "push" : "keep both";
}

/**
 * Compares the permissions of a name whose content is the same. Each side is compared with its own
 * last mode, because some disks keep none. If both have changed, the pool's mode wins.
 */
function modeDeed(name: string, sides: Sides): Deed | "nothing" {
  const [here, there, base] = [sides.here.get(name), sides.there.get(name), sides.common.get(name)];
  // Systems differ in the permissions that they show for links, and use none of them.
  if (here === undefined || there === undefined || kindOf(here) === "link") return "nothing";
  if (here.mode === undefined || there.mode === undefined || here.mode === there.mode) {
    return "nothing";
  }
  if (base !== undefined) {
    if (there.mode !== (base.poolMode ?? there.mode)) return "set mode here";
    return here.mode === (base.mode ?? here.mode) ? "nothing" : "set mode there";
  }
  // The first sync of a folder must not make a private folder public.
  if (kindOf(here) !== "folder" || isPrivate(here) === isPrivate(there)) return "nothing";
  return isPrivate(there) ? "set mode here" : "set mode there";
}

/** The names of one side that the round does not delete. */
function remaining(side: ReadonlyMap<string, unknown>, deeds: Deeds): string[] {
  return [...side.keys()].filter((name) => {
    const deed = deeds.get(name);
    return deed !== "delete here" && deed !== "delete there";
  });
}

/** The pool has a mark only for a folder that is private or was empty. */
function planFolders(
  folders: readonly string[],
  { sides, deeds }: { readonly sides: Sides; readonly deeds: Deeds },
): void {
  const { here, there, held } = sides;
  const planned = new Set(folders);
  const others = (side: ReadonlyMap<string, unknown>) =>
    remaining(side, deeds).filter((name) => !planned.has(name));
  const filledThere = foldersAboveAll(others(there));
  const filled = foldersAboveAll(others(here)).union(filledThere);
  const occupied = foldersAboveAll(held.keys());
  const wasFilled = foldersAboveAll(here.keys());
  const decide = (name: string): Deed | "nothing" => {
    const [local, mark, base] = [here.get(name), there.get(name), baseOf(name, sides)];
    if (local === undefined) {
      if (mark === undefined) return "nothing";
      return base !== undefined && !filled.has(name) ? "delete there" : "pull";
    }
    if (mark !== undefined) {
      const deed = modeDeed(name, sides);
      const isOpened = deed === "set mode there" && isPrivate(mark) && !isPrivate(local);
      return isOpened && filled.has(name) ? "delete mark" : deed;
    }
    if (filled.has(name)) {
      if (!isPrivate(local)) return "nothing";
      const isOpened = isPrivate({ mode: base?.poolMode }) && filledThere.has(name);
      return isOpened ? "set mode here" : "push";
    }
    // A folder that holds only ignored files is neither deleted nor brought back to the others.
    if (occupied.has(name)) return "nothing";
    return base !== undefined || wasFilled.has(name) ? "delete here" : "push";
  };
  for (const name of folders.toSorted().reverse()) {
    const deed = decide(name);
    deeds.set(name, deed);
    if (deed === "delete here" || deed === "delete there") continue;
    if (deed === "push" || there.has(name)) foldersAbove(name).forEach((up) => filled.add(up));
    if (there.has(name)) foldersAbove(name).forEach((up) => filledThere.add(up));
  }
}

/** A pool can have a file and a folder of one name, and a disk cannot. @returns what waits */
function separateFilesFromFolders({ here, there, held }: Sides, deeds: Deeds): Fault[] {
  const [restHere, restThere] = [remaining(here, deeds), remaining(there, deeds)];
  const inPool = new Set(restThere).union(foldersAboveAll(restThere));
  const all = inPool.union(new Set(restHere));
  const files = new Set(
    [...all].filter((name) => all.has(`${name}/`) && outermostIn(name, held) === undefined),
  );
  const faults: Fault[] = [];
  const waitingFolders = new Set<string>();
  const aside: string[] = [];
  for (const name of files) {
    if (outermostIn(name, files) !== name && !here.has(name) && !here.has(`${name}/`)) continue;
    if (inPool.has(name) && inPool.has(`${name}/`)) {
      const isFileHere = here.has(name);
      if (isFileHere) waitingFolders.add(name);
      else deeds.delete(name);
      const why =
        `the pool has both ${name} and ${name}/, and a file system can store only one; rename ` +
        "one of them in the pool";
      faults.push({ name: isFileHere ? `${name}/` : name, why });
    } else {
      deeds.delete(name);
      waitingFolders.add(name);
      aside.push(here.has(name) ? name : `${name}/`);
    }
  }
  for (const [name, deed] of waitingFolders.size > 0 ? deeds : []) {
    const isInside = [...foldersAbove(name), name]
      .some((folder) => isFolder(folder) && waitingFolders.has(bare(folder)));
    if (isInside && deed !== "delete here" && deed !== "delete there") deeds.delete(name);
  }
  for (const name of aside) deeds.set(name, "set aside");
  return faults;
}

function heldFaults({ there, held }: Sides): Fault[] {
  const inTheWay = new Set([...there.keys()].map((name) => outermostIn(name, held)));
  return [...held].flatMap(([name, { why, isFault = false }]) =>
    why !== undefined && (isFault || inTheWay.has(name)) ? [{ name, why }] : []
  );
}
