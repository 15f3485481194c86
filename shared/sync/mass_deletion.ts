// A folder that has lost most of its files may be a mistake. Such deletions wait for somebody's
// consent, with the files that replace them. All other steps of the round go on.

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

/**
 * The uploads of new files that may have replaced the deleted ones, as `a.txt.locked` or `a.locked`
 * replaces `a.txt`. They wait too, so that ransomware's files do not reach other computers.
 */
export function replacementsOf(
  steps: readonly Step[],
  { gone, common }: { readonly gone: readonly Step[]; readonly common: Pick<Set<string>, "has"> },
): Step[] {
  const stems = new Set(
    gone.filter(({ deed }) => deed === "delete there")
      .flatMap(({ name }) => [name, name.replace(/(?<=[^/])\.[^./]*$/, "")]),
  );
  return steps.filter(({ deed, name }) =>
    deed === "push" && !common.has(name) &&
    name.matchAll(/\.(?=[^/]*$)/g).some(({ index }) => stems.has(name.slice(0, index)))
  );
}

/** The steps without these deletions, and without those of the folders around them. */
export function withoutDeletions(steps: readonly Step[], gone: readonly Step[]): Step[] {
  const names = gone.map(({ name }) => name);
  const spared = new Set(names).union(foldersAround(names));
  return steps.filter(({ deed, name }) =>
    !spared.has(name) || (deed !== "delete here" && deed !== "delete there")
  );
}
