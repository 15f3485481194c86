// Plans local renames that share a name with another file: the old name was reused, or the new one
// was taken. Compared by name they look like edits, and uploading those would give one file's ID,
// links and versions to another. So the files are first renamed in the pool, and the next round
// compares their contents.
//
//   mv b c; mv a b; create a      b -> c, then a -> b; the next round uploads a
//   swap a and b                  a -> a temporary name, which leaves a chain for the next round

import { isEditorBackup } from "../files/file_ids.ts";
import { isFolder, parentOf } from "../base/paths.ts";
import { type Deed, isSameIdentity, type Sides, type Step } from "./sides.ts";

/** What comparing each name has decided. A name that must be skipped has no entry. */
type Deeds = ReadonlyMap<string, Deed | "nothing">;

interface Rename {
  readonly from: string;
  readonly to: string;
}

/** The renames that can run now, and the names that must get no other step in this round. */
export interface EarlyMoves {
  readonly steps: readonly Step[];
  readonly reserved: readonly string[];
}

/** Plans each chain or cycle of renames. Renames between unused names are left to pairMoves(). */
export function planEarlyMoves(sides: Sides, deeds: Deeds): EarlyMoves[] {
  const sources = findRenames(sides);
  const ends = new Set(sources.keys()).difference(new Set(sources.values()));
  // Any rename that no chain has reached is part of a cycle.
  return [...ends, ...sources.keys()].flatMap((end) => {
    const chain: Rename[] = [];
    for (let to = end, from; (from = sources.get(to)) !== undefined; to = from) {
      sources.delete(to);
      chain.push({ from, to });
    }
    return planChain(chain, { ...sides, deeds }) ?? [];
  });
}

/** Finds renamed files that are unchanged in the pool. @returns their old names by new name */
function findRenames(sides: Sides): Map<string, string> {
  const { here, there, common } = sides;
  const arrivals = new Map(
    here.entries()
      .filter(([name, file]) => !isFolder(name) && !isSameIdentity(file, common.get(name)))
      .map(([name, file]) => [`${file.inode} ${file.born}`, name]),
  );
  const syncedIds = new Set(common.values().map(({ id }) => id));
  const sources = new Map<string, string>();
  for (const [from, base] of common) {
    const to = base.inode && base.born && arrivals.get(`${base.inode} ${base.born}`);
    if (!to || base.wasIgnored || isSameIdentity(base, here.get(from))) continue;
    if (isEditorBackup(from, to)) continue;
    // An interrupted round may already have moved another file with equal content to this name.
    const file = there.get(from);
    const isInPlace = file?.cid === base.cid && (file.id === base.id || !syncedIds.has(file.id));
    // It may also have finished this rename. The file that reuses the name must not look deleted.
    const moved = file === undefined && here.has(from) ? there.get(to) : undefined;
    const hasArrived = moved?.cid === base.cid && moved.id === base.id;
    if (isInPlace || hasArrived || isParked(from, sides)) sources.set(to, from);
  }
  return sources;
}

/** Each rename in `chain` frees the name that the next one needs. */
function planChain(
  chain: readonly Rename[],
  sides: Sides & { readonly deeds: Deeds },
): EarlyMoves | undefined {
  const [{ here, there, common, deeds }, [first]] = [sides, chain];
  if (first === undefined) return undefined;
  const oldNames = chain.map(({ from }) => from);
  const reserved = [first.to, ...oldNames];
  const parked = oldNames.find((name) => isParked(name, sides)) ??
    oldNames.find((name) => name === first.to);
  const replaces = there.get(first.to)?.cid;
  if (parked === undefined && !here.has(first.from)) {
    // An editor's draft may have been synced while incomplete, and must not replace the document.
    const [local, base] = [here.get(first.to), common.get(first.from)];
    const isEdited = local?.size !== base?.size || local?.mtime !== base?.mtime;
    if (replaces === undefined || isEdited) return undefined;
  }
  if (!reserved.every((name) => deeds.has(name))) return { steps: [], reserved };
  if (parked !== undefined) {
    const name = temporaryNameOf(parked, sides);
    return { steps: [{ deed: "move early", name, from: parked }], reserved: [...reserved, name] };
  }
  // If someone else has written the last name, that conflict is resolved first.
  const isContested = ["keep both", "set aside", "pull"].includes(deeds.get(first.to) ?? "") &&
    replaces !== common.get(first.from)?.cid;
  if (isContested) return { steps: [], reserved: oldNames };
  const steps = chain.map(({ from, to }, at): Step => ({
    deed: "move early",
    name: to,
    from,
    followers: chain.length - at - 1,
    replaces: at === 0 ? replaces : undefined,
  }));
  return { steps, reserved };
}

/** Whether an interrupted round has left a file under its temporary name. */
function isParked(name: string, sides: Sides): boolean {
  const temporary = temporaryNameOf(name, sides);
  return temporary !== name && sides.there.get(temporary)?.cid === sides.common.get(name)?.cid;
}

/** The name is the same after a crash, and keeps the extension, which ignore patterns may need. */
function temporaryNameOf(name: string, { common }: Sides): string {
  const extension = /\.\w{1,16}$/.exec(name)?.[0] ?? "";
  return `${parentOf(name)}renaming-${common.get(name)?.inode}${extension}`;
}
