// Other disks may be mounted inside a synced folder. When one is unmounted, its files look deleted,
// and new files would fill the disk below it. So `sync` notes such folders, and leaves one alone
// while its disk is away. Device numbers change when a system starts, so a changed number alone
// proves nothing.

import { isFolder } from "../base/paths.ts";
import type { Sides } from "./sides.ts";

/** Folders at which a disk is mounted, each with an id of that disk. */
export type Mounts = ReadonlyMap<string, string>;

/** @returns the folders whose disk is away, and the mounts to note for the next round */
export function missingDisks(
  { here, there, common }: Omit<Sides, "held">,
  { noted, found }: { readonly noted: Mounts; readonly found: Mounts },
): { readonly missing: readonly string[]; readonly mounts: Mounts } {
  const mounts = new Map(found);
  const isMoved = (id: string | undefined) =>
    [...found].some(([folder, other]) => other === id && !noted.has(folder));
  const isMissing = (folder: string) => {
    const [before, now] = [noted.get(folder), found.get(folder)];
    if (before === now) return false;
    const isInside = (name: string) => name.startsWith(folder) && !isFolder(name);
    const known = [...common].flatMap(([name, { wasIgnored }]) =>
      isInside(name) && wasIgnored !== true ? [name] : []
    );
    const present = known.filter((name) => here.has(name)).length;
    if (now !== undefined) return known.length > 0 && present === 0;
    if (!here.has(folder)) return !isMoved(before) && [...there.keys()].some(isInside);
    // With all its files, the folder was moved from its disk on purpose.
    return known.length === 0 || present < known.length;
  };
  const missing = [...new Set([...noted.keys(), ...found.keys()])].filter(isMissing);
  for (const folder of missing) {
    const before = noted.get(folder);
    if (before === undefined) mounts.delete(folder);
    else mounts.set(folder, before);
  }
  return { missing, mounts };
}
