// Finds a folder that was renamed on the disk. It must be renamed as a whole in the pool,
// because its shares and links would not follow single files. A wrong guess would open other files
// to those people, so the folder's inode and creation time decide wherever the disk has them.

import {
  bare,
  foldersAbove,
  foldersAboveAll,
  foldersOfAll,
  isFolder,
  lastSegment,
  movedName,
  outermostIn,
} from "../base/paths.ts";
import type { CommonFile, DiskFile, FileIdentity, Sides } from "./sides.ts";

/** Both names end with a slash. */
export interface FolderRename {
  readonly from: string;
  readonly to: string;
}

/** Both sides, and the identity that each local folder had in the last pass. */
export interface SidesWithFolders extends Pick<Sides, "here" | "common"> {
  readonly folders: ReadonlyMap<string, FileIdentity>;
}

type IsTaken = (folder: string) => boolean;

/** A tree may have thousands of files with the same name, size and date. */
const twinsMax = 16;

/** The temporary name of a folder that is moved aside so that another folder can take its name. */
export function temporaryName(folder: string, isTaken: IsTaken): string {
  let name = `${bare(folder)} (renaming)/`;
  for (let number = 2; isTaken(name); number++) name = `${bare(folder)} (renaming ${number})/`;
  return name;
}

/**
 * Turns simultaneous renames, such as a swap, into a sequence that can be applied one by one.
 * Renames whose paths overlap go through a temporary name.
 */
export function inSequence(renames: readonly FolderRename[], isTaken: IsTaken): FolderRename[] {
  const names = renames.flatMap(({ from, to }) => [from, to]);
  const [uses, parents] = [Map.groupBy(names, (name) => name), foldersAboveAll(names)];
  const overlaps = (name: string) =>
    uses.get(name)?.length !== 1 || parents.has(name) ||
    foldersAbove(name).some((above) => uses.has(above));
  const { direct = [], staged = [] } = Object.groupBy(
    renames.toSorted((one, other) => other.from.length - one.from.length),
    ({ from, to }) => overlaps(from) || overlaps(to) ? "staged" : "direct",
  );
  const between = (at: number) => temporaryName(`folder ${at + 1}`, isTaken);
  const leaving = staged.map(({ from }, at) => ({ from, to: between(at) }));
  const arriving = staged.map(({ to }, at) => ({ from: between(at), to }));
  return [...direct, ...leaving, ...arriving.sort((one, other) => one.to.length - other.to.length)];
}

/**
 * The renames that can run now and at the same time. The others may look different afterwards, or
 * be done already. If all wait for each other, as in a swap, one gets a temporary name.
 */
export function nextRenames(renames: readonly FolderRename[], isTaken: IsTaken): FolderRename[] {
  const sources = new Set(renames.map(({ from }) => bare(from)));
  const next: FolderRename[] = [];
  const [used, aboveUsed] = [new Set<string>(), new Set<string>()];
  for (const { from, to } of renames) {
    if (outermostIn(to, sources) !== undefined) continue;
    const isFree = (name: string) => outermostIn(name, used) === undefined && !aboveUsed.has(name);
    if (isFree(from) && isFree(to)) next.push({ from, to });
    for (const name of [from, to]) {
      used.add(bare(name));
      foldersAbove(name).forEach((folder) => aboveUsed.add(folder));
    }
  }
  const blocker = next.length === 0 && renames[0] && outermostIn(renames[0].to, sources);
  return blocker ? [{ from: `${blocker}/`, to: temporaryName(blocker, isTaken) }] : next;
}

/** Moves the entries below a folder to its new name. */
export function renameKeys<Value>(entries: Map<string, Value>, rename: FolderRename): void {
  const moved = [...entries].filter(([name]) => name.startsWith(rename.from));
  for (const [name] of moved) entries.delete(name);
  for (const [name, value] of moved) entries.set(movedName(name, rename), value);
}

/**
 * Some disks have no stable identities, and earlier releases recorded none. There, a missing folder
 * counts as renamed if one new folder has most of its files under the same paths. If such a file
 * has kept its inode, the folder must have kept its own too.
 */
export function renamesByContent(
  missing: ReadonlySet<string>,
  { here, common, folders }: SidesWithFolders,
): FolderRename[] {
  if (missing.size === 0) return [];
  // Inodes are reused, so without a creation time the size must match as well.
  const keysOf = (name: string, { size, mtime, inode, born }: DiskFile | CommonFile) =>
    [`${size} at ${mtime}`, inode && `${size} in ${inode}`, inode && born && `${inode} of ${born}`]
      .flatMap((key) => key ? [`${lastSegment(name)}/${key}`] : []);
  const arrived = Map.groupBy(
    [...here].filter(([name]) => !isFolder(name) && !common.has(name))
      .flatMap(([name, file]) => keysOf(name, file).map((key) => ({ key, name }))),
    ({ key }) => key,
  );
  const tallies = new Map<string, { files: number; readonly votes: Map<string, number> }>();
  const withStableInodes = new Set<string>();
  for (const [name, base] of common) {
    const sources = isFolder(name) ? [] : foldersAbove(name).filter((one) => missing.has(one));
    for (const from of sources) {
      const tally = tallies.get(from) ?? { files: 0, votes: new Map<string, number>() };
      tallies.set(from, tally);
      tally.files++;
      const path = name.slice(from.length);
      const twins = keysOf(name, base).flatMap((key) => arrived.get(key)?.slice(0, twinsMax) ?? []);
      for (const twin of new Set(twins.map((one) => one.name))) {
        const to = twin.slice(0, -path.length);
        if (!twin.endsWith(`/${path}`)) continue;
        tally.votes.set(to, (tally.votes.get(to) ?? 0) + 1);
        if (base.inode && here.get(twin)?.inode === base.inode) withStableInodes.add(to);
      }
    }
  }
  const old = foldersOfAll(common.keys());
  return [...tallies].flatMap(([from, { files, votes }]) => {
    const [to, ...copies] = [...votes].flatMap(([name, count]) => count > files / 2 ? [name] : []);
    if (to === undefined || copies.length > 0 || old.has(to)) return [];
    const [known, found] = [folders.get(from), here.get(to)];
    const isOther = known?.born
      ? known.born !== found?.born
      : withStableInodes.has(to) && known?.inode && found?.inode && known.inode !== found.inode;
    return isOther ? [] : [{ from, to }];
  });
}
