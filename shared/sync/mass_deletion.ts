// A folder that has lost most of its files may be a mistake. Such deletions wait for somebody's
// consent, and all other steps of the round go on.

import { foldersAround, isFolder, type Step } from "./sides.ts";

/** More deletions than this, and than half of all files, need consent. */
const deletionsMax = 20;

/**
 * The deletions of files that need consent; none in an ordinary round. `all` counts the common
 * files. `wereRefused`: they were refused before, and files that came since do not outweigh them.
 */
export function massDeletion(
  steps: readonly Step[],
  { all, wereRefused }: { readonly all: number; readonly wereRefused: boolean },
): Step[] {
  const gone = steps.filter(({ deed, name }) =>
    (deed === "delete here" || deed === "delete there") && !isFolder(name)
  );
  return isMass(gone.length, wereRefused ? 0 : all) ? gone : [];
}

/** Whether the loss of `count` out of `all` files needs consent. */
export function isMass(count: number, all: number): boolean {
  return count > deletionsMax && count > all / 2;
}

/** The steps without these deletions, and without those of the folders around them. */
export function withoutDeletions(steps: readonly Step[], gone: readonly Step[]): Step[] {
  const names = gone.map(({ name }) => name);
  const spared = new Set(names).union(foldersAround(names));
  return steps.filter(({ deed, name }) =>
    !spared.has(name) || (deed !== "delete here" && deed !== "delete there")
  );
}
