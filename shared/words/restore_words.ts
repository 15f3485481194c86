// How the dashboard and the command line describe the authors in the plan of a restore.

import type { UndoPlan } from "../api/undo_answers.ts";
import { listed } from "../base/words.ts";

/** Such as "anna (key SKYABCDEFGHIJKLMN)". */
export function authorWords(
  { by, keyIds }: { readonly by: string; readonly keyIds: readonly string[] },
): string {
  return keyIds.length === 0
    ? by
    : `${by} (${keyIds.length > 1 ? "keys" : "key"} ${listed(keyIds)})`;
}

/**
 * Formats the name and key IDs of a user whose changes a restore preserves. Omits any key whose
 * changes the restore undoes.
 */
export function keptAuthorWords(
  { by, keyIds }: Parameters<typeof authorWords>[0],
  plan: Pick<UndoPlan, "by">,
): string {
  return authorWords({ by, keyIds: keyIds.filter((id) => !plan.by?.split(",").includes(id)) });
}

/** What becomes of the files that somebody else changed after the main author. */
export function changedLaterWords({ by }: Pick<UndoPlan, "by">, after: string): string {
  const fate = by === undefined
    ? "their changes are undone too"
    : "their version is kept. If that version is damaged, undo their changes first";
  return `changed by someone else after ${after}; ${fate}`;
}

/** What becomes of the files that somebody else changed before the only undone author. */
export function changedEarlierWords({ by }: Pick<UndoPlan, "by">): string {
  return `changed by someone else before ${by}; their version is restored. If that version is ` +
    "damaged, undo their changes next, even if you have done so before";
}

/** Why a renamed folder does not get its old name back, and what happens instead. */
export function keptFolderWords(
  { from, to, reason }: { readonly from: string; readonly to: string; readonly reason: string },
): string {
  return `${from} cannot be renamed back, because ${reason}; its files are restored into ${to}`;
}
