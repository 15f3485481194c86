// Warnings about removing a node, shared by the command line and the dashboard.

import { nounFor } from "../base/plurals.ts";
import { listed } from "../base/words.ts";

/** What the check of `forget` cannot know. */
export const unreadCopiesWarning =
  "The copies on the other nodes were counted, but not read, so a " +
  "damaged one counts as intact. To read them all, run `skyring heal --read`.";

/** Says which backups end when their node is removed. */
export function endedBackupsWarning(targets: readonly string[]): string {
  return `no node would run the ${nounFor(targets.length, "backup")} to ${
    listed(targets)
  } afterwards; ` +
    "another node can continue a backup with its recovery key";
}

/** Says that `forget` does not shut a node out. */
export function forgottenAccessWarning(name: string): string {
  return `The disk of ${name} still has access: whoever has it can read its files, act as an ` +
    "admin and rejoin the pool. Wipe it, or shut it out with skyring revoke.";
}
