// Selects the uploads and downloads that sync can safely run while a long transfer is in progress.

import { replacementsOf } from "./mass_deletion.ts";
import { bare, foldersAboveAll, outermostIn } from "../base/paths.ts";
import type { Sides, Step } from "./sides.ts";

/**
 * Returns the uploads and downloads of `names` and their folders. It omits those that must follow
 * another step, and new files that replace deleted ones, since ransomware may have written them.
 */
export function independentSteps(
  steps: readonly Step[],
  { names, common }: Pick<Sides, "common"> & { readonly names: readonly string[] },
): Step[] {
  const wanted = foldersAboveAll(names).union(new Set(names));
  const others = steps.filter(({ deed, name }) =>
    !wanted.has(name) || !["push", "pull", "keep both"].includes(deed)
  );
  const blocked = new Set(
    [...others, ...replacementsOf(steps, { gone: others, common })]
      .flatMap(({ name, from = name }) => [bare(name), bare(from)]),
  );
  return steps.filter(({ name }) => outermostIn(name, blocked) === undefined);
}
