// Computes which subfolders a computer does not sync. Every folder name ends in a slash.

import { foldersAbove, isInAny } from "../base/paths.ts";

/** Adds a folder to the deselected ones, replacing those inside it. */
export function deselectFolder(deselected: readonly string[], folder: string): string[] {
  if (isInAny(folder, deselected)) return [...deselected];
  return [...deselected.filter((one) => !one.startsWith(folder)), folder];
}

/**
 * Removes a folder and its subfolders from the deselected ones. A deselected parent is replaced by
 * its other subfolders, so that they stay deselected.
 */
export function selectFolder(
  deselected: readonly string[],
  { folder, subfoldersOf }: { folder: string; subfoldersOf: (parent: string) => string[] },
): string[] {
  const siblings = foldersAbove(folder).filter((one) => isInAny(one, deselected))
    .flatMap(subfoldersOf);
  return [...deselected, ...siblings]
    .filter((one) => !one.startsWith(folder) && !folder.startsWith(one));
}
