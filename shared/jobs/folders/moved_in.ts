// A move takes a file's earlier versions along, and a folder's trash too. The link or public access
// at the destination has never shown them, however old it is.

import { foldersOf, movedName } from "../../base/paths.ts";
import type { Lineage } from "../../files/lineage.ts";
import { isArrival } from "../../files/move_leftovers.ts";
import type { NameState } from "../../files/timeline.ts";

/** The renames of folders, and the states of each name, which tell where its files came from. */
export interface Moves {
  readonly lineage: Lineage;
  readonly timelineOf: (name: string) => readonly NameState[];
}

interface Place {
  readonly name: string;
  /** A folder around `name`. If it was renamed as a whole, its access moved with it. */
  readonly folder: string;
}

/** A longer search ends with a needless warning. Renames such as `a/b/` to `a/` have no end. */
const placesMax = 200;

/** Whether content that stopped being current at `leftAt` may have been outside its folder then. */
export function wasMovedIn(
  { lineage, timelineOf }: Moves,
  { leftAt, ...start }: Place & { readonly leftAt: number },
): boolean {
  const places = new Map<string, Place>();
  const add = ({ name, folder }: Place) => places.set(`${folder}\0${name}`, { name, folder });
  add(start);
  for (const { name, folder } of places.values()) {
    if (!name.startsWith(folder) || places.size > placesMax) return true;
    const withFolders = [...lineage.above([name])]
      .filter(({ to, movedAt }) => movedAt > leftAt && foldersOf(name).includes(to))
      .map(({ from, to }) => ({ from: to, to: from }))
      .map((back) => ({ name: movedName(name, back), folder: movedName(folder, back) }));
    const states = timelineOf(name);
    // Such content came neither with a later file, nor from a merged folder that lacked its name.
    const hasEndedHere = states.some(({ from }) => from === leftAt);
    withFolders.filter((one) => !hasEndedHere || timelineOf(one.name).length > 0).forEach(add);
    for (const { other = name, from } of hasEndedHere ? [] : states.filter(isArrival)) {
      if (from <= leftAt || withFolders.some((one) => one.name === other)) continue;
      add({ name: other, folder });
    }
  }
  return false;
}
